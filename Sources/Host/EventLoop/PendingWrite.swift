import CUV
import Machine

/// Buffers that are being written to the socket, in order. They are kept until the kernel has taken them.
final class PendingWrite {
  private let connection: TCPConnection
  private let buffers: [OutputBuffer]
  private var first = 0
  /// How many bytes of `buffers[first]` are already sent.
  private var skip = 0
  private var queued = 0

  init(_ connection: TCPConnection, _ buffers: [OutputBuffer]) {
    self.connection = connection
    self.buffers = buffers
  }

  /// Writes as much as the socket takes at once, and leaves the rest to libuv.
  func start() {
    while first < buffers.count {
      let sent = withVectors { vectors, count in uv_try_write(cuv_stream(connection.tcp), vectors, count) }
      guard goesOn(after: sent) else { return }
    }
  }

  /// Continues after an attempt to write, which had this result.
  func start(after sent: Int32) { if goesOn(after: sent) { start() } }

  private func goesOn(after sent: Int32) -> Bool {
    if sent == UV_EAGAIN.rawValue {
      queueRest()
      return false
    }
    guard sent >= 0 else {
      connection.wrote(remaining, failed: sent)
      return false
    }
    advance(Int(sent))
    connection.wrote(Int(sent), failed: 0)
    return !connection.isClosed
  }

  /// Writes what the socket takes at once, and forgets the rest.
  static func attempt(_ buffers: [OutputBuffer], on connection: TCPConnection) {
    guard !buffers.isEmpty else { return }
    _ = PendingWrite(connection, buffers).withVectors { uv_try_write(cuv_stream(connection.tcp), $0, $1) }
  }

  private var remaining: Int { buffers[first...].reduce(0) { $0 + $1.count } - skip }

  private func advance(_ count: Int) {
    var rest = count
    while first < buffers.count, rest >= buffers[first].count - skip {
      rest -= buffers[first].count - skip
      first += 1
      skip = 0
    }
    skip += rest
  }

  private func withVectors(_ body: (UnsafeMutablePointer<uv_buf_t>, UInt32) -> Int32) -> Int32 {
    let count = min(buffers.count - first, 64)
    return withUnsafeTemporaryAllocation(of: uv_buf_t.self, capacity: count) { vectors in
      for index in 0..<count {
        let buffer = buffers[first + index]
        let from = index == 0 ? skip : 0
        vectors.initializeElement(at: index, to: Self.vector(of: buffer, from: from))
      }
      return body(vectors.baseAddress.unsafelyUnwrapped, UInt32(count))
    }
  }

  static func vector(of buffer: OutputBuffer, from start: Int = 0) -> uv_buf_t {
    let bytes = buffer.bytes.baseAddress.unsafelyUnwrapped + start
    return uv_buf_t(base: bytes.assumingMemoryBound(to: CChar.self), len: buffer.count - start)
  }

  private func queueRest() {
    let request = UnsafeMutablePointer<uv_write_t>.allocate(capacity: 1)
    request.pointee.data = Unmanaged.passRetained(self).toOpaque()
    queued = buffers[first..<min(first + 64, buffers.count)].reduce(0) { $0 + $1.count } - skip
    let code = withVectors { vectors, count in
      uv_write(request, cuv_stream(connection.tcp), vectors, count) { request, status in
        guard let request else { return }
        let write = Unmanaged<PendingWrite>.fromOpaque(request.pointee.data).takeRetainedValue()
        request.deallocate()
        write.finished(status)
      }
    }
    if code < 0 {
      Unmanaged<PendingWrite>.fromOpaque(request.pointee.data).release()
      request.deallocate()
      finished(code)
    }
  }

  private func finished(_ status: Int32) {
    guard !connection.isClosed else { return }
    connection.loop.noteInput()
    connection.wrote(queued, failed: status)
    guard status >= 0, !connection.isClosed else { return }
    advance(queued)
    start()
    if isDone, !connection.isClosed { connection.writeEnded() }
  }

  var isDone: Bool { first >= buffers.count }
}
