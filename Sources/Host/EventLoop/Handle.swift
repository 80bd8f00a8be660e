import CUV
import Machine
import Primitives

/// Something that the loop closes at its end.
protocol OpenHandle: AnyObject { func close() }

/// Owns a libuv handle. The loop retains the owner until libuv has closed the handle, so `close()` must be called.
public class Handle<Raw>: OpenHandle {
  let raw = UnsafeMutablePointer<Raw>.allocate(capacity: 1)
  public let loop: EventLoop
  @exclusivity(unchecked) public private(set) var isClosed = false

  init(
    _ loop: EventLoop, _ operation: String,
    _ start: (UnsafeMutablePointer<uv_loop_t>, UnsafeMutablePointer<Raw>) -> Int32
  )
    throws(IOError)
  {
    self.loop = loop
    try IOError.check(start(loop.uv, raw), operation)
    cuv_handle(raw).pointee.data = Unmanaged.passRetained(self as AnyObject).toOpaque()
  }

  deinit { raw.deallocate() }

  /// Closes the handle. Its callbacks do not run any more.
  public func close() {
    guard !isClosed else { return }
    isClosed = true
    uv_close(cuv_handle(raw)) { handle in
      Unmanaged<AnyObject>.fromOpaque(handle.unsafelyUnwrapped.pointee.data).release()
    }
  }
}

/// The owner of a handle, for libuv's callbacks. `Handle.init` has stored it in `data`.
func owner<Owner: AnyObject>(_: Owner.Type, of handle: UnsafeMutableRawPointer?) -> Owner {
  let data = cuv_handle(handle.unsafelyUnwrapped).pointee.data.unsafelyUnwrapped
  return unsafeDowncast(Unmanaged<AnyObject>.fromOpaque(data).takeUnretainedValue(), to: Owner.self)
}

/// A timer on a loop. Its resolution is one millisecond.
public final class LoopTimer: Handle<uv_timer_t>, Timer {
  private let fired: () -> Void
  /// The turn in which it last fired.
  private var lastTurn = Instant.zero

  public init(_ loop: EventLoop, _ fired: @escaping () -> Void) throws(IOError) {
    self.fired = fired
    try super.init(loop, "uv_timer_init") { uv_timer_init($0, $1) }
  }

  public func start(after span: TimeSpan, every interval: TimeSpan) {
    guard !isClosed else { return }
    uv_update_time(loop.uv)
    // libuv counts from the last full millisecond.
    let due = span > .zero ? Self.milliseconds(loop.now + span) - uv_now(loop.uv) : 0
    start(due, Self.milliseconds(.zero + interval))
  }

  private func start(_ due: UInt64, _ interval: UInt64) {
    uv_timer_start(raw, { owner(LoopTimer.self, of: $0).isDue() }, due, interval)
  }

  /// Fires at most once in a turn. libuv calls timers until none is due, so one that starts itself again would keep the
  /// loop from handling anything else.
  private func isDue() {
    loop.noteInput()
    if lastTurn == loop.turnBegan { return start(1, uv_timer_get_repeat(raw)) }
    lastTurn = loop.turnBegan
    fired()
  }

  private static func milliseconds(_ moment: Instant) -> UInt64 {
    UInt64(max(0, moment.nanoseconds.adding(clamping: 999_999)) / 1_000_000)
  }

  public func stop() {
    guard !isClosed else { return }
    uv_timer_stop(raw)
  }
}

/// A signal handler on a loop.
public final class SignalSource: Handle<uv_signal_t> {
  private let received: (Int32) -> Void

  public init(_ loop: EventLoop, _ signal: Int32, _ received: @escaping (Int32) -> Void) throws(IOError) {
    self.received = received
    try super.init(loop, "uv_signal_init") { uv_signal_init($0, $1) }
    uv_signal_start(
      raw,
      { handle, number in
        let source = owner(SignalSource.self, of: handle)
        source.loop.noteInput()
        source.received(number)
      }, signal)
  }
}

/// Watches a pipe (standard input) and reports its end, which means that the process at the other end is gone.
public final class PipeWatch: Handle<uv_pipe_t> {
  private let ended: () -> Void
  private let scratch = UnsafeMutableRawBufferPointer.allocate(byteCount: 512, alignment: 16)

  public init(_ loop: EventLoop, descriptor: Int32, _ ended: @escaping () -> Void) throws(IOError) {
    self.ended = ended
    try super.init(loop, "uv_pipe_init") { uv_pipe_init($0, $1, 0) }
    try IOError.check(uv_pipe_open(raw, descriptor), "uv_pipe_open")
    uv_read_start(
      cuv_stream(raw),
      { handle, _, buffer in
        let scratch = owner(PipeWatch.self, of: handle).scratch
        buffer?.pointee = uv_buf_init(scratch.baseAddress?.assumingMemoryBound(to: CChar.self), UInt32(scratch.count))
      },
      { handle, count, _ in
        guard count < 0 else { return }
        let watch = owner(PipeWatch.self, of: handle)
        watch.loop.noteInput()
        watch.close()
        watch.ended()
      })
  }

  deinit { scratch.deallocate() }
}
