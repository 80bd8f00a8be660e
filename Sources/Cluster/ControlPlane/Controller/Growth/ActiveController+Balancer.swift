import Metadata
import Primitives
import Settings
import Wire

/// When the balancer plans, and how it carries its plan out. The brokers' reports wake it about once a second.
extension ActiveController {
  /// A broker receives two replicas at a time, or more if they are small.
  private static let (mostMoves, mostSmallMoves, smallBytes) = (2, 8, Int64(8 << 20))
  /// How long the balancer waits for a broker whose id is reserved, and for more brokers after the last one came.
  private static let (joinTimeout, settleDelay) = (TimeSpan.seconds(15), TimeSpan.seconds(2))
  /// A move is cancelled if its target is down or full for so long.
  private static let targetTimeout = TimeSpan.seconds(10)

  /// The settings for all brokers, and then those of this controller's file.
  private var sharedSettings: SettingSources {
    SettingSources(allBrokers: image.configs[.clusterDefault] ?? [:], file: configuration.balancerSettings)
  }

  var isBalancingOn: Bool { sharedSettings.flag(.streamsocialBalance) }
  private var checkInterval: TimeSpan { sharedSettings.span(.streamsocialBalanceIntervalMs) }
  var isDraining: Bool { image.standings.contains { $0.value == .draining } }

  /// How fast a broker may send or receive old records. Kafka's tool sets this for single brokers.
  func throttle(_ rate: Setting, of id: BrokerID) -> Int64 {
    let sources = SettingSources(
      broker: image.configs[.broker(id)] ?? [:], allBrokers: image.configs[.clusterDefault] ?? [:],
      file: configuration.balancerSettings)
    return max(1, Int64(sources.integer(rate)))
  }

  /// Brokers that have registered, and wait for their share.
  var newcomers: [BrokerID] { image.standings.filter { $0.value == .joining && isLive($0.key) }.keys.sorted() }

  // MARK: what wakes it

  mutating func startBalancer(at now: Instant, into effects: inout [ControllerEffect]) {
    balancer.minInSyncReplicas = configuration.minInSyncReplicas
    // The predecessor's series of moves may not be complete.
    balancer.checkAt = newcomers.isEmpty ? now + checkInterval : now
    if isDraining { balancer.dueAt = now }
    if quorum.isStored { allowVoterChanges(at: now, into: &effects) }
    // Brokers without a balancer, such as Apache Kafka, have replicas that their operators have placed.
    let isForeign = image.brokers.values.contains { broker in
      !broker.has(.quorum) || broker.features.contains { feature in !Feature.all.contains { $0.name == feature.name } }
    }
    let name = Setting.streamsocialBalance.name
    guard isForeign, !quorum.voters.isEmpty, image.configs[.clusterDefault]?[name] == nil else { return }
    append([MetadataImage.config(.clusterDefault, name, "false")], at: now, into: &effects)
  }

  /// The records for a node that registers for the first time.
  mutating func welcome(_ id: BrokerID, isBroker: Bool, at now: Instant) -> [MetadataRecord] {
    let isExpected = image.standings[id] == .joining
    guard isExpected || (isBroker && image.partitionCount > 0 && !quorum.voters.contains(id)) else { return [] }
    guard !quorum.voters.isEmpty, !image.isRetiring(id) else { return [] }
    let isOtherExpected = image.standings.contains {
      $0.value == .joining && $0.key != id && image.incarnation(of: $0.key) == nil
    }
    balancer.heldUntil = max(now + Self.settleDelay, isOtherExpected ? balancer.heldUntil : .zero)
    balancer.planAgain(at: now)
    return isExpected ? [] : [record(.joining, of: id)]
  }

  /// An operator has set one of the settings that concern the balancer.
  mutating func noteOrder(_ name: String, _ value: String?, at now: Instant) {
    let isNode = NodeSettings.node(named: name) != nil
    if isNode, value == NodeStanding.joining.rawValue || value == NodeSettings.readmitted {
      balancer.heldUntil = now + Self.joinTimeout
    } else if isNode || name.hasPrefix(Setting.streamsocialBalance.name) {
      balancer.planAgain(at: now)
    }
  }

