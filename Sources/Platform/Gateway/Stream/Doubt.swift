import EventLoop
import Sinks
import Social

/// An event that does not show by itself whether a stream may send it: a late one may be overruled, and an edit or a
/// share may be about a comment that a block hides. All streams share one look-up.
///
/// `@unchecked` is safe: only the loop's thread uses the variables.
final class Doubt: @unchecked Sendable {
  private static let lateMilliseconds: Int64 = 1000
  /// How long after an event's arrival streams wait for the results. Streams must go on without consumers.
  private static let patienceMilliseconds: Int64 = 2000

  private let event: Event
  private let offset: Int64
  private let arrival: Int64
  let isLate: Bool
  /// Nil until the results have answered.
  var review: Review?
  private var waiters: [() -> Void] = []

  /// Nil for most events. `arrival` is the record's timestamp.
  init?(_ event: Event, offset: Int64, arrival: Int64) {
    let isLate = event.topic == .userActions && event.id.milliseconds + Self.lateMilliseconds < arrival
    guard isLate || event.type == .edit || event.type == .share else { return nil }
    (self.event, self.offset, self.arrival, self.isLate) = (event, offset, arrival, isLate)
  }

  /// Calls `done` when there is a review. It is empty if the results cannot be read.
  func settle(with reader: SocialReader, on loop: EventLoop, then done: @escaping () -> Void) {
    waiters.append(done)
    guard waiters.count == 1 else { return }
    ask(reader, on: loop, until: min(arrival, EventLoop.wallClockMilliseconds) + Self.patienceMilliseconds)
  }

  private func ask(_ reader: SocialReader, on loop: EventLoop, until deadline: Int64) {
    loop.offload { [self] in
      try? reader.review(event, at: offset, lateStamp: isLate ? event.stamp(arrival: arrival) : nil)
    } then: { [self] found in
      if found?.isFinal == false, EventLoop.wallClockMilliseconds < deadline {
        Task.detached { [self] in
          try? await Task.sleep(for: .milliseconds(50))
          loop.submit { [self] in ask(reader, on: loop, until: deadline) }
        }
        return
      }
      review = found ?? Review()
      while let done = waiters.popLast() { done() }
    }
  }
}
