import Libc
import Synchronization

/// The sockets of one client of librdkafka, by the address that they lead to. Called from any thread.
final class BrokerSockets: Sendable {
  private struct State {
    var addresses: [Int32: String] = [:]
    var barred: Set<String> = []
  }

  /// Also keeps a socket's number from being used again while it is being shut down.
  private let state = Mutex(State())

  /// Begins to connect a socket that does not block. Returns 0 or an `errno`.
  func connect(_ socket: Int32, to peer: UnsafePointer<sockaddr>, length: Int32, address: String) -> Int32 {
    state.withLock { state in
      guard !state.barred.contains(address) else { return EHOSTUNREACH }
      state.addresses[socket] = address
      return Libc.connect(socket, peer, socklen_t(length)) == 0 || errno == EINPROGRESS ? 0 : errno
    }
  }

  func close(_ socket: Int32) -> Int32 {
    state.withLock { $0.addresses[socket] = nil }
    return Libc.close(socket)
  }

  /// Breaks all connections to these addresses, and refuses new ones until the next call.
  func bar(_ addresses: Set<String>) {
    state.withLock { state in
      for (socket, address) in state.addresses where addresses.contains(address) {
        shutdown(socket, Int32(SHUT_RDWR))
      }
      state.barred = addresses
    }
  }
}
