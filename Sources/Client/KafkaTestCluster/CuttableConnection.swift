import Machine
import Primitives

/// A connection that can be cut without either end noticing.
final class CuttableConnection: Connection {
  private enum Output {
    case bytes([UInt8])
    case payload(OutputBuffer)

    var count: Int {
      switch self {
      case .bytes(let bytes): bytes.count
      case .payload(let buffer): buffer.count
      }
    }
  }

  private let base: any Connection
  private var isPaused = false
  /// This end has closed the connection. The other end learns this when the network works again.
  private var isLeft = false
  private var held: [Output] = []

  init(_ base: any Connection, isCut: Bool) {
    self.base = base
    self.isCut = isCut
  }

  var isCut: Bool {
    didSet {
      guard isCut != oldValue, !base.isClosed else { return }
      if isCut { return base.pause() }
      if isLeft { return base.close() }
      let output = held
      held = []
      for one in output {
        switch one {
        case .bytes(let bytes): base.send(bytes)
        case .payload(let buffer): base.send(buffer)
        }
      }
      if !isPaused { base.resume() }
    }
  }

  func start(_ owner: any ConnectionOwner, _ limits: ConnectionLimits, _ security: (any TransportSecurity)?) {
    base.start(owner, limits, security)
    if isCut { base.pause() }
  }

  func send(_ bytes: UnsafeRawBufferPointer) {
    if isCut { hold(.bytes(Array(bytes))) } else { base.send(bytes) }
  }

  func send(_ payload: OutputBuffer) {
    if isCut { hold(.payload(payload)) } else { base.send(payload) }
  }

  private func hold(_ output: Output) {
    if !isClosed { held.append(output) }
  }

  func acknowledge() { base.acknowledge() }

  func pause() {
    isPaused = true
    base.pause()
  }

  func resume() {
    isPaused = false
    if !isCut { base.resume() }
  }

  func close() {
    isLeft = true
    held = []
    if !isCut { base.close() }
  }

  var peer: String { base.peer }
  var descriptor: Int { base.descriptor }
  var peerSubject: String? { base.peerSubject }
  var peerSubjectInOpenSSLForm: String? { base.peerSubjectInOpenSSLForm }
  var isClosed: Bool { isLeft || base.isClosed }
  var isEstablished: Bool { base.isEstablished }
  var unsentBytes: Int { held.reduce(base.unsentBytes) { $0 + $1.count } }
  var stalledSince: Instant { base.stalledSince }
  var frameBegan: Instant? { base.frameBegan }
  var incomingBytes: Int { base.incomingBytes }
}
