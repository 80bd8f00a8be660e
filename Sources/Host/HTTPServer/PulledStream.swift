/// A response that is sent in pieces over time. Use it only on the loop's thread.
protocol ResponseStream: AnyObject {
  var isClosed: Bool { get }
  /// Writes the next bytes. Returns −1 (libmicrohttpd's end of stream) after the last one. If there is nothing to send
  /// now, it suspends the connection.
  func read(into space: UnsafeMutableRawBufferPointer) -> Int
  /// Called regularly. Only a write shows whether the client is still connected.
  func beat()
  func close()
  /// Called when the connection has ended.
  func ended()
}

/// An open stream of server-sent events (HTML standard). Its content is created only when the socket has room for it,
/// so a slow client needs no memory and loses nothing. Use it only on the loop's thread.
public final class PulledStream: ResponseStream {
  /// Writes the next bytes and returns their number. 0 means that there is nothing to send until `wake`.
  public var next: ((UnsafeMutableRawBufferPointer) -> Int)?
  /// Called regularly while there is nothing to send. Afterwards `next` should write something, at least a comment.
  public var rested: (() -> Void)?
  /// Called once when the client has disconnected or the server closes. Not called after `close()`.
  public var closed: (() -> Void)?
  public private(set) var isClosed = false
  /// Whether `next` had nothing to send.
  public private(set) var isResting = false

  private weak var exchange: Exchange?
  private var opening: [UInt8]

  init(_ exchange: Exchange, retryMilliseconds: Int?) {
    self.exchange = exchange
    // Send something at once, so the client knows that the stream is open.
    opening = Array((retryMilliseconds.map { "retry: \($0)\n\n" } ?? ":\n\n").utf8)
  }

  /// Call this when there is something to send.
  public func wake() {
    guard isResting else { return }
    isResting = false
    exchange?.resume()
  }

  /// Ends the stream.
  public func close() {
    guard !isClosed else { return }
    isClosed = true
    letGo()
    exchange?.resume()
  }

  func beat() {
    guard isResting, !isClosed else { return }
    rested?()
    wake()
  }

  func read(into space: UnsafeMutableRawBufferPointer) -> Int {
    if !opening.isEmpty {
      let count = min(opening.count, space.count)
      space.copyBytes(from: opening[..<count])
      opening.removeFirst(count)
      return count
    }
    if isClosed { return -1 }
    let count = next?(space) ?? 0
    if count > 0 { return count }
    if isClosed { return -1 }
    isResting = true
    _ = exchange?.suspend()
    return 0
  }

  func ended() {
    guard !isClosed else { return }
    isClosed = true
    let closed = closed
    letGo()
    closed?()
  }

  private func letGo() {
    next = nil
    rested = nil
    closed = nil
  }
}
