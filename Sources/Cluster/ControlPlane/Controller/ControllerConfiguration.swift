import Metadata
import Primitives
import Settings

/// The active controller's settings, with their names in `server.properties`.
public struct ControllerConfiguration: Sendable {
  /// Brokers with another cluster id are rejected. If empty, all are accepted.
  public var clusterID = ""
  /// `broker.session.timeout.ms`: a broker without a heartbeat for this long is fenced.
  public var sessionTimeout: TimeSpan
  /// `leader.imbalance.check.interval.seconds`: how long after a preferred replica has returned to the ISR it becomes
  /// leader again.
  public var imbalanceCheckInterval: TimeSpan
  /// `metadata.max.idle.interval.ms`: after this time without a record, the controller writes a NoOp.
  public var maxIdleInterval: TimeSpan
  /// `default.replication.factor`, `num.partitions`, `min.insync.replicas`: defaults for new topics.
  public var defaultReplicationFactor: Int16
  public var defaultPartitions: Int32
  public var minInSyncReplicas: Int
  /// `unclean.leader.election.enable`.
  public var uncleanLeaderElection: Bool
  /// How long a partition's last known leader waits for the other replicas, which may have longer logs. 0 means that it
  /// leads at once, as in Apache Kafka.
  public var lastLeaderPatience: TimeSpan
  /// `delete.topic.enable`.
  public var allowsTopicDeletion: Bool
  /// The ranges for the settings of groups.
  public var groupLimits: GroupSettingLimits
  /// `errors.deadletterqueue.topic.name.prefix`.
  public var deadLetterPrefix: String
  /// The most records in one atomic batch, and for one request (Kafka's limit).
  public var maxRecordsPerBatch = mostRecordsPerBatch
  public static let mostRecordsPerBatch = 10_000
  /// The most bytes of records in one atomic batch, and for one request. Kafka's quorum has the same limit.
  public var maxBytesPerBatch = 8 << 20
  /// `streamsocial.max.partitions`: the limit for all topics together.
  public var maxPartitions: Int
  /// How many partitions one turn may change when a broker leaves or returns. Heartbeats and the quorum wait for the
  /// turn's end.
  public var maxPartitionsPerTurn = 2000
  /// How many records one turn writes for an operator's request. They take longer than changes of partitions.
  var newRecordsPerTurn: Int { max(1, maxPartitionsPerTurn / 2) }
  public var producerIDBlockSize: Int32 = 1000
  /// `controller.quota.window.num` times `controller.quota.window.size.seconds`. After a pause of this length, a client
  /// may use its `controller_mutation_rate` for the whole time at once.
  public var mutationBurst: TimeSpan
  /// Written if the log is empty.
  public var bootstrapFeatures: [(name: String, level: Int16)] =
    Feature.all.filter { $0.name != Feature.quorum.name }.map { ($0.name, $0.levels.upperBound) }
  /// How long a response to an operator waits at most for brokers that are slow to apply the change.
  public var spreadingPatience = TimeSpan.seconds(3)
  /// The file's values of the settings that the balancer reads.
  var balancerSettings: [String: String] = [:]
  /// `auto.leader.rebalance.enable`.
  var balancesLeaders: Bool
  /// `remote.log.storage.system.enable` and `streamsocial.remote.new.topics`.
  var (hasBucket, tiersNewTopics) = (false, false)
  /// `streamsocial.remote.url`, normalized.
  var bucketURL: String?
  /// The file's defaults for the settings of topics that concern tiers.
  var tierDefaults: [String: SettingValue] = [:]
  /// The end of this node's metadata at its start. Nil unless it has noticed that its files are a copy.
  package var copiedEnd: Offset?
  /// The seed for topic ids and the placement of replicas.
  public var seed: UInt64 = 0

  /// Takes the values of a node's settings. Without an argument, these are the defaults.
  public init(_ settings: SettingSources = SettingSources()) {
    sessionTimeout = settings.span(.brokerSessionTimeoutMs)
    imbalanceCheckInterval =
      settings.flag(.autoLeaderRebalanceEnable)
      ? settings.seconds(.leaderImbalanceCheckIntervalSeconds) : .seconds(1 << 30)
    balancesLeaders = settings.flag(.autoLeaderRebalanceEnable)
    for setting in [Setting.streamsocialBalance, .streamsocialBalanceIntervalMs, .followerReplicationThrottledRate] {
      balancerSettings[setting.name] = settings.value(setting)?.description
    }
    // 0 turns these records off, as with Kafka.
    let idle = settings.span(.metadataMaxIdleIntervalMs)
    maxIdleInterval = idle > .zero ? idle : .seconds(1 << 30)
    defaultReplicationFactor = Int16(clamping: settings.integer(.defaultReplicationFactor))
    defaultPartitions = Int32(clamping: settings.integer(.numPartitions))
    minInSyncReplicas = settings.integer(.minInsyncReplicas)
    uncleanLeaderElection = settings.flag(.uncleanLeaderElectionEnable)
    lastLeaderPatience = max(.seconds(3), sessionTimeout * 2)
    maxPartitions = settings.integer(.streamsocialMaxPartitions)
    groupLimits = GroupSettingLimits(settings)
    deadLetterPrefix = settings.value(.deadLetterTopicNamePrefix)?.text ?? ""
    hasBucket = settings.flag(.remoteLogStorageSystemEnable)
    if hasBucket { bucketURL = (try? BucketSettings(settings))?.url }
    // The metadata must grow, so that stamps in the bucket get ahead of a running disk's snapshot.
    if hasBucket { maxIdleInterval = min(maxIdleInterval, .seconds(1)) }
    tiersNewTopics = hasBucket && settings.flag(.streamsocialRemoteNewTopics)
    for setting in [TopicSettings.cleanupPolicy] + ActiveController.retentions {
      tierDefaults[setting.name] = settings.found(setting, ofTopic: nil).first?.value
    }
    allowsTopicDeletion = settings.flag(.deleteTopicEnable)
    mutationBurst =
      settings.seconds(.controllerQuotaWindowSizeSeconds)
      * Int64(settings.integer(.controllerQuotaWindowNum))
  }
}
