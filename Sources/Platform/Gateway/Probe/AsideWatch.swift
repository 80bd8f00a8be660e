import Sinks

/// Notices when consumers set records aside. The results have only totals, and an old total is no reason for an alert.
struct AsideWatch {
  /// How long records count as recent after the last one. Seconds.
  static let memory = 300

  /// Each sink's total for each partition. The first ones that were read are from before the gateway's start.
  private(set) var totals: [Sink: [PartitionName: Int64]] = [:]
  private var recentCounts: [Sink: Int64] = [:]
  private var newest: (aside: SocialReader.Aside, seenAt: Int)?

  /// `aside` is the last record of a partition whose total has grown.
  mutating func read(
    _ sink: Sink, _ progress: [PartitionName: SocialReader.Progress], aside: SocialReader.Aside?, at second: Int
  ) {
    let now = progress.mapValues(\.asides)
    let before = totals[sink] ?? now
    totals[sink] = before.merging(now) { _, new in new }
    let added = now.reduce(0) { $0 + max(0, $1.value - (before[$1.key] ?? 0)) }
    guard added > 0, let aside else { return }
    if recent(at: second) == nil { recentCounts = [:] }
    recentCounts[sink, default: 0] += added
    newest = (aside, second)
  }

  /// Nil if no record was quarantined recently. Several consumers quarantine the same record, and it counts once.
  func recent(at second: Int) -> (count: Int64, newest: SocialReader.Aside)? {
    guard let newest, second - newest.seenAt < Self.memory else { return nil }
    return (recentCounts.values.max() ?? 0, newest.aside)
  }
}
