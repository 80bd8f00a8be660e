import Primitives
import Redundancy
import Sharing

/// Tells monitors the figures of this broker's share groups.
///
/// A single look at a cluster cannot tell new losses from old ones, so the broker does that. A loss is new from the
/// first question after it. So it is also reported if no monitor ran when it happened.
final class ShareReporter {
  private let handler: ShareFetchHandler
  private var known: [String: (group: HostedShareGroup, losses: RecentLosses)] = [:]

  init(_ handler: ShareFetchHandler) { self.handler = handler }

  /// Only the groups and topics that the client may describe.
  func reports(for access: Access?, at now: Instant) -> [ShareReport] {
    known = known.filter { handler.groups[$0.key] === $0.value.group }
    var broker = ShareReport()
    broker.countedSince = handler.countedSince
    return [broker]
      + handler.groups.sorted { $0.key < $1.key }.compactMap { id, group in
        guard access?.allows(.describe, group: id, quietly: true) ?? true else { return nil }
        var losses = known[id]?.losses ?? RecentLosses()
        losses.note(group.counts, at: now)
        known[id] = (group, losses)
        return Self.report(group, losses) { access?.allows(.describe, topic: $0, quietly: true) ?? true }
      }
  }

  private static func report(_ group: HostedShareGroup, _ losses: RecentLosses, sees: (String) -> Bool) -> ShareReport {
    let figures = ShareFigures(group)
    var report = ShareReport()
    report.group = figures.group
    report.redeliveries = figures.counts.redeliveries
    report.rejected = figures.counts.rejected
    report.givenUp = figures.counts.givenUp
    report.lost = figures.counts.lost
    report.deadLetters = figures.counts.deadLetters
    report.recentlyDropped = losses.dropped.count
    report.recentlyLost = losses.lost.count
    report.waitingLetters = figures.waitingLetters
    report.letterTrouble = figures.letterTrouble.map {
      group.rules.deadLetterTopic.map(sees) == false ? "the reason concerns a topic that you may not describe" : $0
    }
    report.waitsForBucket = figures.waitsForBucket
    let visible = figures.fullWindows.filter { sees($0.partition.topic) }
    report.fullWindows = visible.prefix(ShareReport.mostFullWindows).map { partition, member in
      var window = ShareReport.FullWindow()
      window.topic = partition.topic
      window.partition = partition.partition.rawValue
      window.member = member
      return window
    }
    return report
  }
}

/// The records that a share group has recently given up without a dead letter, and those that were deleted first.
struct RecentLosses {
  /// A count that returns to zero when it has not grown for some minutes.
  struct Streak {
    private(set) var count: Int64 = 0
    private var end = Instant.zero

    fileprivate mutating func add(_ more: Int64, at now: Instant) {
      if now >= end { count = 0 }
      guard more > 0 else { return }
      count = count.adding(clamping: more)
      end = now + .seconds(60 * ShareReport.noticeMinutes)
    }
  }

  private(set) var dropped = Streak()
  private(set) var lost = Streak()
  private var last = ShareCounts()

  mutating func note(_ counts: ShareCounts, at now: Instant) {
    let givenUp = counts.givenUp - last.givenUp
    // Rejected records get letters, too. Without one they are no loss, because a worker has decided so.
    let withoutLetter = givenUp + (counts.rejected - last.rejected) - (counts.deadLetters - last.deadLetters)
    dropped.add(min(givenUp, withoutLetter), at: now)
    lost.add(counts.lost - last.lost, at: now)
    last = counts
  }
}
