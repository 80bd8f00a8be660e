import KafkaClient
import Redundancy
import Wire

/// The answers of one round: facts without judgement, the input of the pure `ClusterHealth`.
///
/// Missing parts are nil, and `failures` says why.
public struct ClusterObservation: Sendable, Equatable {
  /// Whether one broker answered in this round, on its own connection.
  public struct Answer: Sendable, Equatable {
    public var broker: Int32
    public var answered: Bool
    public var milliseconds: Double?
    /// Why it did not answer: "connection refused", "no answer within 1 s".
    public var reason: String?
    /// The connection was refused. Unlike silence, this proves that no broker runs there.
    public var wasRefused = false
    /// The broker's side closed the old connection, so its process has died, even if a new one already answers.
    public var wasCutOff = false
    /// When the certificate that it showed expires. Milliseconds since 1970.
    public var certificateExpiresAt: Int64?
  }

  /// Start and end of a partition's log.
  public struct Extent: Sendable, Equatable {
    public var topic: String
    public var partition: Int32
    public var start: Int64?
    public var end: Int64
    /// Where readers of committed records stop. Nil if not requested in this round.
    public var stable: Int64?

    var place: ClusterHealth.TopicPartition { .init(topic: topic, partition: partition) }
  }

  public struct Group: Sendable, Equatable {
    public struct Position: Sendable, Equatable {
      public var topic: String
      public var partition: Int32
      public var committed: Int64
      public var member: String?
      public var client: String?
      /// The first record from `committed` on. Nil if it has not been fetched.
      var unread: UnreadRecord?
      /// Only for a share group, whose `committed` is its start: the unfinished records. Nil if unknown.
      public var lag: Int64?
      /// False if `committed` only stands in for a commit; see `UncommittedPartitions`.
      var hasCommit = true

      var place: ClusterHealth.TopicPartition { .init(topic: topic, partition: partition) }
    }

    public var name: String
    /// Kafka's name of the state. Nil if the coordinator did not return it.
    public var state: String?
    public var coordinator: Int32?
    /// Nil if the coordinator did not return it, for example for streams groups.
    public var members: Int?
    /// The committed offsets. Nil if the coordinator did not return them.
    public var positions: [Position]?
    /// The protocol, such as `classic` or `consumer`.
    public var type: String?
    /// Where a share group has not begun.
    var partitionsWithoutStart: [ClusterHealth.TopicPartition] = []
    /// The client ids of a share group's members, by member id.
    var clients: [String: String] = [:]
    /// The topics of which a share group's members have partitions.
    var assignedTopics: Set<String> = []
    /// The group was listed, but its members and offsets were not requested in this round.
    var awaitsTurn = false
    /// The partitions of a consumer group's members in which it has no offset.
    var uncommitted: [ClusterHealth.TopicPartition: Owner] = [:]

    struct Owner: Sendable, Equatable {
      var member: String
      var client: String
    }
  }

  /// A broker's log directories (DescribeLogDirs).
  public struct LogDirectories: Sendable, Equatable {
    public var broker: Int32
    /// The number of directories that it can no longer use.
    public var lost = 0
    /// The free space of the fullest file system. Nil before Kafka 3.3.
    public var freeBytes: Int64?
    /// The total size of its logs. Nil if not requested in this round.
    public var usedBytes: Int64?
    /// The same for each topic.
    public var topicBytes: [String: Int64]?
  }

  /// The values from a broker's `/metrics` that the model needs. Counters are totals since the broker's start.
  public struct BrokerMetrics: Sendable, Equatable {
    public var broker: Int32
    public var url: String
    public var messagesInTotal: Double?
    public var bytesInTotal: Double?
    public var bytesOutTotal: Double?
    /// By Kafka's error name, without NONE.
    public var errorsTotal: [String: Double] = [:]
    public var producePercentile99: Double?
    public var syncMilliseconds: Double?
    public var residentBytes: Double?
    public var cpuSecondsTotal: Double?
    public var openFiles: Double?
    public var diskUsedBytes: Double?
    public var diskFreeBytes: Double?
    var diskWaitSeconds: Double?
    public var offlineLogDirectories: Double?
    /// Kafka's number of its state: 1 and 2 until the controller accepts it, then 3, and 6 and 7 while it shuts down.
    public var brokerState: Double?
    /// When the first certificate of its listeners expires. Milliseconds since 1970.
    public var certificateExpiresAt: Int64?

    /// Whether the controller has not accepted this process yet.
    var isBeginning: Bool { brokerState == 1 || brokerState == 2 }
    /// Whether it reports that it is shutting down.
    var isLeaving: Bool { brokerState == 6 || brokerState == 7 }
  }

