import BrokerMetrics
import Consensus
import Controller
import Machine
import Primitives
import Records
import Wire

/// Gets changes of the metadata, on the control loop.
protocol MetadataSubscriber: AnyObject, Sendable {
  func metadataCommitted(_ records: [(offset: Offset, record: MetadataRecord)], upTo: Offset)
  func metadataReplaced(_ image: MetadataImage, upTo: Offset)
}

/// The control plane of a node: the quorum, the controller, and this broker's registration.
///
/// It has its own loop, so that a broker under heavy load does not look dead. Some of its parts hold strong references
/// to it, so `release` must be called when the node ends.
final class ControlPlane: @unchecked Sendable {
  let loop: any Loop
  let configuration: BrokerConfiguration
  let clusterID: String
  let log: Logger
  private let security: ListenerSecurity
  let quorum: QuorumNode
  private(set) var controller: ControllerState
  /// All metadata that was committed and applied so far.
  private(set) var image = MetadataImage()
  weak var subscriber: (any MetadataSubscriber)?
  var lifecycle: BrokerLifecycle?
  /// Ends the process, because it can no longer keep its guarantees.
  var failed: ((String) -> Void)?

  private var timer: (any Timer)?
  private var effects: [ControllerEffect] = []
  private var events: [ControllerEvent] = []
  private var isStepping = false
  private var nextToken: UInt64 = 1
  private var lastLeader: BrokerID?
  private var replies: [ControllerRequestToken: ((any ResponseMessage)?) -> Void] = [:]
  /// Set while this node leads the quorum, but its controller has not applied the first record of the epoch yet.
  private var pendingActivation: (epoch: LeaderEpoch, start: Offset)?
  /// This port may use more descriptors than the clients' port, so that other controllers can always connect.
  private(set) lazy var connections = ClientConnections(
    loop, configuration, self, isForClients: false, descriptorsLeft: 8)
  let accessControl: AccessControl?
  let turns: TurnMetrics
  /// For requests to other controllers. They have their own connections, because responses arrive in the order of the
  /// requests and would wait behind the quorum's long polls.
  private var channels: [BrokerID: PeerChannel] = [:]
  /// Only for heartbeats; see `ControllerRequest.isUrgent`.
  private var urgentChannels: [BrokerID: PeerChannel] = [:]
  /// For clients' requests, which may take long. Changes of ISRs must not wait for them.
  private var clientsChannels: [BrokerID: PeerChannel] = [:]
  let metrics = ControlMetrics()
  let requestMetrics = RequestMetrics()
  private(set) var idleMeter = IdleMeter()
  private var idleTimer: (any Timer)?
  /// Clients' requests to the controller. Each may take many milliseconds, and many may arrive at once. Heartbeats and
  /// the quorum must not wait for all of them.
  private(set) lazy var clientsRequests = PacedWork(
    loop, "clients' requests to the controller", longest: .milliseconds(5))
  let gate = RequestGate()
  /// The controller's answers to clients' requests. One event can answer all of them.
  private(set) lazy var answers = PacedWork(loop, "the controller's answers", longest: .milliseconds(5))
  /// Timers of `after` that have not fired yet.
  private var delays: [Int: any Timer] = [:]
  private var lastDelay = 0

