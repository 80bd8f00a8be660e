import MirrorLinks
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
  let consumerGroups: ConsumerGroupsHandler
  let shareGroups: ShareGroupsHandler
  let shareFetch: ShareFetchHandler
  let shareStates: StateHost
  let offsets: OffsetsHandler
  let transactions: TransactionsHandler
  let addPartitions: AddPartitionsHandler
  let markers: MarkersHandler
  let forwarding: ForwardingHandler

  // Parts with figures, or with work that must end with its connection.
  let groupHost: GroupHost
  let mirrors: Mirrors
  let verifier: TransactionVerifier
  let fetchSessions: FetchSessions
  let largeBatches: LargeBatchWork
  private let shareErrands: ShareErrandRunner
  /// The connections on which this broker asks others.
  private let channels: [BrokerChannels]
  private let filePasswords: FilePasswords
  private let leaders: LeaderAnswers
  private let leaderConnections: LeaderConnections

  init(
    _ directory: NodeDirectory, _ partitions: HostedPartitions, _ controller: ControllerCalls, _ leaders: LeaderAnswers,
    _ network: BrokerNetwork, random: RandomSource, secrets: any RandomNumberGenerator
  ) {
    self.leaders = leaders
    let (data, view) = (partitions.data, partitions.data.cluster)
    leaderConnections = LeaderConnections(data, network, leaders)
    let automaticTopics = AutomaticTopics(data, controller)
    groupHost = GroupHost(partitions, random: random.stream("groups"))
    fetchSessions = FetchSessions(view.file, random: random.stream("data"))
    largeBatches = LargeBatchWork(data.loop)
    let producerIDs = ProducerIDs(view, controller)
    markers = MarkersHandler(partitions)
    let transactionHost = TransactionHost(partitions, producerIDs, MarkerSender(data, network, local: markers))
    transactions = TransactionsHandler(transactionHost, producerIDs)
    addPartitions = AddPartitionsHandler(view, transactionHost)
    verifier = TransactionVerifier(data, network, local: addPartitions)
    produce = ProduceHandler(partitions, largeBatches, verifier)
    fetch = FetchHandler(partitions, fetchSessions)
    listOffsets = ListOffsetsHandler(partitions, largeBatches)
    deleteRecords = DeleteRecordsHandler(partitions)
    leaderEpochs = LeaderEpochHandler(partitions)
    shareStates = StateHost(partitions)
    let sharing = SharingParts(partitions, network, shareStates, automaticTopics)
    mirrors = Mirrors(
      BrokerMirrorHost(
        partitions: partitions, controller: controller, groups: groupHost, sharePositions: sharing.positions,
        transactions: transactionHost, automaticTopics: automaticTopics, network: network, secrets: secrets,
        providers: directory.configuration.loginProviders))
    logs = LogsHandler(partitions, directory.configuration.logDirectory, mirrors)
    metadata = MetadataHandler(data, directory.clusterID, leaders, automaticTopics)
    cluster = ClusterHandler(view, directory.clusterID)
    topicPartitions = TopicPartitionsHandler(view)
    configs = ConfigsHandler(view)
    findCoordinator = FindCoordinatorHandler(view, leaders, automaticTopics)
    groups = GroupsHandler(groupHost)
    consumerGroups = ConsumerGroupsHandler(view, groupHost)
    shareFetch = ShareFetchHandler(sharing)
    shareGroups = ShareGroupsHandler(view, groupHost, sharing.positions)
    shareErrands = ShareErrandRunner(groupHost, sharing)
    let repairs = BrokerChannels(data, network, purpose: "repair")
    data.askBroker = { repairs.send($0, to: $1, $2) }
    channels = [repairs, verifier.calls.channels, transactionHost.markers.calls.channels] + sharing.channels
    offsets = OffsetsHandler(view, groupHost, verifier)
    filePasswords = FilePasswords(directory.configuration, view, controller)
    forwarding = ForwardingHandler(data, controller)
  }

  func metadataChanged() {
    leaderConnections.metadataChanged()
    filePasswords.metadataChanged()
    mirrors.metadataChanged()
    for one in channels { one.metadataChanged() }
  }

  /// Ends the connections to other brokers.
  func close() {
    leaderConnections.close()
    mirrors.close()
    for one in channels { one.close() }
  }

  /// Forgets the requests that wait, because they hold their connections.
  func release() {
    groupHost.release()
    shareFetch.release()
    shareStates.release()
    mirrors.release()
    fetchSessions.release()
    largeBatches.release()
    leaders.release()
    transactions.producerIDs.release()
    transactions.host.release()
    verifier.calls.release()
    forwarding.release()
    for one in channels { one.release() }
  }
}
