import CUV
import Libc
import Machine
import Primitives
import TLS

/// A TCP connection that carries Kafka's frames: a 32-bit size, then that many bytes.
///
/// A complete frame is passed on directly from the read buffer. An incomplete one is copied into the connection's own
/// buffer. This buffer grows with the bytes that have arrived, not with the declared size.
///
/// For `@exclusivity(unchecked)`, see `EventLoop`.
public final class TCPConnection: Handle<uv_tcp_t>, Connection {
  /// The owner, until the connection is closed.
  @exclusivity(unchecked) private var target: (any ConnectionOwner)?
  private var limits = ConnectionLimits()
  public private(set) var peer = ""
  @exclusivity(unchecked) public private(set) var unsentBytes = 0
  @exclusivity(unchecked) public private(set) var stalledSince = Instant.zero
  public var frameBegan: Instant? { partial.isEmpty && held.isEmpty ? nil : began }

  public var incomingBytes: Int { partial.capacity + held.count }

  @exclusivity(unchecked) private var partial: PartialFrame
  @exclusivity(unchecked) private var outbox: [(buffer: OutputBuffer, isShared: Bool)] = []
  /// The frame that the owner is getting, if it has its own buffer.
  private var passedOn: PartialFrame.Whole?
  private var currentWrite: PendingWrite?
  private var isInUnsentList = false
  private var isReading = false
  private var isPaused = false
  /// Whether this connection waits in the loop's `largeFrames`. Meanwhile it does not read.
  private var isInLine = false
  /// Whether it has waited there, and has not read since.
  private var hasWaited = false
  /// Whether waiting frames are already scheduled for the next turn.
  private var isQueued = false
  /// Complete frames that have to wait, starting at `heldStart`.
  private var held: [UInt8] = []
  private var heldStart = 0
  private var began = Instant.zero
  /// The host that this connection was opened to. Nil if it was accepted.
  private let host: String?
  /// Nil if the connection is not encrypted.
  private var secure: SecureStream?
  public var peerSubject: String? { secure?.peerSubject?.inJavaForm }
  public var peerSubjectInOpenSSLForm: String? { secure?.peerSubject?.inOpenSSLForm }
  public var isEstablished: Bool { secure?.isEstablished ?? true }

  init(_ loop: EventLoop, host: String? = nil) throws(IOError) {
    self.host = host
    partial = PartialFrame(loop.buffers)
    try super.init(loop, "uv_tcp_init") { uv_tcp_init($0, $1) }
  }

  deinit { discardInput() }

  public func start(
    _ owner: any ConnectionOwner, _ limits: ConnectionLimits, _ security: (any TransportSecurity)?
  ) {
    target = owner
    self.limits = limits
    uv_tcp_nodelay(raw, 1)
    learnPeer()
    if let security { secure(with: security) }
    resumeReading()
  }

  func learnPeer() {
    guard peer.isEmpty else { return }
    var name = [CChar](repeating: 0, count: 64)
    cuv_peer_name(raw, &name, 64)
    peer = String(nullTerminated: name)
  }

  public var descriptor: Int {
    var number: Int32 = -1
    uv_fileno(cuv_handle(raw), &number)
    return Int(number)
  }

  private func resumeReading() {
    guard !isReading, !isClosed, !isInLine else { return }
    isReading = true
    uv_read_start(
      cuv_stream(raw),
      { handle, _, buffer in
        let space = owner(TCPConnection.self, of: handle).spaceForInput()
        buffer?.pointee = uv_buf_t(base: space.baseAddress?.assumingMemoryBound(to: CChar.self), len: space.count)
      },
      { handle, count, _ in
        let connection = owner(TCPConnection.self, of: handle)
        if count > 0 {
          if connection.secure == nil { connection.arrived(count) } else { connection.arrivedEncrypted(count) }
          connection.waitInLine(afterReading: count)
        } else if count < 0 {
          connection.left(count == Int(UV_EOF.rawValue) ? "closed by peer" : String(cString: uv_strerror(Int32(count))))
        }
      })
  }

  /// The peer has ended the connection. If thousands of peers do so at once, others are served in between.
  private func left(_ reason: String) {
    loop.readClock()
    guard loop.isTurnLong else { return end(reason) }
    stopReading()
    loop.nextTurn("ended connections") { self.end(reason) }
  }

