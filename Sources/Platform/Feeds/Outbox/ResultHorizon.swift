import Primitives
import Sinks
import Social

/// Finds the latest time up to which the results have the whole log.
///
/// A like and the block in its way are in different partitions. A page that misses the block is right again a moment
/// later, but a sent notification stays. So the sender notes where all partitions end, and waits until the results have
/// passed these ends. Times are milliseconds of a monotonic clock.
package struct ResultHorizon {
  /// The results that notifications are made from.
  package static let sinks: [Sink] = [.timeline, .notifications]
  /// Results that are further behind decide nothing, also about older events.
  package static let longestLag: Int64 = 10_000

  package typealias Progress = [PartitionName: SocialReader.Progress]

  private let partitions: Int
  /// The oldest first.
  private var answers: [(askedAt: Int64, ends: [PartitionName: Int64])] = []
  /// Offsets without records, before which results stand still.
  private var blanks: [PartitionName: [Range<Int64>]] = [:]
  /// How often a partition's end has moved back.
  package private(set) var truncations: Int = 0

  package init(partitions: Int) { self.partitions = partitions }

  /// Notes the brokers' answer. It counts only if it has every partition.
  package mutating func learn(ends: [PartitionName: Int64], askedAt: Int64) {
    guard ends.count == partitions else { return }
    if answers.last?.ends.contains(where: { ends[$0.key, default: 0] < $0.value }) == true { truncations += 1 }
    answers.removeAll { askedAt - $0.askedAt > Self.longestLag }
    answers.append((askedAt, ends))
  }

  package mutating func learn(blank: Range<Int64>, of partition: PartitionName) {
    blanks[partition] = blanks[partition, default: []].suffix(Sink.allCases.count) + [blank]
  }

  /// The time up to which all of these results are complete. Nil if they are too far behind, or if nobody knows.
  package func time(reachedBy results: [Progress], now: Int64) -> Int64? {
    if flaw("the webhook does not wait for the results") { return now }
    let reached = answers.last { answer in results.allSatisfy { has($0, passed: answer.ends) } }
    return reached.flatMap { now - $0.askedAt <= Self.longestLag ? $0.askedAt : nil }
  }

  private func has(_ progress: Progress, passed ends: [PartitionName: Int64]) -> Bool {
    ends.allSatisfy { partition, end in
      let next = progress[partition]?.next ?? 0
      return next >= end || blanks[partition, default: []].contains { $0.contains(next) && $0.upperBound >= end }
    }
  }
}
