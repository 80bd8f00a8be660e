import Metadata
import Primitives
import Wire

/// The state of a broker's session. Only in memory: a new controller starts all sessions again.
struct BrokerSession: Sendable {
  var lastContact: Instant
  var metadataOffset: Offset = .none
  /// The offset that all other brokers must have applied before this one may end. Nil if it is not shutting down.
  var shutdownOffset: Offset?
}

/// Who waits for the response to a request.
struct Caller: Sendable {
  var token = ControllerRequestToken(0)
  var version: Int16 = 0
  /// The client whose quota applies.
  var client: RequestClient?
  /// Whether it knows THROTTLING_QUOTA_EXCEEDED.
  var knowsQuotas = false
  /// Until then, the response may wait for all brokers to learn of the change. Nil for a broker's own request.
  var patientUntil: Instant?
  /// Nil unless it is a mirror's steward.
  var round: StewardRound?
}

/// The state of `ControllerState` while it is active. Each epoch starts with a new one.
public struct ActiveController: Sendable {
  struct Pending: Sendable {
    var token: ControllerRequestToken
    var response: any ResponseMessage
    /// The response is sent once everything below this offset is committed.
    var after: Offset
    /// Then it waits until all brokers have applied everything below `end`, or until the deadline.
    var spreading: (end: Offset, deadline: Instant)?
  }

  let configuration: ControllerConfiguration
  let epoch: LeaderEpoch
  var image: MetadataImage
  /// The offset of the next record.
  var nextOffset: Offset
  var committed: Offset
  var sessions: [BrokerID: BrokerSession] = [:]
  /// The brokers that have asked to be fenced while they ran. This outlives a session, which a hung disk may end too.
  var hungDisks: Set<BrokerID> = []
  var restarts: [BrokerID: BrokerRestart] = [:]
  /// The brokers that have sent this controller a heartbeat.
  var heardBrokers: Set<BrokerID> = []
  /// The voters that got a new disk or an older copy before this controller heard from them.
  var replacedBeforeTerm: Set<BrokerID> = []
  /// In ascending order of `after`.
  var pending: [Pending] = []
  var held = HeldResponses()
  var lastAppend: Instant
  /// When to give leaderships back to preferred replicas. Nil if there is nothing to do.
  var rebalanceAt: Instant?
  /// Partitions whose preferred replica is in the ISR but does not lead.
  var imbalanced: Set<TopicIDPartition> = []
  /// Changes that are too large for one turn, the oldest first.
  var backlogs: [PartitionBacklog] = []
  /// Partitions that clients write to. They are handled first.
  var busy: [TopicIDPartition] = []
  /// The comparisons of logs of partitions without ISR and ELR, and the earliest deadline of a last known leader.
  var comparisons: [TopicIDPartition: LogComparison] = [:]
  var comparisonsDue = Instant.distantFuture
  var startupGrace: StartupGrace?
  /// The operator's request that is not finished yet.
  var unfinished: (any UnfinishedRequest)?
  /// Operators' requests that came after it. They keep their order.
  var delayed: [(request: any ControllerRequest, caller: Caller)] = []
  /// Who waits for the response to the current request.
  var caller = Caller()
  /// What the current request has written so far.
  var written = (records: 0, bytes: 0)
  /// Places replicas for the current request. Nil until one is placed.
  var placer: ReplicaPlacer?
  /// Whether a request has chosen the brokers of new partitions since the last records.
  var isPlacedManually = false
  var quorum = QuorumView()
  var loads = ClusterLoads()
  var balancer = Balancer()
  var mutations: MutationQuotas
  var mirrorFence: MirrorFence
  /// Lower ids may belong to another history of the cluster.
  var lowestProducerID: Int64 = 0
  var random: RandomSource

  init(
    configuration: ControllerConfiguration, epoch: LeaderEpoch, image: MetadataImage, nextOffset: Offset,
    at now: Instant
  ) {
    self.configuration = configuration
    self.epoch = epoch
    self.image = image
    self.nextOffset = nextOffset
    committed = nextOffset
    lastAppend = now
    mutations = MutationQuotas(burst: configuration.mutationBurst)
    mirrorFence = MirrorFence(epoch: epoch, firstOffset: nextOffset)
    random = RandomSource(seed: configuration.seed, number: epoch.rawValue).stream("controller.\(nextOffset)")
  }

