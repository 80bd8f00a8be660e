import CUV
import Libc
import Machine
import Primitives

/// An error of libuv or the operating system, with its text.
public struct IOError: Error, Equatable, Sendable, CustomStringConvertible {
  public let code: Int32
  public let operation: String

  public init(code: Int32, operation: String) {
    self.code = code
    self.operation = operation
  }

  public var description: String { "\(operation): \(String(cString: uv_strerror(code)))" }
  var isConnectionRefused: Bool { code == UV_ECONNREFUSED.rawValue }

  static func check(_ code: Int32, _ operation: String) throws(IOError) {
    if code < 0 { throw IOError(code: code, operation: operation) }
  }
}

extension NetworkError {
  init(_ error: IOError) {
    let kind: Kind =
      switch error.code {
      case UV_ECONNREFUSED.rawValue: .refused
      case UV_EADDRINUSE.rawValue: .addressInUse
      default: .other
      }
    self.init(kind, error.description)
  }
}

/// A loop on one thread, based on libuv.
///
/// Properties with `@exclusivity(unchecked)` are used several times in each turn. Each use is over before other code
/// runs, so uses cannot overlap, and checking that would take longer than the use.
public final class EventLoop: Loop, @unchecked Sendable {
  let uv = UnsafeMutablePointer<uv_loop_t>.allocate(capacity: 1)
  private let wake = UnsafeMutablePointer<uv_async_t>.allocate(capacity: 1)
  private let beforePoll = UnsafeMutablePointer<uv_prepare_t>.allocate(capacity: 1)
  private let afterPoll = UnsafeMutablePointer<uv_check_t>.allocate(capacity: 1)
  /// Nil after the end of the loop.
  private let inbox = Locked<[@Sendable () -> Void]?>([])
  /// The buffer into which all connections read. A connection has its own buffer only for an incomplete frame.
  let slab = UnsafeMutableRawBufferPointer.allocate(byteCount: 512 << 10, alignment: 4096)
  /// Memory for TLS. Allocated for the first encrypted connection.
  private(set) lazy var secureMemory = SecureMemory()
  /// Memory for incomplete frames and for output. What was not needed for `trimInterval` is returned to the system.
  let buffers = BufferPool()
  /// Buffers of one page that are free for the next responses.
  @exclusivity(unchecked) private var sentPages: [OutputBuffer] = []
  private static let mostSentPages = 8
  /// Connections that wait to read more of a large frame.
  @exclusivity(unchecked) var largeFrames = LargeFrameQueue()
  /// Milliseconds, by the loop's clock.
  private var nextTrim: UInt64 = 0
  private static let trimInterval: UInt64 = 1000
  /// Connections with output to send before the loop waits for events.
  @exclusivity(unchecked) var unsent: [TCPConnection] = []
  /// Connections whose output is being sent.
  @exclusivity(unchecked) private var sending: [TCPConnection] = []
  @exclusivity(unchecked) public var endOfTurn: (() -> Void)?
  @exclusivity(unchecked) public var afterOutput: (() -> Void)?
  @exclusivity(unchecked) public var turnMeasured: ((LoopTurn) -> Void)?
  /// When this turn began to handle events, by `now`. Later input of the same turn has waited since then. 0 before.
  @exclusivity(unchecked) private(set) var turnBegan = Instant.zero
  /// The last value of `now` in this turn that was passed to `note`. Saves another reading of the clock.
  @exclusivity(unchecked) private var clock = Instant.zero
  @exclusivity(unchecked) private var meter = TurnMeter()
  @exclusivity(unchecked) private var waitBegan = Instant.zero
  @exclusivity(unchecked) public private(set) var slept = TimeSpan.zero
  private let between = UnsafeMutablePointer<uv_idle_t>.allocate(capacity: 1)
  @exclusivity(unchecked) private var later = TurnQueue<(name: StaticString, work: () -> Void)>()
  /// Work that did not finish in its first turn. Only the oldest continues until it is done, because unfinished work
  /// keeps its memory.
  @exclusivity(unchecked) private var long = TurnQueue<LongWork>()
  private var current: LongWork?
  let names = NameLookup()
  /// Started by the first call of `offloadAlone`.
  private var soleThread: SoleThread?
  /// Whether the connections that this loop opens end before the others when the process dies. See `HighDescriptor`.
  package var showsDeathFirst = false
  /// Whether the loop has ended. Then it makes no more calls.
  private(set) var hasEnded = false

