import Machine
import Primitives

/// Notices that a loop stood still: its process was paused, got no processor, or waited for the disk.
///
/// Afterwards its timers fire before it reads what arrived meanwhile. Without this watch, it would blame its peers.
final class StallWatch {
  private static let interval = TimeSpan.milliseconds(125)
  /// Timers are always a little late.
  private static let shortestStall = TimeSpan.milliseconds(50)

  private let loop: any Loop
  private var timer: (any Timer)?
  private var lastSeen: Instant?
  /// Gets the length of each stall, once.
  var stalled: ((TimeSpan) -> Void)?

  init(_ loop: any Loop) {
    self.loop = loop
    timer = loop.timer { [weak self] in self?.check() }
    timer?.start(after: .zero, every: Self.interval)
  }

  /// Reports a stall that has just ended. Call it before a timeout is acted on.
  func check() {
    let now = loop.now
    let stall = now - (lastSeen ?? now) - Self.interval
    lastSeen = now
    if stall >= Self.shortestStall { stalled?(stall) }
  }

  func close() { timer?.close() }
}
