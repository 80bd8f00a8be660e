/// The settings that a group may have of its own.
public enum GroupSettings {
  public static let heartbeatIntervalMs = Setting(
    "consumer.heartbeat.interval.ms", .int(from: 1), "5000", .anyTime,
    inherits: [(.groupConsumerHeartbeatIntervalMs, 1)])
  public static let sessionTimeoutMs = Setting(
    "consumer.session.timeout.ms", .int(from: 1), "45000", .anyTime, inherits: [(.groupConsumerSessionTimeoutMs, 1)])

  public static let shareAutoOffsetReset = Setting("share.auto.offset.reset", .offsetReset, "latest", .anyTime)
  public static let shareDeliveryCountLimit = Setting(
    "share.delivery.count.limit", .int(from: 2), "5", .anyTime, inherits: [(.groupShareDeliveryCountLimit, 1)])
  public static let shareHeartbeatIntervalMs = Setting(
    "share.heartbeat.interval.ms", .int(from: 1), "5000", .anyTime, inherits: [(.groupShareHeartbeatIntervalMs, 1)])
  public static let shareIsolationLevel = Setting(
    "share.isolation.level", .oneOf(["read_committed", "read_uncommitted"]), "read_uncommitted", .anyTime)
  public static let sharePartitionMaxRecordLocks = Setting(
    "share.partition.max.record.locks", .int(from: 100), "2000", .anyTime,
    inherits: [(.groupSharePartitionMaxRecordLocks, 1)])
  public static let shareRecordLockDurationMs = Setting(
    "share.record.lock.duration.ms", .int(from: 1000), "30000", .anyTime,
    inherits: [(.groupShareRecordLockDurationMs, 1)])
  public static let shareRenewAcknowledgeEnable = Setting("share.renew.acknowledge.enable", .boolean, "true", .anyTime)
  public static let shareSessionTimeoutMs = Setting(
    "share.session.timeout.ms", .int(from: 1), "45000", .anyTime, inherits: [(.groupShareSessionTimeoutMs, 1)])

  public static let deadLetterTopic = Setting("errors.deadletterqueue.topic.name", .string, "", .anyTime)
  public static let deadLetterCopiesRecord = Setting(
    "errors.deadletterqueue.copy.record.enable", .boolean, "false", .anyTime)
  public static let retryBackoffMs = Setting("streamsocial.retry.backoff.ms", .int(0...3_600_000), "0", .anyTime)
  public static let retryBackoffMaxMs = Setting("streamsocial.retry.backoff.max.ms", .int(0...3_600_000), "0", .anyTime)
  /// Apache Kafka 4.3 refuses these, so they are shown only where they are set.
  public static let unlisted = [deadLetterTopic, deadLetterCopiesRecord, retryBackoffMs, retryBackoffMaxMs]
  /// Our workers give these to a group that they create, so brokers show them to whoever may join it.
  public static let givenByWorkers = [
    shareIsolationLevel, deadLetterTopic, deadLetterCopiesRecord, retryBackoffMs, retryBackoffMaxMs,
  ]

  public static let table = SettingTable(
    [
      heartbeatIntervalMs, sessionTimeoutMs, shareAutoOffsetReset, shareDeliveryCountLimit, shareHeartbeatIntervalMs,
      shareIsolationLevel, sharePartitionMaxRecordLocks, shareRecordLockDurationMs, shareRenewAcknowledgeEnable,
      shareSessionTimeoutMs,
    ]
      + ["consumer.assignment.interval.ms", "share.assignment.interval.ms"].map {
        Setting($0, .int(0...15_000), "1000", .anyTime, withoutEffect: NoEffect.assignmentInterval)
      } + ofOtherGroups.map { Setting($0, $1, $2, .anyTime, withoutEffect: NoEffect.otherGroups) }
  ) { name in unlisted.first { $0.name == name } }

  /// Why a topic with this name cannot take dead letters. `prefix` is the brokers' setting.
  public static func problem(withDeadLetterTopic name: String, prefix: String) -> String? {
    if name.hasPrefix("__") { return "The name of a topic for dead letters must not begin with __" }
    guard !name.hasPrefix(prefix) else { return nil }
    return "The name of a topic for dead letters must begin with \(prefix) (\(Setting.deadLetterTopicNamePrefix))"
  }

