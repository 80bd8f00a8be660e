import Primitives

/// An event loop on one thread, with its clock, timers and network.
///
/// Objects that were created on a loop may be used only on it. While the loop runs, other threads may only call
/// `submit`. `EventLoop` is the real implementation; the simulated one has virtual time.
public protocol Loop: AnyObject, Sendable {
  /// Reads the monotonic clock.
  var now: Instant { get }
  /// When the loop last woke up, by the same clock. Costs nothing.
  var wokenAt: Instant { get }
  /// Milliseconds since 1970. From any thread.
  var wallClock: Int64 { get }
  /// How long the loop has waited for events since it started.
  var slept: TimeSpan { get }

  /// Runs `work` on this loop, in the order of the calls. From any thread.
  func submit(_ work: @escaping @Sendable () -> Void)
  /// Runs `work` on another thread, because it may block or take long. Then runs `done` with its result on this loop.
  func offload<Outcome: Sendable>(_ work: @escaping @Sendable () -> Outcome, then done: @escaping (Outcome) -> Void)
  /// The same on a thread that runs only such work, one after the other. It is for the syncs that clients wait for.
  func offloadAlone<Outcome: Sendable>(
    _ work: @escaping @Sendable () -> Outcome, then done: @escaping (Outcome) -> Void)
  /// Runs `work` in the next turn, or in a later one if many calls are waiting. The loop handles network events in
  /// between. `name` is for warnings about long turns.
  func nextTurn(_ name: StaticString, _ work: @escaping () -> Void)
  /// Makes another turn before the loop waits for events.
  func turnAgain()
  /// Calls `step` until it returns false, then `done`. If this is quick, it is finished when the call returns.
  /// Otherwise it is split over several turns of the loop, after other long work that began earlier.
  func inTurns(_ name: StaticString, _ step: @escaping () -> Bool, then done: @escaping () -> Void)
  /// Records how long a part of this turn took. If the whole turn is too long, the warning names its longest part.
  func note(_ name: @autoclosure () -> String, from began: Instant, to ended: Instant)

  /// Called once in each turn, after all received input was handled and before output is sent.
  var endOfTurn: (() -> Void)? { get set }
  /// Called after a turn's output was given to the network.
  var afterOutput: (() -> Void)? { get set }
  /// Called with a turn's measurements. Several very short turns may be measured as one.
  var turnMeasured: ((LoopTurn) -> Void)? { get set }

  /// A timer that calls `fired` on this loop. The caller must close it.
  func timer(_ fired: @escaping () -> Void) -> any Timer
  /// Binds a port, or any free one if `port` is 0. Connections are refused until `listen`. An empty host means all
  /// interfaces.
  ///
  /// `accepted` gets each new connection before it reads anything, and must `start` or `close` it.
  func bind(
    _ host: String, _ port: UInt16, accepted: @escaping (any Connection) -> Void
  ) throws(NetworkError) -> any Listener
  /// Connects to a host. Its name is looked up each time. `done` is never called before this returns, and must start or
  /// close the connection.
  func connect(_ host: String, _ port: UInt16, done: @escaping (Result<any Connection, NetworkError>) -> Void)

  /// Encryption for the connections that a port of this loop accepts, or for those that it makes.
  func security(_ settings: TLSSettings, isServer: Bool) throws(NetworkError) -> any TransportSecurity

  /// Memory for a response.
  func buffer(_ capacity: Int) -> OutputBuffer
  /// How many files and sockets the process may have open.
  var descriptorLimit: Int { get }
  /// How many files and sockets the process has open. Nil if unknown. Slow if there are many. From any thread.
  func countDescriptors() -> Int?
  /// Memory used by frames that are still arriving or wait to be handled. Bytes.
  var incomingBytes: Int { get }
  /// Memory used by responses that the network has not taken yet. Bytes.
  var outgoingBytes: Int { get }
}

extension Loop {
  public func offloadAlone<Outcome: Sendable>(
    _ work: @escaping @Sendable () -> Outcome, then done: @escaping (Outcome) -> Void
  ) {
    offload(work, then: done)
  }

  public func turnAgain() { nextTurn("another turn") {} }

  /// Runs `work` and records its time with `note`.
  public func timed(_ name: StaticString, _ work: () -> Void) {
    let began = now
    work()
    note("\(name)", from: began, to: now)
  }
}

/// A timer of a loop.
public protocol Timer: AnyObject {
  /// Fires after this time, never earlier, and then repeatedly if `interval` is not zero. Calling it again restarts the
  /// timer.
  func start(after span: TimeSpan, every interval: TimeSpan)
  func stop()
  /// Releases the closure. The timer does not fire any more.
  func close()
}

extension Timer {
  public func start(after span: TimeSpan) { start(after: span, every: .zero) }
}

/// One turn of a loop: everything between two waits for events.
public struct LoopTurn: Sendable {
  /// Processor time of the loop's thread in nanoseconds, without the time that it waited for a processor.
  public let processorTime: Int64
  /// The part that took longest by the clock. Empty if nothing took more than a millisecond.
  public let longestWork: String
  public let longestWorkTook: Int64

  public init(processorTime: Int64, longestWork: String, longestWorkTook: Int64) {
    self.processorTime = processorTime
    self.longestWork = longestWork
    self.longestWorkTook = longestWorkTook
  }
}
