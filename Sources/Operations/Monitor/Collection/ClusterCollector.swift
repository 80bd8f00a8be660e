import KafkaClient
import Redundancy
import TopicRules
import Wire

/// Collects everything that the model needs, once in each round. It asks one broker for metadata. Then it asks all
/// brokers in parallel for information that only they have: end offsets of partitions that they lead, and groups that
/// they coordinate. The broker that returned the metadata also forwards a question about the quorum. No question takes
/// longer than the patience. It uses only Kafka's protocol, and `/metrics` where available.
actor ClusterCollector {
  /// How long topic settings stay valid. Settings of new topics are requested at once. Milliseconds.
  static let settingsAge: Int64 = 30_000
  /// How often to ask for the sizes of all logs. Rounds.
  static let roundsBetweenSizes = 5
  /// How often to ask for start offsets, which seldom change. Rounds.
  static let roundsBetweenStarts = 10
  /// How often to look for transactions that hold readers back. Rounds.
  static let roundsBetweenTransactions = 5
  /// How many brokers to ask for the quorum if the first one did not return it.
  static let witnessesMax = 3
  /// Extra time for a round whose metadata was outdated. Milliseconds.
  static let secondShare: Int64 = 150
  /// If a broker does not return metadata within this time, the next one is asked as well. Milliseconds.
  static let metadataShare: Int64 = 150
  /// Larger metrics pages are read only every fifth round. Bytes.
  static let largePage = 128 << 10

  private let options: MonitorOptions
  private let strangers: [BrokerProbe]
  /// One for every broker that was ever seen and has not left.
  private var probes: [Int32: BrokerProbe] = [:]
  /// The broker that answered last. It is asked first.
  private var lastAnswering: BrokerProbe?
  /// The broker that returned this round's metadata. Nil if its id is unknown, because it was a bootstrap server.
  private var source: Int32?
  private var minISR: [String: Int] = [:]
  private var syncRules: [String: PowerView.SyncRule] = [:]
  private var retentionLimits: [String: [String]] = [:]
  private var storageReports: [Int32: StorageReport] = [:]
  private var minISRAskedAt: Int64 = 0
  private var round = 0
  private var largePages: Set<Int32> = []
  private var lastTopics: [TopicDescription] = []
  private var starts: [ClusterHealth.TopicPartition: Int64] = [:]
  private var isWhole = true
  /// The broker that returned the metadata may be cut off from the controller. So the next round also asks others for
  /// the quorum.
  private var isDoubtful = true
  /// Another round would find out more, because the last one found brokers that it could not ask, or because its
  /// metadata was outdated.
  private(set) var wantsAnother = false
  /// Delays for brokers that do not answer questions about their log directories.
  private var reluctance = Reluctance()
  /// Brokers whose metrics page is being read, perhaps since an earlier round.
  private var reading: Set<Int32> = []
  private let farewells: FarewellWatch
  private let platform: PlatformCollector
  private let controllers: ControllerCertificates
  private let transactions = TransactionWatch()
  private let shares = ShareWatch()
  private var uncommitted = UncommittedPartitions()
  private let unread = UnreadWatch()
  private let growth = GrowthWatch()
  private var replicationFactors: [String: Int] = [:]
  private var pace: Pace { Pace(brokers: probes.count) }
  /// Brokers that coordinated no group when they were last asked. No leader has changed since.
  private var withoutGroups: Set<Int32> = []
  /// Brokers whose metrics page failed. They do not wait for their turn.
  private var failingPages: Set<Int32> = []

  /// `onFarewell` is called when a broker hands over a partition, so that the change is shown at once.
  init(
    _ options: MonitorOptions, bootstrap: [ServerAddress], onFarewell: @escaping @Sendable () -> Void = {}
  ) {
    self.options = options
    farewells = FarewellWatch(onFarewell: onFarewell)
    platform = PlatformCollector(options)
    controllers = ControllerCertificates(options)
    strangers = bootstrap.map { BrokerProbe(id: -1, address: $0) }
  }

  /// One round. `now` returns milliseconds since 1970. With `confirms`, it requests the metadata once more at the end,
  /// because the broker may have reached the controller again only after its first answer. Otherwise the next round
  /// corrects this.
  func observe(now: @escaping @Sendable () -> Int64, confirms: Bool = false) async -> ClusterObservation {
    round += 1
    let began = ContinuousClock.now
    let deadline = began + .milliseconds(options.patience)
    let starvation = Starvation()
    var observation = ClusterObservation(at: now())
    observation.processes = await options.processes?()
    if options.ownsPorts?() == false {
      observation.answers = (observation.processes ?? []).map { process in
        .init(broker: process.broker, answered: false, reason: "another program has its port", wasRefused: true)
      }
      observation.wasStarved = starvation.end()
      return observation
    }
    let pages = Task { [processes = observation.processes] in await scrape(processes, by: deadline) }
    let certificates = Task { [controllers] in await controllers.look(by: deadline) }
    let users = Task { [platform] in await platform.observe(by: deadline) }
    wantsAnother = false
    if let metadata = await metadata(&observation, by: deadline) { await take(metadata, &observation) }
    let better = await askAll(&observation, since: began, isOnlyLook: confirms, by: deadline)
    let answering = observation.answers.filter(\.answered).map(\.broker)
    let forwarder = better ?? (answering.first { $0 == source } ?? answering.first).flatMap { probes[$0] }
    let extra = ContinuousClock.now + .milliseconds(Self.secondShare)
    if let forwarder, await growth.ask(after: observation, through: forwarder, by: max(deadline, extra)),
      case .success(let state) = await Self.askMetadata(forwarder, by: .now + .milliseconds(Self.secondShare))
    {
      wantsAnother = true
      await take(await metadata(state, by: forwarder, deadline: deadline, at: observation.at), &observation)
    }
    // A single look has no next round, so it also waits for a broker that is far away or busy.
    let share = Duration.milliseconds(confirms ? options.patience : Self.secondShare)
    if let better {
      wantsAnother = true
      await replaceMetadata(&observation, by: better, within: share)
    } else if confirms, let told = observation.metadata, let teller = source.flatMap({ probes[$0] }) {
      await replaceMetadata(&observation, by: teller, within: share)
      wantsAnother = wantsAnother || observation.metadata != told
    }
    let sharePositions = Task { [shares, observation] in
      // Apache Kafka can take over two seconds if its coordinator is not yet connected to the leaders.
      await shares.positions(in: observation, by: max(deadline, .now + (confirms ? share * 2 : share)))
    }
    observation = await MirrorWatch.complete(observation, probes: probes, by: max(deadline, .now + share))
    // The monitor asks again in its next round.
    if !confirms || !storageReports.isEmpty { observation.isLossUnknown = false }
    if observation.isLossUnknown { wantsAnother = true }
    observation.syncRules = syncRules
    observation.retentionLimits = retentionLimits
    let holders = observation.metadata?.replicaHolders
    observation.storage.merge(storageReports.filter { holders?.contains($0.key) != false }) { new, _ in new }
    storageReports = observation.storage
    observation = await transactions.complete(observation, isOnlyLook: confirms, by: deadline)
    observation.wasStarved = starvation.end()
    (observation.metrics, observation.metricsFailures) = await pages.value
    observation.platform = await users.value
    observation.controllerCertificates = await certificates.value
    if let voters = observation.quorum?.voters.map(\.id), !voters.isEmpty {
      await controllers.note(voters: Set(voters).subtracting(probes.keys))
    }
    let gone = observation.answers.filter { $0.wasRefused || $0.wasCutOff }.map(\.broker)
    observation.farewells = await farewells.take(gone: gone, by: deadline)
    observation = await growth.complete(observation)
    for id in observation.outsiders where probes.removeValue(forKey: id) === lastAnswering { lastAnswering = nil }
    if let metadata = observation.metadata { await farewells.update(metadata, observation.extents ?? []) }
    observation.note(await sharePositions.value)
    observation = uncommitted.complete(observation)
    observation = await unread.complete(observation, now: now, by: max(deadline, .now + share))
    observation.at = now()
    return observation
  }

  private func take(_ metadata: ClusterState, _ observation: inout ClusterObservation) async {
    await meet(metadata.brokers)
    await growth.note(metadata)
    if !withoutGroups.isEmpty, lastTopics != metadata.topics { withoutGroups = [] }
    lastTopics = metadata.topics
    observation.metadata = metadata
    let named = metadata.replicaHolders.union(probes.keys)
    isWhole = named.isSubset(of: metadata.brokers.map(\.id))
  }

  /// Replaces the metadata from the beginning of the round by that of `better`.
  private func replaceMetadata(
    _ observation: inout ClusterObservation, by better: BrokerProbe, within share: Duration
  ) async {
    lastAnswering = better
    observation.metadata = nil
    let deadline = ContinuousClock.now + share
    switch await Self.askMetadata(better, by: deadline) {
    case .success(let state):
      await take(await metadata(state, by: better, deadline: deadline, at: observation.at), &observation)
    case .failure(let error):
      wantsAnother = true
      observation.failures.append("\(await better.address) does not return metadata (\(error.brief))")
    }
  }

  /// Keeps a probe for every broker, and updates it if the broker's address changed.
  private func meet(_ brokers: [ClusterState.Broker]) async {
    for broker in brokers {
      if let probe = probes[broker.id] {
        await probe.move(to: broker.address)
      } else {
        probes[broker.id] = BrokerProbe(id: broker.id, address: broker.address)
      }
    }
  }

  // MARK: - The cluster as a whole

  /// Metadata from the first broker that answers. If one is silent for a moment, the next is asked too.
  private func metadata(
    _ observation: inout ClusterObservation, by deadline: ContinuousClock.Instant
  ) async -> ClusterState? {
    let known = probes.sorted { $0.key < $1.key }.map(\.value)
    let candidates = (lastAnswering.map { [$0] } ?? []) + (known + strangers).filter { $0 !== lastAnswering }
    let outcome = await FirstAnswer.of(candidates, headStart: .milliseconds(Self.metadataShare)) {
      probe async throws(BrokerError) -> (BrokerProbe, ClusterState) in
      // It is too late to ask anybody else.
      guard deadline - .now > .milliseconds(20) else { throw BrokerError.cancelled }
      return (probe, try await Self.askMetadata(probe, by: deadline).get())
    }
    switch outcome {
    case .success(let (probe, state)):
      // From the next round on, a bootstrap server has a probe with its broker id.
      lastAnswering = probe.id >= 0 ? probe : nil
      let address = await probe.address
      source = lastAnswering?.id ?? state.brokers.first { $0.address == address }?.id
      if source == nil { observation.entrance = "\(address)" }
      return await metadata(state, by: probe, deadline: deadline, at: observation.at)
    case .failure(let failures):
      (lastAnswering, source) = (nil, nil)
      var reasons: [String] = []
      for (probe, error) in zip(candidates, failures.errors) where error != .cancelled {
        reasons.append("\(await probe.address): \(error.brief)")
      }
      observation.failures.append("no broker answers (\(reasons.joined(separator: "; ")))")
      return nil
    }
  }

  private static func askMetadata(
    _ probe: BrokerProbe, by deadline: ContinuousClock.Instant
  ) async -> Result<ClusterState, BrokerError> {
    let answer = await probe.bounded(by: deadline) { probe -> Result<ClusterState, BrokerError> in
      do throws(BrokerError) {
        return .success(
          try await probe.ask(within: BrokerProbe.left(until: deadline)) {
            connection, left async throws(BrokerError) in try await connection.clusterState(timeout: left)
          })
      } catch {
        return .failure(error)
      }
    }
    if let answer { return answer }
    return .failure(.timedOut(address: "\(await probe.address)"))
  }

  private func metadata(
    _ state: ClusterState, by probe: BrokerProbe, deadline: ContinuousClock.Instant, at: Int64
  ) async -> ClusterState {
    await learnSettings(state.topics.map(\.name), from: probe, deadline: deadline, at: at)
    var state = state
    for index in state.topics.indices { state.topics[index].minISR = minISR[state.topics[index].name] }
    return state
  }

  private func learnSettings(
    _ names: [String], from probe: BrokerProbe, deadline: ContinuousClock.Instant, at: Int64
  ) async {
    let isOld = at - minISRAskedAt > Self.settingsAge
    let wanted = isOld ? names : names.filter { minISR[$0] == nil || retentionLimits[$0] != nil }
    guard !wanted.isEmpty else { return }
    let unclean = "unclean.leader.election.enable"
    let keys = ["min.insync.replicas", "flush.messages", unclean] + PermanentTopic.retention.map(\.name)
    let request = DescribeConfigsRequest(topics: wanted, keys: keys)
    let answer = await probe.bounded(by: deadline) { probe in
      try? await probe.send(request, timeout: BrokerProbe.left(until: deadline))
    }
    guard let response = answer ?? nil else { return }
    if isOld {
      minISRAskedAt = at
      let present = Set(names)
      minISR = minISR.filter { present.contains($0.key) }
      syncRules = syncRules.filter { present.contains($0.key) }
    }
    for result in response.results where result.errorCode == 0 {
      if let flush = result.configs.first(where: { $0.name == "flush.messages" }) {
        syncRules[result.resourceName] = .init(
          syncs: flush.value == "1", isOwn: flush.configSource == 1,
          allowsUncleanElection: result.configs.contains { $0.name == unclean && $0.value == "true" })
      }
      if PermanentTopic.hasName(result.resourceName) {
        let limits = result.configs.filter { PermanentTopic.isLimit($0.name, $0.value ?? "-1") }
        retentionLimits[result.resourceName] = limits.isEmpty ? nil : limits.map { "\($0.name)=\($0.value ?? "")" }
      }
      guard let value = result.configs.first(where: { $0.name == "min.insync.replicas" })?.value else { continue }
      minISR[result.resourceName] = Int(value)
    }
  }

  // MARK: - Broker by broker

  /// Returns a broker with newer metadata than the observation has, if there is one. The first broker's metadata may be
  /// outdated if it does not reach the controller, or if the controller has not heard from it for long.
  private func askAll(
    _ observation: inout ClusterObservation, since began: ContinuousClock.Instant, isOnlyLook: Bool,
    by deadline: ContinuousClock.Instant
  ) async -> BrokerProbe? {
    let witnesses = isDoubtful || source == nil ? witnesses() : [source ?? -1]
    let questions = questions(through: observation.metadata == nil ? [] : witnesses, isOnlyLook: isOnlyLook)
    var replies: [BrokerProbe.Reply] = []
    await withTaskGroup(of: BrokerProbe.Reply.self) { group in
      for (id, question) in questions {
        guard let probe = probes[id] else { continue }
        group.addTask {
          if let reply = await probe.bounded(by: deadline, { await $0.ask(question, by: deadline) }) { return reply }
          let spoke = await probe.answeredAt.map { $0 >= began } ?? false
          return spoke ? .unfinished(probe.id) : .silent(probe.id)
        }
      }
      for await reply in group { replies.append(reply) }
    }
    replies.sort { $0.answer.broker < $1.answer.broker }
    for (index, reply) in replies.enumerated() where reply.answer.answered {
      let id = reply.answer.broker
      if questions[id]?.wantsGroups == false { replies[index].groups = [] }
      if replies[index].groups?.isEmpty == true { withoutGroups.insert(id) } else { withoutGroups.remove(id) }
    }
    observation.answers = replies.map(\.answer)
    observation.failures += replies.flatMap(\.failures)
    let epoch = replies.compactMap(\.quorum?.leaderEpoch).max()
    let reaching = replies.filter { $0.quorum != nil && $0.quorum?.leaderEpoch == epoch }
    observation.quorum = reaching.first?.quorum
    if reaching.isEmpty, let failure = replies.compactMap(\.quorumFailure).first {
      observation.failures.append(failure)
    }
    observation.quorumIsUnsupported = replies.contains(where: \.quorumIsUnsupported)
    observation.quorumIsDenied = replies.contains(where: \.quorumIsDenied)
    let fenced = (reaching + replies).compactMap(\.fenced).first
    observation.fencedBrokers = fenced?.map(\.id)
    if let fenced, fenced.contains(where: { probes[$0.id] == nil }) {
      await meet(fenced)
      wantsAnother = true
    }
    replicationFactors = replies.compactMap(\.replicationFactors).first ?? replicationFactors
    observation.replicationFactors = replicationFactors
    observation.logDirectories = replies.compactMap(\.logDirectories)
    for reply in replies where reply.keepsLogDirectories || reply.logDirectories != nil {
      reluctance.note(reply.answer.broker, hasAnswered: !reply.keepsLogDirectories, round: round)
    }
    let answered = replies.filter(\.answer.answered)
    if !answered.isEmpty {
      var extents = answered.compactMap(\.extents).flatMap { $0 }
      for index in extents.indices {
        let key = ClusterHealth.TopicPartition(topic: extents[index].topic, partition: extents[index].partition)
        if let start = extents[index].start { starts[key] = start } else { extents[index].start = starts[key] }
      }
      observation.extents = extents
      // Forget deleted topics, when there may be many.
      if starts.count > 2 * extents.count + 100 {
        let present = Set(lastTopics.map(\.name))
        starts = starts.filter { present.contains($0.key.topic) }
      }
    }
    let groups = replies.compactMap(\.groups)
    if !groups.isEmpty { observation.groups = Self.distinct(groups.flatMap { $0 }) }
    observation.groupsAreComplete = knowsCoordinators(
      observation.metadata, Set(replies.filter { $0.groups != nil }.map(\.answer.broker)))
    if source == nil, observation.metadata != nil { wantsAnother = true }
    let current = reaching.map(\.answer.broker).filter { observation.quorum?.isCurrent($0) ?? true }
    let believed = current.isEmpty ? reaching.map(\.answer.broker) : current
    isDoubtful = source.map { !believed.contains($0) } ?? true
    guard let source, let witness = believed.first, !believed.contains(source) else { return nil }
    return probes[witness]
  }

  /// The broker that returned the metadata, and a few more, because the first one may be cut off from the controller
  /// without knowing it.
  private func witnesses() -> Set<Int32> {
    let others = probes.keys.filter { $0 != source }.sorted()
    let start = others.firstIndex { $0 > source ?? -1 } ?? 0
    let ordered = (source.map { [$0] } ?? []) + others[start...] + others[..<start]
    return Set(ordered.prefix(Self.witnessesMax))
  }

  private func questions(through witnesses: Set<Int32>, isOnlyLook: Bool) -> [Int32: BrokerProbe.Question] {
    var led: [Int32: [(topic: String, partitions: [Int32])]] = [:]
    for topic in lastTopics {
      var byLeader: [Int32: [Int32]] = [:]
      for partition in topic.partitions { byLeader[partition.leader, default: []].append(partition.id) }
      for (leader, partitions) in byLeader { led[leader, default: []].append((topic.name, partitions)) }
    }
    // Ask for start offsets if they are unknown, and sometimes for all of them.
    let wantsStarts = round % Self.roundsBetweenStarts == 1 || starts.isEmpty
    return Dictionary(
      uniqueKeysWithValues: probes.keys.map { id in
        var question = BrokerProbe.Question()
        question.wantsStarts = wantsStarts
        question.wantsStableOffsets = isOnlyLook || round % Self.roundsBetweenTransactions == 2
        let isTurn = isOnlyLook || pace.isTurn(of: id, in: round)
        question.wantsGroups = isTurn || !withoutGroups.contains(id)
        if isTurn, reluctance.asks(id, round: round) {
          question.logDirectories = pace.stride > 1 || round % Self.roundsBetweenSizes == 1 ? .stateAndSizes : .state
        }
        question.wantsQuorum = witnesses.contains(id)
        question.wantsReplicationFactors = question.wantsQuorum && round % Self.roundsBetweenStarts == 1
        question.wantsFenced = question.wantsQuorum && !isWhole
        question.led = led[id] ?? []
        return (id, question)
      })
  }

  /// Whether every broker that may coordinate a group has returned its groups.
  private func knowsCoordinators(_ metadata: ClusterState?, _ told: Set<Int32>) -> Bool {
    guard let metadata, told.isSuperset(of: metadata.brokers.map(\.id)) else { return false }
    let offsets = metadata.topics.first { $0.name == "__consumer_offsets" }?.partitions ?? []
    return offsets.allSatisfy { $0.leader >= 0 }
  }

  /// Two coordinators may return the same group while it moves. The one that knows its members is right.
  private static func distinct(_ groups: [ClusterObservation.Group]) -> [ClusterObservation.Group] {
    var best: [String: ClusterObservation.Group] = [:]
    for group in groups where best[group.name].map({ $0.members ?? -1 < group.members ?? -1 }) ?? true {
      best[group.name] = group
    }
    return best.sorted { $0.key < $1.key }.map(\.value)
  }

  // MARK: - Metrics

  private func scrape(
    _ processes: [ClusterObservation.Process]?, by deadline: ContinuousClock.Instant
  ) async -> ([ClusterObservation.BrokerMetrics], [Int32: String]) {
    var urls = options.metricsURLs
    for process in processes ?? [] { urls[process.broker] = process.state == "running" ? process.metricsURL : nil }
    // A URL may belong to a broker that has left, or has not joined yet.
    if !probes.isEmpty { urls = urls.filter { id, _ in probes[id] != nil || processes?.contains { $0.broker == id } == true } }
    urls = urls.filter { id, _ in pace.isTurn(of: id, in: round) || failingPages.contains(id) }
    let isQuiet = round % 5 != 0 && pace.stride == 1
    let scrapes = urls.sorted { $0.key < $1.key }.compactMap { MetricsScrape(broker: $0.key, url: $0.value) }
    var found: [ClusterObservation.BrokerMetrics] = []
    var failures: [Int32: String] = [:]
    await withTaskGroup(of: (Int32, Result<(ClusterObservation.BrokerMetrics, bytes: Int), MetricsScrape.Failure>).self)
    { group in
      for scrape in scrapes where !(isQuiet && largePages.contains(scrape.broker)) {
        let isFree = reading.insert(scrape.broker).inserted
        group.addTask { [self] in
          let late = MetricsScrape.Failure(reason: "no answer in time")
          guard isFree else { return (scrape.broker, .failure(late)) }
          let page = await race(until: deadline) {
            let page = await scrape.page(by: deadline)
            await self.finished(scrape)
            return page
          }
          return (scrape.broker, page ?? .failure(late))
        }
      }
      for await (broker, result) in group {
        switch result {
        case .success(let (metrics, bytes)):
          found.append(metrics)
          if bytes > Self.largePage { largePages.insert(broker) } else { largePages.remove(broker) }
        case .failure(let error): failures[broker] = error.reason
        }
      }
    }
    failingPages = Set(failures.keys)
    return (found.sorted { $0.broker < $1.broker }, failures)
  }

  private func finished(_ scrape: MetricsScrape) { reading.remove(scrape.broker) }
}

extension ControllerView {
  /// A quorum follower catches up at least twice a second. If this took longer, the broker was cut off or is too busy.
  /// Milliseconds.
  private static let metadataAgeMax: Int64 = 1_500

  /// Whether a broker's metadata is current, as far as the quorum leader knows.
  func isCurrent(_ broker: Int32) -> Bool {
    let members = voters + observers
    // Before Kafka 3.3 the leader does not report this.
    guard let now = members.first(where: { $0.id == id })?.lastCaughtUpAt else { return true }
    guard let caughtUp = members.first(where: { $0.id == broker })?.lastCaughtUpAt else { return false }
    return now - caughtUp <= Self.metadataAgeMax
  }
}
