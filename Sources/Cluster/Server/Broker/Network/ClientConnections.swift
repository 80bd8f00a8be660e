import Machine
import NodeConfiguration
import Primitives
import Security
import Settings

/// The connections to one of the broker's ports. Decides which are accepted, how much memory they may use, and which
/// are closed.
///
/// When the port is full, new connections are refused and existing ones stay. But a client that has sent no request yet
/// counts as new. The oldest such connection is closed to admit the next one, so that silent connections keep nobody
/// out. Other brokers must always get in. So a few more connections are admitted *on trial*, and stay if their first
/// request is another broker's.
///
/// It belongs to its port's loop.
final class ClientConnections {
  /// Limits for the memory of all connections together, in bytes.
  struct MemoryLimits {
    /// Frames that are still arriving, and unanswered requests.
    var requests = Int.max
    /// Responses that clients have not read.
    var answers = Int.max
  }

  private(set) var counts = ConnectionCounts()
  /// Memory used by unanswered requests, and by responses that wait for earlier ones. Unchecked, because each request
  /// changes it, and a change runs no other code.
  @exclusivity(unchecked) var waitingBytes = 0
  let memoryLimits: MemoryLimits
  /// Connections were closed to free memory. The memory is free in the next turn.
  private var isReleasing = false
  /// A broker with a hung disk cannot store new metadata, so it would keep naming itself as leader. Closing the
  /// connections sends its clients to the other brokers.
  var isDiskHung = false {
    didSet { if isDiskHung { for (_, session) in sessions.sorted(by: { $0.key < $1.key }) { session.drop() } } }
  }

  private let loop: any Loop
  private let configuration: BrokerConfiguration
  private unowned let server: RequestServer
  private let log: Logger
  /// Connections to this port leave 1 / `descriptorsLeft` of the process' descriptors to others.
  private let descriptorsLeft: Int
  private let isForClients: Bool
  private let maxIdle: TimeSpan
  private var quotas = ConnectionQuotas()
  /// Counts new connections of each address that has a quota.
  private let newConnections: ClientThrottle
  /// Connections over that quota. As in Kafka, they are closed after a delay, so that their clients do not retry at
  /// once.
  private var turnedAway: [(connection: any Connection, until: Instant)] = []
  private static let mostTurnedAway = 100
  /// By session number. A later session has a higher number.
  private var sessions: [Int: ClientSession] = [:]
  /// Sessions without a request, oldest first. Some may have sent one since, or have ended; they are skipped later.
  private var newcomers = SessionQueue()
  private var onTrial = SessionQueue()
  private var listeners: [any Listener] = []
  private var securities: [ListenerSecurity] = []
  private var timer: (any Timer)?
  private var nextIdleCheck = Instant.zero
  /// Refusals since the last log line. There is at most one line a second.
  private var refusals = 0
  private var refusalsLogged = Instant.zero
  /// Limits the log lines about clients that were disconnected because of what they sent.
  private var complaints = TokenBucket()
  private var complaintsLeftOut = 0
  private static let complaintsPerSecond = 20.0
  /// How many connections are closed in one turn of the loop. Thousands may be due at the same moment.
  private static let mostClosedAtOnce = 200

  private static let trialPlaces = 16
  /// How many connections the process has descriptors for. It is counted only when descriptors become scarce.
  private var places = Int.max
  private var isCounting = false

  /// - Parameters:
  ///   - isForClients: whether the settings that limit connections apply. They do not apply to the controllers' port: a
  ///     wrong value could separate the controllers for good, and nobody could change it back.
  ///   - descriptorsLeft: 4 leaves a quarter of the process' descriptors to files and other ports.
  init(
    _ loop: any Loop, _ configuration: BrokerConfiguration, _ server: RequestServer, isForClients: Bool,
    descriptorsLeft: Int
  ) {
    self.isForClients = isForClients
    self.loop = loop
    self.configuration = configuration
    self.server = server
    self.descriptorsLeft = descriptorsLeft
    log = server.log
    newConnections = ClientThrottle(configuration.quotaWindows)
    maxIdle = configuration.span(.connectionsMaxIdleMs)
    func limit(_ setting: Setting) -> Int {
      let value = configuration.integer(setting)
      return value > 0 ? value : .max
    }
    memoryLimits = MemoryLimits(
      requests: limit(.queuedMaxRequestBytes), answers: limit(.streamsocialQueuedMaxResponseBytes))
  }

  /// Binds a listener's port. An error names it. Connections are refused until `listen`.
  func bind(_ security: ListenerSecurity) throws(NetworkError) {
    let endpoint = security.listener
    securities.append(security)
    counts.certificatesExpireAt[endpoint.name] = security.server?.expiresAt
    listeners.append(try loop.bind(endpoint.host, endpoint.port) { [unowned self] in self.accepted($0, security) })
  }

  func listen() throws(NetworkError) {
    for listener in listeners { try listener.listen() }
    // Not weak, because that would make each use of this object slower. `close` removes the timer.
    timer = loop.timer { self.tick() }
    timer?.start(after: .zero, every: .milliseconds(500))
  }

