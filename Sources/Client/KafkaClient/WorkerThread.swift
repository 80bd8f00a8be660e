import Synchronization

#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// Runs blocking work on a separate thread, so that it never blocks one of the few threads that Swift's tasks share.
package enum WorkerThread {
  /// Starts a detached thread. If the system cannot create one, the work runs on the calling thread.
  ///
  /// - Parameter givesWay: whether other threads go first, also those of other processes. For long calculations.
  package static func start(givesWay: Bool = false, _ work: @escaping @Sendable () -> Void) {
    let box = Unmanaged.passRetained(Work(givesWay, work)).toOpaque()
    if !startThread(box) { perform(box) }
  }

  /// Runs blocking work and waits for its result without blocking the caller's thread.
  package static func run<Value: Sendable, Failure: Error>(
    _ work: @escaping @Sendable () throws(Failure) -> Value
  ) async throws(Failure) -> Value {
    let result: Result<Value, Failure> = await withCheckedContinuation { continuation in
      start {
        do throws(Failure) { continuation.resume(returning: .success(try work())) } catch {
          continuation.resume(returning: .failure(error))
        }
      }
    }
    return try result.get()
  }

  /// The same for work that ends by itself after some time. If the task is cancelled, throws `cancelled` at once. Work
  /// that has begun then continues, and its result is ignored.
  static func run<Value: Sendable, Failure: Error>(
    orIfCancelled cancelled: Failure, _ work: @escaping @Sendable () throws(Failure) -> Value
  ) async throws(Failure) -> Value {
    // A loop that retries in a cancelled task must not start a thread each time.
    if Task.isCancelled { throw cancelled }
    let (results, tell) = AsyncStream.makeStream(of: Result<Value, Failure>.self)
    start {
      do throws(Failure) { tell.yield(.success(try work())) } catch { tell.yield(.failure(error)) }
    }
    var result = results.makeAsyncIterator()
    guard let first = await result.next() else { throw cancelled }
    return try first.get()
  }

  /// Runs work that may never end. Blocks until it has ended, or until the deadline.
  static func run(waitingUntil deadline: ContinuousClock.Instant, _ work: @escaping @Sendable () -> Void) {
    final class Flag: Sendable { let isRaised = Atomic(false) }
    let done = Flag()
    start {
      work()
      done.isRaised.store(true, ordering: .releasing)
    }
    while ContinuousClock.now < deadline {
      if done.isRaised.load(ordering: .acquiring) { return }
      usleep(1000)
    }
  }
}

private final class Work: Sendable {
  let givesWay: Bool
  let run: @Sendable () -> Void

  init(_ givesWay: Bool, _ run: @escaping @Sendable () -> Void) {
    self.givesWay = givesWay
    self.run = run
  }
}

private func performOnNewThread(_ box: UnsafeMutableRawPointer) {
  #if os(Linux)
    // On other systems, this would change the whole process.
    if Unmanaged<Work>.fromOpaque(box).takeUnretainedValue().givesWay { _ = nice(10) }
  #endif
  perform(box)
}

private func perform(_ box: UnsafeMutableRawPointer) {
  Unmanaged<Work>.fromOpaque(box).takeRetainedValue().run()
}

#if canImport(Darwin)
  private func startThread(_ box: UnsafeMutableRawPointer) -> Bool {
    var thread: pthread_t?
    let failure = pthread_create(
      &thread, nil,
      {
        performOnNewThread($0)
        return nil
      }, box)
    if let thread { pthread_detach(thread) }
    return failure == 0
  }
#else
  private func startThread(_ box: UnsafeMutableRawPointer) -> Bool {
    var thread = pthread_t()
    let failure = pthread_create(
      &thread, nil,
      { box in
        if let box { performOnNewThread(box) }
        return nil
      }, box)
    if failure == 0 { pthread_detach(thread) }
    return failure == 0
  }
#endif
