import Machine
import Primitives

/// A loop in virtual time. Each turn handles one or more of the waiting events; the seed decides how many. Reading the
/// clock takes a microsecond, so work takes time.
///
/// `@unchecked` is safe: a whole world runs on one thread.
public final class SimulatedLoop: Loop, @unchecked Sendable {
  private let isData: Bool
  private(set) weak var process: SimulatedProcess?
  let life: ProcessLife
  let world: SimulatedWorld
  /// The time that this loop has reached. It does not advance between turns.
  private(set) var time: Instant
  private var turnBegan: Instant
  private let host: SimulatedHost
  public var wokenAt: Instant { host.clock(turnBegan) }
  public private(set) var slept = TimeSpan.zero

  public var endOfTurn: (() -> Void)?
  public var afterOutput: (() -> Void)?
  public var turnMeasured: ((LoopTurn) -> Void)?

  /// While true, no fsync of this loop or of its offloaded work returns. One on the loop itself blocks the loop at the
  /// end of that turn, before any output is sent.
  public var hangsInFsync = false {
    didSet {
      guard !hangsInFsync else { return }
      isBlocked = false
      due += hungWork
      hungWork = []
      wantTurn()
    }
  }
  /// Whether the loop is stuck in a system call. Setting `hangsInFsync` to false releases it.
  public var isBlocked = false
  private var hungWork: [() -> Void] = []
  private var syncsBeforeTurn = 0

  private var random: RandomSource
  let buffers = BufferPool()
  /// Work for later, by number. The world stores only the numbers, so an ended process releases everything.
  private var planned: [UInt64: () -> Void] = [:]
  private var lastNumber: UInt64 = 0
  /// Work for the next turn, in order.
  private var due: [() -> Void] = []
  private var hasTurn = false
  private var later: [() -> Void] = []
  private var long: [(step: () -> Bool, done: () -> Void)] = []
  private var unsent: [SimulatedConnection] = []
  private var longest: (name: String, took: TimeSpan) = ("", .zero)

  init(isData: Bool, in process: SimulatedProcess) {
    self.isData = isData
    self.process = process
    life = process.life
    host = process.host
    world = process.host.world
    time = world.time
    turnBegan = world.time
    random = RandomSource(seed: world.random.next())
    wantTurn()
  }

  public var now: Instant {
    time = max(time, world.time) + .microseconds(1)
    return host.clock(time)
  }

  public var wallClock: Int64 { world.wallClock + host.wallClockSkew }

  /// Called when the process has ended. Nothing runs any more, and all waiting work is released.
  func end() {
    endOfTurn = nil
    afterOutput = nil
    turnMeasured = nil
    planned = [:]
    hungWork = []
    due = []
    later = []
    long = []
    unsent = []
  }

  // MARK: scheduling

  /// Runs `work` in a turn after `span`, unless it is cancelled first.
  @discardableResult
  public func plan(after span: TimeSpan, _ work: @escaping () -> Void) -> UInt64 {
    guard life.isAlive else { return 0 }
    lastNumber += 1
    let number = lastNumber
    planned[number] = work
    world.schedule(after: span) { [weak self] in
      guard let self, let work = self.planned.removeValue(forKey: number) else { return }
      self.arrived(work)
    }
    return number
  }

  func cancel(_ number: UInt64) { planned[number] = nil }

  /// Adds work for the next turn.
  func arrived(_ work: @escaping () -> Void) {
    guard life.isAlive else { return }
    // An event never arrives before it was sent.
    time = max(time, world.now)
    due.append(work)
    wantTurn()
  }

  private func wantTurn() {
    guard !hasTurn else { return }
    hasTurn = true
    let wait = max(.zero, time - world.now) + random.span(in: .zero ... .microseconds(20))
    world.schedule(after: wait) { [weak self] in self?.turn() }
  }

  private func turn() {
    if process?.postpone({ [weak self] in self?.turn() }) == true { return }
    hasTurn = false
    guard life.isAlive, !isBlocked else { return }
    syncsBeforeTurn = host.disk.syncCount
    if world.time > time { slept = slept + (world.time - time) }
    time = max(time, world.time)
    turnBegan = time
    world.current = self
    var count = due.count
    if count > 1, random.chance(0.25) { count = Int.random(in: 1...count, using: &random) }
    let batch = due.prefix(count)
    due.removeFirst(count)
    for work in batch where life.isAlive { work() }
    runLater()
    finishTurn()
    world.current = nil
    if life.isAlive { host.turnEnded?(isData) }
    if life.isAlive, !due.isEmpty || !later.isEmpty || !long.isEmpty || !unsent.isEmpty { wantTurn() }
  }

  private func runLater() {
    let waiting = later
    later = []
    for work in waiting where life.isAlive { work() }
    guard life.isAlive, let work = long.first, runSlice(work.step) else { return }
    long.removeFirst()
    work.done()
  }

