import LogStore
import Partitions
import Primitives
import Redundancy
import Sharing

/// Reports the counters and the unacknowledged losses of this broker's share groups to monitors.
final class ShareReporter {
  private let handler: ShareFetchHandler

  init(_ handler: ShareFetchHandler) { self.handler = handler }

  /// Only the groups and topics that the client may describe.
  func reports(for access: Access?) -> [ShareReport] {
    var reports = handler.groups.mapValues { group in
      Self.report(group) { access?.allows(.describe, topic: $0, quietly: true) ?? true }
    }
    let ledger = handler.parts.data.storage.losses
    // An alert that was shown must survive a crash. The ledger retries a failed write.
    try? ledger.flush()
    for loss in handler.parts.data.countedLosses {
      guard let group = loss.group else { continue }
      var report = reports[group] ?? ShareReport()
      report.group = group
      if loss.cause == .dropped {
        report.recentlyDropped = report.recentlyDropped.adding(clamping: loss.count)
      } else {
        report.recentlyLost = report.recentlyLost.adding(clamping: loss.count)
      }
      reports[group] = report
    }
    let visible = reports.values.filter { access?.allows(.describe, group: $0.group, quietly: true) ?? true }
    var broker = ShareReport()
    broker.countedSince = handler.countedSince
    return [broker] + visible.sorted { $0.group < $1.group }
  }

  private static func report(_ group: HostedShareGroup, sees: (String) -> Bool) -> ShareReport {
    let figures = ShareFigures(group)
    var report = ShareReport()
    report.group = figures.group
    report.redeliveries = figures.counts.redeliveries
    report.rejected = figures.counts.rejected
    report.givenUp = figures.counts.givenUp
    report.lost = figures.counts.lost
    report.deadLetters = figures.counts.deadLetters
    report.waitingLetters = figures.waitingLetters
    report.deadLetterError = figures.deadLetterError.map {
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