  /// An operator has chosen brokers for replicas. This is left alone for a while, so that it can be pinned.
  mutating func noteManualPlacement(at now: Instant) {
    guard balancer.isIdle, balancer.checkAt < .distantFuture, newcomers.isEmpty else { return }
    balancer.checkAt = now + checkInterval
  }

  mutating func note(_ report: LoadReport, of broker: BrokerID, at now: Instant) {
    loads.note(report, of: broker, image, at: now)
    if now >= balancer.checkAt || balancer.progress != nil || !balancer.isIdle || isDraining
      || !image.reassigning.isEmpty
    {
      balancer.dueAt = min(balancer.dueAt, now + .milliseconds(100))
    }
  }

  /// A reassignment has begun, or has ended with `gained` new replicas. It may be an operator's.
  mutating func noteReassignment(of id: TopicIDPartition, gained: Int?, at now: Instant) {
    var progress = balancer.progress ?? (now, 0, 0)
    progress.moves += min(1, gained ?? 0)
    progress.bytes += loads.bytes(of: id) * Int64(gained ?? 0)
    balancer.progress = progress
    loads.copied[id] = nil
    if gained != nil, balancer.running.removeValue(forKey: id) != nil { balancer.dueAt = now }
  }

  // MARK: a piece of work

  var brokerThatIsDown: BrokerID? { image.sortedBrokers.first { !$0.isActive && !image.isRetiring($0.id) }?.id }

  /// Why nothing is evened out now. Nil if nothing is in the way.
  func obstacleToBalancing(at now: Instant) -> String? {
    if let brokerThatIsDown { return "broker \(brokerThatIsDown) is down" }
    for broker in image.sortedBrokers where !image.isRetiring(broker.id) && !loads.complete.contains(broker.id) {
      return "broker \(broker.id) has not reported its loads"
    }
    if image.reassigning.contains(where: { balancer.running[$0] == nil }) { return "other reassignments are under way" }
    return now < balancer.heldUntil ? "more brokers may be about to join" : nil
  }

  mutating func balance(at now: Instant, into effects: inout [ControllerEffect]) {
    balancer.dueAt = .distantFuture
    balancer.running = balancer.running.filter { image.reassigning.contains($0.key) }
    cancelHopelessMoves(at: now, into: &effects)
    let mayEvenOut = isBalancingOn && obstacleToBalancing(at: now) == nil
    if !mayEvenOut, balancer.waiting.contains(where: { !$0.isDrain }) { balancer.waiting.removeAll { !$0.isDrain } }
    if balancer.planning != nil {
      if balancer.continuePlanning(image, loads, at: now, random: &random) { planned(at: now, into: &effects) }
    } else if balancer.isIdle, mayEvenOut, now >= balancer.checkAt {
      balancer.beginPlanning(upTo: configuration.balancesLeaders ? .leaders : .replicas, image, loads)
    } else if balancer.waiting.isEmpty, hasDrainsToPlan,
      image.liveBrokers.allSatisfy({ loads.complete.contains($0.id) })
    {
      balancer.beginPlanning(upTo: .drains, image, loads)
    } else if !isBalancingOn, now >= balancer.checkAt {
      finishSeries(at: now, into: &effects)
    }
    beginMoves(mayEvenOut: mayEvenOut, at: now, into: &effects)
    finishRemovals(at: now, into: &effects)
    if balancer.planning != nil { balancer.dueAt = now }
    if isDraining { balancer.dueAt = min(balancer.dueAt, now + .milliseconds(250)) }
    if balancer.isIdle, image.reassigning.isEmpty, !hasReplicasToDrain, now < balancer.checkAt {
      balancer.progress = nil
    }
  }

  private var hasReplicasToDrain: Bool {
    image.standings.contains { $0.value == .draining && image.partitionsByBroker[$0.key] != nil }
  }

  /// Drains do not wait for other moves, which may take hours.
  private var hasDrainsToPlan: Bool {
    image.standings.contains { id, standing in
      standing == .draining && image.partitions(on: id).contains { !image.reassigning.contains($0) }
    }
  }

  /// After a plan with moves, `checkAt` stays in the past. So the result is checked as soon as they are complete.
  private mutating func planned(at now: Instant, into effects: inout [ControllerEffect]) {
    guard balancer.waiting.isEmpty else {
      balancer.progress = balancer.progress ?? (now, 0, 0)
      return
    }
    if balancer.evensOut { finishSeries(at: now, into: &effects) }
  }

