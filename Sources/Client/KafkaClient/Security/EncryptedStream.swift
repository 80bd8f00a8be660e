import TLS

/// TLS over a socket with blocking calls.
final class EncryptedStream {
  private let session: TLSSession
  private let address: String
  private let record: LoginRecord
  /// Bytes from the socket. Those from `start` on are not decrypted yet.
  private var incoming: [UInt8] = []
  private var start = 0
  private let space = UnsafeMutableRawBufferPointer.allocate(byteCount: 64 << 10, alignment: 64)

  /// Sends or receives encrypted bytes. Both calls block.
  struct Carrier {
    let send: (UnsafeRawBufferPointer) throws(BrokerError) -> Void
    let receive: (UnsafeMutableRawBufferPointer) throws(BrokerError) -> Int
  }

  /// Performs the TLS handshake. `record` learns of TLS errors, which may also come after it.
  init(_ context: TLSContext, _ address: ServerAddress, over carrier: Carrier, _ record: LoginRecord)
    throws(BrokerError)
  {
    self.record = record
    self.address = address.description
    do throws(TLSError) { session = try TLSSession(context, host: address.host) } catch {
      throw .unreachable(address: address.description, reason: "\(error)")
    }
    _ = try perform(over: carrier) { session.handshake(&$0, &$1) }
  }

  deinit { space.deallocate() }

  var peerValidity: ChainValidity? { session.peerValidity }

  /// Reads some bytes, at least one.
  func receive(into plain: UnsafeMutableRawBufferPointer, over carrier: Carrier) throws(BrokerError) -> Int {
    try perform(over: carrier) { session.read(into: plain, &$0, &$1) }
  }

  func send(_ bytes: UnsafeRawBufferPointer, over carrier: Carrier) throws(BrokerError) {
    var sent = 0
    while sent < bytes.count {
      let rest = UnsafeRawBufferPointer(rebasing: bytes[sent...])
      sent += try perform(over: carrier) { session.write(rest, &$1) }
    }
  }

  /// Repeats a step of the TLS session until it is done. Sends the step's output, and receives the input that it needs.
  private func perform(
    over carrier: Carrier,
    _ step: (inout UnsafeRawBufferPointer, inout UnsafeMutableRawBufferPointer) -> TLSSession.Outcome
  ) throws(BrokerError) -> Int {
    while true {
      var output = space
      let outcome = incoming.withUnsafeBytes { bytes in
        var input = UnsafeRawBufferPointer(rebasing: bytes[start...])
        defer { start = bytes.count - input.count }
        return step(&input, &output)
      }
      let said = space.count - output.count
      // After an error, this sends a TLS alert. The error is reported even if the alert cannot be sent.
      if said > 0 { try carrier.send(UnsafeRawBufferPointer(rebasing: space[..<said])) }
      switch outcome {
      case .done(let count): return count
      case .needsOutput: continue
      case .needsInput: try fill(from: carrier)
      case .ended: throw .disconnected(address: address)
      case .failed(let error):
        record.noteRejection("\(address): \(error)")
        throw .unreachable(address: address, reason: "\(error)")
      }
    }
  }

  private func fill(from carrier: Carrier) throws(BrokerError) {
    let count = try carrier.receive(space)
    incoming.removeFirst(start)
    start = 0
    incoming += space[..<count]
  }
}
