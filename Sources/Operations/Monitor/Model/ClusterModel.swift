/// Everything that the monitor knows about a cluster at one second. Dashboard, API, `top` and alerts all use it.
///
/// It is also the JSON of `/api/v1/model`, with the same field names. An absent field means *unknown*: missing
/// information is never shown as zero or healthy. Times are milliseconds since 1970 by the monitor's clock, durations
/// are milliseconds, rates are per second, sizes are bytes. Names of topics and groups can be hostile; clean them
/// before you show them.
public struct ClusterModel: Codable, Sendable, Equatable {
  /// The time of this model.
  public var at: Int64
  /// The number of this model, without gaps.
  public var sequence: Int
  public var clusterID: String?
  public var bootstrapServers: String
  /// A few brokers that serve. Present if brokers have left, or if `bootstrapServers` is too long for a command.
  public var currentServers: String?
  public var verdict: Verdict
  public var tolerance = FailureTolerance(failures: nil, writesBlocked: nil, reason: "not known yet")
  public var controller = ControllerView()
  /// All expected brokers by id: living ones, and those in replica lists or seen before. Not the removed ones.
  public var brokers: [BrokerView] = []
  /// Absent if no broker has a rack.
  public var racks: [RackView]?
  /// The nodes that are controllers and no brokers, by id. Absent if there are none.
  public var controllers: [ControllerNodeView]?
  public var moves: MovesView?
  /// Absent if there are none.
  public var lostReplicas: [LostReplicas]?
  public var partitions = PartitionTotals()
  /// Partitions with problems, the worst first, at most `ClusterModel.troubledPartitionsMax`.
  public var troubledPartitions: [TroubledPartition] = []
  /// By name.
  public var topics: [TopicView] = []
  /// By name.
  public var groups: [GroupView] = []
  /// Transactions that have held readers back for some seconds, the oldest first, at most 50.
  public var transactions: [TransactionView]?
  /// The mirrors of other clusters, by name. Absent if there are none.
  public var mirrors: [MirrorView]?
  /// Absent if the cluster has none.
  public var bucket: BucketView?
  /// Absent until the cluster has been checked.
  public var power: PowerView?
  /// Absent if no broker reports any.
  public var dataLoss: [DataLossView]?
  /// By broker. Absent if no broker is known to use TLS.
  public var certificates: [CertificateView]?
  /// Absent if no gateway is watched.
  public var platform: PlatformView?
  /// The consumers of the social platform. Absent if none runs here and no gateway reports any.
  public var consumers: [ConsumerView]?
  public var traffic = TrafficView()
  public var canary = CanaryView()
  /// Commands to type next. Empty while healthy.
  public var nextCommands: [NextCommand] = []
  /// Descriptions of everything that is unknown in this round. Empty if all answered.
  public var blindSpots: [String] = []

  /// The limit for `troubledPartitions`. `partitions` counts all of them, and the `PartitionMap` has all details.
  public static let troubledPartitionsMax = 50

  public init(at: Int64, sequence: Int, bootstrapServers: String) {
    self.at = at
    self.sequence = sequence
    self.bootstrapServers = bootstrapServers
    verdict = Verdict(word: .unknown, sentence: "UNKNOWN: the cluster has not been checked yet", since: at, reasons: [])
  }

  /// The addresses for commands.
  var servers: String { currentServers ?? bootstrapServers }

  /// Events that groups have not committed. Nil if the lag of a group is unknown, or if there are no groups.
  var totalLag: Int64? {
    guard !hidesLag else { return nil }
    let known = groups.compactMap(\.lag)
    return known.isEmpty ? nil : known.reduce(0, +)
  }

  /// Whether the lag of a group is unknown, so that the total is unknown, too.
  var hidesLag: Bool {
    groups.contains { $0.isSilent || $0.committedPartitions != 0 && $0.lag == nil && !$0.hasNoMeasuredLag }
  }
}

/// A command that helps now, and its purpose.
public struct NextCommand: Codable, Sendable, Equatable {
  public var command: String
  public var reason: String
}
