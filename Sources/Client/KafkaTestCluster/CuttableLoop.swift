import EventLoop
import Machine
import Primitives

/// A real event loop whose network can be cut. Connections stay open, but nothing arrives and nothing leaves.
///
/// As with TCP, everything that was sent during the cut arrives afterwards.
final class CuttableLoop: Loop, @unchecked Sendable {
  private let base: EventLoop
  /// Connections of this loop. Some of them may be closed.
  private var connections: [CuttableConnection] = []
  /// When the list is this long, closed connections are removed from it.
  private var searchedAt = 32
  /// New connections that were requested while the network was cut.
  private var delayed: [() -> Void] = []
  /// Called when a port of this loop begins to accept connections.
  var opened: () -> Void = {}

  init(_ base: EventLoop) { self.base = base }

  /// Set it only on this loop's thread.
  var isCut = false {
    didSet {
      guard isCut != oldValue else { return }
      for connection in connections { connection.isCut = isCut }
      guard !isCut else { return }
      let work = delayed
      delayed = []
      for connect in work { connect() }
    }
  }

  private func wrap(_ connection: any Connection) -> any Connection {
    if connections.count >= searchedAt {
      // During a cut, the other end has not learned yet that a connection is closed.
      connections.removeAll { $0.isClosed && !$0.isCut }
      searchedAt = max(32, connections.count * 2)
    }
    let connection = CuttableConnection(connection, isCut: isCut)
    connections.append(connection)
    return connection
  }

  func bind(
    _ host: String, _ port: UInt16, accepted: @escaping (any Connection) -> Void
  ) throws(NetworkError) -> any Listener {
    let listener = try base.bind(host, port) { [weak self] connection in
      guard let self else { return connection.close() }
      accepted(self.wrap(connection))
    }
    return WatchedListener(listener, opened: opened)
  }

  func connect(_ host: String, _ port: UInt16, done: @escaping (Result<any Connection, NetworkError>) -> Void) {
    guard !isCut else { return delayed.append { [weak self] in self?.connect(host, port, done: done) } }
    base.connect(host, port) { [weak self] result in
      guard let self else { return }
      done(result.map(self.wrap))
    }
  }

  // MARK: functions without network access

  var now: Instant { base.now }
  var wokenAt: Instant { base.wokenAt }
  var wallClock: Int64 { base.wallClock }
  var slept: TimeSpan { base.slept }

  func submit(_ work: @escaping @Sendable () -> Void) { base.submit(work) }
  func offload<Outcome: Sendable>(_ work: @escaping @Sendable () -> Outcome, then done: @escaping (Outcome) -> Void) {
    base.offload(work, then: done)
  }
  func nextTurn(_ name: StaticString, _ work: @escaping () -> Void) { base.nextTurn(name, work) }
  func turnAgain() { base.turnAgain() }
  func inTurns(_ name: StaticString, _ step: @escaping () -> Bool, then done: @escaping () -> Void) {
    base.inTurns(name, step, then: done)
  }
  func note(_ name: @autoclosure () -> String, from began: Instant, to ended: Instant) {
    base.note(name(), from: began, to: ended)
  }

  var endOfTurn: (() -> Void)? {
    get { base.endOfTurn }
    set { base.endOfTurn = newValue }
  }
  var afterOutput: (() -> Void)? {
    get { base.afterOutput }
    set { base.afterOutput = newValue }
  }
  var turnMeasured: ((LoopTurn) -> Void)? {
    get { base.turnMeasured }
    set { base.turnMeasured = newValue }
  }

  func security(_ settings: TLSSettings, isServer: Bool) throws(NetworkError) -> any TransportSecurity {
    try base.security(settings, isServer: isServer)
  }
  func timer(_ fired: @escaping () -> Void) -> any Timer { base.timer(fired) }
  func buffer(_ capacity: Int) -> OutputBuffer { base.buffer(capacity) }
  var descriptorLimit: Int { base.descriptorLimit }
  func countDescriptors() -> Int? { base.countDescriptors() }
  var incomingBytes: Int { base.incomingBytes }
  var outgoingBytes: Int { base.outgoingBytes }
}
