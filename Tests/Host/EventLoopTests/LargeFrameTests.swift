import Machine
import Primitives
import TLS
import Testing

@testable import EventLoop

/// Clients that send large frames share the loop's time, and do not delay small requests.
@Suite struct LargeFrames {
  private static let senders = 100
  private static let frameBytes = 300_000

  /// Goal: a turn reads only so much, however many clients send large frames at once, and none of them is forgotten.
  /// Method: each client sends half a frame, and later the rest. Counts how much memory each turn adds. Without a
  /// limit, the first turn adds about 6 MB.
  @Test(arguments: [false, true]) func aTurnReadsOnlySoMuch(_ isEncrypted: Bool) throws {
    let loop = try EventLoop()
    loop.largeFrames.turnBytes = 256 << 10
    loop.largeFrames.shareBytes = 64 << 10
    let recipient = LargeFrameRecipient(Self.frameBytes)
    let (clients, servers) = try connect(Self.senders + 1, on: loop, recipient, isEncrypted)

    var (most, before) = (0, 0)
    var hasSentSmall = false
    loop.afterOutput = {
      most = max(most, loop.incomingBytes - before)
      before = loop.incomingBytes
      if !hasSentSmall, !loop.largeFrames.isEmpty {
        hasSentSmall = true
        clients.last?.send([0, 0, 0, 1, 7])
      }
    }
    var othersWaited = false
    recipient.receivedSmall = { othersWaited = !loop.largeFrames.isEmpty }
    let frames = (0..<Self.senders).map { number -> [UInt8] in
      var frame = withUnsafeBytes(of: UInt32(Self.frameBytes).bigEndian) { Array($0) }
      frame += [UInt8](repeating: 0, count: Self.frameBytes)
      for (place, byte) in LargeFrameRecipient.marks(Self.frameBytes, number) { frame[4 + place] = byte }
      return frame
    }
    let half = Self.frameBytes / 2
    for (client, frame) in zip(clients, frames) { client.send(Array(frame[..<half])) }
    let halvesArrived = run(loop) {
      loop.largeFrames.isEmpty && servers.count { $0.incomingBytes >= half } == Self.senders
    }
    #expect(halvesArrived)
    #expect(most > 0 && most < 4 << 20)
    #expect(othersWaited, "a small request must not wait for large frames")
    loop.afterOutput = nil
    for (client, frame) in zip(clients, frames) { client.send(Array(frame[half...])) }
    let allArrived = run(loop) { recipient.whole.count == Self.senders }
    #expect(allArrived)
    for connection in clients + servers { connection.close() }
  }

  /// A Fetch's response for many partitions has more buffers than one system call takes. If the socket is full at
  /// first, and later takes all of the rest at once, the next response must still be sent.
  @Test func aConnectionGoesOnAfterAWriteOfManyBuffers() throws {
    let loop = try EventLoop()
    let recipient = LargeFrameRecipient(0)
    var small = 0
    recipient.receivedSmall = { small += 1 }
    let (clients, servers) = try connect(1, on: loop, recipient, false)
    func send(frameOf count: Int) {
      let frame = withUnsafeBytes(of: UInt32(count).bigEndian) { Array($0) } + [UInt8](repeating: 0, count: count)
      servers[0].send(frame)
    }
    for _ in 0..<60 { send(frameOf: 500_000) }
    for _ in 0..<70 { send(frameOf: 4200) }
    #expect(run(loop) { small == 130 })
    send(frameOf: 1)
    #expect(run(loop) { small == 131 })
    for connection in clients + servers { connection.close() }
  }

  /// Returns both ends of each connection.
  private func connect(
    _ count: Int, on loop: EventLoop, _ owner: any ConnectionOwner, _ isEncrypted: Bool
  ) throws -> (clients: [any Connection], servers: [any Connection]) {
    var (client, server): ((any TransportSecurity)?, (any TransportSecurity)?) = (nil, nil)
    if isEncrypted {
      let authority = try CertificateAuthority(named: "tests")
      let identity = try authority.issue(subject: [("CN", "server")], hosts: ["127.0.0.1"])
      var settings = TLSSettings()
      settings.trustedCertificates = authority.identity.certificate
      client = try loop.security(settings, isServer: false)
      settings.certificateChain = identity.certificate
      settings.privateKey = identity.privateKey
      server = try loop.security(settings, isServer: true)
    }
    var clients: [any Connection] = []
    var servers: [any Connection] = []
    let listener = try loop.bind("127.0.0.1", 0) { connection in
      connection.start(owner, ConnectionLimits(), server)
      servers.append(connection)
    }
    try listener.listen()
    for _ in 0..<count {
      loop.connect("127.0.0.1", listener.port) { outcome in
        guard let connection = try? outcome.get() else { return }
        connection.start(owner, ConnectionLimits(), client)
        clients.append(connection)
      }
    }
    let areReady = run(loop) {
      clients.count == count && servers.count == count && (clients + servers).allSatisfy(\.isEstablished)
    }
    try #require(areReady)
    listener.close()
    return (clients, servers)
  }

  /// Runs the loop until the condition is true, for at most a minute. Returns whether it is true.
  private func run(_ loop: EventLoop, until isDone: @escaping () -> Bool) -> Bool {
    let end = loop.now + .seconds(60)
    let timer = loop.timer { if isDone() || loop.now > end { loop.stop() } }
    timer.start(after: .zero, every: .milliseconds(1))
    loop.run()
    timer.close()
    return isDone()
  }
}

/// Notes which large frames have arrived whole.
private final class LargeFrameRecipient: ConnectionOwner {
  private let frameBytes: Int
  private(set) var whole: Set<Int> = []
  var receivedSmall: (() -> Void)?

  init(_ frameBytes: Int) { self.frameBytes = frameBytes }

  /// What is written at some places of a client's frame: first the client's number.
  static func marks(_ frameBytes: Int, _ number: Int) -> [(place: Int, byte: UInt8)] {
    stride(from: 0, to: frameBytes, by: 4096).map { ($0, UInt8(truncatingIfNeeded: number + $0 / 4096)) }
  }

  func received(_ frame: UnsafeMutableRawBufferPointer, arrived: Instant) {
    guard frame.count == frameBytes else {
      receivedSmall?()
      return
    }
    let number = Int(frame[0])
    if Self.marks(frameBytes, number).allSatisfy({ frame[$0.place] == $0.byte }) { whole.insert(number) }
  }

  func ended(_ reason: String) {}
}
