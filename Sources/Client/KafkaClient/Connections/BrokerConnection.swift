import Primitives
import Security
import Synchronization
import Wire

/// A connection to one broker. It neither retries nor asks another broker, so the caller gets exactly this broker's
/// answer.
///
/// Each request uses the newest version that both sides support (ApiVersions, KIP-511), and gets its answer before the
/// next one is sent. After an error of the connection, all further requests fail, and you must connect again. If a task
/// is cancelled, its request fails at once, and the connection can still be used.
public final class BrokerConnection: Sendable {
  /// Larger responses are rejected before memory is allocated.
  static let largestResponse = 128 << 20

  public let address: ServerAddress
  /// When the broker's certificate or one of its authorities expires, in milliseconds since 1970. Nil without TLS.
  package let certificateExpiresAt: Int64?
  private let clientID: String
  /// The deadline for all requests together. Nil if each request only has its own timeout.
  private let end: ContinuousClock.Instant?
  private let security: ClientSecurity
  private let state: Mutex<State>

  private struct State: ~Copyable {
    let socket: BlockingSocket
    var versions: [Int16: ClosedRange<Int16>] = [:]
    var correlationID: Int32 = 0
    /// When the client must authenticate again.
    var loginEnds: ContinuousClock.Instant?
    /// After an error, the connection may be in an unclear state and cannot be used.
    var isBroken = false
  }

  private init(
    _ address: ServerAddress, clientID: String, _ security: ClientSecurity, by deadline: ContinuousClock.Instant,
    end: ContinuousClock.Instant?
  ) throws(BrokerError) {
    self.address = address
    self.clientID = clientID
    self.end = end
    self.security = security
    let socket = try BlockingSocket(connectingTo: address, security, by: deadline)
    certificateExpiresAt = socket.peerValidity.map { $0.end * 1000 }
    state = Mutex(State(socket: socket))
  }

  /// Connects and asks for the broker's supported versions.
  ///
  /// - Parameter end: the deadline for all requests together, in addition to the timeout of each request.
  public static func connect(
    to address: ServerAddress, clientID: String = "streamsocial-client", timeout: Duration = .seconds(5),
    end: ContinuousClock.Instant? = nil, security: ClientSecurity = .ofThisProcess
  ) async throws(BrokerError) -> BrokerConnection {
    try await WorkerThread.run(orIfCancelled: BrokerError.cancelled) { () throws(BrokerError) in
      try connectBlocking(to: address, clientID: clientID, timeout: timeout, end: end, security: security)
    }
  }

  /// Like `connect`, on the caller's thread.
  package static func connectBlocking(
    to address: ServerAddress, clientID: String, timeout: Duration, end: ContinuousClock.Instant?,
    security: ClientSecurity
  ) throws(BrokerError) -> BrokerConnection {
    // The provider has a timeout of its own. The login says why there is no token.
    if let tokens = security.login?.tokens {
      _ = try? tokens.token(by: Self.deadline(after: .milliseconds(tokens.source.access.timeoutMilliseconds), end: end))
    }
    let deadline = Self.deadline(after: timeout, end: end)
    let connection = try BrokerConnection(address, clientID: clientID, security, by: deadline, end: end)
    let response = try connection.exchange(ApiVersionsRequest(), version: 0, by: deadline)
    connection.learn(response)
    try connection.state.withLock { state throws(BrokerError) in try connection.logIn(on: &state, by: deadline) }
    security.record.noteSuccess()
    return connection
  }

  private static func deadline(after timeout: Duration, end: ContinuousClock.Instant?) -> ContinuousClock.Instant {
    let deadline = ContinuousClock.now + timeout
    return end.map { min($0, deadline) } ?? deadline
  }

  /// Connects to another broker of the same cluster, with the same limits and as the same user.
  package func connect(to other: ServerAddress) async throws(BrokerError) -> BrokerConnection {
    try await Self.connect(to: other, clientID: clientID, end: end, security: security)
  }

  /// Connects to the first of `bootstrapServers` that answers. If none does, the error lists all of them.
  /// If one rejects the login, the error is `refused`.
  public static func connect(
    toAnyOf bootstrapServers: String, clientID: String = "streamsocial-client", timeout: Duration = .seconds(5),
    end: ContinuousClock.Instant? = nil, security: ClientSecurity = .ofThisProcess
  ) async throws(BrokerError) -> BrokerConnection {
    guard let addresses = ServerAddress.list(bootstrapServers) else {
      throw .unreachable(address: bootstrapServers, reason: "expected host:port,host:port,…")
    }
    let outcome = await FirstAnswer.of(addresses) { address throws(BrokerError) in
      try await connect(to: address, clientID: clientID, timeout: timeout, end: end, security: security)
    }
    let errors: [BrokerError]
    switch outcome {
    case .success(let connection): return connection
    case .failure(let failures): errors = failures.errors
    }
    // The caller was cancelled before all had answered.
    if errors.count < addresses.count { throw .cancelled }
    if let refusal = errors.first(where: { if case .refused = $0 { true } else { false } }) { throw refusal }
    if errors.allSatisfy(\.meansNobodyThere) { throw .connectionRefused(address: bootstrapServers) }
    var reasons: [String] = []
    for error in errors {
      let reason =
        switch error {
        case .connectionRefused: "Connection refused"
        case .unreachable(_, let reason): reason
        default: "\(error)"
        }
      if !reasons.contains(reason) { reasons.append(reason) }
    }
    throw .unreachable(address: bootstrapServers, reason: reasons.joined(separator: "; "))
  }

