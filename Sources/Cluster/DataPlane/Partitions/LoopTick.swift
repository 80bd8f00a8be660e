import Primitives

/// The data loop's regular tick.
///
/// If it comes very late, the process was stopped, or got no processor time for longer than its session. Then other
/// brokers may have taken over from this one without its knowledge.
struct LoopTick {
  private static let interval = TimeSpan.milliseconds(250)

  private let sessionTimeout: TimeSpan
  private let requestTimeout: TimeSpan
  /// When the next tick is due. Zero before the first one.
  private(set) var next = Instant.zero
  /// What the wall clock shows at that moment. Milliseconds since 1970.
  private var nextWallClock: Int64 = 0
  private var sureFrom = Instant.zero

  /// - Parameter requestTimeout: how long the quorum's requests wait for a response.
  init(sessionTimeout: TimeSpan, requestTimeout: TimeSpan) {
    self.sessionTimeout = sessionTimeout
    self.requestTimeout = requestTimeout
  }

  /// Until this moment, other brokers may have taken over without this broker's knowledge. The metadata about that
  /// arrives before this moment.
  mutating func unsureUntil(at now: Instant, wallClock: Int64) -> Instant {
    noticeSleep(at: now, wallClock: wallClock)
    return sureFrom
  }

  /// While this process runs, the tick is never that late. Requests that waited may be handled before the tick, so they
  /// check this, too. Half a session is enough, because the last heartbeat may have been sent some time before the
  /// process stopped.
  mutating func noticeSleep(at now: Instant, wallClock: Int64) {
    guard next > .zero else { return }
    let late = now - next
    let lateOnTheWall = wallClock.subtracting(clamping: nextWallClock)
    guard max(late.milliseconds, lateOnTheWall) > sessionTimeout.milliseconds / 2 else { return }
    // While a machine is suspended, only its wall clock goes on. So a request from before that may still wait for its
    // whole timeout, although its connection is gone.
    let wasSuspended = lateOnTheWall.subtracting(clamping: late.milliseconds) > Self.interval.milliseconds
    sureFrom = max(sureFrom, now + sessionTimeout + (wasSuspended ? requestTimeout : .zero))
  }

  /// A tick has begun.
  mutating func begin(at now: Instant, wallClock: Int64) {
    next = now + Self.interval
    nextWallClock = wallClock.adding(clamping: Self.interval.milliseconds)
  }
}
