import KafkaClient

/// Builds the model of a cluster's health from one observation after another. Pure: no clock, no I/O.
///
/// If an observation lacks some information, the old value is kept where this is safe (brokers, partitions), and a
/// blind spot says so. Unknown values never become zero or healthy.
public struct ClusterHealth: Sendable {
  /// How long to remember a broker that is no longer mentioned anywhere. Milliseconds.
  static let forgetAfter: Int64 = 600_000
  /// How long to keep the quorum's data while it does not answer, for example between two controllers. Milliseconds.
  let quorumPatience: Int64

  let bootstrapServers: String
  /// The limits for "slow" and "full".
  private let limits: AlertSettings
  let commands: LocalCommands
  /// How many rounds a new cluster on this machine may need to start.
  let startRounds: Int
  var brokers: [Int32: BrokerMemory] = [:]
  var partitionHealth = PartitionHealth()
  var groupProgress: GroupProgress
  private var heldReaders = HeldReaders()
  var traffic: Traffic
  /// Without the replicas that moves are still copying.
  private var metadata: ClusterState?
  private var map = PartitionMap(version: 0, at: 0, topics: [])
  private var sequence = 0
  private var roundsWithoutMetadata = 0
  private var verdict: Verdict?
  private var reasonsSince: [String: Int64] = [:]
  private var controller = ControllerView()
  /// The voters, also while the quorum does not answer.
  private var voters: [ControllerView.Member] = []
  private var quorumSeenAt: Int64?
  private var quorumSilentSince: Int64?
  private var isMajorityLost = false
  /// When each node that is only a controller last followed the quorum.
  var controllersSeenAt: [Int32: Int64] = [:]
  /// A broker has left on purpose, so the bootstrap servers may be outdated.
  var hasLostBrokers = false
  var currentServers: String?

  struct TopicPartition: Hashable, Sendable {
    var topic: String
    var partition: Int32
  }

  /// - Parameters:
  ///   - unaccountedTopics: topics whose events are not users' traffic (the canary's).
  ///   - limits: the limits of the alerts, so that verdict and alerts agree.
  public init(
    bootstrapServers: String, unaccountedTopics: Set<String> = [], limits: AlertSettings = AlertSettings(),
    commands: LocalCommands = LocalCommands(), startRounds: Int = 0, quorumPatience: Int64 = 3_000
  ) {
    self.bootstrapServers = bootstrapServers
    self.limits = limits
    self.commands = commands
    self.startRounds = startRounds
    self.quorumPatience = quorumPatience
    groupProgress = GroupProgress(limits: limits)
    traffic = Traffic(unaccountedTopics: unaccountedTopics)
  }

  /// Processes one round. Returns the model and the map of all partitions, whose version grows with each change.
  public mutating func observe(_ observation: ClusterObservation) -> (model: ClusterModel, map: PartitionMap) {
    let observation = observation.withoutWrongAddresses
    let at = observation.at
    sequence += 1
    if let seen = observation.metadata {
      metadata = observation.added.leftOut(of: seen)
      roundsWithoutMetadata = 0
    } else {
      roundsWithoutMetadata += 1
    }
    observeController(observation)
    observeBrokers(observation)
    let dead = Set(brokers.values.filter(\.isDead).map(\.view.id))
    forgetControllerOfLostMajority(observation, dead: dead)
    let isKnown = metadata != nil && (!isLost(observation) || isDown(observation))
    if isKnown {
      let isQuorumSilent = quorumSilentSince.map { at - $0 >= quorumPatience } ?? false
      partitionHealth.observe(
        knownTopics, dead: dead, canElect: !isMajorityLost && (!isQuorumSilent || observation.quorumIsUnsupported), at: at)
    } else {
      partitionHealth.forget()
    }
    observeMap(observation, dead: dead)

    var model = ClusterModel(at: at, sequence: sequence, bootstrapServers: bootstrapServers)
    model.clusterID = metadata?.clusterID
    model.controller = controller
    model.partitions = partitionHealth.totals
    model.troubledPartitions = partitionHealth.troubled
    model.canary = observation.canary ?? CanaryView()
    model.certificates = CertificateView.all(in: observation)
    model.blindSpots = observation.failures
    traffic.observe(observation, topics: knownTopics, dead: dead)
    model.topics = traffic.topics(knownTopics, dead: dead, at: at)
    model.traffic = traffic.view(observation, model.topics)
    model.groups = groupProgress.observe(
      observation.groups ?? [], isComplete: observation.groupsAreComplete, extents: observation.extents, at: at)
    model.groups = observation.completing(model.groups)
    model.mirrors = observation.mirrors
    model.bucket = observation.bucket
    model.transactions = heldReaders.observe(observation.transactions, at: at)
    model.platform = observation.platform.view
    model.consumers = observation.platform.consumers?.map { one in one.adding(model.groups.first { $0.name == one.group ?? one.name }) }
    model.traffic.eventsOutPerSecond = groupProgress.consumedPerSecond
    model.brokers = brokerViews(observation)
    model.power = PowerView(observation, brokers: model.brokers.map(\.id))
    let losses = DataLossView.all(in: observation.storage)
    model.dataLoss = losses.isEmpty ? nil : losses
    fillBytes(&model)
    fillGrowth(&model, observation)
    model.tolerance =
      isKnown
      ? tolerance(model, observation, dead: dead)
      : FailureTolerance(failures: nil, writesBlocked: nil, reason: "the partitions' state is not known")
    judge(&model, observation)
    model.nextCommands = nextCommands(model, observation)
    return (model, map)
  }