  /// Where to read the next bytes into.
  private func spaceForInput() -> UnsafeMutableRawBufferPointer {
    loop.noteInput()
    let space = secure == nil ? partial.space ?? partial.sharedSpace(in: loop.slab) : loop.secureMemory.input
    let isNext = hasWaited
    hasWaited = false
    guard isShared, loop.largeFrames.limitsReading else { return space }
    let most = isNext ? loop.largeFrames.shareBytes : loop.largeFrames.firstBytes
    return UnsafeMutableRawBufferPointer(rebasing: space[..<min(space.count, most)])
  }

  /// Whether this connection shares the loop with others that strangers may have opened. This process itself opens only
  /// a few, for example to copy records from other brokers. They never wait.
  private var isShared: Bool { host == nil }

  /// If this turn has read much already, the rest of a large frame has to wait.
  private func waitInLine(afterReading count: Int) {
    // Usually all frames were complete and have been handled.
    guard !partial.isEmpty || !held.isEmpty else { return }
    loop.largeFrames.storedBytes += min(count, incomingBytes)
    guard isReading, isShared, loop.largeFrames.limitsReading, let size = partial.frameSize,
      size > loop.largeFrames.firstBytes
    else { return }
    stopReading()
    isInLine = true
    loop.readLater(self)
  }

  /// Called when this connection has waited in line.
  func readOn() {
    isInLine = false
    hasWaited = true
    goOn()
  }

  public func acknowledge() {
    if !isClosed { cuv_acknowledge(raw) }
  }

  public func pause() {
    isPaused = true
    stopReading()
  }

  private func stopReading() {
    guard isReading, !isClosed else { return }
    isReading = false
    uv_read_stop(cuv_stream(raw))
  }

  public func resume() {
    guard isPaused, !isClosed else { return }
    isPaused = false
    goOn()
  }

  private var isClogged: Bool { unsentBytes > limits.unsentBytes }

  /// Passes on waiting frames in the next turn, not within the call that allowed it.
  private func goOn() {
    guard !isPaused, !isClogged else { return }
    guard partial.isWhole || !held.isEmpty else { return resumeReading() }
    guard !isQueued else { return }
    isQueued = true
    loop.nextTurn("delayed frames") {
      self.isQueued = false
      guard !self.isClosed else { return }
      self.deliverWaiting()
    }
  }

  private func deliverWaiting() {
    if partial.isWhole { deliverPartial() }
    if !isClosed, !partial.isWhole, !held.isEmpty {
      var bytes = held
      held = []
      loop.buffers.incoming -= bytes.count
      let start = heldStart
      let taken = bytes.withUnsafeMutableBytes { deliver(UnsafeMutableRawBufferPointer(rebasing: $0[start...])) }
      if !isClosed, start + taken < bytes.count { hold(bytes, from: start + taken) }
    }
    if !isClosed, !partial.isWhole, held.isEmpty, !isPaused, !isClogged { resumeReading() }
  }

  private func hold(_ bytes: [UInt8], from start: Int) {
    held = bytes
    heldStart = start
    loop.buffers.incoming += bytes.count
    stopReading()
  }

  /// Whether the next frame has to wait. `goOn` is called when it can continue.
  private func mustWait() -> Bool {
    if isPaused || isClogged { return true }
    guard loop.isTurnLong else { return false }
    if !isQueued {
      isQueued = true
      loop.nextTurn("delayed frames") {
        self.isQueued = false
        guard !self.isClosed else { return }
        self.deliverWaiting()
      }
    }
    return true
  }

  private func arrived(_ count: Int) {
    guard partial.isEmpty else {
      partial.received(count)
      return deliverPartial()
    }
    began = loop.wokenAt
    let bytes = UnsafeMutableRawBufferPointer(rebasing: loop.slab[..<count])
    let taken = deliver(bytes)
    if !isClosed, taken < count { hold(Array(bytes[taken...]), from: 0) }
  }

  private func deliverPartial() {
    if let size = partial.frameSize, !isAllowed(size, partial.firstField) { return }
    guard partial.isWhole else { return }
    guard !mustWait() else { return stopReading() }
    guard let frame = partial.takeFrame() else { return }
    passedOn = frame
    target?.received(frame.bytes, arrived: loop.turnBegan)
    if passedOn != nil { partial.reuse(frame) }
    passedOn = nil
  }

  public func keepFrame() -> KeptFrame? {
    guard let frame = passedOn else { return nil }
    passedOn = nil
    let buffers = loop.buffers
    return KeptFrame(frame.bytes) { buffers.give(frame.buffer) }
  }

