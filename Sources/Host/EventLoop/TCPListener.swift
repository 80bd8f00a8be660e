import CUV
import Libc
import Machine
import Primitives

/// A TCP socket for incoming connections. It is bound at once, but accepts connections only after `listen`.
///
/// If the process has no descriptor left, new connections are accepted with a reserved one and closed at once. If they
/// stayed in the kernel's queue, they would wake the loop again and again.
public final class TCPListener: Handle<uv_tcp_t>, Listener {
  private let accepted: (TCPConnection) -> Void
  private let address: String
  /// The reserved descriptor. −1 while a rejected connection uses it.
  private var spare: Int32 = -1
  private var resting: LoopTimer?
  private var hasWaiting = false

  /// Binds the socket. `accepted` gets each connection before it reads anything, and must `start` or `close` it.
  ///
  /// As in Kafka, an empty host and 0.0.0.0 mean all addresses, of IPv4 and IPv6, and a name means its first address.
  /// Connections are refused until `listen`.
  public init(
    _ loop: EventLoop, host: String, port: UInt16, _ accepted: @escaping (TCPConnection) -> Void
  ) throws(IOError) {
    self.accepted = accepted
    address = host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
    try super.init(loop, "uv_tcp_init") { uv_tcp_init($0, $1) }
    var address = sockaddr_storage()
    do throws(IOError) {
      let isWildcard = ["", "0.0.0.0", "::"].contains(host)
      let own = !isWildcard ? host : cuv_has_dual_stack() != 0 ? "::" : "0.0.0.0"
      guard let first = try? NameLookup.addresses(of: own).get().first else {
        throw IOError(code: UV_EAI_NONAME.rawValue, operation: "resolve \(host)")
      }
      address = first
      cuv_set_port(&address, port)
      HighDescriptor.listener.open(raw, for: address)
      try IOError.check(uv_tcp_bind(raw, cuv_sockaddr(&address), 0), "bind \(self.address)")
      // libuv does not report that the port is taken until the next call on the socket.
      let code = withUnsafeMutableBytes(of: &address) { bytes in
        var length = Int32(bytes.count)
        return uv_tcp_getsockname(raw, bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self), &length)
      }
      try IOError.check(code, "bind \(self.address)")
    } catch {
      close()
      throw error
    }
    keepSpare()
  }

  deinit { if spare >= 0 { Libc.close(spare) } }

  public func listen() throws(NetworkError) {
    let code = uv_listen(cuv_stream(raw), 1024) { server, status in
      let listener = owner(TCPListener.self, of: server)
      if status >= 0 { listener.accept() } else { listener.failedToAccept(status) }
    }
    if code < 0 { throw NetworkError(IOError(code: code, operation: "listen on \(address)")) }
  }

  public var port: UInt16 { isClosed ? 0 : cuv_port(raw) }

  public func rest(_ span: TimeSpan) {
    guard !isClosed, resting == nil else { return }
    resting = try? LoopTimer(loop) { [weak self] in
      guard let self else { return }
      self.resting?.close()
      self.resting = nil
      guard self.hasWaiting, !self.isClosed else { return }
      self.hasWaiting = false
      self.accept()
    }
    resting?.start(after: span)
  }

  public override func close() {
    resting?.close()
    resting = nil
    super.close()
  }

  private func accept() {
    loop.noteInput()
    // libuv stops accepting until this connection has been taken.
    guard resting == nil else {
      hasWaiting = true
      return
    }
    guard let connection = try? TCPConnection(loop) else { return }
    guard uv_accept(cuv_stream(raw), cuv_stream(connection.tcp)) == 0 else { return connection.close() }
    guard spare >= 0 else {
      // This connection uses the reserved descriptor.
      connection.close()
      return keepSpare()
    }
    connection.learnPeer()
    accepted(connection)
  }

  /// libuv continues to accept until no connection is waiting, even if this fails because there is no descriptor. So
  /// free one.
  private func failedToAccept(_ status: Int32) {
    guard status == UV_EMFILE.rawValue || status == UV_ENFILE.rawValue else { return }
    if spare >= 0 {
      Libc.close(spare)
      spare = -1
    } else {
      // Another thread has taken the descriptor. Wait until one is closed.
      usleep(1000)
      keepSpare()
    }
  }

  private func keepSpare() {
    if spare < 0 { spare = open("/dev/null", O_RDONLY | O_CLOEXEC) }
  }
}