  private mutating func finishSeries(at now: Instant, into effects: inout [ControllerEffect]) {
    balancer.checkAt = now + checkInterval
    append(newcomers.map { record(.active, of: $0) }, at: now, into: &effects)
  }

  private mutating func beginMoves(mayEvenOut: Bool, at now: Instant, into effects: inout [ControllerEffect]) {
    var incoming: [BrokerID: (moves: Int, bytes: Int64)] = [:]
    func count(_ move: Balancer.Move) {
      for id in move.added { incoming[id] = ((incoming[id]?.moves ?? 0) + 1, (incoming[id]?.bytes ?? 0) + move.bytes) }
    }
    for move in balancer.running.values { count(move) }
    var records: [MetadataRecord] = []
    for index in balancer.waiting.indices.suffix(500).reversed() where records.count < 50 {
      let move = balancer.waiting[index]
      let hasTurn = move.added.allSatisfy { id in
        let (moves, bytes) = incoming[id] ?? (0, 0)
        return moves < Self.mostMoves || (moves < Self.mostSmallMoves && bytes + move.bytes < Self.smallBytes)
      }
      guard hasTurn else { continue }
      balancer.waiting.remove(at: index)
      guard move.isDrain || mayEvenOut, let record = record(for: move) else { continue }
      records.append(record)
      count(move)
      if move.added.isEmpty { balancer.progress?.moves += 1 } else { balancer.running[move.id] = move }
    }
    append(records, at: now, into: &effects)
    if records.count == 50 || (balancer.running.isEmpty && !balancer.waiting.isEmpty) {
      balancer.dueAt = min(balancer.dueAt, now + .milliseconds(50))
    }
  }

  /// Nil if the plan is out of date for this partition.
  private func record(for move: Balancer.Move) -> MetadataRecord? {
    guard var builder = builder(move.id), let topic = image.topic(move.id.topic) else { return nil }
    let before = builder.before
    guard before.replicas == move.from, !before.isReassigning, before.hasLeader,
      move.added.allSatisfy({ image.isActive($0) && image.takesReplicas($0) }),
      move.isDrain || (before.isr.count == before.replicas.count && !Balancer.isPinned(topic.name, in: image))
    else { return nil }
    builder.adding = move.added
    if flaw("a move drops a replica") { builder.adding = [] }
    builder.removing = move.from.filter { !move.to.contains($0) }
    builder.replicas = move.to.filter { move.from.contains($0) || builder.adding.contains($0) } + builder.removing
    builder.election = move.added.isEmpty ? .preferred : .any
    return builder.build(mayLead: image.isActive)
  }

  /// Takes back moves to brokers that are leaving, and moves that wait in vain unless an operator has asked for them.
  private mutating func cancelHopelessMoves(at now: Instant, into effects: inout [ControllerEffect]) {
    // Moves for nodes that leave or join may be those of an earlier controller.
    let joining = isBalancingOn ? image.standings.filter { $0.value == .joining }.map(\.key) : []
    let hasOthers = isDraining || !joining.isEmpty
    var (records, failing): ([MetadataRecord], [TopicIDPartition: Instant]) = ([], [:])
    for id in hasOthers ? image.reassigning.sorted() : balancer.running.keys.sorted() {
      guard var builder = builder(id) else { continue }
      let before = builder.before
      let isOurs =
        balancer.running[id] != nil || before.replicas.contains(where: image.isRetiring)
        || before.addingReplicas.contains(where: joining.contains)
      let isFailing = before.addingReplicas.contains {
        !image.isActive($0) || loads.disks[$0]?.free ?? .max < loads.missing(of: id, on: $0)
      }
      if isOurs, isFailing { failing[id] = balancer.failingSince[id] ?? now }
      let isHopeless =
        before.addingReplicas.contains(where: image.isRetiring) || now >= (failing[id] ?? now) + Self.targetTimeout
      if flaw("hopeless moves stay") { continue }
      guard isHopeless, builder.cancelReassignment(), builder.keepsEnough(of: builder.replicas),
        let record = builder.build(mayLead: image.isActive)
      else { continue }
      records.append(record)
    }
    balancer.failingSince = failing
    append(records, at: now, into: &effects)
  }
}
