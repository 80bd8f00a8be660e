import CommitLog
import LogStore
import Machine
import Metadata
import Partitions
import Peers
import Primitives
import Settings
import SimulatedMachine
import Wire

/// The partitions of broker 1 on a simulated machine, without a server. A test writes the metadata, and fetches in the
/// name of the brokers 2 and 3.
package final class PartitionBench {
  package static let topicID = TopicID(high: 7, low: 1)
  package static let id = TopicIDPartition(topicID, PartitionID(0))

  package let world = SimulatedWorld(seed: 1)
  package let partitions: HostedPartitions
  package let controller = RecordingController()
  private let host: SimulatedHost
  private var offset = Offset.zero

  package init() throws {
    host = SimulatedHost("node-1", in: world)
    let process = host.start()
    let log = Logger(level: .error, node: 1) { _ in }
    try process.files.makeDirectory("logs")
    let storage = LogStore(
      directory: LogDirectory(path: "logs", fileSystem: process.files), files: process.files, nodeID: BrokerID(1),
      configuration: SettingSources(), wasCleanShutdown: false, random: RandomSource(seed: 1), log: log)
    try storage.load(wallClock: process.data.wallClock)
    let withoutFsync = ["log.flush.interval.messages": "\(Int64.max)"]
    let cluster = ClusterView(nodeID: BrokerID(1), incarnation: UUID128(high: 1, low: 1), file: withoutFsync)
    partitions = HostedPartitions(
      DataLoop(process.data, cluster, storage, log: log),
      BrokerNetwork(listener: "PLAINTEXT", security: PeerSecurity(), controller: controller, leaders: controller))
    commit(
      (Int32(1)...3).map { id in
        var broker = RegisterBrokerRecord()
        broker.brokerId = id
        broker.brokerEpoch = Int64(id)
        broker.incarnationId = UUID128(high: 1, low: UInt64(id))
        broker.fenced = false
        return .registerBroker(broker)
      })
  }

  deinit {
    partitions.release()
    world.end()
  }

  package var partition: HostedPartition? { partitions[Self.id] }

  /// Runs `work` in a turn of the loop, and lets a moment pass.
  package func run(_ work: @escaping () -> Void = {}) {
    partitions.data.loop.nextTurn("a test", work)
    world.run(for: .milliseconds(200))
  }

  package func commit(_ records: [MetadataRecord]) {
    let numbered = records.enumerated().map { (offset: offset + Int64($0.offset), record: $0.element) }
    offset = offset + Int64(records.count)
    partitions.metadata.metadataCommitted(numbered, upTo: offset)
    run()
  }

  /// Creates a topic with one partition, which the first replica leads.
  package func create(_ name: String, replicas: [Int32], isr: [Int32]? = nil) {
    var topic = TopicRecord()
    (topic.name, topic.topicId) = (name, Self.topicID)
    var partition = PartitionRecord()
    (partition.topicId, partition.partitionId) = (Self.topicID, 0)
    (partition.replicas, partition.isr, partition.leader) = (replicas, isr ?? replicas, replicas[0])
    (partition.leaderEpoch, partition.partitionEpoch) = (0, 0)
    commit([.topic(topic), .partition(partition)])
  }

  package func elect(_ leader: Int32) {
    var change = PartitionChangeRecord()
    (change.topicId, change.partitionId, change.leader) = (Self.topicID, 0, leader)
    commit([.partitionChange(change)])
  }

  package func deleteTopic() {
    var removal = RemoveTopicRecord()
    removal.topicId = Self.topicID
    commit([.removeTopic(removal)])
  }

  /// A follower says that it has all records.
  package func catchUp(_ follower: Int32) {
    run { [self] in
      guard let partition else { return }
      var wanted = FetchRequest.FetchPartition()
      wanted.fetchOffset = partition.log.logEndOffset.rawValue
      _ = partition.followerFetch(
        wanted, from: BrokerID(follower), brokerEpoch: BrokerEpoch(Int64(follower)), truncations: 0,
        at: partitions.data.now)
    }
  }
}

/// Notes what the partitions tell the controller. It never answers.
package final class RecordingController: ControllerLink, LeaderWatcher {
  package private(set) var proposals: [AlterPartitionRequest] = []
  package private(set) var applied = Offset.zero
  package private(set) var busy: Set<TopicIDPartition> = []

  package func alterPartition(
    _ request: AlterPartitionRequest, timeout: TimeSpan, _ done: @escaping (AlterPartitionResponse?) -> Void
  ) {
    proposals.append(request)
  }

  package func metadataApplied(upTo end: Offset, logEnds: [ReplicaLogEnd]) { applied = end }
  package func noteBusy(_ partitions: [TopicIDPartition]) { busy.formUnion(partitions) }
  package func noteLoads(_ report: LoadReport) {}
  package func lostConnection(to broker: BrokerID) {}
  package func connected(to broker: BrokerID) {}
  package func metadataChanged() {}
}
