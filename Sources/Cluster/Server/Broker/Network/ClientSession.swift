import Machine
import Metadata
import Primitives
import Security
import Wire

/// The connection of one client: reads requests, and sends the responses in the order of the requests.
///
/// It belongs to its listener's loop. Other threads may hold a reference to it, but do not use it. Properties with
/// `@exclusivity(unchecked)` are used for each request, and no use contains another one.
final class ClientSession: ConnectionOwner, RequestGate.Holder, @unchecked Sendable {
  let connection: any Connection
  /// The connection's listener, with its TLS and logins.
  let security: ListenerSecurity
  let loop: any Loop
  /// Unique among the connections of its port.
  let number: Int
  @exclusivity(unchecked) private(set) var isEnded = false
  /// The client's name, once it is known.
  var principal = Principal.anonymous {
    didSet {
      knownAccess?.forget()
      knownAccess = nil
    }
  }
  private var knownAccess: Access?
  /// The state of the client's login. Nil if the listener does not use SASL.
  @exclusivity(unchecked) var sasl: SaslAuthentication?
  /// Delays the response to a failed login; see `afterPenalty`.
  var penalty: (any Timer)?
  /// Runs while a login waits for a provider's keys.
  var loginTimer: (any Timer)?
  var hasFailedLogin = false
  /// The client has sent a request other than ApiVersions, which clients send first.
  @exclusivity(unchecked) private(set) var hasAsked = false
  /// The port was full when this connection was accepted. It stays only if its first request is another broker's.
  @exclusivity(unchecked) var isOnTrial = false
  /// Another broker has this connection, so it does not count as a client's.
  @exclusivity(unchecked) var isBrokers = false
  let began: Instant
  /// The client has not completed the handshake or login that the listener requires.
  @exclusivity(unchecked) private(set) var isUnknown: Bool
  /// When a response was last sent, or else when the connection began.
  private var lastActive: Instant
  /// Whether `connection.acknowledge` was called since the last response. Until the next one, the system acknowledges
  /// everything else at once by itself.
  @exclusivity(unchecked) private var isAcknowledged = false
  /// The server refers to its sessions, too, but only until they end.
  let server: RequestServer
  private let metrics: RequestMetrics
  private let accessControl: AccessControl?
  unowned let connections: ClientConnections
  @exclusivity(unchecked) private var responses = ResponseQueue()
  /// Requests that are handled when all earlier ones have their responses.
  private var inTurn: [(slot: Int, begin: () -> Void)] = []
  /// Requests that `RequestGate` has not let through yet, by slot.
  private var postponed: [Int: () -> Void] = [:]
  /// When the client was last told who leads a partition.
  var lastTold: Instant?
  /// The client id, which usually is the same in each request. Nil if it is long and would use much memory.
  @exclusivity(unchecked) private var clientId: String?
  private static let longestKeptId = 64
  /// This connection's Fetch that waits for records.
  @exclusivity(unchecked) var waitingFetch: FetchOperation?
  /// Since when its fetches are answered without the old records that they ask for; see `ReadBudget`.
  @exclusivity(unchecked) var passedOver: Instant?
  @exclusivity(unchecked) var lastFetch: LastFetch?

  /// Ends the pause that `rest(for:)` began.
  private var restTimer: (any Timer)?
  private var isResting = false
  private(set) var restEnds = Instant.zero
  private var holds = 0

  /// While the client leaves more bytes of responses unread than this, no more requests are read.
  private static let maxUnsentBytes = 64 << 10
  /// A request that used the loop for longer than this makes its connection pause.
  private static let heavyRequest = TimeSpan.milliseconds(10)
  private static let longestRest = TimeSpan.seconds(1)

  init(
    _ connection: any Connection, _ security: ListenerSecurity, number: Int, on loop: any Loop,
    server: RequestServer, connections: ClientConnections, maxFrameBytes: Int
  ) {
    self.connection = connection
    self.security = security
    self.loop = loop
    self.number = number
    self.server = server
    metrics = server.requestMetrics
    accessControl = server.accessControl
    self.connections = connections
    began = loop.wokenAt
    lastActive = began
    isUnknown = security.listener.securityProtocol != .plaintext
    sasl = security.login.map(SaslAuthentication.init)
    let senderBytes = security.isForControllers ? RequestLimits.senderBytes : 0
    var limits = ConnectionLimits(frameBytes: maxFrameBytes + senderBytes)
    limits.unsentBytes = Self.maxUnsentBytes
    limits.frameBytesOf = { key in
      // Before the login, the largest valid frame contains a token.
      if let login = self.security.login, self.isUnknown { return login.maxTokenBytes }
      return RequestLimits.maxBytes(key, large: maxFrameBytes) + senderBytes
    }
    connection.start(self, limits, security.server)
  }

