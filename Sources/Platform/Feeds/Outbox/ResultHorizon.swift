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
  /// The first results that were seen, and the first answer that was requested after them.
  private var initial: (results: [Progress], readAt: Int64)?
  private var initialEnds: [PartitionName: Int64]?

  package init(partitions: Int) { self.partitions = partitions }

  /// Notes the brokers' answer. It counts only if it has every partition.
  package mutating func learn(ends: [PartitionName: Int64], askedAt: Int64) {
    guard ends.count == partitions else { return }
    answers.removeAll { askedAt - $0.askedAt > Self.longestLag }
    answers.append((askedAt, ends))
    if let initial, initialEnds == nil, askedAt > initial.readAt { initialEnds = ends }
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

  /// Whether results were beyond the log's end when they were first seen, and have not moved since. So it is after a
  /// restore of the log, until their consumer notices. The log may grow past them meanwhile.
  package mutating func isStuckAhead(_ results: [Progress], now: Int64) -> Bool {
    let first = initial ?? (results, now)
    initial = first
    let ends: [PartitionName: Int64] = initialEnds ?? answers.last?.ends ?? [:]
    return zip(results, first.results).contains { current, earlier in
      current.contains { $0.value.next > ends[$0.key, default: .max] && $0.value == earlier[$0.key] }
    }
  }

  private func has(_ progress: Progress, passed ends: [PartitionName: Int64]) -> Bool {
    ends.allSatisfy { partition, end in
      let next = progress[partition]?.next ?? 0
      return next >= end || blanks[partition, default: []].contains { $0.contains(next) && $0.upperBound >= end }
    }
  }
}
