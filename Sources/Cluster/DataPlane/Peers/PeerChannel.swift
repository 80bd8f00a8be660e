import Machine
import Primitives
import Secrets
import Wire

/// Why a request to another node got no response.
package enum PeerFailure: Error, Equatable {
  /// There was no connection, or it ended before the response.
  case disconnected
  case timedOut
  /// The response says NOT_CONTROLLER and nothing else.
  case notController
  /// The response was invalid.
  case malformed(String)
}

/// How this node protects its connections to one listener of other nodes.
package struct PeerSecurity {
  /// Nil if they are not encrypted.
  let transport: (any TransportSecurity)?
  /// Nil without SASL.
  let login: NodeLogin?
  package var user: String? { login?.user }
  /// Gets to know when a peer refuses these.
  package var refusals: PeerRefusals?

  package init(_ transport: (any TransportSecurity)? = nil, _ login: NodeLogin? = nil) {
    self.transport = transport
    self.login = login
  }
}

/// This node's connection to one listener of another node. Matches responses to requests by correlation id.
///
/// It connects when needed, and again after a failure. If the connection breaks and the next attempt is refused at
/// once, the peer's process is gone. `unreachable` reports that within a round trip, long before any timeout.
package final class PeerChannel: ConnectionOwner {
  package let peer: BrokerID
  package let host: String
  package let port: UInt16
  private let loop: any Loop
  private let clientId: String
  private let maxFrameBytes: Int
  private let security: PeerSecurity
  private let log: Logger
  /// The peer's process is gone. May be called repeatedly.
  package var unreachable: (() -> Void)?
  package var connected: (() -> Void)?
  /// A connection was refused since the last successful one.
  package private(set) var isKnownUnreachable = false
  /// Why the last attempt failed. The same reason is not logged again.
  private var lastFailure: NetworkError?
  /// Gets the reason when TLS or the login fails.
  package var rejected: ((String) -> Void)?

  private enum State {
    case idle
    case connecting
    case loggingIn(any Connection, NodeLogin.Exchange)
    case open(any Connection)
    case closed
  }

  // Every request uses this, `waiting` and `unsent`. A change of one of them never runs code that uses the same one.
  @exclusivity(unchecked) private var state = State.idle
  private var wantsConnection = false
  private var nextCorrelationId: Int32 = 1
  @exclusivity(unchecked) private var waiting = UnansweredRequests<Result<UnsafeMutableRawBufferPointer, PeerFailure>>()
  @exclusivity(unchecked) private var unsent: [[UInt8]] = []
  /// How many of the next responses belong to requests that timed out during the TLS handshake.
  private var lateResponses = 0
  private var handshakeDeadline = Instant.zero
  /// `connected` was not called for this connection yet.
  private var isNew = false
  /// From this time on, requests wait until this node has logged in again.
  private var loginEnds = Instant.distantFuture
  private var retryTimer: (any Timer)?
  private var deadlineTimer: (any Timer)?
  /// When `deadlineTimer` fires. This may be too early, if the request was answered, but never too late.
  private var armedFor = Instant.distantFuture
  /// After this time, a new attempt to connect may replace the current one.
  private var attemptEnds = Instant.zero
  private var nextDoubt = Instant.zero
  /// The time after a refused connection until the next attempt that no request has caused.
  package var retryPause = TimeSpan.milliseconds(50)

  package init(
    _ loop: any Loop, peer: BrokerID, host: String, port: UInt16, clientId: String, maxFrameBytes: Int = 100 << 20,
    security: PeerSecurity = PeerSecurity(), log: Logger
  ) {
    self.loop = loop
    self.peer = peer
    self.host = host
    self.port = port
    self.clientId = clientId
    self.maxFrameBytes = maxFrameBytes
    self.security = security
    self.log = log
    retryTimer = loop.timer { [weak self] in self?.connect() }
    deadlineTimer = loop.timer { [weak self] in self?.expire() }
  }

  /// Ends the channel. Waiting requests fail.
  package func close() {
    closeConnection()
    state = .closed
    retryTimer?.close()
    deadlineTimer?.close()
    retryTimer = nil
    deadlineTimer = nil
    failAll(.disconnected)
  }

  /// From now on, connects again whenever the connection breaks.
  package func keepConnected() {
    wantsConnection = true
    connect()
  }

  // MARK: requests

  /// Sends a request. `done` gets the response, with its own copy of record payloads, or the reason why there is none.
  package func send<Request: RequestMessage>(
    _ request: Request, version: Int16, timeout: TimeSpan,
    _ done: @escaping (Result<Request.Response, PeerFailure>) -> Void
  ) {
    sendRaw(request, version: version, timeout: timeout) { result in
      switch result {
      case .failure(let failure): done(.failure(failure))
      case .success(let frame):
        do throws(DecodeError) {
          let (_, response, errors) = try Request.Response.decodeCountedFrame(
            UnsafeRawBufferPointer(frame), version: version, ownsRecords: true)
          done(errors.isOnly(ErrorCode.notController.rawValue) ? .failure(.notController) : .success(response))
        } catch {
          done(.failure(.malformed("\(error)")))
        }
      }
    }
  }

  /// Sends a request. `done` gets the response's whole frame, which is valid only during the call.
  package func sendRaw<Request: RequestMessage>(
    _ request: Request, version: Int16, timeout: TimeSpan,
    _ done: @escaping (Result<UnsafeMutableRawBufferPointer, PeerFailure>) -> Void
  ) {
    let id = takeCorrelationID()
    let frame = request.frame(version: version, correlationId: id, clientId: clientId)
    if case .closed = state { return done(.failure(.disconnected)) }
    let now = now
    waiting.append(id: id, deadline: now + timeout, done)
    armDeadline()
    switch state {
    case .open(let connection):
      guard now >= loginEnds else { return connection.send(frame) }
      unsent.append(frame)
      renewLogin()
    case .idle:
      unsent.append(frame)
      connect()
    case .connecting, .loggingIn: unsent.append(frame)
    case .closed: break
    }
  }

  private func takeCorrelationID() -> Int32 {
    defer { nextCorrelationId = nextCorrelationId == .max ? 1 : nextCorrelationId + 1 }
    return nextCorrelationId
  }

  private var now: Instant { loop.now }

  private func armDeadline() {
    let next = waiting.earliestDeadline
    guard next < armedFor else { return }
    armedFor = next
    deadlineTimer?.start(after: next - now)
  }

  private func expire() {
    armedFor = .distantFuture
    guard waiting.earliestDeadline <= now else { return armDeadline() }
    log.warn("peer does not respond", "peer=\(peer) address=\(host):\(port)")
    // A new handshake after each timeout would keep an overloaded peer from ever finishing one.
    if isInHandshake, now < handshakeDeadline {
      lateResponses += waiting.count - unsent.count
      return failAll(.timedOut)
    }
    // The connection may be dead, and new requests would wait behind the unanswered one.
    closeConnection()
    disconnected(.timedOut)
  }

  private var isInHandshake: Bool {
    switch state {
    case .open(let connection), .loggingIn(let connection, _): !connection.isEstablished
    case .idle, .connecting, .closed: false
    }
  }

  /// Fails all requests that wait for a response.
  package func giveUp() {
    guard !waiting.isEmpty else { return }
    closeConnection()
    disconnected(.disconnected)
  }

  // MARK: the connection

  /// Whether a request would be sent at once.
  package var isOpen: Bool { if case .open = state { true } else { false } }

  /// Connects if there is no connection, and then calls `connected`. After a failure, it tries again only if requests
  /// are waiting or `keepConnected` was called.
  package func connect() {
    // The system retries for minutes, but at longer and longer intervals. A new attempt notices earlier that the peer
    // is back. A login waits as long if the peer was cut off at that moment.
    if now >= attemptEnds {
      switch state {
      case .loggingIn(let connection, _):
        connection.close()
        state = .idle
      case .connecting: state = .idle
      case .idle, .open, .closed: break
      }
    }
    defer { watchAttempt() }
    guard case .idle = state else { return }
    state = .connecting
    attemptEnds = now + .seconds(2)
    loop.connect(host, port) { [weak self] result in
      guard let self, case .connecting = self.state else {
        if case .success(let connection) = result { connection.close() }
        return
      }
      switch result {
      case .success(let connection): self.connectionMade(connection)
      case .failure(let error):
        self.state = .idle
        self.failedToConnect(error)
      }
    }
  }

  /// An attempt at an address that drops packets gets no answer, and the peer's name may have a new address by then. So
  /// a channel that must stay connected begins again, even if no request causes that.
  private func watchAttempt() {
    switch state {
    case .connecting, .loggingIn: if wantsConnection { retryTimer?.start(after: max(retryPause, attemptEnds - now)) }
    case .idle, .open, .closed: break
    }
  }

  /// Tries a second connection, because a dying process may close its port long before this one. If the port is closed,
  /// this connection ends, too.
  package func doubt() {
    guard case .open(let doubted) = state, now >= nextDoubt else { return }
    nextDoubt = now + .milliseconds(20)
    loop.connect(host, port) { [weak self] result in
      switch result {
      case .success(let connection): connection.close()
      case .failure(let error):
        guard let self, error.kind == .refused, case .open(let open) = self.state, open === doubted else { return }
        open.close()
        self.disconnected(.disconnected)
      }
    }
  }

  private func connectionMade(_ connection: any Connection) {
    isKnownUnreachable = false
    // With TLS, the handshake may still fail. The same failure is logged only once.
    if security.transport == nil, security.login == nil { lastFailure = nil }
    connection.start(self, ConnectionLimits(frameBytes: maxFrameBytes), security.transport)
    loginEnds = .distantFuture
    isNew = true
    lateResponses = 0
    handshakeDeadline = now + .seconds(10)
    guard security.login != nil else { return opened(connection) }
    logIn(connection)
  }

  private func opened(_ connection: any Connection) {
    state = .open(connection)
    retryTimer?.stop()
    for frame in unsent { connection.send(frame) }
    unsent = []
    guard isNew else { return }
    isNew = false
    connected?()
  }

  // MARK: the login

  private func logIn(_ connection: any Connection) {
    guard let login = security.login else { return }
    let exchange: NodeLogin.Exchange
    do { exchange = try login.begin() } catch {
      connection.close()
      return handshakeFailed("\(error)")
    }
    state = .loggingIn(connection, exchange)
    attemptEnds = now + .seconds(10)
    connection.send(exchange.first(correlationID: takeCorrelationID(), clientID: clientId))
  }

  /// Logs in again on the same connection (KIP-368), once all requests that were sent have been answered.
  private func renewLogin() {
    if case .open(let connection) = state, waiting.count == unsent.count { logIn(connection) }
  }

  private func received(
    _ frame: UnsafeRawBufferPointer, during exchange: NodeLogin.Exchange, _ connection: any Connection
  ) {
    var exchange = exchange
    switch exchange.next(after: frame, correlationID: takeCorrelationID(), clientID: clientId) {
    case .send(let token):
      state = .loggingIn(connection, exchange)
      connection.send(token)
    case .done(let lifetime):
      // Early enough, because a request after the session has expired ends the connection.
      loginEnds = lifetime > .zero ? now + lifetime * 4 / 5 : .distantFuture
      opened(connection)
    case .failed(let reason):
      security.login?.noteRefusal()
      connection.close()
      handshakeFailed(reason)
    }
  }

  /// Only a refused connection proves that the process is gone. An unknown host name may belong to a machine that has
  /// not started yet, or the name server may have a problem.
  private func failedToConnect(_ error: NetworkError) {
    if error != lastFailure {
      log.info("cannot connect", "peer=\(peer) address=\(host):\(port) reason=\"\(error)\"")
      lastFailure = error
    }
    failAll(.disconnected)
    if error.kind == .refused {
      isKnownUnreachable = true
      unreachable?()
    }
    guard wantsConnection || !waiting.isEmpty, case .idle = state else { return }
    retryTimer?.start(after: error.kind == .refused ? retryPause : retryPause * 5)
  }

  package func received(_ frame: UnsafeMutableRawBufferPointer, arrived: Instant) {
    if case .loggingIn(let connection, let exchange) = state {
      return received(UnsafeRawBufferPointer(frame), during: exchange, connection)
    }
    guard lateResponses == 0 else {
      lateResponses -= 1
      return
    }
    guard frame.count >= 4 else {
      closeConnection()
      return disconnected(.malformed("a frame of \(frame.count) bytes"))
    }
    let id = Int32(bigEndian: frame.loadUnaligned(fromByteOffset: 0, as: Int32.self))
    guard let finish = waiting.takeFirst(id: id) else {
      closeConnection()
      return disconnected(.malformed("correlation id \(id) does not match the oldest unanswered request"))
    }
    if lastFailure != nil {
      lastFailure = nil
      security.refusals?.noteAnswer(from: "\(host):\(port)")
    }
    finish(.success(frame))
    if !unsent.isEmpty { renewLogin() }
  }

  package func ended(_ reason: String) {
    log.info("peer disconnected", "peer=\(peer) address=\(host):\(port) reason=\"\(reason)\"")
    disconnected(.disconnected)
  }

  /// The peer's process is running, but will refuse this node until somebody changes a certificate or password.
  package func handshakeFailed(_ reason: String) {
    rejected?(reason)
    security.refusals?.note(reason, from: "\(host):\(port)", at: now)
    let failure = NetworkError(.other, reason)
    if failure != lastFailure {
      log.warn("no secure connection", "peer=\(peer) address=\(host):\(port) reason=\"\(reason)\"")
      lastFailure = failure
    }
    if case .closed = state { return }
    state = .idle
    failAll(.disconnected)
    if wantsConnection { retryTimer?.start(after: retryPause * 5) }
  }

  private func closeConnection() {
    switch state {
    case .open(let connection), .loggingIn(let connection, _): connection.close()
    case .idle, .connecting, .closed: break
    }
  }

  private func disconnected(_ failure: PeerFailure) {
    if case .closed = state { return }
    state = .idle
    failAll(failure)
    // Reconnects at once, because a refusal would prove that the process is gone.
    if wantsConnection, case .idle = state { connect() }
  }

  private func failAll(_ failure: PeerFailure) {
    unsent = []
    for finish in waiting.takeAll() { finish(.failure(failure)) }
  }
}