  /// Passes on the complete frames in `bytes`, and stores the start of an incomplete one. Returns the number of used
  /// bytes. This is less than all if the remaining frames have to wait.
  private func deliver(_ bytes: UnsafeMutableRawBufferPointer) -> Int {
    var start = 0
    while bytes.count - start >= 4 {
      if mustWait() { return start }
      let size = Int(Int32(bigEndian: bytes.loadUnaligned(fromByteOffset: start, as: Int32.self)))
      let hasFirstField = bytes.count - start >= 6
      let firstField = hasFirstField ? bytes.loadUnaligned(fromByteOffset: start + 4, as: Int16.self).bigEndian : nil
      guard isAllowed(size, firstField) else { return bytes.count }
      guard bytes.count - start - 4 >= size else { break }
      target?.received(
        UnsafeMutableRawBufferPointer(rebasing: bytes[(start + 4)..<(start + 4 + size)]), arrived: loop.turnBegan)
      if isClosed { return bytes.count }
      start += 4 + size
    }
    if start < bytes.count {
      began = loop.wokenAt
      partial.begin(with: UnsafeRawBufferPointer(rebasing: bytes[start...]))
    }
    return bytes.count
  }

  /// Ends the connection if the frame is too large.
  private func isAllowed(_ size: Int, _ firstField: Int16?) -> Bool {
    // Nearly all frames are small. For them, `limits` is not copied.
    if size >= 0, size <= min(limits.frameBytes, ConnectionLimits.smallFrameBytes) { return true }
    guard let refusal = limits.refusal(ofFrame: size, firstField) else { return true }
    end(refusal)
    return false
  }

  private func end(_ reason: String) {
    guard !isClosed else { return }
    let target = target
    close()
    target?.ended(reason)
  }

  public override func close() {
    if !isClosed, let secure, currentWrite == nil { PendingWrite.attempt(secure.farewell(), on: self) }
    super.close()
    (target, limits) = (nil, ConnectionLimits())
    outbox = []
    currentWrite = nil
    unsentBytes = 0
    discardInput()
  }

  private func discardInput() {
    partial.discard()
    loop.buffers.incoming -= held.count
    held = []
  }

  // MARK: encryption

  private func secure(with security: any TransportSecurity) {
    guard let security = security as? LoopSecurity else { preconditionFailure("security of another kind of loop") }
    do throws(TLSError) { secure = SecureStream(try security.session(host: host), on: loop) } catch {
      let reason = "\(error)"
      return loop.nextTurn("failed TLS setup") { self.end(reason) }
    }
    // The client sends the first message.
    if host != nil { loop.nextTurn("TLS handshake") { self.decrypt(UnsafeRawBufferPointer(start: nil, count: 0)) } }
  }

  private func arrivedEncrypted(_ count: Int) {
    let input = UnsafeRawBufferPointer(rebasing: loop.secureMemory.input[..<count])
    // A handshake takes a fraction of a millisecond. If very many arrive at once, others are served in between.
    guard secure?.isEstablished == false, loop.isTurnLong else { return decrypt(input) }
    stopReading()
    let bytes = Array(input)
    loop.nextTurn("TLS handshake") {
      bytes.withUnsafeBytes { self.decrypt($0) }
      if !self.isClosed { self.goOn() }
    }
  }

  /// Decrypts everything. Bytes that stayed in the session would be handled only after the next ones arrive.
  private func decrypt(_ bytes: UnsafeRawBufferPointer) {
    guard !isClosed, let secure else { return }
    var input = bytes
    if !secure.isEstablished {
      let started = loop.now
      let failure = secure.handshake(&input)
      loop.note("TLS handshake with \(peer)", from: started, to: loop.now)
      if let failure { return refuse(failure) }
      guard secure.isEstablished else { return wantFlush() }
    }
    while !isClosed {
      // Bytes that were decrypted earlier must be passed on first.
      let mustWait = partial.isWhole || !held.isEmpty
      let space = mustWait ? loop.slab : partial.space ?? partial.sharedSpace(in: loop.slab)
      let (count, failure) = secure.read(&input, into: space)
      if mustWait {
        held += space[..<count]
        loop.buffers.incoming += count
      } else if count > 0 {
        arrived(count)
      }
      if let failure { return refuse(failure) }
      if count < space.count { break }
    }
    if secure.hasControlOutput || !outbox.isEmpty { wantFlush() }
  }

