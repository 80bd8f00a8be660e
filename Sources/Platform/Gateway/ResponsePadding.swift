import EventLoop
import KafkaClient
import Primitives

/// Delays responses whose duration depends on hidden matches, so that it does not reveal what private texts say.
final class ResponsePadding {
  /// Several times a usual query, so that most responses take exactly one step.
  private static let stepNanoseconds: Int64 = 25_000_000

  private var held: [(due: Int64, respond: () -> Void)] = []
  private var timer: LoopTimer?

  init(_ loop: EventLoop) throws(IOError) {
    timer = try LoopTimer(loop) { [weak self] in self?.releaseDue() }
  }

  func close() {
    timer?.close()
    timer = nil
    held = []
  }

  /// Calls `respond` a whole number of steps after `start`, which is in monotonic nanoseconds.
  func hold(since start: Int64, _ respond: @escaping () -> Void) {
    let steps: Int64 = (MonotonicClock.nanoseconds - start) / Self.stepNanoseconds + 1
    held.append((start + steps * Self.stepNanoseconds, respond))
    releaseDue()
  }

  private func releaseDue() {
    let now: Int64 = MonotonicClock.nanoseconds
    let due = held.filter { $0.due <= now }
    held.removeAll { $0.due <= now }
    if let next = held.map(\.due).min() { timer?.start(after: .nanoseconds(next - now)) }
    for response in due { response.respond() }
  }
}
