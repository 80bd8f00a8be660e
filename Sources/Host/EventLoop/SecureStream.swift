import Machine
import TLS

/// Memory that all encrypted connections of a loop share.
final class SecureMemory {
  /// Encrypted bytes are read into this buffer, and then decrypted into the loop's slab or a partial frame.
  let input = UnsafeMutableRawBufferPointer.allocate(byteCount: 256 << 10, alignment: 4096)
  /// For outgoing handshakes and alerts.
  let output = UnsafeMutableRawBufferPointer.allocate(byteCount: 8 << 10, alignment: 64)
  /// For the content of one TLS record, which has at most 16 KiB.
  let record = UnsafeMutableRawBufferPointer.allocate(byteCount: 16 << 10, alignment: 64)

  deinit {
    input.deallocate()
    output.deallocate()
    record.deallocate()
  }
}

/// TLS between the frames of a connection and its socket.
final class SecureStream {
  private let session: TLSSession
  private let loop: EventLoop
  private(set) var isEstablished = false
  private(set) var peerSubject: DistinguishedName?
  /// Handshakes and alerts, ready to be sent.
  private var control: [OutputBuffer] = []
  /// How many bytes of the first waiting buffer are already encrypted.
  private var done = 0
  /// The most bytes to encrypt at a time. A socket takes no more at once.
  private static let batchBytes = 1 << 20
  private static let pieceBytes = 256 << 10
  /// The most bytes that a record adds to its content.
  private static let overhead = 96

  init(_ session: TLSSession, on loop: EventLoop) {
    self.session = session
    self.loop = loop
  }

  var hasControlOutput: Bool { !control.isEmpty }

  // MARK: input

  /// Continues the handshake with the received bytes. Returns an error if it failed.
  func handshake(_ input: inout UnsafeRawBufferPointer) -> TLSError? {
    while true {
      var failure: TLSError?
      var isFull = false
      keepOutput { output in
        switch session.handshake(&input, &output) {
        case .done:
          isEstablished = true
          peerSubject = session.peerSubject
        case .needsOutput: isFull = true
        case .needsInput, .ended: break
        case .failed(let error): failure = error
        }
      }
      if !isFull { return failure }
    }
  }

  /// Decrypts as much of `input` as fits into `space`. Returns the number of bytes, and the error after them, if any.
  func read(_ input: inout UnsafeRawBufferPointer, into space: UnsafeMutableRawBufferPointer) -> (Int, TLSError?) {
    var count = 0
    var failure: TLSError?
    var goesOn = true
    while goesOn, count < space.count {
      let rest = UnsafeMutableRawBufferPointer(rebasing: space[count...])
      keepOutput { output in
        switch session.read(into: rest, &input, &output) {
        case .done(let more): count += more
        case .needsOutput: break
        // After `ended`, the socket will report the end, too.
        case .needsInput, .ended: goesOn = false
        case .failed(let error):
          failure = error
          goesOn = false
        }
      }
    }
    return (count, failure)
  }

  /// Runs a step of the session, and keeps its output for the next flush.
  private func keepOutput(_ step: (inout UnsafeMutableRawBufferPointer) -> Void) {
    let memory = loop.secureMemory.output
    var output = memory
    step(&output)
    let count = memory.count - output.count
    guard count > 0 else { return }
    let buffer = loop.buffer(count)
    buffer.append(UnsafeRawBufferPointer(rebasing: memory[..<count]))
    control.append(buffer)
  }

  // MARK: output

  typealias Outbox = [(buffer: OutputBuffer, isShared: Bool)]

  /// Encrypts from the front of `outbox`. Returns the bytes to send, with TLS's own messages first, and the number of
  /// unencrypted bytes in them. Nil if nothing can be encrypted any more.
  func encrypt(_ outbox: inout Outbox) -> (buffers: [OutputBuffer], plainBytes: Int)? {
    var result = control
    control = []
    guard isEstablished, !outbox.isEmpty else { return (result, 0) }
    var left = outbox.reduce(-done) { $0 + $1.buffer.count }
    var piece = room(for: left, in: outbox.count)
    var taken = 0
    var index = 0
    while index < outbox.count, taken < Self.batchBytes {
      var free = UnsafeMutableRawBufferPointer(rebasing: piece.bytes[piece.count...])
      let outcome = session.write(nextRecord(of: outbox, from: index), &free)
      piece.count = piece.bytes.count - free.count
      switch outcome {
      case .done(let count):
        done += count
        taken += count
        left -= count
        while index < outbox.count, done >= outbox[index].buffer.count {
          done -= outbox[index].buffer.count
          index += 1
        }
      case .needsOutput:
        result.append(piece)
        piece = room(for: left, in: outbox.count - index)
      // After the handshake, writing never waits for the peer, because there is no renegotiation.
      case .needsInput, .ended, .failed: return nil
      }
    }
    outbox.removeFirst(index)
    if piece.count > 0 { result.append(piece) }
    return (result, taken)
  }

  /// The bytes to encrypt next. Each TLS record costs both sides as much time as some kilobytes of content. So small
  /// buffers share one. A Fetch response, for example, consists of payloads with short headers between them.
  private func nextRecord(of outbox: Outbox, from index: Int) -> UnsafeRawBufferPointer {
    let buffer = outbox[index].buffer
    let rest = UnsafeRawBufferPointer(rebasing: buffer.bytes[done..<buffer.count])
    let record = loop.secureMemory.record
    guard rest.count < record.count, index + 1 < outbox.count else { return rest }
    record.copyMemory(from: rest)
    var count = rest.count
    var next = index + 1
    while next < outbox.count, count < record.count {
      let buffer = outbox[next].buffer
      let part = UnsafeRawBufferPointer(rebasing: buffer.bytes[..<min(buffer.count, record.count - count)])
      UnsafeMutableRawBufferPointer(rebasing: record[count...]).copyMemory(from: part)
      count += part.count
      next += 1
    }
    return UnsafeRawBufferPointer(rebasing: record[..<count])
  }

  /// Memory for the encrypted form of `bytes` bytes in `buffers` buffers.
  private func room(for bytes: Int, in buffers: Int) -> OutputBuffer {
    loop.buffer(min(Self.pieceBytes, bytes + (buffers + bytes >> 14 + 1) * Self.overhead))
  }

  /// The last output: waiting messages, and the notice that nothing more follows.
  func farewell() -> [OutputBuffer] {
    if isEstablished { keepOutput { session.end(&$0) } }
    defer { control = [] }
    return control
  }
}