  func close() {
    for listener in listeners { listener.close() }
    timer?.close()
    timer = nil
    closeTurnedAway(by: .distantFuture)
    for (_, session) in sessions.sorted(by: { $0.key < $1.key }) { session.drop() }
    sessions = [:]
    newcomers = SessionQueue()
    onTrial = SessionQueue()
  }

  // MARK: Start and end of connections

  private func accepted(_ connection: any Connection, _ security: ListenerSecurity) {
    guard !isDiskHung else {
      refused(connection.peer, "the disk does not respond")
      return connection.close()
    }
    // A new descriptor gets the lowest free number, so its number shows how many are in use.
    if places == .max, connection.descriptor >= descriptorLimit {
      places = quotas.count
      countPlaces()
    }
    let verdict = quotas.judge(connection.peer, hasDescriptors: quotas.count < places)
    let wait = quotas.created(at: loop.wokenAt.nanoseconds)
    if wait > 0 { for listener in listeners { listener.rest(.milliseconds(wait)) } }
    if isForClients {
      let quotas = server.metadata.image.security.quotas
      let delay = newConnections.connected(from: connection.peer, by: quotas, at: loop.now)
      if delay > .zero { return turnAway(connection, after: delay) }
    }
    let session = ClientSession(
      connection, security, number: counts.connectionsCreated, on: loop, server: server, connections: self,
      maxFrameBytes: configuration.integer(.socketRequestMaxBytes))
    sessions[session.number] = session
    quotas.add(connection.peer)
    counts.connections += 1
    counts.connectionsCreated += 1
    if verdict == .welcome { return newcomers.append(session) }
    if verdict == .full, let oldest = newcomers.next() {
      refused(oldest.connection.peer, "it has sent no request, and there are too many connections")
      oldest.drop()
      return newcomers.append(session)
    }
    session.isOnTrial = true
    onTrial.append(session)
    if onTrial.count > Self.trialPlaces, let oldest = onTrial.next() { noRoom(for: oldest) }
  }

  private func turnAway(_ connection: any Connection, after delay: TimeSpan) {
    refused(connection.peer, "its address makes too many connections: see connection_creation_rate")
    turnedAway.append((connection, loop.now + delay))
    if turnedAway.count > Self.mostTurnedAway { turnedAway.removeFirst().connection.close() }
  }

  private func closeTurnedAway(by now: Instant) {
    for one in turnedAway where one.until <= now { one.connection.close() }
    turnedAway.removeAll { $0.until <= now }
  }

  /// How many descriptors may be in use before this port accepts no more connections.
  private var descriptorLimit: Int { loop.descriptorLimit - loop.descriptorLimit / descriptorsLeft }

  /// Counts on another thread how many descriptors the process uses.
  private func countPlaces() {
    guard !isCounting else { return }
    isCounting = true
    loop.offload { [loop] in
      loop.countDescriptors()
    } then: { [weak self] open in
      guard let self else { return }
      self.isCounting = false
      guard let open else { return }
      let limit = self.descriptorLimit
      self.places = open < limit - limit / 4 ? .max : max(0, limit - (open - self.quotas.count))
    }
  }

  /// Closes a connection that was accepted on trial and is not another broker's.
  func noRoom(for session: ClientSession) {
    refused(
      session.connection.peer,
      "there are too many connections: see max.connections, max.connections.per.ip and the limit of open files")
    session.drop()
  }

  func refused(_ address: String, _ reason: String) {
    refusals += 1
    counts.connectionsRefused += 1
    let now = loop.now
    guard now - refusalsLogged >= .seconds(1) else { return }
    log.warn("connection refused", "peer=\(address) reason=\"\(reason)\" refused=\(refusals)")
    refusalsLogged = now
    refusals = 0
  }

  /// The session is another broker's. The limits are for clients only, so it does not use up what they may have.
  func belongsToBroker(_ session: ClientSession) {
    session.isOnTrial = false
    guard !session.isBrokers, sessions[session.number] != nil else { return }
    session.isBrokers = true
    quotas.remove(session.connection.peer)
  }

  /// Logs why a client was disconnected. Strangers can connect again and again, so some lines are left out.
  func complain(about address: String, _ reason: String) {
    complaints.refill(Self.complaintsPerSecond, most: Self.complaintsPerSecond, at: loop.now)
    guard complaints.wait(Self.complaintsPerSecond) == 0 else {
      complaintsLeftOut += 1
      return
    }
    complaints.take(1)
    let others = complaintsLeftOut == 0 ? "" : " others=\(complaintsLeftOut)"
    complaintsLeftOut = 0
    log.warn("connection closed", "peer=\(address) reason=\"\(reason)\"\(others)")
  }

  func ended(_ session: ClientSession) {
    guard sessions.removeValue(forKey: session.number) != nil else { return }
    if !session.isBrokers { quotas.remove(session.connection.peer) }
    counts.connections -= 1
  }

  /// A login failed; see `ClientSession.afterPenalty`.
  func authenticationFailed(_ address: String, _ reason: String) {
    counts.authenticationsFailed += 1
    refused(address, reason)
  }

  // MARK: upkeep

