/// Runs `work` on a new thread that nobody waits for. Returns 0, or the system's error.
package func startThread(_ work: @escaping @Sendable () -> Void) -> Int32 {
  let (thread, code) = ThreadStart(work).start()
  if let thread { pthread_detach(thread) }
  return code
}

/// Runs `work` on the calling thread and on new ones, `count` times in all, and waits for them. It runs less often if the
/// system cannot create the threads.
package func runOnThreads(_ count: Int, _ work: @escaping @Sendable () -> Void) {
  let others = (0..<max(0, count - 1)).compactMap { _ in ThreadStart(work).start().thread }
  work()
  for thread in others { pthread_join(thread, nil) }
}

private final class ThreadStart {
  let work: @Sendable () -> Void
  init(_ work: @escaping @Sendable () -> Void) { self.work = work }

  func start() -> (thread: pthread_t?, code: Int32) {
    let start = Unmanaged.passRetained(self)
    #if canImport(Glibc)
      var thread = pthread_t()
    #else
      var thread: pthread_t?
    #endif
    let code = pthread_create(&thread, nil, { threadMain($0) }, start.toOpaque())
    if code != 0 { start.release() }
    return (code == 0 ? thread : nil, code)
  }
}

private func threadMain(_ argument: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
  if let argument { Unmanaged<ThreadStart>.fromOpaque(argument).takeRetainedValue().work() }
  return nil
}
