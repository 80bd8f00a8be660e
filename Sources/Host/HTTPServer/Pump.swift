import CMicroHTTPD
import EventLoop
import Machine
import Primitives

/// Runs libmicrohttpd on a loop, when its sockets are ready or its timeouts are due.
///
/// With epoll, the loop watches the library's descriptor. On other systems there is no such descriptor without a
/// separate thread, so the library is called every few milliseconds.
final class Pump {
  private let daemon: OpaquePointer
  private let timer: LoopTimer
  private var poll: Poll?
  private var isRunning = false
  /// Whether a connection was resumed. The library's descriptor does not report this.
  private var isWoken = false
  private var connections: UInt32 = 0
  private var isClosed = false
  private var beforeStop: (() -> Void)?
  private var whenStopped: (() -> Void)?

  /// How often to call the library on systems without epoll.
  private static let polling = TimeSpan.milliseconds(10)

  init(_ loop: EventLoop, _ daemon: OpaquePointer) throws(IOError) {
    self.daemon = daemon
    let target = Target()
    timer = try LoopTimer(loop) { target.pump?.turn() }
    let descriptor = cmhd_descriptor(daemon)
    do throws(IOError) {
      if descriptor >= 0 { poll = try Poll(loop, descriptor: descriptor) { target.pump?.turn() } }
    } catch {
      timer.close()
      throw error
    }
    target.pump = self
    timer.start(after: .zero)
  }

  /// The loop's callbacks refer to this object. Its reference is weak, because the loop retains the callbacks longer
  /// than the pump's owner does.
  private final class Target { weak var pump: Pump? }

  /// Call this after each `MHD_resume_connection`. The library notices it only when it runs the next time.
  func wake() {
    guard !isWoken, !isClosed else { return }
    isWoken = true
    if !isRunning { timer.start(after: .zero) }
  }

  private func turn() {
    guard !isClosed else { return }
    isRunning = true
    var timeout: UInt64 = 0
    var hasTimeout = false
    // A timeout of 0 means that the library has more to do. The number of runs is limited, so that other work on the
    // loop can continue.
    for _ in 0..<64 {
      isWoken = false
      MHD_run(daemon)
      hasTimeout = MHD_get_timeout(daemon, &timeout) == .YES
      if isClosed { break }
      // When a connection has ended, another one may be waiting. The library does not check this by itself.
      let open = cmhd_connections(daemon)
      if open < connections { isWoken = true }
      connections = open
      if isWoken { (hasTimeout, timeout) = (true, 0) }
      if !hasTimeout || timeout > 0 { break }
    }
    isRunning = false
    if isClosed { return stop() }
    let wait = TimeSpan.milliseconds(Int64(clamping: timeout))
    if poll == nil {
      timer.start(after: hasTimeout ? min(wait, Self.polling) : Self.polling)
    } else if hasTimeout {
      timer.start(after: wait)
    } else {
      timer.stop()
    }
  }

  /// Stops accepting connections.
  func stopListening() {
    if !isClosed { cmhd_stop_listening(daemon) }
  }

  /// Stops the library. If this is called by the library, its current run finishes first.
  ///
  /// `beforeStop` must resume every suspended connection. Otherwise the library aborts the process. A connection may
  /// have been suspended during the same run in which this was called.
  func close(beforeStop: @escaping () -> Void, whenStopped: @escaping () -> Void) {
    guard !isClosed else { return }
    isClosed = true
    self.beforeStop = beforeStop
    self.whenStopped = whenStopped
    if !isRunning { stop() }
  }

  private func stop() {
    poll?.close()
    timer.close()
    beforeStop?()
    beforeStop = nil
    MHD_stop_daemon(daemon)
    let done = whenStopped
    whenStopped = nil
    done?()
  }
}