  /// A process that the supervisor on this machine knows.
  public struct Process: Sendable, Equatable {
    public var broker: Int32
    public var processID: Int32?
    /// `running`, `starting`, `paused`, `stopped`.
    public var state: String
    public var metricsURL: String?
    /// The address for clients.
    public var address: ServerAddress?
    /// How the last process ended: true after a clean shutdown, otherwise false. Nil if it runs, or if this is unknown.
    public var endedInOrder: Bool?

    public init(
      broker: Int32, processID: Int32?, state: String, metricsURL: String?, address: ServerAddress? = nil,
      endedInOrder: Bool? = nil
    ) {
      self.broker = broker
      self.processID = processID
      self.state = state
      self.metricsURL = metricsURL
      self.address = address
      self.endedInOrder = endedInOrder
    }
  }

  /// The end of the round. Milliseconds since 1970.
  public var at: Int64
  /// From the first broker that answered.
  public var metadata: ClusterState?
  public var answers: [Answer] = []
  public var quorum: ControllerView?
  /// The cluster has no quorum (a Kafka with ZooKeeper), so Metadata names the controller.
  public var quorumIsUnsupported = false
  /// The login may not see the quorum.
  var quorumIsDenied = false
  /// Registered brokers that the controller has fenced. Nil if not requested, because all expected brokers are members,
  /// or if the brokers are too old to tell.
  public var fencedBrokers: [Int32]?
  /// The controller's latest report. Nil from Apache Kafka.
  var report: ClusterReport?
  /// The reassignments under way. Nil if unknown.
  var moves: [MovesView.Move]?
  var added = AddedReplicas()
  /// The nodes that have left on purpose, or have not joined yet.
  var outsiders: Set<Int32> = []
  /// Brokers that have reported since the last round that they no longer lead a partition.
  public var farewells: Set<Int32> = []
  /// Brokers without a metrics page in this round, with the reason.
  public var metricsFailures: [Int32: String] = [:]
  /// When the certificates of nodes that are only controllers expire.
  var controllerCertificates: [Int32: Int64] = [:]
  /// Nil if not requested in this round (large clusters are asked in turns).
  public var extents: [Extent]?
  /// Nil if no broker returned its groups.
  public var groups: [Group]?
  /// All possible coordinators have answered, so a group that is missing here no longer exists.
  public var groupsAreComplete = false
  /// The transactions in partitions whose readers have not moved for some rounds. Nil if unknown.
  public var transactions: [OpenTransaction]?
  public var mirrors: [MirrorView]?
  public var bucket: BucketView?
  /// By broker. Apache Kafka reports none.
  var power: [Int32: PowerReport] = [:]
  /// By broker. For one that does not answer, the monitor keeps the last report.
  var storage: [Int32: StorageReport] = [:]
  /// The request for these reports has timed out at every broker, and there is no earlier report.
  var isLossUnknown = false
  /// By broker. Nil unless all that answer have reported; Apache Kafka never does.
  var shares: [Int32: [ShareReport]]?
  /// Why brokers cannot log in to other nodes.
  var loginTroubles: [Int32: String] = [:]
  /// By topic.
  var syncRules: [String: PowerView.SyncRule] = [:]
  /// The settings that remove records, as `NAME=VALUE`, of the topics with the name of a `PermanentTopic`.
  var retentionLimits: [String: [String]] = [:]
  public var metrics: [BrokerMetrics] = []
  public var logDirectories: [LogDirectories] = []
  public var processes: [Process]?
  public var platform = PlatformObservation()
  /// The bootstrap server that returned the metadata, if no broker advertises its address.
  public var entrance: String?
  /// The brokers' settings for the replicas of topics that they create themselves, by name.
  public var replicationFactors: [String: Int] = [:]
  public var canary: CanaryView?
  public var targetPerSecond: Double?
  /// Descriptions of everything that could not be found out.
  public var failures: [String] = []
  /// The monitor got no processor time during the round, so silence proves nothing.
  public var wasStarved = false

  /// Whether the controller or the broker's own metrics say that its disk hangs. The fsync of a large segment may be slow,
  /// so the limit is higher for a broker that still serves.
  func isDiskHung(of broker: Int32) -> Bool {
    let answer = answers.first { $0.broker == broker }
    if let answer, isGone(answer) { return false }
    let serves = answer?.answered == true && metadata?.address(of: broker) != nil
    if !serves, report?.nodes.contains(where: { $0.id == broker && $0.isDiskHung }) == true { return true }
    let wait = metrics.first { $0.broker == broker }?.diskWaitSeconds ?? 0
    return wait >= (serves ? 30 : 5)
  }

  /// Whether the broker is certainly down: it refuses connections, or its process is paused or has ended.
  func isGone(_ answer: Answer) -> Bool {
    let process = processes?.first { $0.broker == answer.broker }?.state
    return !answer.answered && (answer.wasRefused || process == "paused" || process == "stopped")
  }
}
