/// A response with status 200 that sends a space with each heartbeat until its body is ready, so that proxies and
/// clients do not time out. JSON parsers ignore the spaces. Use it only on the loop's thread.
final class PaddedResponse: ResponseStream {
  /// libmicrohttpd's values for the end of a stream. After an abort, the client sees an incomplete transfer.
  private enum End: Int {
    case complete = -1
    case aborted = -2
  }

  private static let padding: ArraySlice<UInt8> = [UInt8(ascii: " ")]

  let headers: [(name: String, value: String)]
  private(set) var isClosed = false
  private weak var exchange: Exchange?
  private let disconnected: () -> Void
  private var unsent = PaddedResponse.padding
  private var end: End?

  var awaitsBody: Bool { end == nil }

  init(_ exchange: Exchange, headers: [(name: String, value: String)], disconnected: @escaping () -> Void) {
    self.exchange = exchange
    self.headers = headers
    self.disconnected = disconnected
  }

  /// The status was sent already, so an error's body is followed by an abort.
  func complete(with response: HTTPResponse) {
    unsent = response.body[...]
    end = response.status == 200 ? .complete : .aborted
    exchange?.resume()
  }

  func read(into space: UnsafeMutableRawBufferPointer) -> Int {
    guard unsent.isEmpty else {
      let count = min(unsent.count, space.count)
      space.copyBytes(from: unsent.prefix(count))
      unsent.removeFirst(count)
      return count
    }
    if let end { return end.rawValue }
    _ = exchange?.suspend()
    return 0
  }

  func beat() {
    guard awaitsBody else { return }
    unsent = Self.padding
    exchange?.resume()
  }

  /// A server that shuts down waits for it, as for any other request.
  func close() {}

  func ended() {
    isClosed = true
    unsent = []
    guard awaitsBody else { return }
    end = .aborted
    disconnected()
  }
}
