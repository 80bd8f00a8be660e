import KafkaClient
import Libc
import ProcessResources

/// The pipe to which the signal handler writes. Set once, before the handler is installed.
private nonisolated(unsafe) var signalPipe: Int32 = -1

/// Delivers SIGTERM, SIGINT and SIGHUP as events on another thread.
public enum Signals {
  /// Returns after the first of these signals.
  public static func termination() async { for await _ in terminations() { return } }

  /// One element for each signal from now on, also for those that come before anybody waits for them.
  public static func terminations() -> AsyncStream<Void> {
    let (signals, told) = AsyncStream.makeStream(of: Void.self)
    onTermination { told.yield() }
    return signals
  }

  /// A flag that the first signal raises.
  package static func terminationFlag() -> Flag {
    let flag = Flag()
    onTermination { flag.raise() }
    return flag
  }

  /// Calls `handler` for each signal. The third signal ends the process at once. After this call, writes to closed
  /// connections fail and no longer kill the process. Use it only once in a process.
  ///
  /// In a process that `ManagedProcess` started, `handler` is also called when the supervisor has ended.
  public static func onTermination(
    _ handler: @escaping @Sendable () -> Void, beforeForcedExit: @escaping @Sendable () -> Void = {}
  ) {
    if LogRotation.file != nil { onEndOfInput(handler) }
    var ends: [Int32] = [-1, -1]
    guard signalPipe < 0, pipe(&ends) == 0 else { return }
    for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
    signalPipe = ends[1]
    let source = ends[0]
    WorkerThread.start {
      var count = 0
      var which: UInt8 = 0
      while true {
        let size = read(source, &which, 1)
        if size < 0, errno == EINTR { continue }
        guard size == 1 else { return }
        count += 1
        if count >= 3 {
          beforeForcedExit()
          _exit(128 + Int32(which))
        }
        handler()
      }
    }
    signal(SIGPIPE, SIG_IGN)
    // `nohup` starts a process with SIGHUP ignored.
    let ignoresHangUp = unsafeBitCast(signal(SIGHUP, SIG_IGN), to: Int.self) == unsafeBitCast(SIG_IGN, to: Int.self)
    for which in [SIGTERM, SIGINT] + (ignoresHangUp ? [] : [SIGHUP]) {
      signal(which) { which in
        // A signal handler may do very little, so it only writes one byte.
        var byte = UInt8(truncatingIfNeeded: which)
        let code = errno
        _ = write(signalPipe, &byte, 1)
        errno = code
      }
    }
  }

  /// Calls `handler` when the supervisor ends, because it has the other end of our standard input.
  private static func onEndOfInput(_ handler: @escaping @Sendable () -> Void) {
    var status = stat()
    guard fstat(0, &status) == 0, status.st_mode & S_IFMT == S_IFIFO else { return }
    WorkerThread.start {
      var byte: UInt8 = 0
      while true {
        let count = read(0, &byte, 1)
        if count < 0, errno == EINTR { continue }
        guard count > 0 else { return handler() }
      }
    }
  }
}
