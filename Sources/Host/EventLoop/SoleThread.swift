import CUV
import Libc

/// A thread that does the work of one loop, in order. No other work can keep it waiting.
///
/// `@unchecked` is safe because the list has a lock, and semaphores are made for several threads.
final class SoleThread: @unchecked Sendable {
  /// Nil asks the thread to end.
  private let waiting = Locked<[(@Sendable () -> Void)?]>([])
  private let hasWork = UnsafeMutablePointer<uv_sem_t>.allocate(capacity: 1)
  private let hasEnded = UnsafeMutablePointer<uv_sem_t>.allocate(capacity: 1)

  /// Nil if the system cannot create a thread.
  init?() {
    uv_sem_init(hasWork, 0)
    uv_sem_init(hasEnded, 0)
    guard startThread({ self.run() }) == 0 else { return nil }
  }

  deinit {
    for semaphore in [hasWork, hasEnded] {
      uv_sem_destroy(semaphore)
      semaphore.deallocate()
    }
  }

  func add(_ work: (@Sendable () -> Void)?) {
    waiting.withLock { $0.append(work) }
    uv_sem_post(hasWork)
  }

  /// Returns when all work is done.
  func end() {
    add(nil)
    uv_sem_wait(hasEnded)
  }

  private func run() {
    while true {
      uv_sem_wait(hasWork)
      guard let work = waiting.withLock({ $0.removeFirst() }) else { return uv_sem_post(hasEnded) }
      work()
    }
  }
}
