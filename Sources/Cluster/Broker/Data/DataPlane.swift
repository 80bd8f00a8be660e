import BrokerMetrics
import Controller
import Machine
import Primitives
import Replication
import Security
import Wire

/// The data plane of a node: clients, followers, partitions and group coordinators, on one loop.
///
/// Each part has its own state. The plane makes the parts, lets clients in, runs the loop's timer, and performs the
/// effects of the replication cores. Some parts hold strong references to it, so `release` must be called when the node
/// ends.
///
/// Properties with `@exclusivity(unchecked)` are used many times for each request. They are only read, replaced, or
/// changed by functions that know nothing of the property. So no use contains another one.
final class DataPlane: @unchecked Sendable {
  let loop: any Loop
  let configuration: BrokerConfiguration
  let clusterID: String
  let nodeID: BrokerID
  let log: Logger
  /// Has only a weak reference to this plane, as its subscriber.
  let control: ControlPlane
  private(set) var state = BrokerState.starting
  private(set) var isClosed = false
  var failed: ((String) -> Void)?
  /// Restarts the broker, because a log that is in use is damaged. As after a kill, the broker leaves ISR and ELR
  /// before it copies the log again.
  var restart: ((String) -> Void)?

  // The cluster, and this broker's replicas
  let cluster: ClusterView
  let partitions = PartitionTable()
  let storage: LogStore
  private(set) lazy var metadataChanges = MetadataChanges(self)
  private(set) lazy var opener = PartitionOpener(self)
  private(set) lazy var fetchers = ReplicaFetchers(self)
  private(set) lazy var proposals = ProposalSender(self)
  private(set) lazy var flusher = LogFlusher(self)
  private(set) lazy var logFailures = LogFailures(self)
  private lazy var scrubber = LogScrubber(self)
  let replicaLagTimeMax: TimeSpan
  @exclusivity(unchecked) var busy = BusyPartitions()
  private var nextBusyReport = Instant.zero
  /// An empty array with capacity, for `settle`.
  @exclusivity(unchecked) var spareEffects: [ReplicationEffect] = []
  /// After a failure, thousands of requests may have waited for the same replica.
  private(set) lazy var acknowledgements = PacedWork(loop, "acknowledgements", longest: .milliseconds(5))

  // Clients
  /// One for each clients' listener, in the same order.
  private let securities: [ListenerSecurity]
  private(set) lazy var connections = ClientConnections(
    loop, configuration, self, isForClients: true, descriptorsLeft: 4)
  private var isOpen = false
  let accessControl: AccessControl?
  let clientThrottle: ClientThrottle
  @exclusivity(unchecked) var groups: GroupHost?
  let waitingProduces: WaitingProduces
  private(set) lazy var producerIDs = ProducerIDs(self)
  let fetchSessions: FetchSessions
  let fetchMaxBytes: Int
  let leaderAnswers: LeaderAnswers
  private(set) lazy var automaticTopics = AutomaticTopics(self)
  private(set) lazy var largeBatches = LargeBatchWork(loop)
  /// Hundreds of large requests may wait for the controller, and fail at the same moment.
  private(set) lazy var controllersAnswers = PacedWork(loop, "answers of the controller", longest: .milliseconds(5))
  let controllersGate = RequestGate()
  private var tokenCounter: UInt64 = 0

  // The loop's turns and timer
  let endOfTurn: EndOfTurn
  let deadlines: DeadlineQueue
  private var tick: LoopTick

  // Metrics
  let metrics = DataMetrics()
  let requestMetrics = RequestMetrics()
  let turns: TurnMetrics
  private(set) var idleMeter = IdleMeter()

  init(
    _ loop: any Loop, configuration: BrokerConfiguration, securities: [ListenerSecurity], clusterID: String,
    control: ControlPlane, storage: LogStore, random: RandomSource, log: Logger
  ) {
    self.loop = loop
    self.securities = securities
    self.configuration = configuration
    self.clusterID = clusterID
    self.control = control
    self.storage = storage
    self.log = log
    endOfTurn = EndOfTurn(loop)
    deadlines = DeadlineQueue(loop)
    waitingProduces = WaitingProduces(metrics)
    turns = TurnMetrics("data", log: log)
    accessControl = configuration.authorizer.map { AccessControl($0, loop, log) }
    clientThrottle = ClientThrottle(configuration.quotaWindows)
    nodeID = configuration.nodeID
    cluster = ClusterView(configuration)
    leaderAnswers = LeaderAnswers(loop, cluster, deadlines)
    fetchMaxBytes = configuration.integer(.fetchMaxBytes)
    replicaLagTimeMax = configuration.span(.replicaLagTimeMaxMs)
    tick = LoopTick(
      sessionTimeout: configuration.span(.brokerSessionTimeoutMs),
      requestTimeout: configuration.span(.controllerQuorumRequestTimeoutMs))
    fetchSessions = FetchSessions(
      slots: configuration.integer(.maxIncrementalFetchSessionCacheSlots), random: random)
    deadlines.start { [weak self] in self?.timerFired() }
    storage.loop = loop
    storage.atEndOfTurn = { [weak self] in self?.endOfTurn.add($0) }
    storage.room.hasSpaceAgain = { [weak self] in self?.fetchers.resume() }
    storage.damageFound = { [weak self] name in
      guard let self, let partition = self.hosted(name) else { return }
      self.logFailures.damageFound(in: partition, by: .upkeep)
    }
    storage.logFailed = { [weak self] name, error in
      guard let self, let partition = self.hosted(name) else { return }
      self.logFailures.storageFailed(partition, error)
    }
    // Not weak, because these are called several thousand times a second. `release` removes them.
    loop.endOfTurn = {
      self.endOfTurn.perform()
      self.armTimer()
    }
    loop.afterOutput = {
      self.requestMetrics.turnEnded { loop.now.nanoseconds }
      self.connections.boundMemory()
    }
    loop.turnMeasured = { [turns] in turns.ended($0, at: loop.wokenAt.nanoseconds) }
  }