  public init() throws(IOError) {
    try IOError.check(uv_loop_init(uv), "uv_loop_init")
    try IOError.check(uv_async_init(uv, wake) { EventLoop.from($0!.pointee.data).drain() }, "uv_async_init")
    wake.pointee.data = Unmanaged.passUnretained(self).toOpaque()
    uv_prepare_init(uv, beforePoll)
    beforePoll.pointee.data = wake.pointee.data
    uv_prepare_start(beforePoll) {
      let loop = EventLoop.from($0!.pointee.data)
      loop.finishTurn()
      loop.willWait()
    }
    uv_check_init(uv, afterPoll)
    afterPoll.pointee.data = wake.pointee.data
    uv_check_start(afterPoll) {
      let loop = EventLoop.from($0!.pointee.data)
      loop.hasWaited()
      loop.finishTurn()
    }
    uv_idle_init(uv, between)
    between.pointee.data = wake.pointee.data
  }

  private static func from(_ data: UnsafeMutableRawPointer?) -> EventLoop {
    Unmanaged<EventLoop>.fromOpaque(data.unsafelyUnwrapped).takeUnretainedValue()
  }

  /// Runs the loop until `stop`.
  public func run() { uv_run(uv, UV_RUN_DEFAULT) }

  /// Ends `run` after the current turn. Call it only on this loop's thread.
  public func stop() { uv_stop(uv) }

  public var now: Instant { Instant(nanoseconds: Int64(truncatingIfNeeded: uv_hrtime())) }
  public var wokenAt: Instant {
    // Starting a timer changes libuv's time.
    turnBegan == .zero ? .milliseconds(Int64(truncatingIfNeeded: uv_now(uv))) : turnBegan
  }

  /// Makes the process return large freed memory to the system. Call it once at the start. By default, glibc keeps more
  /// and more of it.
  public static func returnFreedMemory() { cuv_return_freed(64 << 10) }

  public func buffer(_ capacity: Int) -> OutputBuffer {
    if capacity == BufferPool.pageBytes, let sent = sentPages.popLast() { return sent }
    return OutputBuffer(capacity: capacity, from: buffers)
  }

  /// Keeps a buffer that was sent completely, for the next response. Nobody else may refer to it.
  func reuse(_ sent: OutputBuffer) {
    guard sent.bytes.count == BufferPool.pageBytes, sentPages.count < Self.mostSentPages else { return }
    sent.count = 0
    sentPages.append(sent)
  }

  public var descriptorLimit: Int { Descriptors.limit }
  public func countDescriptors() -> Int? { Descriptors.count() }
  public var incomingBytes: Int { buffers.incoming }
  public var outgoingBytes: Int { buffers.outgoing - sentPages.count * BufferPool.pageBytes }

  /// Called first when an event is handled.
  func noteInput() {
    guard turnBegan == .zero else { return }
    turnBegan = now
    clock = turnBegan
    largeFrames.storedBytes = 0
  }

  public var wallClock: Int64 { Self.wallClockMilliseconds }

  /// Milliseconds since 1970.
  public static var wallClockMilliseconds: Int64 { clockNanoseconds(CLOCK_REALTIME) / 1_000_000 }

  public func submit(_ work: @escaping @Sendable () -> Void) {
    let isFirst = inbox.withLock { queue in
      queue?.append(work)
      return queue?.count == 1
    }
    if isFirst { uv_async_send(wake) }
  }

  /// `work` runs on one of libuv's four threads (`UV_THREADPOOL_SIZE`), which the whole process shares.
  public func offload<Outcome: Sendable>(
    _ work: @escaping @Sendable () -> Outcome, then done: @escaping (Outcome) -> Void
  ) {
    let request = UnsafeMutablePointer<uv_work_t>.allocate(capacity: 1)
    var result: Outcome?
    let task = OffloadedWork {
      result = work()
    } finish: {
      guard let result, !self.hasEnded else { return }
      self.noteInput()
      done(result)
    }
    request.pointee.data = Unmanaged.passRetained(task).toOpaque()
    let code = uv_queue_work(
      uv, request, { OffloadedWork.of($0).takeUnretainedValue().perform() },
      { request, _ in
        let task = OffloadedWork.of(request).takeRetainedValue()
        request?.deallocate()
        task.finish()
      })
    precondition(code == 0, "uv_queue_work takes a request with a callback")
  }