  private func tick() {
    let settings = server.settings
    if isForClients { quotas.limits = ConnectionQuotas.Limits(settings) }
    if places < .max { countPlaces() }
    newcomers.compact()
    onTrial.compact()
    let now = loop.now
    dropUnknown(at: now)
    closeTurnedAway(by: now)
    if now >= nextCertificateCheck {
      nextCertificateCheck = now + ListenerSecurity.refreshInterval
      for security in securities {
        security.refresh(server.metadata.image)
        security.warnOfExpiry(wallClock: loop.wallClock)
        counts.certificatesExpireAt[security.listener.name] = security.server?.expiresAt
      }
    }
    guard maxIdle > .zero, now >= nextIdleCheck else { return }
    nextIdleCheck = now + min(.seconds(10), max(.milliseconds(250), maxIdle / 4))
    let idle = sessions.filter { $0.value.isIdle(since: now - maxIdle) }.sorted { $0.key < $1.key }
    if idle.count > Self.mostClosedAtOnce { nextIdleCheck = now }
    for (_, session) in idle.prefix(Self.mostClosedAtOnce) {
      log.info("idle connection closed", "peer=\(session.connection.peer)")
      session.drop()
    }
  }

  /// Closes connections whose clients have not completed the handshake or login within ten seconds.
  private func dropUnknown(at now: Instant) {
    let late = newcomers.silent.filter { session in
      // Controllers connect to each other before they have a request to send. Without SASL, the handshake is enough.
      session.isUnknown && now - session.began > Self.introductionLimit
        && (session.sasl != nil || !session.connection.isEstablished)
    }
    for session in late.prefix(Self.mostClosedAtOnce) {
      refused(session.connection.peer, "no handshake or authentication within \(Self.introductionLimit.milliseconds / 1000) s")
      session.drop()
    }
  }

  private static let introductionLimit = TimeSpan.seconds(10)
  private var nextCertificateCheck = Instant.zero

  /// Called after each turn. If connections use too much memory, closes those whose frame has been incomplete, or whose
  /// response has been unread, for the longest time.
  func boundMemory() {
    guard !isReleasing else { return }
    let (requests, answers) = (loop.incomingBytes + waitingBytes, loop.outgoingBytes)
    if requests > memoryLimits.requests {
      release(requests, .queuedMaxRequestBytes, memoryLimits.requests) { $0.requestMemory }
    }
    if answers > memoryLimits.answers {
      release(answers, .streamsocialQueuedMaxResponseBytes, memoryLimits.answers) { $0.answerMemory }
    }
  }

  /// How much memory a session uses, and since when it has made no progress.
  typealias Kept = (bytes: Int, since: Instant)

  private func release(_ used: Int, _ setting: Setting, _ limit: Int, _ kept: (ClientSession) -> Kept?) {
    let oldest = sessions.values.compactMap { session in kept(session).map { (kept: $0, session: session) } }
      .sorted { ($0.kept.since, $0.session.number) < ($1.kept.since, $1.session.number) }
    // Frees a little more than needed, so that the next few bytes do not cause this again.
    var excess = used - (limit - limit / 8)
    var closed = 0
    for (kept, session) in oldest.prefix(Self.mostClosedAtOnce) where excess > 0 {
      session.drop()
      excess -= kept.bytes
      closed += 1
    }
    guard closed > 0 else { return }
    isReleasing = true
    loop.nextTurn("memory") { [weak self] in self?.isReleasing = false }
    counts.connectionsClosedForMemory += closed
    log.warn("connections closed to free memory", "closed=\(closed) bytes=\(used) setting=\(setting)=\(limit)")
  }

  /// How many bytes a response with records may have now. The less memory is left, the smaller, so that all clients get
  /// some. Followers get more than consumers, because consumers must not slow down replication.
  func roomForAnswer(isFollower: Bool) -> Int {
    guard memoryLimits.answers < .max else { return .max }
    return max(0, memoryLimits.answers - loop.outgoingBytes) / (isFollower ? 4 : 8)
  }
}

/// Counters of a port's connections, for `/metrics`.
struct ConnectionCounts: Sendable {
  var connections = 0
  var connectionsCreated = 0
  var connectionsRefused = 0
  var connectionsClosedForMemory = 0
  var authenticationsFailed = 0
  /// Milliseconds since 1970, by the name of each listener with TLS.
  var certificatesExpireAt: [String: Int64] = [:]
}

/// Sessions that have sent no request yet, oldest first.
private struct SessionQueue {
  private var items: [ClientSession] = []
  private var first = 0

  var count: Int { items.count - first }
  var silent: [ClientSession] { items[first...].filter(Self.isSilent) }

  mutating func append(_ session: ClientSession) { items.append(session) }

  /// Takes the oldest session that still has sent no request.
  mutating func next() -> ClientSession? {
    while first < items.count {
      first += 1
      if Self.isSilent(items[first - 1]) { return items[first - 1] }
    }
    return nil
  }

  mutating func compact() {
    items = items[first...].filter(Self.isSilent)
    first = 0
  }

  private static func isSilent(_ session: ClientSession) -> Bool { !session.isEnded && !session.hasAsked }
}
