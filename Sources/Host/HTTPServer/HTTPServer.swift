import CMicroHTTPD
import EventLoop
import Machine
import Primitives

/// A small HTTP/1.1 server on one of our loops, based on libmicrohttpd.
///
/// Everything runs on the loop's thread. Create the server and its routes before the loop runs, or on the loop. The
/// loop retains the server until `close()`. A handler answers at once, or keeps its `HTTPResponder` and answers later;
/// the connection is suspended until then.
///
/// Not supported: TLS, compression, ranges and files. (Assets are in memory, so a path never reaches the file system.)
/// libmicrohttpd itself answers some errors (a malformed request line, 414, 431), with its own short page and without
/// our headers.
public final class HTTPServer {
  public typealias Handler = (HTTPRequest, HTTPResponder) -> Void

  public let address: String
  /// The actual port, even if 0 was requested.
  public let port: UInt16
  /// For example `http://127.0.0.1:8080`, without a slash at the end. If the server listens on all interfaces, this is
  /// its address on this machine.
  public var url: String {
    switch address {
    case "", "0.0.0.0": "http://127.0.0.1:\(port)"
    case "::": "http://[::1]:\(port)"
    default: "http://" + (address.contains(":") ? "[\(address)]" : address) + ":\(port)"
    }
  }

  let loop: EventLoop
  let limits: HTTPLimits
  let access: AccessCheck
  var router = Router()
  var targets = RecentTarget()
  private var pump: Pump?
  private var visits: [OpaquePointer: Visit] = [:]
  /// Disconnects slow clients. Runs only while there are connections.
  private var watch: LoopTimer?
  private var streams: [any ResponseStream] = []
  private var heartbeat: LoopTimer?
  /// The `done` of `finish`. Called when the server has closed.
  private var finished: (() -> Void)?
  /// The size of all arriving bodies (`bodyBytes`) and of all responses that clients have not received yet
  /// (`answerBytes`).
  var bodyBytes = 0
  var answerBytes = 0
  /// Whether connections are closed after their next response.
  private(set) var isFinishing = false

  /// Listens on an address (a name or a number; empty means all interfaces) and a port (0 means any free one).
  public init(
    loop: EventLoop, address: String = "127.0.0.1", port: UInt16, limits: HTTPLimits = HTTPLimits(),
    access: AccessPolicy = AccessPolicy()
  ) throws(HTTPServerError) {
    self.loop = loop
    self.address = address
    self.limits = limits
    var socket: Int32 = -1
    var actualPort: UInt16 = 0
    // Check the policy before anyone can connect.
    _ = try AccessCheck(access, address: address, port: port)
    let error = cmhd_listen(address, "\(port)", &socket, &actualPort)
    guard error == 0 else {
      if cmhd_is_address_in_use(error) != 0 { throw .portTaken(address: address, port: port) }
      let reason = error < 0 ? "not an address of this machine" : String(cString: cmhd_error_text(error))
      throw .cannotListen(address: address, port: port, reason: reason)
    }
    self.port = actualPort
    self.access = try AccessCheck(access, address: address, port: actualPort)
    try start(socket)
  }

  /// Adds a handler for a method and a path. A `{name}` segment matches any one segment. GET's handler also answers
  /// HEAD.
  ///
  /// If several patterns match, the one with fewer `{}` is used, then the earlier one.
  public func route(_ method: HTTPMethod, _ pattern: String, _ handler: @escaping Handler) {
    router.add(method, pattern, handler)
  }

  /// Adds fixed content from memory, with an ETag.
  public func serve(_ asset: HTTPAsset) {
    route(.get, asset.path) { request, responder in responder.respond(asset.response(to: request)) }
  }

  /// Frees the port, completes current requests and then closes. Event streams end at once. `done` is called at the
  /// end, also if `close()` is called meanwhile.
  public func finish(then done: @escaping () -> Void) {
    guard !isFinishing, let pump else { return done() }
    isFinishing = true
    finished = done
    pump.stopListening()
    for stream in streams { stream.close() }
    if openExchanges == 0 { close() }
  }

  /// Ends all connections and frees the port. Later responses are ignored.
  public func close() {
    guard let pump else { return }
    self.pump = nil
    heartbeat?.close()
    watch?.close()
    pump.close(
      beforeStop: { [self] in
        for visit in visits.values { visit.exchange?.resume() }
      },
      whenStopped: { [self] in
        for visit in visits.values { visit.exchange?.ended() }
        visits = [:]
        streams = []
        router = Router()
        finished?()
        finished = nil
        Unmanaged.passUnretained(self).release()
      })
  }

  /// Call this after a connection was resumed.
  func wake() { pump?.wake() }

  // MARK: streams

  var openStreams: Int {
    streams.removeAll { $0.isClosed }
    return streams.count
  }

