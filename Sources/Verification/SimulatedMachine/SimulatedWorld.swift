import Primitives

/// Virtual time and all future events. All machines of a world run on one thread, one turn of a loop after another. The
/// same seed always gives the same history.
public final class SimulatedWorld {
  /// The time of the last event.
  public private(set) var time = Instant.zero + .seconds(1000)
  public var random: RandomSource
  public private(set) lazy var network = SimulatedNetwork(self)
  private var events = EventQueue<() -> Void>()
  /// The loop whose turn it is. Its clock may be ahead of `time`, because work takes time.
  weak var current: SimulatedLoop?

  public init(seed: UInt64) { random = RandomSource(seed: seed) }

  /// The current time for the code that is running.
  var now: Instant { max(time, current?.time ?? .zero) }

  /// The correct wall clock time, in milliseconds since 1970.
  var wallClock: Int64 { 1_700_000_000_000 + (now - .zero).milliseconds }

  /// Ends all processes and removes all events. Without this call, the world would never be released, because its
  /// events refer to it.
  public func end() {
    for (_, host) in network.hosts.sorted(by: { $0.key < $1.key }) { host.kill() }
    events = EventQueue()
  }

  /// Runs `work` after this time.
  public func schedule(after span: TimeSpan, _ work: @escaping () -> Void) { events.push(work, at: now + span) }

  /// Runs the next event. Returns false if there is none.
  @discardableResult
  public func step() -> Bool {
    guard let (moment, work) = events.pop() else { return false }
    time = max(time, moment)
    work()
    return true
  }

  /// Runs events until `isDone` returns true, or for at most `span`. Returns whether `isDone` was true.
  @discardableResult
  public func run(for span: TimeSpan, until isDone: () -> Bool = { false }) -> Bool {
    let end = time + span
    while !isDone() {
      guard let next = events.nextTime, next <= end else {
        time = end
        return isDone()
      }
      step()
    }
    return true
  }
}