  private func refuse(_ error: TLSError) {
    guard !isClosed else { return }
    let target = target
    close()
    target?.handshakeFailed("\(error)")
  }

  private func takeEncrypted() -> [OutputBuffer] {
    guard let (buffers, plainBytes) = secure?.encrypt(&outbox) else {
      end("the TLS session has failed")
      return []
    }
    unsentBytes += buffers.reduce(-plainBytes) { $0 + $1.count }
    return buffers
  }

  // MARK: output

  public func send(_ bytes: UnsafeRawBufferPointer) {
    guard !isClosed else { return }
    if !appendToLast(bytes) {
      let buffer = loop.buffer(max(bytes.count, BufferPool.pageBytes))
      buffer.append(bytes)
      outbox.append((buffer, true))
    }
    queued(bytes.count)
  }

  public func send(_ buffer: OutputBuffer) {
    guard !isClosed, buffer.count > 0 else { return }
    // It costs less to copy a few records than to send one more buffer.
    if !appendToLast(UnsafeRawBufferPointer(rebasing: buffer.bytes[..<buffer.count])) { outbox.append((buffer, false)) }
    queued(buffer.count)
  }

  public func sendAtOnce(_ range: Range<Int>, of file: any StoredFile) -> Int {
    guard secure == nil, currentWrite == nil, outbox.count == 1, let source = file.descriptor else { return 0 }
    let head = outbox.removeLast().buffer
    let vector = PendingWrite.vector(of: head)
    let sent = cuv_send_file(Int32(descriptor), vector, source, Int64(range.lowerBound), range.count)
    wrote(head.count, failed: 0)
    if sent < head.count { send(UnsafeRawBufferPointer(rebasing: head.bytes[sent..<head.count])) }
    return withExtendedLifetime(head) { max(0, sent - head.count) }
  }

  /// Copies the bytes into the last buffer of `outbox`, if this connection made it and there is room.
  private func appendToLast(_ bytes: UnsafeRawBufferPointer) -> Bool {
    guard let last = outbox.last, last.isShared, last.buffer.free >= bytes.count else { return false }
    last.buffer.append(bytes)
    return true
  }

  private func queued(_ count: Int) {
    if unsentBytes == 0 { stalledSince = loop.wokenAt }
    unsentBytes += count
    wantFlush()
  }

  private func wantFlush() {
    if !isInUnsentList {
      isInUnsentList = true
      loop.unsent.append(self)
    }
  }

  func flush() {
    isInUnsentList = false
    if outbox.count == 1, secure == nil, currentWrite == nil { writeOnlyBuffer() }
    // Only one write at a time, to keep the bytes in order.
    while !isClosed, currentWrite == nil, !outbox.isEmpty || secure != nil {
      let buffers = takeOutput()
      guard !buffers.isEmpty else { break }
      let write = PendingWrite(self, buffers)
      currentWrite = write
      write.start()
      if write.isDone { currentWrite = nil }
    }
    if isClogged { stopReading() }
  }

  /// Usually there is one buffer, and the socket takes it as a whole. Then this needs no `PendingWrite`.
  private func writeOnlyBuffer() {
    let (buffer, isShared) = outbox.removeLast()
    var vector = PendingWrite.vector(of: buffer)
    let sent = uv_try_write(cuv_stream(raw), &vector, 1)
    guard Int(sent) != buffer.count else {
      // Others may refer to a buffer that this connection did not make.
      if isShared { loop.reuse(buffer) }
      return wrote(Int(sent), failed: 0)
    }
    let write = PendingWrite(self, [buffer])
    currentWrite = write
    write.start(after: sent)
    if write.isDone { currentWrite = nil }
  }

  /// The buffers for the next write.
  private func takeOutput() -> [OutputBuffer] {
    if secure != nil { return takeEncrypted() }
    defer { outbox.removeAll(keepingCapacity: true) }
    return outbox.map(\.buffer)
  }

  /// Called when a write that the socket did not take at once has finished.
  func writeEnded() {
    currentWrite = nil
    flush()
  }

  func wrote(_ count: Int, failed: Int32) {
    let wasClogged = isClogged
    unsentBytes -= count
    stalledSince = loop.wokenAt
    if failed < 0 { return end(String(cString: uv_strerror(failed))) }
    if wasClogged, !isClogged, !isReading || !held.isEmpty || partial.isWhole { goOn() }
  }

  var tcp: UnsafeMutablePointer<uv_tcp_t> { raw }
}