  private func finishTurn() {
    endOfTurn?()
    isBlocked = hangsInFsync && host.disk.syncCount > syncsBeforeTurn
    if isBlocked { return }
    let connections = unsent
    unsent = []
    for connection in connections { connection.flush() }
    afterOutput?()
    turnMeasured?(
      LoopTurn(
        processorTime: (time - turnBegan).nanoseconds, longestWork: longest.name,
        longestWorkTook: longest.took.nanoseconds))
    longest = ("", .zero)
  }

  // MARK: work

  public func submit(_ work: @escaping @Sendable () -> Void) { arrived(work) }

  /// `work` runs at some time before `done`, without interruption.
  public func offload<Outcome: Sendable>(
    _ work: @escaping @Sendable () -> Outcome, then done: @escaping (Outcome) -> Void
  ) {
    lastNumber += 1
    let number = lastNumber
    let wait = random.span(in: .microseconds(5) ... .milliseconds(2))
    let rest = random.span(in: .microseconds(5) ... .milliseconds(1))
    planned[number] = { [unowned self] in
      let syncs = host.disk.syncCount
      let outcome = work()
      if hangsInFsync, host.disk.syncCount > syncs { return hungWork.append { done(outcome) } }
      plan(after: rest) { done(outcome) }
    }
    world.schedule(after: wait) { [weak self] in self?.runOffloaded(number) }
  }

  private func runOffloaded(_ number: UInt64) {
    if process?.postpone({ [weak self] in self?.runOffloaded(number) }) == true { return }
    planned.removeValue(forKey: number)?()
  }

  public func nextTurn(_ name: StaticString, _ work: @escaping () -> Void) {
    guard life.isAlive else { return }
    later.append(work)
    wantTurn()
  }

  public func inTurns(_ name: StaticString, _ step: @escaping () -> Bool, then done: @escaping () -> Void) {
    if runSlice(step) { return done() }
    guard life.isAlive else { return }
    long.append((step, done))
    wantTurn()
  }

  /// Runs a part of long work. Returns whether it is finished. The real loop stops after some time; this one stops at
  /// random.
  private func runSlice(_ step: () -> Bool) -> Bool {
    while step() {
      if random.chance(0.02) { return false }
    }
    return true
  }

  public func note(_ name: @autoclosure () -> String, from began: Instant, to ended: Instant) {
    if ended - began > max(longest.took, .milliseconds(1)) { longest = (name(), ended - began) }
  }

  // MARK: timers and connections

  public func timer(_ fired: @escaping () -> Void) -> any Timer { SimulatedTimer(self, fired) }

  public func bind(
    _ host: String, _ port: UInt16, accepted: @escaping (any Connection) -> Void
  ) throws(NetworkError) -> any Listener {
    let listener = SimulatedListener(on: self, port == 0 ? process?.freePort ?? 0 : port, accepted)
    guard process?.add(listener) == true else {
      throw NetworkError(.addressInUse, "bind \(host):\(port): address already in use")
    }
    return listener
  }

  public func connect(
    _ host: String, _ port: UInt16, done: @escaping (Result<any Connection, NetworkError>) -> Void
  ) {
    world.network.connect(self, host, port, done)
  }

  public func security(_ settings: TLSSettings, isServer: Bool) -> any TransportSecurity { SimulatedSecurity(settings) }
  public func buffer(_ capacity: Int) -> OutputBuffer { OutputBuffer(capacity: capacity, from: buffers) }
  public var descriptorLimit: Int { process?.host.descriptorLimit ?? 0 }
  public func countDescriptors() -> Int? { process?.openDescriptors }
  public var incomingBytes: Int { buffers.incoming }
  public var outgoingBytes: Int { buffers.outgoing }

  /// Called when the connection has bytes to send at the end of the turn.
  func willSend(_ connection: SimulatedConnection) {
    unsent.append(connection)
    wantTurn()
  }
}

/// A timer in virtual time. Like a real one, it fires up to a millisecond late.
final class SimulatedTimer: Timer {
  private let loop: SimulatedLoop
  private var fired: (() -> Void)?
  private var planned: UInt64 = 0
  /// Increases with every start and stop, so an older timeout is ignored.
  private var turn = 0

  init(_ loop: SimulatedLoop, _ fired: @escaping () -> Void) {
    self.loop = loop
    self.fired = fired
  }

  func start(after span: TimeSpan, every interval: TimeSpan) {
    stop()
    guard fired != nil else { return }
    let turn = turn
    let late = span > .zero ? loop.lateness : .zero
    // The loop retains the timer until it has fired.
    planned = loop.plan(after: loop.duration(max(.zero, span)) + late) {
      guard self.turn == turn, let fired = self.fired else { return }
      if interval > .zero { self.start(after: interval, every: interval) }
      fired()
    }
  }

  func stop() {
    turn += 1
    loop.cancel(planned)
  }

  func close() {
    stop()
    fired = nil
  }
}

extension SimulatedLoop {
  fileprivate var lateness: TimeSpan { random.span(in: .zero ... .milliseconds(1)) }
  fileprivate func duration(_ span: TimeSpan) -> TimeSpan { host.duration(span) }
}
