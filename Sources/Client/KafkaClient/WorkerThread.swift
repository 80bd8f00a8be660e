import Libc
import Synchronization

/// Runs blocking work on a separate thread, so that it never blocks one of the few threads that Swift's tasks share.
package enum WorkerThread {
  /// Starts a detached thread. If the system cannot create one, the work runs on the calling thread.
  ///
  /// - Parameter givesWay: whether other threads go first, also those of other processes. For long calculations.
  package static func start(givesWay: Bool = false, _ work: @escaping @Sendable () -> Void) {
    let failure = startThread {
      #if os(Linux)
        // On other systems, this would change the whole process.
        if givesWay { _ = nice(10) }
      #endif
      work()
    }
    if failure != 0 { work() }
  }

  /// Runs blocking work and waits for its result without blocking the caller's thread.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  package static func run<Value: Sendable, Failure: Error>(
    _ work: @escaping @Sendable () throws(Failure) -> Value
  ) async throws(Failure) -> Value {
    let result: Result<Value, Failure> = await withCheckedContinuation { continuation in
      start { continuation.resume(returning: Result(catching: work)) }
    }
    return try result.get()
  }

  /// The same for work that ends by itself after some time. If the task is cancelled, throws `cancelled` at once. Work
  /// that has begun then continues, and its result is ignored.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  static func run<Value: Sendable, Failure: Error>(
    orIfCancelled cancelled: Failure, _ work: @escaping @Sendable () throws(Failure) -> Value
  ) async throws(Failure) -> Value {
    // A loop that retries in a cancelled task must not start a thread each time.
    if Task.isCancelled { throw cancelled }
    let (results, tell) = AsyncStream.makeStream(of: Result<Value, Failure>.self)
    start { tell.yield(Result(catching: work)) }
    var result = results.makeAsyncIterator()
    guard let first = await result.next() else { throw cancelled }
    return try first.get()
  }

  /// Runs work that may never end. Blocks until it has ended, or until the deadline.
  static func run(waitingUntil deadline: ContinuousClock.Instant, _ work: @escaping @Sendable () -> Void) {
    let done = Flag()
    start {
      work()
      done.raise()
    }
    while ContinuousClock.now < deadline {
      if done.isRaised { return }
      usleep(1000)
    }
  }
}

/// A sign from one thread to others. It is never lowered.
package final class Flag: Sendable {
  private let value = Atomic(false)

  package init() {}

  package func raise() { value.store(true, ordering: .releasing) }
  package var isRaised: Bool { value.load(ordering: .acquiring) }
}
