import EventLoop
import KafkaClient
import Machine
import Primitives
import Sinks
import Social

/// What a gateway that does not read the log has instead of `HeldAnswers`. It holds the answer to an event with a client's
/// id until the timeline has all records before it, and so knows whether another gateway was quicker with that id.
/// It runs on the loop's thread.
final class RivalWatch {
  private struct Held {
    let report: DeliveryReport
    /// Nil if it only waits to keep the order.
    let event: Event?
    let deadline: Instant
  }

  private struct Finding: Sendable {
    let progress: [PartitionName: SocialReader.Progress]
    let withoutEffect: Set<EventDigest>
  }

  /// Gets the reports that wait no longer, each with whether its id was used.
  var released: ((DeliveryReport, Bool) -> Void)?
  private let loop: EventLoop
  private let results: SharedLookUp<Event, Finding>
  private var held: [Int32: ArraySlice<Held>] = [:]
  /// Writes must go on while the timeline is late. So in these partitions nothing waits until it has reached the offset.
  private var overdueEnds: [Int32: Int64] = [:]
  private var isWatching = false
  private var isClosed = false
  private lazy var pause = loop.timer { [unowned self] in ask() }

  private static let timeout = TimeSpan.seconds(2)

  init(_ loop: EventLoop, _ reader: SocialReader) {
    self.loop = loop
    results = SharedLookUp(loop, timeout: .seconds(1)) { events in
      // In this order, the ids are at least as new as the progress.
      { try? Finding(progress: reader.progress(of: .timeline), withoutEffect: reader.withUsedIDs(among: events)) }
    }
  }

  func close() {
    isClosed = true
    pause.close()
    results.close()
  }

  /// Keeps the report, or returns false if it can go at once. `event` is nil if it cannot have a rival.
  func hold(_ report: DeliveryReport, of event: Event?) -> Bool {
    let mustWait = event != nil && overdueEnds[report.partition] == nil
    guard mustWait || held[report.partition] != nil else { return false }
    held[report.partition, default: []].append(Held(report: report, event: event, deadline: loop.now + Self.timeout))
    watch()
    return true
  }

  private func watch() {
    guard !isWatching, !isClosed, !held.isEmpty || !overdueEnds.isEmpty else { return }
    isWatching = true
    pause.start(after: .milliseconds(held.isEmpty ? 200 : 10))
  }

  private func ask() {
    let asked = held
    results.ask(asked.values.joined().compactMap(\.event)) { [self] finding in
      overdueEnds = overdueEnds.filter { partition, end in Self.reached(partition, finding) < end }
      for (partition, waiting) in asked { release(waiting, of: partition, finding) }
      isWatching = false
      watch()
    }
  }

  private func release(_ waiting: ArraySlice<Held>, of partition: Int32, _ finding: Finding?) {
    let reached = Self.reached(partition, finding)
    for next in waiting {
      if next.event != nil, reached < next.report.offset {
        guard overdueEnds[partition] != nil || loop.now >= next.deadline else { break }
        overdueEnds[partition] = next.report.offset
      }
      held[partition]?.removeFirst()
      released?(next.report, next.event.flatMap { finding?.withoutEffect.contains($0) } ?? false)
    }
    if held[partition]?.isEmpty == true { held[partition] = nil }
  }

  private static func reached(_ partition: Int32, _ finding: Finding?) -> Int64 {
    finding?.progress[PartitionName(.userActions, partition)]?.next ?? 0
  }
}
