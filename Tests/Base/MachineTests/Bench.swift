import EventLoop
import Machine
import Primitives
import SimulatedMachine
import TLS

/// The real and the simulated loop. Each test checks both against the same rules.
enum MachineKind: CustomStringConvertible, Sendable {
  case real
  /// A real loop with encrypted connections.
  case encrypted
  case simulated(seed: UInt64)

  static let plain: [MachineKind] = [.real] + (1...8).map { .simulated(seed: $0) }
  static let all = plain + [.encrypted]

  var description: String {
    switch self {
    case .real: "real"
    case .encrypted: "real, encrypted"
    case .simulated(let seed): "simulated, seed \(seed)"
    }
  }

  /// Creates a machine, runs `body` with it, and ends it.
  func with(_ body: (Bench) throws -> Void) throws {
    switch self {
    case .real:
      let loop = try EventLoop()
      try body(Bench(loop: loop) { isDone in Self.run(loop, until: isDone) })
    case .encrypted:
      let loop = try EventLoop()
      let authority = try CertificateAuthority(named: "tests")
      var settings = TLSSettings()
      settings.trustedCertificates = authority.identity.certificate
      let client = try loop.security(settings, isServer: false)
      settings.show(try authority.issue(subject: [("CN", "server")], hosts: ["127.0.0.1"]))
      let server = try loop.security(settings, isServer: true)
      try body(Bench(loop: loop, server: server, client: client) { isDone in Self.run(loop, until: isDone) })
    case .simulated(let seed):
      let world = SimulatedWorld(seed: seed)
      defer { world.end() }
      let process = SimulatedHost("a", in: world).start()
      try body(Bench(loop: process.data) { world.run(for: .seconds(10), until: $0) })
    }
  }

  private static func run(_ loop: EventLoop, until isDone: @escaping () -> Bool) -> Bool {
    let end = loop.now + .seconds(60)
    let timer = loop.timer { if isDone() || loop.now > end { loop.stop() } }
    timer.start(after: .zero, every: .milliseconds(1))
    loop.run()
    timer.close()
    return isDone()
  }
}

extension TLSSettings {
  mutating func show(_ identity: Identity) {
    certificateChain = identity.certificate
    privateKey = identity.privateKey
  }
}

struct Bench {
  let loop: any Loop
  /// The TLS settings of each end of a connection.
  var server: (any TransportSecurity)?
  var client: (any TransportSecurity)?
  /// Runs the loop until the condition is true, for at most a real minute or ten simulated seconds. Returns whether it
  /// is true.
  let run: (@escaping () -> Bool) -> Bool

  /// Runs the loop for this time by its own clock.
  func run(for span: TimeSpan) {
    let end = loop.now + span
    _ = run { loop.now >= end }
  }

  /// Connects to a port of this machine. Returns when both ends exist.
  func connect(to port: UInt16) -> Result<any Connection, NetworkError>? {
    var outcome: Result<any Connection, NetworkError>?
    loop.connect("127.0.0.1", port) { outcome = $0 }
    guard outcome == nil else { return nil }
    _ = run { outcome != nil }
    return outcome
  }
}

/// Records a connection's events. Can also answer frames.
final class Recipient: ConnectionOwner {
  var frames: [[UInt8]] = []
  var endings: [String] = []
  var answer: (([UInt8]) -> Void)?

  func received(_ frame: UnsafeMutableRawBufferPointer, arrived: Instant) {
    frames.append(Array(frame))
    answer?(Array(frame))
  }

  func ended(_ reason: String) { endings.append(reason) }
}

func frame(_ body: [UInt8]) -> [UInt8] { withUnsafeBytes(of: UInt32(body.count).bigEndian) { Array($0) } + body }