  init(
    _ loop: any Loop, configuration: BrokerConfiguration, security: ListenerSecurity, clusterID: String,
    quorum: QuorumNode, seed: UInt64, log: Logger
  ) {
    self.loop = loop
    self.security = security
    self.configuration = configuration
    self.clusterID = clusterID
    self.quorum = quorum
    self.log = log
    turns = TurnMetrics("control", log: log)
    accessControl = configuration.authorizer.map { AccessControl($0, loop, log) }
    var settings = ControllerConfiguration(configuration.sources)
    settings.clusterID = clusterID
    settings.nodes = Set(configuration.voters.map(\.id))
    settings.seed = seed
    controller = ControllerState(configuration: settings)
    timer = loop.timer { [weak self] in
      self?.quorum.stalls.check()
      self?.step(.timer)
    }
    quorum.stalls.stalled = { [weak self] span in
      self?.step(.stalled(span))
      self?.quorum.step(.stalled(span))
    }
    idleTimer = loop.timer { [weak self] in
      guard let self else { return }
      self.idleMeter.note(idle: self.loop.slept.nanoseconds, at: self.now)
    }
    idleTimer?.start(after: .zero, every: .seconds(5))
    for voter in configuration.voters where voter.id != configuration.nodeID {
      func channel(_ clientId: String) -> PeerChannel {
        PeerChannel(
          loop, peer: voter.id, host: voter.host, port: voter.port, clientId: clientId, security: security,
          log: log)
      }
      channels[voter.id] = channel("broker-\(configuration.nodeID)")
      urgentChannels[voter.id] = channel("broker-\(configuration.nodeID)-heartbeat")
      clientsChannels[voter.id] = channel("broker-\(configuration.nodeID)-clients")
    }
    loop.afterOutput = { [weak self] in
      guard let self else { return }
      self.requestMetrics.turnEnded { loop.now.nanoseconds }
      self.connections.boundMemory()
    }
    loop.turnMeasured = { [turns] in turns.ended($0, at: loop.wokenAt.nanoseconds) }
    quorum.delegate = self
    quorum.snapshotSource = { [weak self] in
      let image = self?.image ?? MetadataImage()
      return { image.records() }
    }
  }

  /// Listens for controllers and brokers, and joins the quorum.
  func start() throws(NetworkError) {
    try connections.bind(security)
    try connections.listen()
    quorum.start()
    lifecycle?.start()
  }

  func close() {
    connections.close()
    timer?.close()
    idleTimer?.close()
    for channels in [channels, urgentChannels, clientsChannels] {
      for (_, channel) in channels.sorted(by: { $0.key < $1.key }) { channel.close() }
    }
    quorum.close()
  }

  /// Breaks the reference cycles through this plane.
  func release() {
    connections.close()
    lifecycle = nil
    for timer in delays.values { timer.close() }
    delays = [:]
    clientsRequests.release()
    answers.release()
    replies = [:]
    channels = [:]
    urgentChannels = [:]
    clientsChannels = [:]
    quorum.release()
  }

  var now: Instant { loop.now }

  // MARK: the controller

  func step(_ event: ControllerEvent) {
    events.append(event)
    guard !isStepping else { return }
    isStepping = true
    var index = 0
    while index < events.count {
      controller.handle(events[index], at: now, into: &effects)
      index += 1
      let batch = effects
      effects.removeAll(keepingCapacity: true)
      perform(batch)
    }
    events.removeAll(keepingCapacity: true)
    isStepping = false
    armTimer()
  }

  private func armTimer() {
    guard let deadline = controller.nextDeadline, deadline < .distantFuture else {
      timer?.stop()
      return
    }
    timer?.start(after: deadline - now)
  }

  /// Carries out the effects of one event. Changes that follow one another are proposed together, because each proposal
  /// waits for the disk, and one request can create thousands of topics.
  private func perform(_ effects: [ControllerEffect]) {
    var changes: [[MetadataRecord]] = []
    for (index, effect) in effects.enumerated() {
      switch effect {
      case .reply(let token, let response): replies.removeValue(forKey: token)?(response)
      case .notController(let token): replies.removeValue(forKey: token)?(nil)
      case .append(let epoch, let first, let records):
        changes.append(records)
        if index + 1 < effects.count, case .append = effects[index + 1] { continue }
        append(changes, upTo: first + Int64(records.count), epoch)
        changes = []
      }
    }
  }

  /// Proposes changes. Small changes share a batch, but no change is split. `expectedEnd` is the offset after the last
  /// record, as the controller counts.
  private func append(_ changes: [[MetadataRecord]], upTo expectedEnd: Offset, _ epoch: LeaderEpoch) {
    var batches: [[UInt8]] = []
    let time = loop.wallClock
    do throws(RecordError) {
      var builder = RecordBatchBuilder()
      var size = 0
      for records in changes {
        let values = records.map { $0.encoded() }
        let bytes = values.reduce(0) { $0 + $1.count }
        if size > 0, size + bytes > Self.sharedBatchBytes {
          batches.append(try builder.build())
          builder = RecordBatchBuilder()
          size = 0
        }
        for value in values { builder.append(key: nil, value: value, timestamp: time) }
        size += bytes
        metrics.counts.recordsAppended += records.count
      }
      batches.append(try builder.build())
    } catch { return giveUpControl("metadata batch cannot be built", "changes=\(changes.count) reason=\"\(error)\"") }
    quorum.propose(batches, epoch: epoch) { [weak self] result in
      switch result {
      case .success(let end) where end.offset == expectedEnd:
        if let self { self.metrics.appended(upTo: end.offset, at: self.now) }
      case .success(let end):
        self?.giveUpControl(
          "metadata batch has an unexpected offset", "end=\(end.offset) expected=\(expectedEnd)")
      case .failure(.invalid(let reason)): self?.giveUpControl("metadata batch refused", "reason=\"\(reason)\"")
      case .failure(let refusal):
        self?.log.warn("metadata batch refused", "reason=\(refusal)")
        self?.step(.resigned)
      }
    }
  }

