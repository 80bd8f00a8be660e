/// The settings that a group may have of its own.
public enum GroupSettings {
  public static let heartbeatIntervalMs = Setting(
    "consumer.heartbeat.interval.ms", .int(from: 1), "5000", .anyTime,
    inherits: [(.groupConsumerHeartbeatIntervalMs, 1)])
  public static let sessionTimeoutMs = Setting(
    "consumer.session.timeout.ms", .int(from: 1), "45000", .anyTime, inherits: [(.groupConsumerSessionTimeoutMs, 1)])

  public static let table = SettingTable(
    [
      heartbeatIntervalMs, sessionTimeoutMs,
      Setting(
        "consumer.assignment.interval.ms", .int(0...15_000), "1000", .anyTime,
        withoutEffect: NoEffect.assignmentInterval),
    ] + ofOtherGroups.map { Setting($0, $1, $2, .anyTime, withoutEffect: NoEffect.otherGroups) })

  /// The ranges are those of Kafka's brokers with their default settings.
  private static let ofOtherGroups: [(String, SettingRule, String)] = [
    ("share.assignment.interval.ms", .int(0...15_000), "1000"),
    ("share.auto.offset.reset", .offsetReset, "latest"),
    ("share.delivery.count.limit", .int(2...10), "5"),
    ("share.heartbeat.interval.ms", .int(5000...15_000), "5000"),
    ("share.isolation.level", .oneOf(["read_committed", "read_uncommitted"]), "read_uncommitted"),
    ("share.partition.max.record.locks", .int(100...4000), "2000"),
    ("share.record.lock.duration.ms", .int(15_000...60_000), "30000"),
    ("share.renew.acknowledge.enable", .boolean, "true"),
    ("share.session.timeout.ms", .int(45_000...60_000), "45000"),
    ("streams.assignment.interval.ms", .int(0...15_000), "1000"),
    ("streams.heartbeat.interval.ms", .int(5000...15_000), "5000"),
    ("streams.initial.rebalance.delay.ms", .int(from: 0), "3000"),
    ("streams.num.standby.replicas", .int(0...2), "0"),
    ("streams.session.timeout.ms", .int(45_000...60_000), "45000"),
  ]
}

/// The ranges that a broker's `group.consumer.min…` and `…max…` allow for the settings of groups.
public struct GroupSettingLimits: Sendable, Equatable {
  private var ranges: [String: ClosedRange<Int64>] = [:]
  private var defaults: [String: Int64] = [:]

  public init(_ broker: SettingSources) {
    let limits: [(Setting, least: Setting, most: Setting)] = [
      (GroupSettings.heartbeatIntervalMs, .groupConsumerMinHeartbeatIntervalMs, .groupConsumerMaxHeartbeatIntervalMs),
      (GroupSettings.sessionTimeoutMs, .groupConsumerMinSessionTimeoutMs, .groupConsumerMaxSessionTimeoutMs),
    ]
    for (setting, least, most) in limits {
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

  /// The error if a group must not have these settings.
  public func conflict(in own: [String: String]) -> String? {
    let (interval, timeout) = (GroupSettings.heartbeatIntervalMs, GroupSettings.sessionTimeoutMs)
    for setting in [interval, timeout] {
      guard let range = ranges[setting.name], let value = own[setting.name].flatMap(setting.usable)?.number,
        !range.contains(value)
      else { continue }
      let (relation, limit) = value < range.lowerBound ? ("greater", "min") : ("less", "max")
      return
        "\(setting.name) must be \(relation) than or equal to group.consumer.\(limit)\(setting.name.drop { $0 != "." })"
        + " (\(value < range.lowerBound ? range.lowerBound : range.upperBound))"
    }
    func applying(_ setting: Setting) -> Int64 { value(of: setting, in: own) ?? defaults[setting.name] ?? 0 }
    return applying(timeout) > applying(interval) ? nil : "\(timeout.name) must be greater than \(interval.name)"
  }
}
