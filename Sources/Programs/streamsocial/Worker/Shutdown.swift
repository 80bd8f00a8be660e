import Libc
import Synchronization

/// A worker's graceful shutdown: it takes no new job, and the current one has a grace period to finish.
final class Shutdown: Sendable {
  private let gracePeriod: Duration
  private let deadline = Mutex<ContinuousClock.Instant?>(nil)

  init(gracePeriod: Duration) { self.gracePeriod = gracePeriod }

  func begin() { deadline.withLock { $0 = $0 ?? ContinuousClock.now + gracePeriod } }

  var hasBegun: Bool { deadline.withLock { $0 != nil } }
  var isOverdue: Bool { deadline.withLock { $0 }.map { ContinuousClock.now >= $0 } ?? false }
}

/// Blocks the thread until a condition holds for which the system has no event. Returns false after `timeout`.
@discardableResult
func pollUntil(timeout: Duration? = nil, _ condition: () -> Bool) -> Bool {
  let start = ContinuousClock.now
  var pauseMicroseconds: UInt32 = 50
  while !condition() {
    if let timeout, ContinuousClock.now - start >= timeout { return false }
    usleep(pauseMicroseconds)
    pauseMicroseconds = min(pauseMicroseconds + pauseMicroseconds / 8, 50_000)
  }
  return true
}