  var elrEnabled: Bool { image.level(of: .eligibleLeaders) > 0 }

  mutating func start(unreachable: [BrokerID], at now: Instant, into effects: inout [ControllerEffect]) {
    let earlierEnd = image.offset + 1
    beginStartupGrace(at: now)
    replacedBeforeTerm = Set(image.sortedBrokers.filter(\.hasReplacedDisk).map(\.id))
    if image.features.isEmpty {
      append(configuration.bootstrapFeatures.map { .featureLevel($0.name, $0.level) }, at: now, into: &effects)
    }
    lowestProducerID = firstSafeProducerID(after: earlierEnd)
    beginTerm(after: earlierEnd, at: now, into: &effects)
    for broker in image.sortedBrokers where !broker.fenced {
      sessions[broker.id] = BrokerSession(lastContact: now)
    }
    markLeaving(unreachable, at: now, into: &effects)
    for id in unreachable.sorted() { brokerUnreachable(id, epoch: nil, at: now, into: &effects) }
    // The previous controller may have written only the first batches of a large change.
    for broker in image.sortedBrokers {
      if broker.fenced {
        if !isLeaving(broker.id) { takeOut(broker.id, at: now, into: &effects) }
      } else {
        takeIn(broker.id, at: now, into: &effects)
      }
    }
    for topic in image.topics.values {
      for (index, partition) in topic.partitions.enumerated() {
        noteBalance(TopicIDPartition(topic.id, PartitionID(Int32(truncatingIfNeeded: index))), partition, at: now)
      }
    }
    startBalancer(at: now, into: &effects)
  }

  // MARK: records and responses

  /// Appends records and applies them to the working image. They form one atomic batch, or several if there are too
  /// many.
  mutating func append(_ records: [MetadataRecord], at now: Instant, into effects: inout [ControllerEffect]) {
    if isPlacedManually { noteManualPlacement(at: now) }
    isPlacedManually = false
    var start = 0
    while start < records.count {
      var end = start
      var bytes = 0
      while end < records.count, end - start < max(1, configuration.maxRecordsPerBatch) {
        bytes += records[end].sizeLimit
        if end > start, bytes > configuration.maxBytesPerBatch { break }
        end += 1
      }
      let batch = Array(records[start..<end])
      var removed: Set<TopicID> = []
      effects.append(.append(epoch: epoch, firstOffset: nextOffset, records: batch))
      for record in batch {
        var added: [BrokerID] = []
        if case .partitionChange(let change) = record, change.addingReplicas != nil {
          added = image.partition(TopicIDPartition(change.topicId, PartitionID(change.partitionId)))?.addingReplicas ?? []
        }
        do throws(MetadataError) { try image.apply(record, at: nextOffset) } catch {
          invariant(false, "cannot apply own record \(record): \(error)")
        }
        mirrorFence.note(record, at: nextOffset, of: caller.round)
        nextOffset = nextOffset + 1
        if case .removeTopic(let removal) = record { removed.insert(removal.topicId) }
        if case .partitionChange(let change) = record {
          let id = TopicIDPartition(change.topicId, PartitionID(change.partitionId))
          guard let partition = image.partition(id) else { continue }
          noteBalance(id, partition, at: now)
          if change.addingReplicas != nil {
            let gained = added.count(where: partition.replicas.contains)
            noteReassignment(of: id, gained: partition.isReassigning ? nil : gained, at: now)
          }
          if !comparisons.isEmpty, !partition.isLastResort { comparisons[id] = nil }
        }
      }
      if !removed.isEmpty { loads.forget(removed) }
      if !removed.isEmpty, !comparisons.isEmpty {
        comparisons = comparisons.filter { !removed.contains($0.key.topic) }
      }
      start += batch.count
      lastAppend = now
    }
  }