  /// Every node applies a batch as a whole, so it must not take long.
  private static let sharedBatchBytes = 256 << 10

  /// This controller's state does not match the log. It resigns, so that another controller, or this one in a later
  /// epoch, starts again from the log.
  private func giveUpControl(_ message: String, _ fields: String) {
    log.error(message, fields)
    events.append(.resigned)
    quorum.step(.resign)
  }

  /// Passes a request to this node's controller. Calls `reply` once, now or later, with nil if this is not the active
  /// controller. The request counts against the quota of `client`.
  func handle<Request: ControllerRequest>(
    _ request: Request, version: Int16, from client: RequestClient?, _ reply: @escaping (Request.Response?) -> Void
  ) {
    let token = ControllerRequestToken(nextToken)
    nextToken += 1
    replies[token] = { response in
      let answer = response as? Request.Response
      invariant((answer == nil) == (response == nil), "the controller's answer is not a \(Request.Response.name)")
      reply(answer)
    }
    step(.request(token, request, version: version, from: client))
  }

  // MARK: requests to the active controller, wherever it is

  /// Sends a request to the active controller. If controllers change, it tries again until `timeout`. Calls `done` with
  /// nil if there is no response in time. For a client's request, that may be later; see `clientsPatience`.
  ///
  /// `version` is that of the client's request that is forwarded, or the newest. `sender` is that client.
  func call<Request: ControllerRequest>(
    _ request: Request, version: Int16 = Request.validVersions.upperBound, from sender: Sender? = nil,
    timeout: TimeSpan, _ done: @escaping (Request.Response?) -> Void
  ) {
    attempt(request, version, from: sender, deadline: now + timeout, pause: Self.shortestPause, done)
  }

  /// Clients' requests share a connection, and a timeout closes it. Then all others are sent again, although the
  /// controller may have carried them out. So each request waits at least this long, even if its client does not. A
  /// controller that does not respond for so long has lost its role.
  private static let clientsPatience = TimeSpan.seconds(10)
  private static let shortestPause = TimeSpan.milliseconds(20)
  private static let longestPause = TimeSpan.milliseconds(160)

  /// `pause` is the time before the next attempt. It doubles with each attempt, except for heartbeats, because only one
  /// of them is in flight.
  private func attempt<Request: ControllerRequest>(
    _ request: Request, _ version: Int16, from sender: Sender?, deadline: Instant, pause: TimeSpan,
    _ done: @escaping (Request.Response?) -> Void
  ) {
    guard request.sender == nil else {
      return attemptNow(request, version, from: sender, deadline: deadline, pause: pause, done)
    }
    clientsRequests.add { [weak self] in
      guard let self else { return }
      // If it has waited for too long, its client may have sent it again.
      guard self.now < deadline else { return done(nil) }
      self.attemptNow(request, version, from: sender, deadline: deadline, pause: pause, done)
    }
  }

  private func attemptNow<Request: ControllerRequest>(
    _ request: Request, _ version: Int16, from sender: Sender?, deadline: Instant, pause: TimeSpan,
    _ done: @escaping (Request.Response?) -> Void
  ) {
    let finish: (Result<Request.Response, PeerFailure>) -> Void = { [weak self] result in
      guard let self else { return done(nil) }
      if case .success(let response) = result { return done(response) }
      guard self.now + pause < deadline else {
        return done(result == .failure(.notController) ? request.failed(.notController) : nil)
      }
      let next = Request.isUrgent ? pause : min(pause * 2, Self.longestPause)
      self.after(pause) {
        self.attempt(request, version, from: sender, deadline: deadline, pause: next, done)
      }
    }
    guard let leader = quorum.raft.leaderID else { return finish(.failure(.disconnected)) }
    if leader == configuration.nodeID {
      handle(request, version: version, from: sender?.client) { response in
        finish(response.map(Result.success) ?? .failure(.notController))
      }
    } else if let channel = channel(to: leader, for: request) {
      let timeout = max(request.sender == nil ? Self.clientsPatience : .milliseconds(1), deadline - now)
      if let sender {
        channel.send(request, version: version, from: sender, timeout: timeout, finish)
      } else {
        channel.send(request, version: version, timeout: timeout, finish)
      }
    } else {
      finish(.failure(.disconnected))
    }
  }

