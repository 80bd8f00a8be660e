/// A server-sent event (HTML standard). It is encoded once for all streams.
public struct ServerSentEvent: Sendable {
  /// The event's type. `replacingQueued` compares it.
  public let name: String
  let bytes: [UInt8]

  /// `data` is UTF-8 text and may have several lines. Line breaks are removed from `name` and `id`.
  public init(name: String, id: String? = nil, data: [UInt8]) {
    self.name = name
    var bytes: [UInt8] = []
    bytes.reserveCapacity(data.count + name.utf8.count + 64)
    Self.append("event: ", name.utf8.filter { $0 >= 0x20 }, to: &bytes)
    if let id { Self.append("id: ", id.utf8.filter { $0 >= 0x20 }, to: &bytes) }
    // CR, LF and CRLF each end a line.
    var start = 0
    for index in 0..<data.count where data[index] == 0x0a || data[index] == 0x0d {
      if index > 0, data[index] == 0x0a, data[index - 1] == 0x0d {
        start = index + 1
        continue
      }
      Self.append("data: ", data[start..<index], to: &bytes)
      start = index + 1
    }
    Self.append("data: ", data[start...], to: &bytes)
    bytes.append(0x0a)
    self.bytes = bytes
  }

  private static func append(_ field: String, _ value: some Sequence<UInt8>, to bytes: inout [UInt8]) {
    bytes.append(contentsOf: field.utf8)
    bytes.append(contentsOf: value)
    bytes.append(0x0a)
  }
}

/// An open stream of server-sent events to one client. Use it only on the loop's thread.
///
/// Events wait in a limited queue (`HTTPLimits`). If a client reads too slowly, its oldest events are dropped and
/// counted. Other clients are not affected.
public final class EventStream: ResponseStream {
  /// The number of events that were dropped because this client read too slowly.
  public private(set) var droppedEvents = 0
  public private(set) var isClosed = false
  /// Called once when the client has disconnected or the server closes. Not called after `close()`.
  public var closed: (() -> Void)?

  private struct Queued {
    var name: String?
    var bytes: [UInt8]
  }

  private weak var exchange: Exchange?
  private let limits: HTTPLimits
  private var queue: [Queued] = []
  private var queuedBytes = 0
  /// How many bytes of the first queued event are already sent. If there are any, the event can be neither dropped nor
  /// replaced.
  private var sentOfFirst = 0

  init(_ exchange: Exchange, limits: HTTPLimits, retryMilliseconds: Int?) {
    self.exchange = exchange
    self.limits = limits
    // Send something at once, so the client knows that the stream is open.
    let opening = retryMilliseconds.map { "retry: \($0)\n\n" } ?? ":\n\n"
    enqueue(Queued(bytes: Array(opening.utf8)))
  }

  /// Queues an event. With `replacingQueued`, it replaces a waiting event of the same name, which does not count as
  /// dropped. For snapshots, where only the newest matters.
  public func send(_ event: ServerSentEvent, replacingQueued: Bool = false) {
    guard !isClosed else { return }
    if replacingQueued, let index = queue.lastIndex(where: { $0.name == event.name }), !hasBegun(index) {
      queuedBytes -= queue.remove(at: index).bytes.count
    }
    guard event.bytes.count <= limits.streamQueuedBytes else {
      droppedEvents += 1
      return
    }
    enqueue(Queued(name: event.name, bytes: event.bytes))
    while queue.count > limits.streamQueuedEvents || queuedBytes > limits.streamQueuedBytes {
      let oldest = hasBegun(0) ? 1 : 0
      guard oldest < queue.count - 1 else { break }
      let dropped = queue.remove(at: oldest)
      queuedBytes -= dropped.bytes.count
      if dropped.name != nil { droppedEvents += 1 }
    }
    exchange?.resume()
  }

  /// Ends the stream after the queued events.
  public func close() {
    guard !isClosed else { return }
    isClosed = true
    closed = nil
    exchange?.resume()
  }

  private func enqueue(_ item: Queued) {
    queue.append(item)
    queuedBytes += item.bytes.count
  }

  private func hasBegun(_ index: Int) -> Bool { index == 0 && sentOfFirst > 0 }

  // MARK: for the server

  /// Queues a comment if nothing else is waiting. Only a write shows whether the client is still connected.
  func beat() {
    guard !isClosed, queue.isEmpty else { return }
    enqueue(Queued(bytes: [0x3a, 0x0a, 0x0a]))
    exchange?.resume()
  }

  /// Copies queued bytes. Returns −1 (libmicrohttpd's end of stream) after the last one. If there is nothing to send
  /// now, the connection is suspended until the next event.
  func read(into space: UnsafeMutableRawBufferPointer) -> Int {
    var filled = 0
    while filled < space.count, let first = queue.first {
      let count = min(first.bytes.count - sentOfFirst, space.count - filled)
      first.bytes.withUnsafeBytes { bytes in
        UnsafeMutableRawBufferPointer(rebasing: space[filled...])
          .copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[sentOfFirst..<(sentOfFirst + count)]))
      }
      filled += count
      sentOfFirst += count
      queuedBytes -= count
      if sentOfFirst == first.bytes.count {
        queue.removeFirst()
        sentOfFirst = 0
      }
    }
    if filled > 0 { return filled }
    if isClosed { return -1 }
    _ = exchange?.suspend()
    return 0
  }

  /// Called when the connection has ended.
  func ended() {
    let wasClosed = isClosed
    isClosed = true
    queue = []
    queuedBytes = 0
    let closed = closed
    self.closed = nil
    if !wasClosed { closed?() }
  }
}
