import KafkaClient

/// The limits beyond which a topic deletes records. Nil means no limit.
struct Retention {
  private(set) var milliseconds: Int64?
  private(set) var bytes: Int64?

  init(_ settings: [String: String]) {
    guard settings["cleanup.policy"]?.contains("delete") == true else { return }
    func limit(_ name: String) -> Int64? { settings[name].flatMap { Int64($0) }.flatMap { $0 < 0 ? nil : $0 } }
    (milliseconds, bytes) = (limit("retention.ms"), limit("retention.bytes"))
  }

  func hasExpired(_ timestamp: Int64) -> Bool { milliseconds.map { timestamp < WallClock.milliseconds - $0 } ?? false }
}