  /// Binds the clients' ports. An error names the port that is not available. Connections are refused until
  /// `openToClients`.
  func bind() throws(NetworkError) { for security in securities { try connections.bind(security) } }

  /// For connections to other brokers.
  var securityToBrokers: ListenerSecurity? {
    securities.first { $0.listener.name == configuration.interBrokerListener.name }
  }

  /// Lets clients in once the controller has registered this start of the broker and its metadata includes that, as
  /// Apache Kafka does. Until then its metadata may predate the restart.
  func openToClients() {
    guard !isOpen, !isClosed, cluster.knowsThisStart, metadataChanges.areHandled,
      state == .recovering || state == .running
    else { return }
    isOpen = true
    do throws(NetworkError) { try connections.listen() } catch { failed?("\(error)") }
  }

  func entered(_ state: BrokerState, _ epoch: BrokerEpoch) {
    self.state = state
    cluster.brokerEpoch = epoch
    openToClients()
  }

  var now: Instant { loop.now }
  /// When this turn of the loop began. For many purposes this is exact enough, and it costs nothing.
  var turnBegan: Instant { loop.wokenAt }
  /// The time for new timestamps: see `RetentionClock`. Milliseconds since 1970.
  var wallClock: Int64 { max(loop.wallClock, storage.retentionClock.latest) }

  func nextToken() -> UInt64 {
    tokenCounter += 1
    return tokenCounter
  }

  // MARK: timers

  private func armTimer() { deadlines.arm(min(groups?.nextDeadline ?? .distantFuture, tick.next)) }

  /// Tells this node's controller which partitions clients write to.
  private func tellBusyPartitions(at moment: Instant) {
    guard moment >= nextBusyReport else { return }
    nextBusyReport = moment + .seconds(1)
    guard let busy = busy.take() else { return }
    let control = control
    control.loop.submit { control.step(.busyPartitions(busy)) }
  }

  /// Until this moment, other brokers may have taken over from this one without its knowledge; see `LoopTick`.
  var unsureUntil: Instant { tick.unsureUntil(at: now, wallClock: loop.wallClock) }

  private func timerFired() {
    let moment = now
    let wallClock = loop.wallClock
    tick.noticeSleep(at: moment, wallClock: wallClock)
    // Thousands of long polls may end at the same moment. A later turn handles the rest.
    let enough = moment + .milliseconds(10)
    loop.timed("deadlines") { deadlines.perform(dueAt: moment, until: enough) }
    loop.timed("upkeep of groups") { groups?.timer(at: moment) }
    if moment >= tick.next {
      tick.begin(at: moment, wallClock: wallClock)
      idleMeter.note(idle: loop.slept.nanoseconds, at: moment)
      loop.timed("upkeep of replicas") { partitions.tick(at: moment, on: self) }
      tellBusyPartitions(at: moment)
      flusher.tick(at: moment)
      scrubber.tick()
      loop.timed("upkeep of logs") { storage.tick(at: moment, wallClock: wallClock) }
    }
    armTimer()
  }

  // MARK: the rest of the cluster

  /// Sends a request to the active controller. Calls `done` on this loop, with nil if there is no response in time.
  /// `sender` is the client that sent the request. Nil if this broker asks for itself.
  func callController<Request: ControllerRequest>(
    _ request: Request, version: Int16 = Request.validVersions.upperBound, from sender: Sender? = nil,
    timeout: TimeSpan, _ done: @escaping @Sendable (Request.Response?) -> Void
  ) {
    let control = control
    let loop = loop
    control.loop.submit {
      control.call(request, version: version, from: sender, timeout: timeout) { response in
        loop.submit { done(response) }
      }
    }
  }

  // MARK: end

  /// Breaks the reference cycles between this plane and its parts.
  func release() {
    (loop.endOfTurn, loop.afterOutput) = (nil, nil)
    connections.close()
    fetchSessions.release()
    partitions.release()
    fetchers.release()
    groups = nil
    waitingProduces.release()
    producerIDs.release()
    leaderAnswers.release()
    deadlines.release()
    endOfTurn.release()
    opener.release()
    flusher.release()
    controllersAnswers.release()
    largeBatches = LargeBatchWork(loop)
  }

  func close() {
    connections.close()
    fetchers.close()
    deadlines.close()
    // From here on `LogStore` closes the logs. Requests that still arrive must not reach them.
    isClosed = true
    partitions.close()
  }

  /// Ends the connection's long poll, which would otherwise stay until its time is up, and frees its waiting batches.
  func sessionEnded(_ session: ClientSession) {
    _ = session.waitingFetch?.tryToComplete(isLast: true)
    largeBatches.forget(session.number)
  }

  private func hosted(_ name: TopicPartition) -> HostedPartition? {
    cluster.image.topic(named: name.topic).flatMap { partitions[TopicIDPartition($0.id, name.partition)] }
  }
}
