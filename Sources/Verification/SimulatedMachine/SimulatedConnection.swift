import Machine
import Primitives

/// One end of a connection between simulated processes.
///
/// Bytes that the other end has not read yet fill a buffer of a socket's size. More bytes wait at the sender.
final class SimulatedConnection: Connection {
  private enum Packet {
    case bytes([UInt8])
    /// The other end has read this many bytes.
    case taken(Int)
    case end(String)
  }

  let loop: SimulatedLoop
  let peer: String
  let peerName: String
  private(set) var descriptor = -1
  private(set) var isClosed = false
  private weak var owner: (any ConnectionOwner)?
  private var limits = ConnectionLimits()
  private weak var other: SimulatedConnection?
  private let own: String
  private var security: SimulatedSecurity?
  /// In simulations, a certificate is just its subject.
  var peerSubject: String? {
    guard security != nil, let subject = other?.security?.settings.certificateChain else { return nil }
    return subject.isEmpty ? nil : subject
  }

  var isEstablished: Bool { security == nil || other?.security != nil }

  // Input
  private var input: [UInt8] = []
  private var inputStart = 0
  /// The part of `input` that the process has not taken from the socket yet. Bytes.
  private var unread = 0
  private var ending: String?
  private var began = Instant.zero
  private var isStarted = false
  private var isPaused = false
  private var isQueued = false
  private var isDelivering = false

  // Output
  private var outbox: [OutputBuffer] = []
  private var sentOfFirst = 0
  private(set) var unsentBytes = 0
  private(set) var stalledSince = Instant.zero
  private var isInUnsentList = false
  /// Bytes that were sent, but not read by the other end yet.
  private var inFlight = 0
  private var lastArrival = Instant.zero
  /// Packets that wait until the network is open again.
  private var held: [Packet] = []
  private static let socketBytes = 256 << 10

  init(on loop: SimulatedLoop, to peer: String) {
    self.loop = loop
    self.peer = loop.world.network.address(of: peer)
    peerName = peer
    own = loop.process?.host.name ?? ""
  }

  func join(_ far: SimulatedConnection) {
    other = far
    far.other = self
  }

  /// Gets a descriptor for the connection. Returns false if the process has too many.
  func open() -> Bool {
    guard !isClosed, let number = loop.process?.add(self) else { return false }
    descriptor = number
    return true
  }

  func start(_ owner: any ConnectionOwner, _ limits: ConnectionLimits, _ security: (any TransportSecurity)?) {
    self.owner = owner
    self.limits = limits
    self.security = security as? SimulatedSecurity
    isStarted = true
    goOn()
  }

  // MARK: input

  var frameBegan: Instant? { input.isEmpty ? nil : began }
  var incomingBytes: Int { input.count }

  func pause() { isPaused = true }

  func resume() {
    guard isPaused else { return }
    isPaused = false
    goOn()
  }

  private var isBlocked: Bool { !isStarted || isPaused || unsentBytes > limits.unsentBytes }

  private func goOn() {
    guard !isQueued, !isClosed, !isBlocked else { return }
    isQueued = true
    loop.nextTurn("delayed frames") { [weak self] in
      self?.isQueued = false
      self?.deliver()
    }
  }

  private func take(_ packet: Packet) {
    guard !isClosed else { return }
    switch packet {
    case .bytes(let bytes):
      if input.isEmpty { began = loop.wokenAt }
      input += bytes
      loop.buffers.incoming += bytes.count
      unread += bytes.count
    case .taken(let count):
      inFlight -= count
      return flush()
    case .end(let reason): ending = reason
    }
    if !isQueued { deliver() }
  }

  /// Passes on the whole frames that have arrived.
  private func deliver() {
    guard !isDelivering else { return }
    isDelivering = true
    defer { isDelivering = false }
    while !isClosed, !isBlocked {
      if unread >= loop.world.network.windowUpdateBytes {
        transmit(.taken(unread))
        unread = 0
      }
      guard input.count - inputStart >= 4 else { break }
      let size = input.withUnsafeBytes {
        Int(Int32(bigEndian: $0.loadUnaligned(fromByteOffset: inputStart, as: Int32.self)))
      }
      let first = input.count - inputStart < 6 ? nil : Int16(input[inputStart + 4]) << 8 | Int16(input[inputStart + 5])
      if let refusal = limits.refusal(ofFrame: size, first) { return end(refusal) }
      guard input.count - inputStart - 4 >= size else { break }
      var frame = Array(input[(inputStart + 4)..<(inputStart + 4 + size)])
      inputStart += 4 + size
      trim()
      frame.withUnsafeMutableBytes { owner?.received($0, arrived: loop.wokenAt) }
    }
    if let ending, !isClosed, !isBlocked { end(ending) }
  }

