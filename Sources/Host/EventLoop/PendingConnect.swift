import CUV
import Primitives

/// A connection that is being opened to any of a host's addresses.
///
/// The next address is tried when one fails, or has not answered for a moment. The first connection wins (RFC 8305).
final class PendingConnect {
  private let loop: EventLoop
  private let host: String
  private let port: UInt16
  /// Nil once it was called.
  private var done: ((Result<TCPConnection, IOError>) -> Void)?
  private var untried: ArraySlice<sockaddr_storage> = []
  private var attempts: [TCPConnection] = []
  private var failure: IOError?
  private var timer: LoopTimer?
  private static let headStart = TimeSpan.milliseconds(200)

  /// Never calls `done` before this returns, nor after the loop has ended.
  static func start(
    _ loop: EventLoop, host: String, port: UInt16, done: @escaping (Result<TCPConnection, IOError>) -> Void
  ) {
    let pending = PendingConnect(loop, host, port, done)
    var address = sockaddr_storage()
    if cuv_numeric(host, port, &address) == 0 { return pending.connect(to: .success([address])) }
    loop.names.addresses(of: host, on: loop, done: pending.connect)
  }

  private init(
    _ loop: EventLoop, _ host: String, _ port: UInt16, _ done: @escaping (Result<TCPConnection, IOError>) -> Void
  ) {
    self.loop = loop
    self.host = host
    self.port = port
    self.done = done
  }

  private func connect(to addresses: NameLookup.Answer) {
    do { untried = try addresses.get()[...] } catch { failure = error }
    if untried.count > 1 { timer = try? LoopTimer(loop) { [weak self] in self?.tryNext() } }
    tryNext()
    if attempts.isEmpty { loop.nextTurn("failed connection") { self.fail() } }
  }

  private func tryNext() {
    while var address = untried.popFirst() {
      cuv_set_port(&address, port)
      do {
        attempts.append(try attempt(&address))
        timer?.start(after: Self.headStart)
        return
      } catch { note(error) }
    }
  }

  private func attempt(_ address: inout sockaddr_storage) throws(IOError) -> TCPConnection {
    let connection = try TCPConnection(loop, host: host)
    if loop.showsDeathFirst { HighDescriptor.connection.open(connection.tcp, for: address) }
    let request = UnsafeMutablePointer<uv_connect_t>.allocate(capacity: 1)
    request.pointee.data = Unmanaged.passRetained(self).toOpaque()
    let code = uv_tcp_connect(request, connection.tcp, cuv_sockaddr(&address)) { request, status in
      guard let request else { return }
      let pending = Unmanaged<PendingConnect>.fromOpaque(request.pointee.data).takeRetainedValue()
      let connection = owner(TCPConnection.self, of: request.pointee.handle)
      request.deallocate()
      pending.ended(connection, status)
    }
    guard code < 0 else { return connection }
    Unmanaged<PendingConnect>.fromOpaque(request.pointee.data).release()
    request.deallocate()
    connection.close()
    throw IOError(code: code, operation: "connect")
  }

  private func ended(_ connection: TCPConnection, _ status: Int32) {
    loop.noteInput()
    attempts.removeAll { $0 === connection }
    guard done != nil, !loop.hasEnded else { return connection.close() }
    guard status < 0 else { return finish(.success(connection)) }
    connection.close()
    note(IOError(code: status, operation: "connect"))
    tryNext()
    if attempts.isEmpty { fail() }
  }

  /// A refusal says that the process is gone. An address of a family that this machine lacks must not hide that.
  private func note(_ error: IOError) {
    if failure == nil || error.isConnectionRefused { failure = error }
  }

  private func fail() { finish(.failure(failure ?? IOError(code: UV_EAI_NONAME.rawValue, operation: "resolve"))) }

  private func finish(_ result: Result<TCPConnection, IOError>) {
    let done = done
    self.done = nil
    timer?.close()
    for other in attempts { other.close() }
    done?(result)
  }
}
