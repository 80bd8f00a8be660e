import Wire

/// Differences between the brokers' settings that leave partitions out of the bucket. No broker can see them alone.
struct BucketMismatches {
  private(set) var sentences: [String] = []

  /// - Parameter answers: by broker. One without a bucket has no report.
  init(_ answers: [Int32: BucketReport?]) {
    let reports = answers.compactMapValues { $0 }
    let without = answers.keys.filter { reports[$0] == nil }
    if !without.isEmpty, !reports.isEmpty {
      sentences.append("there is no bucket in the settings of \(Self.brokers(without)); copy the others' lines")
    }
    let addresses = Dictionary(grouping: reports.compactMapValues { $0.store?.address }, by: \.value)
    if addresses.count > 1 {
      let groups = addresses.sorted { ($0.value.count, $0.key) < ($1.value.count, $1.key) }
      let uses = groups.map { "\(Self.brokers($0.value.map(\.key))) with \($0.key)" }
      sentences.append("streamsocial.remote.url differs: " + uses.joined(separator: "; "))
    }
    let idle = reports.filter { $0.value.backupInterval < 0 }.map(\.key)
    if !idle.isEmpty, idle.count < reports.count {
      sentences.append("the backup is off on \(Self.brokers(idle)); give all the same streamsocial.backup.interval.ms")
    }
  }

  private static func brokers(_ ids: [Int32]) -> String {
    (ids.count == 1 ? "broker " : "brokers ") + Phrase.ids(ids.sorted())
  }
}
