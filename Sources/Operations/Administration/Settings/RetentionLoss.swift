import CommandLineTool
import Primitives

/// Describes what new limits remove from a topic. The figures are upper bounds, because only whole segments go.
enum RetentionLoss {
  /// One partition.
  struct Log {
    var records: Int64
    /// The records that are older than the new limit.
    var expired: Int64
    /// Nil if unknown.
    var bytes: Int64?
  }

  static func warnings(of limits: Retention, in topic: String, _ logs: [Log]) -> [String] {
    let logs = logs.filter { $0.records > 0 }
    guard !logs.isEmpty else { return [] }
    func sum(_ values: [Int64]) -> Int64 { values.reduce(0) { $0.adding(clamping: $1) } }
    let records = Text.grouped(Int(sum(logs.map(\.records))))
    var warnings: [String] = []

    let expired = sum(logs.map(\.expired))
    if let age = limits.milliseconds, expired > 0 {
      warnings.append(
        "a retention of \(SettingUnits.text(milliseconds: age)) permanently deletes up to "
          + "\(Text.grouped(Int(expired))) of the \(records) records of \(topic) at the brokers' next check")
    }
    if let limit = limits.bytes {
      let subject = "a retention of \(Text.bytes(Double(limit))) for each partition"
      let sizes = logs.compactMap(\.bytes)
      let excess = sum(sizes.map { max(0, $0 - limit) })
      if sizes.count < logs.count {
        warnings.append("\(subject) may permanently delete records of \(topic), whose whole size is unknown")
      } else if excess > 0 {
        warnings.append(
          "\(subject) permanently deletes up to \(Text.bytes(Double(excess))) of the "
            + "\(Text.bytes(Double(sum(sizes)))) of \(topic) at the brokers' next check")
      }
    }
    if limits.compacts {
      warnings.append(
        "compaction keeps only the latest record of each key among the \(records) records of \(topic), and "
          + "permanently deletes the others")
    }
    return warnings
  }
}