  public func offloadAlone<Outcome: Sendable>(
    _ work: @escaping @Sendable () -> Outcome, then done: @escaping (Outcome) -> Void
  ) {
    if soleThread == nil { soleThread = SoleThread() }
    guard let soleThread else { return offload(work, then: done) }
    let parcel = Parcel(done)
    soleThread.add {
      let outcome = work()
      self.submit { parcel.open()(outcome) }
    }
  }

  private func drain() {
    noteInput()
    let batch = inbox.withLock { queue in
      let batch = queue
      if queue != nil { queue = [] }
      return batch
    }
    for work in batch ?? [] { work() }
  }

  // MARK: work over several turns

  /// Whether this turn has taken so long that other work should wait for the next one. Only processor time counts, not
  /// waiting for a processor. Otherwise every turn would be long on a busy machine, and delaying frames costs a copy.
  var isTurnLong: Bool {
    turnBegan != .zero && clock - turnBegan > Self.longTurn && meter.spent > Self.longTurn.nanoseconds
  }
  private static let longTurn = TimeSpan.milliseconds(15)
  /// How much of each turn a long piece of work may use.
  private static let slice = TimeSpan.milliseconds(5)

  /// For work that is not passed to `note`, so that `isTurnLong` knows of it.
  func readClock() { clock = now }

  public func nextTurn(_ name: StaticString, _ work: @escaping () -> Void) {
    guard !hasEnded else { return }
    later.append((name, work))
    keepTurning()
  }

  /// A busy loop does this thousands of times a second, so there is no piece of work for it.
  public func turnAgain() { if !hasEnded { keepTurning() } }

  private func keepTurning() { uv_idle_start(between) { EventLoop.from($0!.pointee.data).goOn() } }

  private func goOn() {
    // Timers may take long in every turn. This work continues anyway, for a short time.
    if isTurnLong {
      clock = now
      turnBegan = clock - (Self.longTurn - Self.slice)
    }
    noteInput()
    // Work that is added meanwhile waits for the next turn.
    var count = later.count
    while count > 0, !isTurnLong, let (name, work) = later.next() {
      count -= 1
      timed(name, work)
    }
    if current == nil, !long.isEmpty { current = long.next() }
    if let work = current {
      timed(work.name) {
        guard runSlice(work.step) else { return }
        current = nil
        work.done()
      }
    }
    if later.isEmpty, long.isEmpty, current == nil { uv_idle_stop(between) }
  }

  /// Lets the connection read more in a later turn, after those that are already waiting.
  func readLater(_ connection: TCPConnection) {
    if largeFrames.isEmpty { nextTurn("large frames") { self.readLargeFrames() } }
    largeFrames.append(connection)
  }

  private func readLargeFrames() {
    for connection in largeFrames.takeNext() { connection.readOn() }
    if !largeFrames.isEmpty { nextTurn("large frames") { self.readLargeFrames() } }
  }

  public func inTurns(_ name: StaticString, _ step: @escaping () -> Bool, then done: @escaping () -> Void) {
    if runSlice(step) { return done() }
    long.append(LongWork(name: name, step: step, done: done))
    keepTurning()
  }

  /// Runs a part of long work. Returns whether it is finished.
  private func runSlice(_ step: () -> Bool) -> Bool {
    let limit = now + (isTurnLong ? Self.slice / 8 : Self.slice)
    while step() {
      clock = now
      if clock > limit { return false }
    }
    return true
  }

  public func note(_ name: @autoclosure () -> String, from began: Instant, to ended: Instant) {
    clock = ended
    let took = (ended - began).nanoseconds
    if took > 1_000_000, took > meter.longest.took { meter.longest = (name(), took) }
  }

  private func willWait() {
    waitBegan = now
    if let turnMeasured, let turn = meter.turnEnded(at: waitBegan) { turnMeasured(turn) }
  }

  /// libuv could measure this, too, but would then ask the kernel for events twice before each wait.
  private func hasWaited() { slept = slept + ((turnBegan == .zero ? now : turnBegan) - waitBegan) }