  func received(_ frame: UnsafeMutableRawBufferPointer, arrived: Instant) {
    let input = UnsafeRawBufferPointer(frame)
    let started = loop.now
    if isUnknown, !introduce() { return }
    if let sasl, sasl.takesBareTokens { return takeBare(Array(frame)) }
    let prefix: RequestHeader
    do throws(DecodeError) { prefix = try RequestHeader.prefix(of: input) } catch {
      return end("request without a header: \(error)")
    }
    let slot = responses.nextNumber
    if !isUnknown, prefix.apiKey != ApiKey.apiVersions.rawValue { hasAsked = true }
    guard let served = ServedApis[prefix.apiKey], let handler = server.handler(of: served) else {
      return end("API key \(prefix.apiKey) is not served here")
    }
    let (api, versions) = (served.key, served.versions)
    if let refusal = sasl?.refusal(of: api, at: started) { return end(refusal) }
    guard versions.contains(prefix.apiVersion) else {
      // KIP-511: the response to an unknown version of ApiVersions has version 0 and names the supported versions.
      guard api == .apiVersions else {
        return end(
          "\(api.name) v\(prefix.apiVersion) is not served (\(versions.lowerBound)–\(versions.upperBound))")
      }
      begin(api, prefix.apiVersion, bytes: frame.count, arrived: arrived, at: started)
      var response = ApiVersionsResponse()
      response.errorCode = ErrorCode.unsupportedVersion.rawValue
      var entry = ApiVersionsResponse.ApiVersion()
      entry.apiKey = api.rawValue
      entry.minVersion = versions.lowerBound
      entry.maxVersion = versions.upperBound
      response.apiKeys = [entry]
      let (frame, _, errors) = response.countedFrame(version: 0, correlationId: prefix.correlationId)
      return answer(slot, frame, errors)
    }
    do {
      let (header, bodyStart) = try RequestHeader.decode(
        input, flexible: served.isFlexible(prefix.apiVersion), lastClientId: clientId)
      if clientId == nil, let id = header.clientId, id.utf8.count <= Self.longestKeptId { clientId = id }
      begin(api, prefix.apiVersion, bytes: frame.count, arrived: arrived, at: started)
      let context = RequestContext(session: self, slot: slot, api: api, header: header)
      try handler(context, frame, bodyStart)
      if isOnTrial, hasAsked { return connections.noRoom(for: self) }
      let ended = loop.now
      returned(slot, at: ended)
      let took = ended - started
      loop.note("\(api.name) of \(frame.count) bytes from \(connection.peer)", from: started, to: ended)
      if took > Self.heavyRequest { rest(for: min(took, Self.longestRest)) }
    } catch {
      end("\(api.name) v\(prefix.apiVersion): \(error)")
    }
  }

  /// Takes the client's name from its certificate, if it has one. Returns false, and ends the connection, if no rule
  /// maps the certificate to a name.
  private func introduce() -> Bool {
    guard sasl == nil else { return true }
    isUnknown = false
    guard let subject = connection.peerSubject else { return true }
    let other = connection.peerSubjectInOpenSSLForm ?? subject
    guard let found = security.names?.principal(for: subject, inOpenSSLForm: other) else {
      end("no rule in ssl.principal.mapping.rules matches \(subject)")
      return false
    }
    principal = found
    return true
  }

  func authenticated(as found: Principal) {
    principal = found
    isUnknown = false
  }

  /// The client's rights. Nil without an authorizer.
  var access: Access? {
    guard let accessControl else { return nil }
    if let knownAccess { return knownAccess }
    let access = Access(principal, host: host, at: server.metadata, accessControl, remembers: !isEnded)
    knownAccess = access
    return access
  }

  /// The peer's address as ACLs name it.
  var host: String { InternetAddress(connection.peer)?.description ?? connection.peer }

  /// The rights of a client whose request another node has forwarded.
  func access(of principal: Principal, host: String) -> Access? {
    accessControl.map { Access(principal, host: host, at: server.metadata, $0, remembers: false) }
  }

  var image: MetadataImage { server.metadata.image }