  /// Why the request may not write these records in addition to those before. Nil if it may; then they are counted.
  mutating func refusal(of records: [MetadataRecord]) -> Refusal? {
    let count = written.records + records.count
    let bytes = records.reduce(written.bytes) { $0 + $1.sizeLimit }
    guard count <= configuration.maxRecordsPerBatch, bytes <= configuration.maxBytesPerBatch else {
      return Self.tooLarge
    }
    if let problem = excess(with: records) { return Refusal(code: .policyViolation, message: problem) }
    let partitions = records.count { if case .partition = $0 { true } else { false } }
    if partitions > 0, !mutations.allow(partitions) { return Self.quotaExceeded }
    written = (count, bytes)
    return nil
  }

  /// Limits the size of the metadata. Every node keeps it in memory and reads all of it at its start. Without a limit,
  /// any client could make it so large that the cluster cannot start.
  private func excess(with records: [MetadataRecord]) -> String? {
    var partitions = 0
    var settings = 0
    var rights = 0
    for record in records {
      switch record {
      case .partition: partitions += 1
      case .config(let config) where config.value != nil: settings += record.sizeLimit
      case .accessControlEntry, .userScramCredential: rights += record.sizeLimit
      case .clientQuota(let quota) where !quota.remove: rights += record.sizeLimit
      default: break
      }
    }
    if partitions > 0, image.partitionCount + partitions > configuration.maxPartitions {
      return "The cluster has \(image.partitionCount) partitions; streamsocial.max.partitions allows "
        + "\(configuration.maxPartitions)."
    }
    if settings > 0, image.settingBytes + settings > Self.maxSettingBytes {
      return "All settings together would take more than \(Self.maxSettingBytes >> 20) MiB; remove some first."
    }
    if rights > 0, image.security.size + rights > Self.maxRightsBytes {
      return "All access control entries, users and quotas together would take more than "
        + "\(Self.maxRightsBytes >> 20) MiB; remove some first."
    }
    return nil
  }

  private static let quotaExceeded = Refusal(
    code: .throttlingQuotaExceeded, message: "The throttling quota has been exceeded.")
  private static let maxSettingBytes = 64 << 20
  private static let maxRightsBytes = 32 << 20

  mutating func commit(upTo end: Offset, into effects: inout [ControllerEffect]) {
    guard end > committed else { return }
    committed = end
    let ready = pending.prefix { $0.after <= end }
    pending.removeFirst(ready.count)
    for answer in ready { send(answer, into: &effects) }
  }

  private mutating func send(_ answer: Pending, into effects: inout [ControllerEffect]) {
    guard let (end, deadline) = answer.spreading else { return effects.append(.reply(answer.token, answer.response)) }
    held.hold(answer.response, to: answer.token, after: end, until: deadline)
  }

  mutating func failPending(into effects: inout [ControllerEffect]) {
    // These changes are committed. Their clients must not repeat them.
    held.release(applied: nextOffset, at: .distantFuture, into: &effects)
    for answer in pending { effects.append(.notController(answer.token)) }
    if let unfinished { effects.append(.notController(unfinished.caller.token)) }
    for request in delayed { effects.append(.notController(request.caller.token)) }
    pending = []
    unfinished = nil
    delayed = []
  }

  // MARK: timers

  private var noOpDue: Instant {
    lastAppend + (quorum.awaitsRecord ? min(configuration.maxIdleInterval, .milliseconds(500)) : configuration.maxIdleInterval)
  }

  var nextDeadline: Instant {
    if hasBacklogDue || hasOpenRequests { return .zero }
    var deadline = min(noOpDue, comparisonsDue, held.nextDeadline, balancer.dueAt)
    if let startupGrace { deadline = min(deadline, startupGrace.deadline) }
    if let rebalanceAt { deadline = min(deadline, rebalanceAt) }
    for session in sessions.values { deadline = min(deadline, session.lastContact + configuration.sessionTimeout) }
    return deadline
  }