  /// It counts only near the limit, because that visits every stream.
  var hasRoomForStream: Bool { streams.count < limits.streams || openStreams < limits.streams }

  /// The number of requests that are not complete.
  var openExchanges: Int { visits.values.count { $0.exchange != nil } }

  func hasRoom(forAnswer bytes: Int) -> Bool {
    answerBytes == 0 || bytes < Self.smallAnswer || answerBytes + bytes <= limits.allAnswersBytes
  }

  /// Smaller responses are never rejected, because this would save nothing.
  private static let smallAnswer = 4 << 10

  func opened(_ stream: any ResponseStream) { streams.append(stream) }

  private func beat() {
    for visit in visits.values { visit.exchange?.endStreamIfRefused() }
    streams.removeAll { $0.isClosed }
    for stream in streams { stream.beat() }
  }

  // MARK: connections

  /// Ends connections of clients that take too long. If all connections are in use, also ends those without a request,
  /// because others may be waiting.
  private func lookAtVisits() {
    let now = loop.now
    let isFull = visits.count >= limits.possibleConnections
    for visit in visits.values {
      let isInTheWay = isFull && visit.idleSince.map { now - $0 >= .seconds(1) } ?? false
      if visit.due <= now || isInTheWay { cmhd_end(visit.connection) }
    }
  }

  private func connected(_ connection: OpaquePointer) {
    if visits.isEmpty { watch?.start(after: .seconds(1), every: .seconds(1)) }
    visits[connection] = Visit(connection, limits, now: loop.wokenAt)
  }

  private func disconnected(_ connection: OpaquePointer) {
    visits.removeValue(forKey: connection)?.exchange?.ended()
    if visits.isEmpty { watch?.stop() }
  }

  // MARK: libmicrohttpd's callbacks

  private func start(_ socket: Int32) throws(HTTPServerError) {
    var settings = cmhd_settings()
    settings.socket = socket
    settings.uses_epoll = limits.usesEpoll ? 1 : 0
    settings.connections = UInt32(clamping: limits.possibleConnections)
    settings.idle_seconds = UInt32(clamping: limits.idleSeconds)
    settings.connection_memory = limits.connectionBytes
    settings.owner = Unmanaged.passUnretained(self).toOpaque()
    settings.opened = { owner, target, connection in
      guard let connection else { return nil }
      HTTPServer.from(owner)?.opened(connection, target.flatMap { String(validatingCString: $0) })
      return nil
    }
    settings.handler = { owner, connection, _, method, version, piece, size, _ in
      guard let connection, let method, let size, let server = HTTPServer.from(owner),
        let exchange = server.visits[connection]?.exchange
      else { return .NO }
      let bytes = UnsafeRawBufferPointer(start: piece, count: size.pointee)
      let isHTTP10 = version.map { String(cString: $0) } == "HTTP/1.0"
      let result = exchange.received(method: String(cString: method), isHTTP10: isHTTP10, piece: bytes)
      size.pointee = 0
      return result
    }
    settings.completed = { owner, connection, _, _ in
      guard let connection else { return }
      HTTPServer.from(owner)?.ended(connection)
    }
    settings.changed = { owner, connection, _, change in
      guard let connection, let server = HTTPServer.from(owner) else { return }
      if change == .CONNECTION_NOTIFY_STARTED { server.connected(connection) } else { server.disconnected(connection) }
    }
    guard let daemon = cmhd_start(&settings) else {
      cmhd_close(socket)
      throw .cannotStart("libmicrohttpd reported an error")
    }
    do throws(IOError) {
      pump = try Pump(loop, daemon)
      heartbeat = try LoopTimer(loop) { [weak self] in self?.beat() }
      let interval = TimeSpan.seconds(Int64(limits.heartbeatSeconds))
      heartbeat?.start(after: interval, every: interval)
      watch = try LoopTimer(loop) { [weak self] in self?.lookAtVisits() }
    } catch {
      if let pump { pump.close(beforeStop: {}, whenStopped: {}) } else { MHD_stop_daemon(daemon) }
      throw .cannotStart(error.description)
    }
    // libmicrohttpd's callbacks use this pointer until `close`.
    _ = Unmanaged.passRetained(self)
  }

  private static func from(_ owner: UnsafeMutableRawPointer?) -> HTTPServer? {
    owner.map { Unmanaged<HTTPServer>.fromOpaque($0).takeUnretainedValue() }
  }

  private func ended(_ connection: OpaquePointer) {
    visits[connection]?.ended(now: loop.wokenAt)
    // Counting them all would make a shutdown quadratic in the number of streams.
    if isFinishing, !visits.values.contains(where: { $0.exchange != nil }) { close() }
  }

  private func opened(_ connection: OpaquePointer, _ target: String?) {
    guard let visit = visits[connection] else { return }
    visit.began(Exchange(server: self, visit: visit, target: target), now: loop.wokenAt)
  }
}