  private func begin(_ api: ApiKey, _ version: Int16, bytes: Int, arrived: Instant, at started: Instant) {
    let timing = RequestMetrics.Timing(
      kind: RequestKind(api), version: version, arrived: min(arrived, started).nanoseconds,
      started: started.nanoseconds)
    responses.append(timing, bytes: bytes + 4)
  }

  /// Reads no more requests for this time.
  ///
  /// A request of a few kilobytes can decompress to many megabytes that have to be checked. A client that sends one
  /// such request after the other gets at most half of the loop's time, and other clients are served in between. Kafka
  /// mutes a channel in the same way to enforce request quotas (KIP-124).
  private func rest(for duration: TimeSpan) {
    guard !isEnded else { return }
    if restTimer == nil {
      restTimer = loop.timer { [weak self] in
        self?.isResting = false
        self?.resumeIfReady()
      }
    }
    // A short pause must not end a longer one.
    restEnds = max(restEnds, loop.now + duration)
    isResting = true
    connection.pause()
    restTimer?.start(after: restEnds - loop.now)
  }

  private func resumeIfReady() {
    guard !isEnded, !mustWait else { return }
    connection.resume()
  }

  /// Reads no further request until `release` is called, once for each `hold`.
  func hold() { holds += 1 }

  func release() {
    holds -= 1
    resumeIfReady()
  }

  private var mustWait: Bool { isResting || holds > 0 || responses.isFull }

  private func returned(_ slot: Int, at now: Instant) {
    guard let added = responses.handlerReturned(slot, at: now) else { return }
    // Brokers do not hold back requests, and consumers hardly send any while their Fetch waits. If a response is about
    // to be sent, it carries the acknowledgement.
    if !isBrokers, !isAcknowledged, connection.unsentBytes == 0, responses[slot]?.timing.kind != .consumerFetch {
      isAcknowledged = true
      connection.acknowledge()
    }
    if added != 0 { connections.waitingBytes += added }
    if mustWait { connection.pause() }
  }

  /// The request uses more memory until it is answered.
  func keep(_ bytes: Int, slot: Int) { connections.waitingBytes += responses.keep(bytes, for: slot) }

  // MARK: Memory

  /// Memory used by frames that are still arriving and by unanswered requests. Nil if it is very little.
  var requestMemory: ClientConnections.Kept? {
    let bytes = connection.incomingBytes + responses.keptBytes
    guard bytes >= Self.worthFreeing else { return nil }
    return (bytes, min(connection.frameBegan ?? .distantFuture, responses.oldestKept ?? .distantFuture))
  }

  /// Memory used by responses that the client has not read. Nil if it is very little.
  var answerMemory: ClientConnections.Kept? {
    connection.unsentBytes >= Self.worthFreeing ? (connection.unsentBytes, connection.stalledSince) : nil
  }

  private static let worthFreeing = 4 << 10

  /// Whether, since then, the client has sent no request, waited for no response and read none. An incomplete frame
  /// does not count as a request.
  func isIdle(since moment: Instant) -> Bool {
    responses.isEmpty && max(lastActive, connection.stalledSince) < moment
  }

  // MARK: End

  func ended(_ reason: String) {
    guard !isEnded else { return }
    isEnded = true
    server.log.debug("connection ended", "peer=\(connection.peer) reason=\"\(reason)\"")
    forget()
  }

  func handshakeFailed(_ reason: String) {
    guard !isEnded else { return }
    isEnded = true
    connections.refused(connection.peer, "\(security.listener.name): \(reason)")
    forget()
  }

  /// Closes the connection because of what its peer sent.
  func end(_ reason: String) {
    guard !isEnded else { return }
    connections.complain(about: connection.peer, reason)
    drop()
  }

  /// Closes the connection without a response. This is how a Produce with acks=0 fails.
  func drop() {
    guard !isEnded else { return }
    isEnded = true
    connection.close()
    forget()
  }

  private func forget() {
    restTimer?.close()
    penalty?.close()
    loginTimer?.close()
    knownAccess?.forget()
    connections.waitingBytes -= responses.keptBytes
    responses = ResponseQueue()
    inTurn = []
    postponed = [:]
    connections.ended(self)
    server.sessionEnded?(self)
  }

  // MARK: Responses

  var throttle: ClientThrottle? { server.throttle }