  /// The ranges are those of Kafka's brokers with their default settings.
  private static let ofOtherGroups: [(String, SettingRule, String)] = [
    ("streams.assignment.interval.ms", .int(0...15_000), "1000"),
    ("streams.heartbeat.interval.ms", .int(5000...15_000), "5000"),
    ("streams.initial.rebalance.delay.ms", .int(from: 0), "3000"),
    ("streams.num.standby.replicas", .int(0...2), "0"),
    ("streams.session.timeout.ms", .int(45_000...60_000), "45000"),
  ]
}

/// The ranges that a broker's `group.consumer.…` and `group.share.…` allow for the settings of groups.
public struct GroupSettingLimits: Sendable, Equatable {
  private var ranges: [String: ClosedRange<Int64>] = [:]
  private var defaults: [String: Int64] = [:]

  private static let limits: [(setting: Setting, least: Setting, most: Setting)] = [
    (GroupSettings.heartbeatIntervalMs, .groupConsumerMinHeartbeatIntervalMs, .groupConsumerMaxHeartbeatIntervalMs),
    (GroupSettings.sessionTimeoutMs, .groupConsumerMinSessionTimeoutMs, .groupConsumerMaxSessionTimeoutMs),
    (GroupSettings.shareHeartbeatIntervalMs, .groupShareMinHeartbeatIntervalMs, .groupShareMaxHeartbeatIntervalMs),
    (GroupSettings.shareSessionTimeoutMs, .groupShareMinSessionTimeoutMs, .groupShareMaxSessionTimeoutMs),
    (GroupSettings.shareRecordLockDurationMs, .groupShareMinRecordLockDurationMs, .groupShareMaxRecordLockDurationMs),
    (GroupSettings.shareDeliveryCountLimit, .groupShareMinDeliveryCountLimit, .groupShareMaxDeliveryCountLimit),
    (
      GroupSettings.sharePartitionMaxRecordLocks, .groupShareMinPartitionMaxRecordLocks,
      .groupShareMaxPartitionMaxRecordLocks
    ),
  ]

  public init(_ broker: SettingSources) {
    for (setting, least, most) in Self.limits {
      let lowest = Int64(broker.integer(least))
      ranges[setting.name] = lowest...max(lowest, Int64(broker.integer(most)))
      defaults[setting.name] = broker.found(setting, ofTopic: nil).first?.value.number
    }
  }

  /// The group's own value, or the nearest allowed one. Nil if it has none.
  public func value(of setting: Setting, in own: [String: String]) -> Int64? {
    guard let value = own[setting.name].flatMap(setting.usable)?.number, let range = ranges[setting.name] else {
      return nil
    }
    return min(max(value, range.lowerBound), range.upperBound)
  }

  /// The same, or else the broker's.
  public func applying(_ setting: Setting, in own: [String: String]) -> Int64 {
    value(of: setting, in: own) ?? defaults[setting.name] ?? 0
  }

  /// The error if a group must not have these settings.
  public func conflict(in own: [String: String]) -> String? {
    for (setting, least, most) in Self.limits {
      guard let range = ranges[setting.name], let value = own[setting.name].flatMap(setting.usable)?.number else {
        continue
      }
      if value < range.lowerBound {
        return "\(setting) must be greater than or equal to \(least) (\(range.lowerBound))"
      }
      if value > range.upperBound { return "\(setting) must be less than or equal to \(most) (\(range.upperBound))" }
    }
    let pairs = [
      (GroupSettings.heartbeatIntervalMs, GroupSettings.sessionTimeoutMs),
      (GroupSettings.shareHeartbeatIntervalMs, GroupSettings.shareSessionTimeoutMs),
    ]
    for (interval, timeout) in pairs where applying(timeout, in: own) <= applying(interval, in: own) {
      return "\(timeout) must be greater than \(interval)"
    }
    return nil
  }
}
