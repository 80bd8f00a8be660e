#if canImport(Glibc)
  import Glibc
#else
  import Darwin
#endif

extension RawClient {
  /// Whether and how a connection ended.
  public enum Ending: Equatable {
    /// The server closed it, with or without having read everything.
    case closed
    /// Nothing arrived until the client's timeout.
    case stillOpen
  }

  /// Whether the connection has ended, or ends within this time. Data that arrives stays unread.
  public func ends(within milliseconds: Int32) -> Bool {
    var watched = pollfd(fd: socket, events: Int16(POLLIN), revents: 0)
    guard poll(&watched, 1, milliseconds) > 0 else { return false }
    var byte: UInt8 = 0
    return recv(socket, &byte, 1, Int32(MSG_PEEK) | Int32(MSG_DONTWAIT)) <= 0
  }

  /// Closes the sending side. Reading still works.
  public func finishSending() { shutdown(socket, Int32(SHUT_WR)) }

  /// Reads and discards data until the connection ends.
  public func ending() -> Ending {
    var piece = [UInt8](repeating: 0, count: 64 << 10)
    while true {
      let count = recv(socket, &piece, piece.count, 0)
      if count > 0 { continue }
      return count < 0 && (errno == EAGAIN || errno == EWOULDBLOCK) ? .stillOpen : .closed
    }
  }

  /// All data until the connection ends. Nil if it does not end.
  public func everything() -> [UInt8]? {
    var bytes: [UInt8] = []
    var piece = [UInt8](repeating: 0, count: 64 << 10)
    while true {
      let count = recv(socket, &piece, piece.count, 0)
      if count < 0 && (errno == EAGAIN || errno == EWOULDBLOCK) { return nil }
      if count <= 0 { return bytes }
      bytes += piece[..<count]
    }
  }
}