  /// Sends a request and waits for its response. The caller must check error codes in the response.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  package func send<Request: RequestMessage>(
    _ request: Request, upTo newest: Int16 = .max, timeout: Duration = .seconds(30)
  ) async throws(BrokerError) -> Request.Response {
    try await WorkerThread.run(orIfCancelled: BrokerError.cancelled) { [self] () throws(BrokerError) in
      try sendBlocking(request, versions: Int16.min...newest, timeout: timeout)
    }
  }

  /// Like `send`, on the caller's thread.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  package func sendBlocking<Request: RequestMessage>(
    _ request: Request, versions: ClosedRange<Int16>, timeout: Duration
  ) throws(BrokerError) -> Request.Response {
    let deadline = Self.deadline(after: timeout, end: end)
    guard let version = version(for: Request.self, upTo: versions.upperBound), versions.contains(version) else {
      throw .unsupported(api: Request.apiKey.name)
    }
    return try exchange(request, version: version, by: deadline)
  }

  /// The newest version that both sides support. Nil if there is none.
  package func version<Request: RequestMessage>(for request: Request.Type, upTo newest: Int16 = .max) -> Int16? {
    guard let served = state.withLock({ $0.versions[Request.apiKey.rawValue] }) else { return nil }
    let ours = Request.validVersions
    let version = min(served.upperBound, ours.upperBound, newest)
    return version >= max(served.lowerBound, ours.lowerBound) ? version : nil
  }

  private func learn(_ response: ApiVersionsResponse) {
    state.withLock { state in
      for entry in response.apiKeys where entry.minVersion <= entry.maxVersion {
        state.versions[entry.apiKey] = entry.minVersion...entry.maxVersion
      }
    }
  }

  /// Logs in if the client's settings have a user (KIP-152). Other tasks must not send requests during the login, so the
  /// caller holds the lock.
  private func logIn(on state: inout State, by deadline: ContinuousClock.Instant) throws(BrokerError) {
    guard let login = security.login else { return }
    var client: SaslClient
    do { client = try login.client(by: deadline) } catch {
      security.record.noteRejection(error.description)
      throw error.mayPass
        ? .unreachable(address: address.description, reason: error.description)
        : .refused(code: .saslAuthenticationFailed, message: error.description)
    }
    var handshake = SaslHandshakeRequest()
    handshake.mechanism = login.mechanism.name
    let offer = try exchange(handshake, version: 1, on: &state, by: deadline)
    let offered = offer.mechanisms.isEmpty ? " on a listener without SASL" : ", only \(offer.mechanisms.joined(separator: ", "))"
    try BrokerError.check(offer.errorCode, "the broker does not support \(login.mechanism.name)\(offered)")
    var token: [UInt8] = []
    do {
      while let next = try client.next(after: token) {
        var request = SaslAuthenticateRequest()
        request.authBytes = next
        let answer = try exchange(request, version: 1, on: &state, by: deadline)
        try BrokerError.check(answer.errorCode, answer.errorMessage.map { $0 + login.advice })
        token = answer.authBytes
        guard answer.sessionLifetimeMs > 0 else { continue }
        // Log in again before the session expires, because the broker then closes the connection.
        let lifetime = Duration.milliseconds(answer.sessionLifetimeMs)
        state.loginEnds = .now + lifetime * 0.8
      }
    } catch BrokerError.timedOut(let address) {
      security.noteRefusal(nil)
      throw .unreachable(address: address, reason: BrokerError.slowLogin)
    } catch let error as BrokerError {
      if case .refused = error { security.noteRefusal("\(address): \(error)") }
      throw error
    } catch {
      throw .refused(code: .saslAuthenticationFailed, message: "\(error)")
    }
  }

  /// Logs in again first if the session is about to end (KIP-368).
  private func exchange<Request: RequestMessage>(
    _ request: Request, version: Int16, by deadline: ContinuousClock.Instant
  ) throws(BrokerError) -> Request.Response {
    try state.withLock { state throws(BrokerError) in
      // It may have waited too long for other requests. If it is not sent, the connection can still be used.
      guard ContinuousClock.now < deadline else { throw .timedOut(address: address.description) }
      if let ends = state.loginEnds, ContinuousClock.now >= ends { try logIn(on: &state, by: deadline) }
      return try exchange(request, version: version, on: &state, by: deadline)
    }
  }

  private func exchange<Request: RequestMessage>(
    _ request: Request, version: Int16, on state: inout State, by deadline: ContinuousClock.Instant
  ) throws(BrokerError) -> Request.Response {
    let address = address.description
    guard !state.isBroken else { throw .disconnected(address: address) }
    state.isBroken = true
    state.correlationID &+= 1
    let frame = request.frame(version: version, correlationId: state.correlationID, clientId: clientID)
    try state.socket.send(frame, by: deadline)
    let size = try state.socket.receive(4, by: deadline).reduce(0) { $0 << 8 | Int($1) }
    guard size >= 4, size <= Self.largestResponse else {
      throw .malformed(address: address, reason: "a response of \(size) bytes")
    }
    let body = try state.socket.receive(size, by: deadline)
    let (correlationID, response) = try Self.decode(Request.Response.self, body, version: version, address: address)
    guard correlationID == state.correlationID else {
      throw .malformed(address: address, reason: "the answer belongs to another request")
    }
    state.isBroken = false
    return response
  }

  private static func decode<Response: ResponseMessage>(
    _ type: Response.Type, _ body: [UInt8], version: Int16, address: String
  ) throws(BrokerError) -> (Int32, Response) {
    do {
      return try body.withUnsafeBytes { try Response.decodeFrame($0, version: version, ownsRecords: true) }
    } catch {
      throw .malformed(address: address, reason: "\(error)")
    }
  }
}
