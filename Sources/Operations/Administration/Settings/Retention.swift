import Settings

/// The limits by which a topic loses records. Nil is unlimited.
struct Retention: Equatable {
  static let settings = [TopicSettings.cleanupPolicy, TopicSettings.retentionMs, TopicSettings.retentionBytes]
  /// The names of the brokers' defaults for these.
  static let defaults = settings.flatMap(\.inherits).map(\.name)

  var milliseconds: Int64?
  /// For each partition.
  var bytes: Int64?
  var compacts = false

  /// The limits that are stricter than before. Only they can remove records that the topic would have kept.
  func tightened(from old: Retention) -> Retention {
    Retention(
      milliseconds: milliseconds.flatMap { $0 < old.milliseconds ?? .max ? $0 : nil },
      bytes: bytes.flatMap { $0 < old.bytes ?? .max ? $0 : nil }, compacts: compacts && !old.compacts)
  }

  /// The stricter of each limit, for replicas on brokers with different defaults.
  func combined(with other: Retention) -> Retention {
    Retention(
      milliseconds: [milliseconds, other.milliseconds].compactMap { $0 }.min(),
      bytes: [bytes, other.bytes].compactMap { $0 }.min(), compacts: compacts || other.compacts)
  }
}

extension Retention {
  /// That of a topic with these values, on a broker with these defaults for the others.
  init(_ values: [String: String], defaults: SettingSources) {
    func value(_ setting: Setting) -> SettingValue? {
      defaults.found(setting, ofTopic: values[setting.name]).first?.value
    }
    let policies = SettingValue.items(value(TopicSettings.cleanupPolicy)?.description ?? "")
    func limit(_ setting: Setting) -> Int64? {
      guard policies.contains("delete"), let number = value(setting)?.number, number >= 0 else { return nil }
      return number
    }
    self.init(
      milliseconds: limit(TopicSettings.retentionMs), bytes: limit(TopicSettings.retentionBytes),
      compacts: policies.contains("compact"))
  }
}