  /// A group with its partitions, from the last round.
  public func group(named name: String) -> GroupView? { groupProgress.group(named: name) }

  /// No broker answered in this round. If the monitor's own machine was too busy, one such round is ignored.
  private func isLost(_ observation: ClusterObservation) -> Bool {
    observation.metadata == nil && (roundsWithoutMetadata > 1 || !observation.wasStarved)
  }

  /// It is certain that no broker serves: all are down, or too many voters are down to elect a controller.
  private func isDown(_ observation: ClusterObservation) -> Bool {
    guard observation.metadata == nil, !observation.answers.isEmpty, observation.answers.allSatisfy({ !$0.answered })
    else { return false }
    let gone = Set(observation.answers.filter(observation.isGone).map(\.broker))
    let lost = voters.count { gone.contains($0.id) }
    return gone.count == observation.answers.count || !voters.isEmpty && voters.count - lost <= voters.count / 2
  }

  private var alive: Set<Int32> { Set(brokers.values.filter(\.isAlive).map(\.view.id)) }

  private mutating func observeMap(_ observation: ClusterObservation, dead: Set<Int32>) {
    guard var metadata else { return }
    let living = Set(metadata.brokers.map(\.id)).subtracting(dead)
    metadata.topics = observation.metadata?.topics ?? map.topics
    let (offline, added) = (metadata.replicaHolders.subtracting(living), observation.added)
    guard metadata.topics != map.topics || offline != map.offlineBrokers || added != map.added || map.version == 0
    else { return }
    map = PartitionMap(
      version: map.version + 1, at: observation.at, topics: metadata.topics, offlineBrokers: offline, added: added)
  }

  /// Nil if the voters are unknown.
  func livingVoters(dead: Set<Int32>, at: Int64) -> (living: [Int32], total: Int)? {
    guard let quorum = quorumWithVoters else { return nil }
    let alive = alive
    let living = quorum.voters.filter { FailureTolerance.isAlive($0, of: quorum, alive: alive, dead: dead, at: at) }
    return (living.map(\.id), quorum.voters.count)
  }

  // MARK: - Controller

  private mutating func observeController(_ observation: ClusterObservation) {
    let at = observation.at
    if var seen = observation.quorum {
      seen.since = seen.id == controller.id ? controller.since ?? at : at
      controller = seen
      voters = seen.voters
      quorumSeenAt = at
      quorumSilentSince = nil
      return
    }
    quorumSilentSince = quorumSilentSince ?? at
    if let seenAt = quorumSeenAt, at - seenAt <= quorumPatience { return }
    let since = controller.since
    let before = controller.id
    controller = ControllerView()
    // Metadata names the real controller only without a quorum. With KRaft it names any broker.
    guard observation.quorumIsUnsupported, let id = observation.metadata?.namedController else { return }
    controller.id = id
    controller.since = id == before ? since : at
  }