  /// Counts a request that is about to be answered against its client's quotas. Returns how long the client must wait:
  /// at least `waiting`.
  func account(
    to throttle: ClientThrottle, _ slot: Int, clientID: String?, answerBytes: Int, waiting: TimeSpan
  ) -> TimeSpan {
    guard let request = responses[slot], !(isBrokers && request.timing.kind.isBetweenBrokers) else { return .zero }
    let timing = request.timing
    let (now, quotas) = (loop.now, image.security.quotas)
    func record(_ amount: Double, _ quota: ClientQuotaKey) -> TimeSpan {
      throttle.record(
        amount, quota, user: principal.name, alias: principal.alias, clientID: clientID ?? "", by: quotas, at: now)
    }
    let worked = (timing.returned == 0 ? now.nanoseconds : timing.returned) - timing.started
    var wait = max(waiting, record(Double(max(0, worked)) / 1e9 * 100, .requestPercentage))
    if timing.kind == RequestKind(.produce) {
      wait = max(wait, record(Double(request.bytes), .producerByteRate))
    } else if timing.kind == .consumerFetch || timing.kind == RequestKind(.shareFetch) {
      wait = max(wait, record(Double(answerBytes), .consumerByteRate))
    }
    guard wait > .zero else { return .zero }
    throttle.countThrottled()
    rest(for: wait)
    return wait
  }

  func answer(_ slot: Int, _ frame: [UInt8], _ errors: ErrorTally) { fill(slot, .frame(frame), errors) }
  func answer(_ slot: Int, _ frame: [UInt8], _ gaps: [Gap], _ payloads: [OutputBuffer], _ errors: ErrorTally) {
    fill(slot, .parts(frame, gaps, payloads), errors)
  }
  func answerNothing(_ slot: Int) { fill(slot, .nothing, ErrorTally()) }

  /// Changes the kind that the metrics count the request as; see `RequestKind`.
  func setKind(_ slot: Int, _ kind: RequestKind) { responses.setKind(kind, of: slot) }

  private func send(_ frame: [UInt8], _ gaps: [Gap], _ payloads: [OutputBuffer]) {
    frame.withUnsafeBytes { bytes in
      var start = 0
      for (gap, payload) in zip(gaps, payloads) {
        if gap.position > start { connection.send(UnsafeRawBufferPointer(rebasing: bytes[start..<gap.position])) }
        guard connection.sendUnread(payload) else {
          return loop.nextTurn("ended connections") { self.end("the records of its response could not be read") }
        }
        start = gap.position
      }
      if start < bytes.count { connection.send(UnsafeRawBufferPointer(rebasing: bytes[start...])) }
    }
  }

  func isInTurn(_ slot: Int) -> Bool { responses.isFirst(slot) }

  /// Calls `begin` when all earlier requests have their responses.
  func inTurn(_ slot: Int, _ begin: @escaping () -> Void) {
    guard !isEnded, !responses.isFirst(slot) else { return begin() }
    inTurn.append((slot, begin))
  }

  /// Handles the first request without a response, if it has waited for that. It gets its own turn of the loop, because
  /// a client may have sent dozens of large requests, and because the caller may not have finished its work.
  private func beginNext() {
    guard !inTurn.isEmpty, let next = inTurn.first, responses.isFirst(next.slot) else { return }
    inTurn.removeFirst()
    loop.nextTurn("request that waited") { [weak self] in
      if self?.isEnded == false { next.begin() }
    }
  }

  func postpone(_ slot: Int, _ begin: @escaping () -> Void) {
    if !isEnded { postponed[slot] = begin }
  }

  func takePostponed(_ slot: Int) -> (() -> Void)? { postponed.removeValue(forKey: slot) }

  /// The size of the request's frame. 0 if its response was sent.
  func bytes(of slot: Int) -> Int { responses[slot]?.bytes ?? 0 }

  private func fill(_ slot: Int, _ response: ResponseQueue.Response, _ errors: ErrorTally) {
    guard !isEnded else { return }
    let now = loop.now
    let added = responses.fill(slot, response, at: now)
    if added != 0 { connections.waitingBytes += added }
    if let request = responses[slot] { metrics.count(errors, of: request.timing.kind) }
    guard responses.isFirst(slot) else {
      if mustWait { connection.pause() }
      return
    }
    while responses.hasNext {
      let next = responses.takeNext()
      if next.request.keptBytes != 0 { connections.waitingBytes -= next.request.keptBytes }
      switch next.response {
      case .waiting, .nothing: break
      case .frame(let frame): connection.send(frame)
      case .parts(let frame, let gaps, let payloads): send(frame, gaps, payloads)
      }
      metrics.sent(next.request.timing, requestBytes: next.request.bytes, at: now.nanoseconds)
    }
    lastActive = now
    isAcknowledged = false
    resumeIfReady()
    beginNext()
  }
}
