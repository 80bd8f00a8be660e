import EventLoop

/// Lets a handler send its response, at once or later.
///
/// Only the first response counts. If the client has disconnected, it is ignored. If a responder is released without a
/// response, the client gets status 500, so it never waits forever.
public final class HTTPResponder: @unchecked Sendable {
  /// Use it only on the loop's thread.
  private let exchange: Exchange
  private let loop: EventLoop
  private let wasUsed = Locked(false)

  init(_ exchange: Exchange) {
    self.exchange = exchange
    loop = exchange.server.loop
  }

  deinit {
    guard !wasUsed.withLock({ $0 }) else { return }
    let last = LastWord(exchange: exchange)
    loop.submit { last.say() }
  }

  /// Sends the response. Call it only on the loop's thread.
  public func respond(_ response: HTTPResponse) {
    wasUsed.withLock { $0 = true }
    exchange.take(.response(response))
  }

  /// Sends the response. From any thread.
  public func respondFromAnyThread(_ response: HTTPResponse) {
    wasUsed.withLock { $0 = true }
    loop.submit { self.exchange.take(.response(response)) }
  }

  /// Starts a stream of events that stays open. Call it only on the loop's thread. Nil if there are too many streams
  /// (the client gets 503) or the client has disconnected.
  ///
  /// `retryMilliseconds`: how long a browser waits before it reconnects.
  public func stream(retryMilliseconds: Int? = nil) -> EventStream? {
    open { EventStream($0, limits: $0.server.limits, retryMilliseconds: retryMilliseconds) }
  }

  /// Like `stream`, but the content is created only when there is room to send it.
  public func pulledStream(retryMilliseconds: Int? = nil) -> PulledStream? {
    open { PulledStream($0, retryMilliseconds: retryMilliseconds) }
  }

  /// Sends status 200 and these headers now, and then spaces until `respond` supplies the body. If that response is an
  /// error, the transfer is aborted. Call it only on the loop's thread, before `respond`.
  ///
  /// It does nothing for HTTP/1.0, where an aborted transfer of unknown length looks complete.
  package func startPadding(headers: [(name: String, value: String)], disconnected: @escaping () -> Void) {
    if exchange.isHTTP10, exchange.phase != .gone { return }
    let padded = PaddedResponse(exchange, headers: headers, disconnected: disconnected)
    if exchange.take(.stream(padded)) { exchange.server.opened(padded) } else { disconnected() }
  }

  private func open<Stream: ResponseStream>(_ make: (Exchange) -> Stream) -> Stream? {
    wasUsed.withLock { $0 = true }
    let server = exchange.server
    guard server.hasRoomForStream else {
      var response = HTTPResponse.problem(503, "too_many_streams", "too many event streams are open")
      response.headers.append(("Retry-After", "1"))
      exchange.take(.response(response))
      return nil
    }
    let stream = make(exchange)
    guard exchange.take(.stream(stream)) else { return nil }
    server.opened(stream)
    return stream
  }
}

/// Passes an exchange back to its loop.
private struct LastWord: @unchecked Sendable {
  let exchange: Exchange
  func say() { exchange.take(.response(.problem(500, "no_answer", "the server did not answer this request"))) }
}
