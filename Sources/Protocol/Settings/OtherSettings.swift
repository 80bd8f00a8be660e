/// Settings of a consumer group. The ranges are those of Kafka's brokers with the default values of
/// `group.consumer.min…`, `…max…` and similar settings.
public enum GroupSettings {
  public static let table = SettingTable(
    [
      ("consumer.assignment.interval.ms", .int(0...15_000), "1000"),
      ("consumer.heartbeat.interval.ms", .int(5000...15_000), "5000"),
      ("consumer.session.timeout.ms", .int(45_000...60_000), "45000"),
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
    ].map { name, rule, standard in
      Setting(name, rule, standard, .anyTime, withoutEffect: NoEffect.consumerProtocol)
    })
}

/// Settings of a subscription to clients' metrics (KIP-714).
public enum ClientMetricsSettings {
  public static let table = SettingTable([
    Setting("interval.ms", .int(100...3_600_000), "300000", .anyTime, withoutEffect: NoEffect.telemetry),
    Setting("match", .clientMatch, "", .anyTime, withoutEffect: NoEffect.telemetry),
    Setting("metrics", .list, "", .anyTime, withoutEffect: NoEffect.telemetry),
  ])
}
