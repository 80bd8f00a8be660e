import Partitions
import Primitives

/// The handlers on the listeners for clients and other brokers. Each gets the parts that it uses.
struct BrokerHandlers {
  let produce: ProduceHandler
  let fetch: FetchHandler
  let listOffsets: ListOffsetsHandler
  let deleteRecords: DeleteRecordsHandler
  let leaderEpochs: LeaderEpochHandler
  let logs: LogsHandler
  let metadata: MetadataHandler
  let cluster: ClusterHandler
  let topicPartitions: TopicPartitionsHandler
  let configs: ConfigsHandler
  let findCoordinator: FindCoordinatorHandler
  let groups: GroupsHandler
  let offsets: OffsetsHandler
  let producerIDs: ProducerIDHandler
  let forwarding: ForwardingHandler

  // Parts with figures, or with work that must end with its connection.
  let groupHost: GroupHost
  let fetchSessions: FetchSessions
  let largeBatches: LargeBatchWork
  private let leaders: LeaderAnswers

  init(
    _ directory: NodeDirectory, _ partitions: HostedPartitions, _ controller: ControllerCalls, _ leaders: LeaderAnswers,
    random: RandomSource
  ) {
    self.leaders = leaders
    let (data, view) = (partitions.data, partitions.data.cluster)
    let automaticTopics = AutomaticTopics(data, controller)
    groupHost = GroupHost(partitions, random: random.stream("groups"))
    fetchSessions = FetchSessions(view.file, random: random.stream("data"))
    largeBatches = LargeBatchWork(data.loop)
    produce = ProduceHandler(partitions, largeBatches)
    fetch = FetchHandler(partitions, fetchSessions)
    listOffsets = ListOffsetsHandler(partitions, largeBatches)
    deleteRecords = DeleteRecordsHandler(partitions)
    leaderEpochs = LeaderEpochHandler(partitions)
    logs = LogsHandler(partitions, directory.configuration.logDirectory)
    metadata = MetadataHandler(data, directory.clusterID, leaders, automaticTopics)
    cluster = ClusterHandler(view, directory.clusterID)
    topicPartitions = TopicPartitionsHandler(view)
    configs = ConfigsHandler(view)
    findCoordinator = FindCoordinatorHandler(view, leaders, automaticTopics)
    groups = GroupsHandler(groupHost)
    offsets = OffsetsHandler(view, groupHost)
    producerIDs = ProducerIDHandler(view, controller)
    forwarding = ForwardingHandler(data, controller)
  }

  /// Forgets the requests that wait, because they hold their connections.
  func release() {
    groupHost.release()
    fetchSessions.release()
    largeBatches.release()
    leaders.release()
    producerIDs.release()
    forwarding.release()
  }
}