  /// Without a majority of the voters there is no controller, whatever the last answer was. If voters are known to be
  /// dead, this is certain at once. Otherwise the quorum's silence shows it later.
  private mutating func forgetControllerOfLostMajority(_ observation: ClusterObservation, dead: Set<Int32>) {
    let lost = voters.count { dead.contains($0.id) }
    isMajorityLost = !voters.isEmpty && voters.count - lost <= voters.count / 2
    guard isMajorityLost && observation.metadata != nil || isDown(observation) else { return }
    controller = ControllerView()
  }

  /// The quorum. While it is silent, only its voters.
  private var quorumWithVoters: ControllerView? {
    if !controller.voters.isEmpty { return controller }
    guard !voters.isEmpty else { return nil }
    var view = ControllerView()
    view.voters = voters
    return view
  }

  // MARK: - Verdict

  private mutating func judge(_ model: inout ClusterModel, _ observation: ClusterObservation) {
    let memories = brokers.sorted { $0.key < $1.key }.map(\.value)
    let dead = Set(memories.filter(\.isDead).map(\.view.id))
    let facts = Judgement.Facts(
      at: observation.at, observation: observation, brokers: memories, totals: model.partitions,
      refusing: partitionHealth.refusing, awaitingLeader: partitionHealth.awaitingLeader, tolerance: model.tolerance,
      canary: model.canary, groups: model.groups, transactions: model.transactions ?? [], isLost: isLost(observation),
      isDown: isDown(observation),
      isStarting: metadata == nil && observation.processes?.isEmpty == false && sequence <= startRounds,
      quorumSilentFor: quorumSilentSince.map { observation.at - $0 }, quorumPatience: quorumPatience,
      isMajorityLost: isMajorityLost,
      voters: livingVoters(dead: dead, at: observation.at).map { (living: $0.living.count, total: $0.total) },
      limits: limits, platform: PlatformProblem.all(in: model, commands), racks: model.racks ?? [],
      controllers: model.controllers ?? [], moves: model.moves, lostReplicas: model.lostReplicas ?? [])
    let findings = Judgement.findings(facts)
    var word = Judgement.word(findings, facts)
    // Without metadata, the round cannot improve the verdict, so keep the old one.
    if observation.metadata == nil, word == .healthy || word == .degraded { word = verdict?.word ?? .unknown }
    let since = verdict?.word == word ? verdict?.since ?? observation.at : observation.at
    var held: [String: Int64] = [:]
    let reasons = Judgement.bySeverity(facts.platform.map(Judgement.Finding.init) + findings).map { finding in
      let key = "\(finding.code) \(finding.subject)"
      held[key] = reasonsSince[key] ?? observation.at
      return Verdict.Reason(
        code: finding.code, severity: finding.severity, text: finding.text, since: held[key] ?? observation.at)
    }
    reasonsSince = held
    model.verdict = Verdict(
      word: word, headline: Judgement.headline(word, findings, facts),
      sentence: Judgement.sentence(word, since: since, findings, facts), since: since, reasons: reasons)
    verdict = model.verdict
  }

  /// The byte rates of all living brokers. Unknown if one of them is unknown.
  private func fillBytes(_ model: inout ClusterModel) {
    let living = model.brokers.filter { brokers[$0.id]?.isAlive ?? false }
    func sum(_ value: (BrokerView) -> Double?) -> Double? {
      let known = living.compactMap(value)
      return known.isEmpty || known.count < living.count ? nil : known.reduce(0, +)
    }
    model.traffic.bytesInPerSecond = sum(\.bytesInPerSecond)
    model.traffic.bytesOutPerSecond = sum(\.bytesOutPerSecond)
  }

  var knownTopics: [TopicDescription] { metadata?.topics ?? [] }
  var knownMembers: [ClusterState.Broker] { metadata?.brokers ?? [] }
  var knownController: Int32? { controller.id }
  /// Nil if unknown.
  var knownVoters: [Int32]? { voters.isEmpty ? nil : voters.map(\.id) }
  /// Whether the quorum has no leader: it reports this, or too many voters are dead.
  var isElecting: Bool {
    quorumSilentSince == nil ? quorumSeenAt != nil && controller.id == nil : isMajorityLost
  }
}