  private func trim() {
    guard inputStart == input.count || inputStart > 64 << 10 else { return }
    loop.buffers.incoming -= inputStart
    input.removeFirst(inputStart)
    inputStart = 0
  }

  private func end(_ reason: String) {
    let owner = owner
    close()
    owner?.ended(reason)
  }

  /// Breaks the connection for both ends. The other end notices it now, or if the network is cut, when it next sends
  /// something.
  func reset() {
    if loop.life.isAlive { hearOfReset() } else { release() }
    guard let other, loop.world.network.isOpen(from: own, to: peerName) else { return }
    _ = loop.world.network.carry(from: own, to: peerName, notBefore: lastArrival) { other.hearOfReset() }
  }

  private func hearOfReset() {
    loop.arrived { [self] in
      if !isClosed { end("connection reset by peer") }
    }
  }

  func close() {
    guard !isClosed else { return }
    transmit(.end("closed by peer"))
    release()
  }

  private func release() {
    isClosed = true
    limits = ConnectionLimits()
    outbox = []
    unsentBytes = 0
    loop.buffers.incoming -= input.count
    input = []
    inputStart = 0
    loop.process?.remove(self)
  }

  // MARK: output

  func send(_ bytes: UnsafeRawBufferPointer) {
    guard !isClosed, loop.life.isAlive else { return }
    let buffer = loop.buffer(bytes.count)
    buffer.append(bytes)
    send(buffer)
  }

  func send(_ payload: OutputBuffer) {
    guard !isClosed, loop.life.isAlive, payload.count > 0 else { return }
    if unsentBytes == 0 { stalledSince = loop.wokenAt }
    outbox.append(payload)
    unsentBytes += payload.count
    guard !isInUnsentList else { return }
    isInUnsentList = true
    loop.willSend(self)
  }

  /// Gives the network as many bytes as fit into the other end's buffer.
  func flush() {
    isInUnsentList = false
    guard !isClosed, unsentBytes > 0 else { return }
    let wasClogged = unsentBytes > limits.unsentBytes
    var bytes: [UInt8] = []
    while let buffer = outbox.first, inFlight + bytes.count < Self.socketBytes {
      let count = min(buffer.count - sentOfFirst, Self.socketBytes - inFlight - bytes.count)
      bytes += UnsafeRawBufferPointer(rebasing: buffer.bytes[sentOfFirst..<(sentOfFirst + count)])
      sentOfFirst += count
      guard sentOfFirst == buffer.count else { break }
      outbox.removeFirst()
      sentOfFirst = 0
    }
    guard !bytes.isEmpty else { return }
    inFlight += bytes.count
    unsentBytes -= bytes.count
    stalledSince = loop.wokenAt
    transmit(.bytes(bytes))
    if wasClogged { goOn() }
  }

  private func transmit(_ packet: Packet) {
    guard loop.life.isAlive else { return }
    let network = loop.world.network
    guard held.isEmpty, network.isOpen(from: own, to: peerName) else {
      held.append(packet)
      if held.count == 1 {
        network.whenOpen(from: own, to: peerName) { [self] in
          let packets = held
          held = []
          for packet in packets { carry(packet) }
        }
      }
      return
    }
    carry(packet)
  }

  private func carry(_ packet: Packet) {
    let network = loop.world.network
    // Packets arrive in order, whatever their delays are.
    lastArrival = network.carry(from: own, to: peerName, notBefore: lastArrival) { [weak other] in
      if let other, !other.isClosed, other.loop.life.isAlive {
        other.loop.arrived { other.take(packet) }
      } else if case .bytes = packet, network.isOpen(from: self.peerName, to: self.own) {
        // The process at the other end is gone, so its machine resets the connection.
        _ = network.carry(from: self.peerName, to: self.own) { self.hearOfReset() }
      }
    }
  }
}

/// Simulates TLS without encryption: the two ends only exchange the names in their certificates.
final class SimulatedSecurity: TransportSecurity {
  private(set) var settings: TLSSettings
  var expiresAt: Int64? { nil }
  init(_ settings: TLSSettings) { self.settings = settings }
  func replace(with settings: TLSSettings) { self.settings = settings }
}
