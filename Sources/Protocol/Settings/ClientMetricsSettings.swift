/// Settings of a subscription to clients' metrics (KIP-714).
public enum ClientMetricsSettings {
  public static let table = SettingTable([
    Setting("interval.ms", .int(100...3_600_000), "300000", .anyTime, withoutEffect: NoEffect.telemetry),
    Setting("match", .clientMatch, "", .anyTime, withoutEffect: NoEffect.telemetry),
    Setting("metrics", .list, "", .anyTime, withoutEffect: NoEffect.telemetry),
  ])
}