  private func channel<Request: ControllerRequest>(to leader: BrokerID, for request: Request) -> PeerChannel? {
    if Request.isUrgent { return urgentChannels[leader] }
    return request.sender == nil ? clientsChannels[leader] : channels[leader]
  }

  /// The connection for calls to another controller.
  func channel(to controller: BrokerID) -> PeerChannel? { channels[controller] }

  /// Runs `work` once, after this time.
  func after(_ span: TimeSpan, _ work: @escaping () -> Void) {
    lastDelay += 1
    let number = lastDelay
    let timer = loop.timer { [weak self] in
      self?.delays.removeValue(forKey: number)?.close()
      work()
    }
    delays[number] = timer
    timer.start(after: span)
  }
}

// MARK: - Events of the quorum

extension ControlPlane: QuorumDelegate {
  func quorumCommitted(_ records: [(offset: Offset, record: MetadataRecord)], upTo: Offset, epoch: LeaderEpoch) {
    metrics.committed(upTo: upTo, at: now)
    // Records that are read again after a start were counted before.
    let isNews = controller.isActive || lifecycle?.state == .running
    for (offset, record) in records {
      if isNews, case .partitionChange(let change) = record { metrics.countElection(change, before: image) }
      do throws(MetadataError) { try image.apply(record, at: offset) } catch {
        failed?("metadata record at offset \(offset) cannot be applied: \(error)")
        return
      }
    }
    subscriber?.metadataCommitted(records, upTo: upTo)
    if controller.isActive { step(.committed(upTo: upTo)) }
    activateIfDue()
  }

  func quorumLoadedSnapshot(_ fresh: MetadataImage, offset: Offset, epoch: LeaderEpoch) {
    image = fresh.replacing(image)
    metrics.counts.snapshotsLoaded += 1
    subscriber?.metadataReplaced(fresh, upTo: offset)
  }

  func quorumBecameLeader(epoch: LeaderEpoch, epochStart: Offset) {
    pendingActivation = (epoch, epochStart)
    activateIfDue()
  }

  /// The controller may act once the first record of its epoch is committed. Then all earlier records are committed,
  /// too.
  private func activateIfDue() {
    guard let (epoch, start) = pendingActivation,
      quorum.appliedOffset > start || flaw("a controller acts before its epoch is committed")
    else { return }
    pendingActivation = nil
    log.info("active controller", "epoch=\(epoch)")
    step(
      .becameActive(
        epoch: epoch, image: image, nextOffset: quorum.metadataLog.endOffset, unreachable: quorum.unreachablePeers))
    if let silent = quorum.raft.silentLeader { step(.brokerSilent(silent.id, since: silent.since)) }
  }

  func quorumLostLeadership(epoch: LeaderEpoch) {
    pendingActivation = nil
    metrics.uncommitted = []
    if controller.isActive { step(.resigned) }
  }

  func quorumLeaderChanged(_ leader: BrokerID?, epoch: LeaderEpoch) {
    metrics.leaderChanged(to: leader, at: now)
    guard let leader else { return }
    // Requests that wait for a silent controller go to the new one at once.
    if let last = lastLeader, last != leader {
      after(.zero) { [weak self] in
        guard let self else { return }
        for channels in [self.channels, self.urgentChannels, self.clientsChannels] { channels[last]?.giveUp() }
      }
    }
    lastLeader = leader
    lifecycle?.controllerChanged()
  }

  func quorumPeerUnreachable(_ peer: BrokerID) {
    if controller.isActive { step(.brokerUnreachable(peer, epoch: nil)) }
  }

  func quorumPeerConnected(_ peer: BrokerID) {}
  func quorumFailed(_ reason: String) { failed?(reason) }
}
