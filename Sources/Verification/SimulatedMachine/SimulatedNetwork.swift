import Machine
import Primitives

/// The network between the hosts of a world. Everything that is sent on a connection arrives complete, in order and
/// with a delay. While the network is cut nothing arrives, but as with TCP the connection survives this.
public final class SimulatedNetwork {
  /// One direction between two hosts.
  public struct Way {
    /// How long a packet takes.
    public var delay: ClosedRange<TimeSpan> = .microseconds(50) ... .microseconds(500)
    /// The probability that a packet is lost. It is then sent again, which delays all later ones.
    public var loss = 0.0
    /// Whether no packet arrives.
    public var isCut = false

    public init() {}
  }

  private struct Ends: Hashable {
    var from: String
    var to: String
  }

  unowned let world: SimulatedWorld
  var hosts: [String: SimulatedHost] = [:]
  /// Whether a process sees its peers' numeric addresses instead of their names. A broker with an authorizer can
  /// forward a client's request only then; otherwise the client must find the controller's node.
  public var showsAddresses = false
  /// How many bytes a process reads before the sender hears that there is room again. More bytes mean fewer events.
  public var windowUpdateBytes = 1
  private var ways: [Ends: Way] = [:]
  /// How long it takes until a lost packet is sent again.
  private static let retransmission = TimeSpan.milliseconds(200)
  private static let connectTimeout = TimeSpan.seconds(130)

  init(_ world: SimulatedWorld) { self.world = world }

  /// The settings for one direction between two hosts.
  public subscript(from: String, to: String) -> Way {
    get { ways[Ends(from: from, to: to)] ?? Way() }
    set { ways[Ends(from: from, to: to)] = newValue }
  }

  /// Cuts or repairs both directions between two hosts.
  public func cut(_ one: String, _ other: String, _ isCut: Bool = true) {
    self[one, other].isCut = isCut
    self[other, one].isCut = isCut
  }

  /// Breaks all connections between two hosts, for both ends.
  public func reset(_ one: String, _ other: String) {
    for connection in hosts[one]?.process?.openConnections ?? [] where connection.peerName == other { connection.reset() }
  }

  // MARK: for loops and connections

  /// Runs `arrive` when a packet that is sent now has reached the other host.
  func carry(from: String, to: String, notBefore earliest: Instant = .zero, _ arrive: @escaping () -> Void) -> Instant {
    let way = self[from, to]
    var delay = world.random.span(in: way.delay)
    if way.loss > 0, world.random.chance(way.loss) { delay = delay + Self.retransmission }
    delay = max(delay, earliest - world.now)
    world.schedule(after: delay, arrive)
    return world.now + delay
  }

  func address(of name: String) -> String {
    showsAddresses ? "192.0.2.\(hosts.keys.count { $0 <= name })" : name
  }

  func isOpen(from: String, to: String) -> Bool {
    !self[from, to].isCut && hosts[from]?.hasPower == true && hosts[to]?.hasPower == true
  }

  func whenOpen(from: String, to: String, _ work: @escaping () -> Void) {
    if isOpen(from: from, to: to) { return work() }
    world.schedule(after: Self.retransmission) { [weak self] in self?.whenOpen(from: from, to: to, work) }
  }

  func connect(
    _ loop: SimulatedLoop, _ host: String, _ port: UInt16,
    _ done: @escaping (Result<any Connection, NetworkError>) -> Void
  ) {
    guard let own = loop.process?.host.name else { return }
    let name = ["localhost", "127.0.0.1", "::1"].contains(host) ? own : host
    guard hosts[name] != nil else {
      loop.plan(after: .milliseconds(1)) { done(.failure(NetworkError(.other, "resolve \(host): unknown host"))) }
      return
    }
    attempt(Attempt(loop: loop, from: own, to: name, port: port, deadline: world.now + Self.connectTimeout, done: done))
  }

  private struct Attempt {
    let loop: SimulatedLoop
    let from: String
    let to: String
    let port: UInt16
    let deadline: Instant
    let done: (Result<any Connection, NetworkError>) -> Void
  }

  private func attempt(_ attempt: Attempt) {
    guard attempt.loop.life.isAlive else { return }
    guard isOpen(from: attempt.from, to: attempt.to), isOpen(from: attempt.to, to: attempt.from) else {
      guard world.now < attempt.deadline else {
        return attempt.loop.arrived { attempt.done(.failure(NetworkError(.other, "connect: connection timed out"))) }
      }
      return world.schedule(after: Self.retransmission) { [weak self] in self?.attempt(attempt) }
    }
    _ = carry(from: attempt.from, to: attempt.to) { [weak self] in self?.knock(attempt) }
  }

  /// The other machine's kernel answers, without its process.
  private func knock(_ attempt: Attempt) {
    let listener = hosts[attempt.to]?.process?.listener(at: attempt.port)
    guard let listener, listener.isListening else {
      _ = carry(from: attempt.to, to: attempt.from) {
        attempt.loop.arrived { attempt.done(.failure(NetworkError(.refused, "connect: connection refused"))) }
      }
      return
    }
    let near = SimulatedConnection(on: attempt.loop, to: attempt.to)
    let far = SimulatedConnection(on: listener.loop, to: attempt.from)
    near.join(far)
    listener.newcomer(far)
    _ = carry(from: attempt.to, to: attempt.from) {
      attempt.loop.arrived {
        guard near.open() else {
          return attempt.done(.failure(NetworkError(.other, "connect: too many open files")))
        }
        attempt.done(.success(near))
      }
    }
  }
}

/// A port of a simulated process.
final class SimulatedListener: Listener {
  let loop: SimulatedLoop
  let port: UInt16
  private let accepted: (any Connection) -> Void
  private(set) var isListening = false
  private var restsUntil = Instant.zero

  init(on loop: SimulatedLoop, _ port: UInt16, _ accepted: @escaping (any Connection) -> Void) {
    self.loop = loop
    self.port = port
    self.accepted = accepted
  }

  func listen() throws(NetworkError) { isListening = true }

  func rest(_ span: TimeSpan) { restsUntil = max(restsUntil, loop.now + span) }

  func close() {
    isListening = false
    loop.process?.remove(self)
  }

  func newcomer(_ connection: SimulatedConnection) { loop.arrived { [weak self] in self?.accept(connection) } }

  private func accept(_ connection: SimulatedConnection) {
    guard isListening else { return connection.reset() }
    let rest = restsUntil - loop.now
    if rest > .zero {
      loop.plan(after: rest) { [weak self] in self?.accept(connection) }
      return
    }
    // A new connection is closed at once if there is no descriptor for it.
    guard connection.open() else { return connection.reset() }
    accepted(connection)
  }
}