  mutating func timer(at now: Instant, into effects: inout [ControllerEffect]) {
    let expired = sessions.filter { now >= $0.value.lastContact + configuration.sessionTimeout }.keys.sorted()
    markLeaving(expired, at: now, into: &effects)
    for id in expired {
      sessions[id] = nil
      fence(id, at: now, into: &effects)
    }
    if hasBacklogDue {
      workOffBacklog(at: now, into: &effects)
    } else {
      continueRequests(at: now, into: &effects)
    }
    endComparisons(at: now, into: &effects)
    endStartupGrace(at: now, into: &effects)
    if let due = rebalanceAt, now >= due { rebalance(at: now, into: &effects) }
    if now >= balancer.dueAt, !hasBacklogDue { balance(at: now, into: &effects) }
    if now >= noOpDue { append([.noOp(NoOpRecord())], at: now, into: &effects) }
  }

  // MARK: requests

  /// Whether operators' requests wait for the next turn.
  private var hasOpenRequests: Bool { unfinished != nil || !delayed.isEmpty }

  private mutating func continueRequests(at now: Instant, into effects: inout [ControllerEffect]) {
    if unfinished != nil {
      goOnWithRequest(at: now, into: &effects)
    } else if !delayed.isEmpty {
      let next = delayed.removeFirst()
      decide(next.request, for: next.caller, at: now, into: &effects)
    }
  }

  /// Prepares for a request, or for a later part of it.
  mutating func begin(for caller: Caller, at now: Instant) {
    self.caller = caller
    written = (0, 0)
    placer = nil
    mutations.begin(caller.client, by: image.security.quotas, refuses: caller.knowsQuotas, at: now)
  }

  /// Handles a request, now or after earlier ones that need more turns.
  mutating func handle(
    _ request: any ControllerRequest, version: Int16, from client: RequestClient?, token: ControllerRequestToken,
    at now: Instant, into effects: inout [ControllerEffect]
  ) {
    let knowsQuotas = version >= type(of: request).firstVersionWithQuotaError
    var caller = Caller(token: token, version: version, client: client, knowsQuotas: knowsQuotas)
    if request.sender == nil {
      // The response must arrive before the broker that forwarded the request gives up.
      caller.patientUntil = now + min(configuration.spreadingPatience, request.patience / 2)
      caller.round = (request as? any StewardRequest)?.round
    }
    if request.sender == nil, hasOpenRequests {
      delayed.append((request, caller))
    } else {
      decide(request, for: caller, at: now, into: &effects)
    }
  }

  private mutating func decide(
    _ request: any ControllerRequest, for caller: Caller, at now: Instant, into effects: inout [ControllerEffect]
  ) {
    begin(for: caller, at: now)
    let before = nextOffset
    let response: any ResponseMessage =
      request.itemCount > configuration.maxRecordsPerBatch
      ? request.refusedForItsSize()
      : answerAtMirrorFence(request, at: now, into: &effects)
        ?? request.answer(by: &self, version: caller.version, at: now, into: &effects)
    if request.sender == nil, nextOffset > before { held.lastChange = nextOffset }
    // The turn that finishes the request sends the response. A registration may have begun another one meanwhile.
    if unfinished?.caller.token == caller.token { return }
    // An urgent request that wrote nothing must not wait for other requests' records.
    let isUrgent = type(of: request).isUrgent && nextOffset == before
    respond(response, to: caller, throttled: mutations.wait, atOnce: isUrgent, into: &effects)
  }

  /// Sends the response, `atOnce` or when everything appended so far is committed. `wait`: how many milliseconds the
  /// client has to wait because of a quota.
  mutating func respond(
    _ response: any ResponseMessage, to caller: Caller, throttled wait: Int64, atOnce: Bool = false,
    into effects: inout [ControllerEffect]
  ) {
    var response = response
    if wait > 0, var throttled = response as? any ThrottledResponse {
      throttled.throttleTimeMs = Int32(clamping: wait)
      response = throttled
    }
    let spreading = caller.patientUntil.map { (held.lastChange, $0) }
    let answer = Pending(token: caller.token, response: response, after: nextOffset, spreading: spreading)
    if atOnce || nextOffset <= committed { send(answer, into: &effects) } else { pending.append(answer) }
  }
}