  private func finishTurn() {
    endOfTurn?()
    trimBuffers()
    // Nothing has happened between the end of the last turn and this wait.
    if turnBegan == .zero, unsent.isEmpty { return }
    while !unsent.isEmpty {
      // Both arrays keep their memory.
      swap(&unsent, &sending)
      for connection in sending { connection.flush() }
      sending.removeEach()
    }
    turnBegan = .zero
    afterOutput?()
  }

  /// Frees unneeded buffers, at most once a second.
  private func trimBuffers() {
    // The time at which this turn began. libuv has already read the clock.
    let time = uv_now(uv)
    guard time >= nextTrim else { return }
    nextTrim = time + Self.trimInterval
    buffers.trim()
  }

  // MARK: end

  /// Ends the loop for good, after `run` has returned. As when a process dies, its connections break and its remaining
  /// work is dropped. Returns when offloaded work has finished too.
  ///
  /// A process that is about to exit does not need this.
  public func end() {
    hasEnded = true
    soleThread.take()?.end()
    let unheard = inbox.withLock { queue in
      defer { queue = nil }
      return queue
    }
    (endOfTurn, afterOutput, turnMeasured) = (nil, nil, nil)
    (later, long, current, unsent) = (TurnQueue(), TurnQueue(), nil, [])
    largeFrames = LargeFrameQueue()
    names.end()
    uv_walk(
      uv,
      { handle, loop in
        guard let handle, uv_is_closing(handle) == 0, let data = handle.pointee.data, data != loop else { return }
        (Unmanaged<AnyObject>.fromOpaque(data).takeUnretainedValue() as? any OpenHandle)?.close()
      }, wake.pointee.data)
    for handle in ownHandles { uv_close(handle, nil) }
    // Keep this handle until nobody can call `submit` any more.
    uv_unref(cuv_handle(wake))
    while uv_run(uv, UV_RUN_DEFAULT) != 0 {}
    withExtendedLifetime(unheard) {}
  }

  private var ownHandles: [UnsafeMutablePointer<uv_handle_t>?] {
    [cuv_handle(beforePoll), cuv_handle(afterPoll), cuv_handle(between)]
  }

  /// A loop that was never ended keeps its memory, because libuv may still use it.
  deinit {
    guard hasEnded else { return }
    uv_close(cuv_handle(wake), nil)
    uv_run(uv, UV_RUN_DEFAULT)
    guard uv_loop_close(uv) == 0 else { return }
    uv.deallocate()
    wake.deallocate()
    beforePoll.deallocate()
    afterPoll.deallocate()
    between.deallocate()
    slab.deallocate()
  }

  // MARK: timers and connections

  public func timer(_ fired: @escaping () -> Void) -> any Timer {
    do throws(IOError) { return try LoopTimer(self, fired) } catch { preconditionFailure("\(error)") }
  }

  public func bind(
    _ host: String, _ port: UInt16, accepted: @escaping (any Connection) -> Void
  ) throws(NetworkError) -> any Listener {
    do throws(IOError) { return try TCPListener(self, host: host, port: port, accepted) } catch {
      throw NetworkError(error)
    }
  }

  public func connect(
    _ host: String, _ port: UInt16, done: @escaping (Result<any Connection, NetworkError>) -> Void
  ) {
    PendingConnect.start(self, host: host, port: port) { done($0.map { $0 as any Connection }.mapError { NetworkError($0) }) }
  }

  public func security(_ settings: TLSSettings, isServer: Bool) throws(NetworkError) -> any TransportSecurity {
    try LoopSecurity(settings, isServer: isServer)
  }

  /// Starts a thread for this loop. On it, `setUp` runs first and `done` last, after `stop`.
  public func runOnNewThread(_ setUp: @escaping @Sendable () -> Void, done: @escaping @Sendable () -> Void = {}) {
    _ = startThread {
      setUp()
      self.run()
      done()
    }
  }
}

/// Work for libuv's threads. The loop's thread creates it and finishes it, and another thread performs it in between.
private final class OffloadedWork {
  let perform: () -> Void
  let finish: () -> Void
  init(perform: @escaping () -> Void, finish: @escaping () -> Void) {
    self.perform = perform
    self.finish = finish
  }

  static func of(_ request: UnsafeMutablePointer<uv_work_t>?) -> Unmanaged<OffloadedWork> {
    Unmanaged.fromOpaque(request.unsafelyUnwrapped.pointee.data)
  }
}
