/// A broker's settings for share groups. Most are the defaults and ranges of the settings that a group may have.
extension Setting {
  public static let groupShareDeliveryCountLimit = Setting("group.share.delivery.count.limit", .int(2...10), "5")
  public static let groupShareMinDeliveryCountLimit = Setting("group.share.min.delivery.count.limit", .int(2...5), "2")
  public static let groupShareMaxDeliveryCountLimit = Setting(
    "group.share.max.delivery.count.limit", .int(5...25), "10")
  public static let groupShareRecordLockDurationMs = Setting(
    "group.share.record.lock.duration.ms", .int(1000...3_600_000), "30000")
  public static let groupShareMinRecordLockDurationMs = Setting(
    "group.share.min.record.lock.duration.ms", .int(1000...30_000), "15000")
  public static let groupShareMaxRecordLockDurationMs = Setting(
    "group.share.max.record.lock.duration.ms", .int(30_000...3_600_000), "60000")
  public static let groupSharePartitionMaxRecordLocks = Setting(
    "group.share.partition.max.record.locks", .int(100...10_000), "2000")
  public static let groupShareMinPartitionMaxRecordLocks = Setting(
    "group.share.min.partition.max.record.locks", .int(100...2000), "100")
  public static let groupShareMaxPartitionMaxRecordLocks = Setting(
    "group.share.max.partition.max.record.locks", .int(2000...10_000), "4000")
  public static let groupShareHeartbeatIntervalMs = Setting("group.share.heartbeat.interval.ms", .int(from: 1), "5000")
  public static let groupShareMinHeartbeatIntervalMs = Setting(
    "group.share.min.heartbeat.interval.ms", .int(from: 1), "5000")
  public static let groupShareMaxHeartbeatIntervalMs = Setting(
    "group.share.max.heartbeat.interval.ms", .int(from: 1), "15000")
  public static let groupShareSessionTimeoutMs = Setting("group.share.session.timeout.ms", .int(from: 1), "45000")
  public static let groupShareMinSessionTimeoutMs = Setting(
    "group.share.min.session.timeout.ms", .int(from: 1), "45000")
  public static let groupShareMaxSessionTimeoutMs = Setting(
    "group.share.max.session.timeout.ms", .int(from: 1), "60000")
  public static let groupShareMaxSize = Setting("group.share.max.size", .int(1...1000), "200")
  public static let groupShareMaxShareSessions = Setting("group.share.max.share.sessions", .int(from: 1), "2000")

  public static let shareStateTopicMinISR = Setting(
    "share.coordinator.state.topic.min.isr", .short(1...Int64(Int16.max)), "2")
  public static let shareStateTopicNumPartitions = Setting(
    "share.coordinator.state.topic.num.partitions", .int(from: 1), "50")
  public static let shareStateTopicPruneIntervalMs = Setting(
    "share.coordinator.state.topic.prune.interval.ms", .int(from: 1), "300000")
  public static let shareStateTopicReplicationFactor = Setting(
    "share.coordinator.state.topic.replication.factor", .short(1...Int64(Int16.max)), "3")
  public static let shareStateTopicSegmentBytes = Setting(
    "share.coordinator.state.topic.segment.bytes", .int(from: 1_048_576), "104857600")

  // KIP-1191
  public static let deadLetterAutoCreateTopicsEnable = Setting(
    "errors.deadletterqueue.auto.create.topics.enable", .boolean, "false", .anyTime)
  public static let deadLetterTopicNamePrefix = Setting(
    "errors.deadletterqueue.topic.name.prefix", .string, "dlq.", .anyTime)

  static let ofShares = explainedForShares.map(\.setting)
  static let documentationOfShares = Dictionary(explainedForShares.map { ($0.setting.name, $0.text) }) { $1 }

  private static let explainedForShares: [(setting: Setting, text: String)] = [
    (groupShareDeliveryCountLimit, "The maximum number of delivery attempts for a record in a share group."),
    (groupShareMinDeliveryCountLimit, "The minimum share.delivery.count.limit that a group may have."),
    (groupShareMaxDeliveryCountLimit, "The maximum share.delivery.count.limit that a group may have."),
    (groupShareRecordLockDurationMs, "The duration of a record's acquisition lock in a share group."),
    (groupShareMinRecordLockDurationMs, "The minimum share.record.lock.duration.ms that a group may have."),
    (groupShareMaxRecordLockDurationMs, "The maximum share.record.lock.duration.ms that a group may have."),
    (groupSharePartitionMaxRecordLocks, "The maximum number of in-flight records per share-partition."),
    (groupShareMinPartitionMaxRecordLocks, "The minimum share.partition.max.record.locks that a group may have."),
    (groupShareMaxPartitionMaxRecordLocks, "The maximum share.partition.max.record.locks that a group may have."),
    (
      groupShareHeartbeatIntervalMs,
      "How often members of share groups send heartbeats. If it is not set, they are usually told a shorter interval."
    ),
    (groupShareMinHeartbeatIntervalMs, "The minimum share.heartbeat.interval.ms that a group may have."),
    (groupShareMaxHeartbeatIntervalMs, "The maximum share.heartbeat.interval.ms that a group may have."),
    (groupShareSessionTimeoutMs, "A member of a share group that sends no heartbeat for this long is removed."),
    (groupShareMinSessionTimeoutMs, "The minimum share.session.timeout.ms that a group may have."),
    (groupShareMaxSessionTimeoutMs, "The maximum share.session.timeout.ms that a group may have."),
    (groupShareMaxSize, "The maximum number of members in a share group."),
    (groupShareMaxShareSessions, "The maximum number of share sessions on this broker."),
    (
      shareStateTopicMinISR,
      "The min.insync.replicas with which __share_group_state is created. It follows transaction.state.log.min.isr."
    ),
    (
      shareStateTopicNumPartitions,
      "The number of partitions with which __share_group_state is created. It follows offsets.topic.num.partitions."
    ),
    (shareStateTopicPruneIntervalMs, "The longest time for which __share_group_state keeps many outdated records."),
    (
      shareStateTopicReplicationFactor,
      "The replication factor with which __share_group_state is created. It follows offsets.topic.replication.factor."
    ),
    (shareStateTopicSegmentBytes, "The segment size with which __share_group_state is created."),
    (deadLetterAutoCreateTopicsEnable, "Whether a group's dead-letter topic is created on first use."),
    (deadLetterTopicNamePrefix, "The required prefix of dead-letter topic names."),
  ]
}
