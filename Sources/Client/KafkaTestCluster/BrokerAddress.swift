import Libc
import Synchronization

/// The ports of a broker. They stay the same when the broker is started again.
struct BrokerAddress: Sendable {
  let clients: ReservedPort
  let controllers: ReservedPort

  init() throws(TestClusterError) {
    clients = try ReservedPort()
    controllers = try ReservedPort()
  }

  /// Releases the ports, so that other programs can use them.
  func letGo() {
    clients.letGo()
    controllers.letGo()
  }
}

/// A free port of this machine, reserved even while its broker is dead. A socket that is bound to the port but does not
/// listen reserves it.
///
/// On Linux, the broker can listen on the port at the same time, because both sockets have `SO_REUSEADDR`. On other
/// systems, release the port first.
final class ReservedPort: Sendable {
  let number: UInt16
  private let socket: Atomic<Int32>

  var text: String { "127.0.0.1:\(number)" }

  init() throws(TestClusterError) {
    let socket = Libc.socket(AF_INET, streamSocket, 0)
    var isOn: Int32 = 1
    setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(MemoryLayout.size(ofValue: isOn)))
    _ = fcntl(socket, F_SETFD, FD_CLOEXEC)
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
    var length = socklen_t(MemoryLayout.size(ofValue: address))
    let isBound = withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(socket, $0, length) == 0 && getsockname(socket, $0, &length) == 0
      }
    }
    guard isBound else {
      let reason = errorText()
      close(socket)
      throw TestClusterError("cannot reserve a port on 127.0.0.1: \(reason)")
    }
    number = UInt16(bigEndian: address.sin_port)
    self.socket = Atomic(socket)
  }

  deinit { letGo() }

  func letGo() {
    let socket = socket.exchange(-1, ordering: .relaxed)
    if socket >= 0 { close(socket) }
  }
}
