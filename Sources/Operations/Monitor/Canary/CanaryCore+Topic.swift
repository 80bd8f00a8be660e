import KafkaClient
import Primitives

/// Creates the canary's topic, pins it, adds partitions for new brokers, and restores preferred leaders.
extension CanaryCore {
  mutating func learn(_ metadata: ClusterState, at now: Instant, into effects: inout [Effect]) {
    let staying = metadata.brokers.filter { !leaving.contains($0.id) }
    // Without racks, the replicas are spread over the machines.
    racks = Dictionary(staying.map { ($0.id, $0.rack ?? $0.address.host) }) { first, _ in first }
    let turns = Dictionary(grouping: staying.map(\.id).sorted()) { racks[$0] }.values.flatMap { $0.enumerated() }
    let ids = turns.sorted { ($0.offset, racks[$0.element] ?? "") < ($1.offset, racks[$1.element] ?? "") }.map(\.element)
    if ids != brokers {
      brokers = ids
      brokersSince = now
    }
    let topic = metadata.topics.first { $0.name == settings.topic }
    if topic?.id != topicID { (topicID, pinAt) = (topic?.id, .zero) }
    guard let topic else {
      lanes = [:]
      if let via = administrator(at: now) {
        effects.append(.create(assignments: ids.map { assignment(preferring: $0, count: 3) }, via: via))
      }
      return
    }
    learnLanes(topic, at: now, into: &effects)
    if hasBalancer, now >= pinAt, !brokers.isEmpty {
      pinAt = now + Self.repairInterval
      effects.append(.pin(via: brokers[administrations % brokers.count]))
    }
    administer(topic, at: now, into: &effects)
  }

  private mutating func learnLanes(_ topic: TopicDescription, at now: Instant, into effects: inout [Effect]) {
    var known: Set<Int32> = []
    for partition in topic.partitions {
      // A broker's lane is the first partition that prefers this broker as its leader.
      guard let broker = partition.replicas.first, known.insert(broker).inserted else { continue }
      var lane =
        lanes[broker]
        ?? Lane(
          broker: broker, partition: partition.id, replicas: partition.replicas, leader: partition.leader,
          next: now + .milliseconds(interval * Int64(known.count - 1) / Int64(max(1, topic.partitions.count))))
      if lane.partition != partition.id {
        lane.partition = partition.id
        lane.round = nil
      }
      lane.replicas = partition.replicas
      lane.leader = partition.leader
      // If the asked broker does not answer and no longer leads, give up this request.
      if var round = lane.round, let attempt = round.attempt, partition.leader >= 0,
        attempt.target != partition.leader, now - round.began > .milliseconds(settings.patience)
      {
        effects.append(.abandon(attempt))
        round.attempt = nil
        round.tries = 0
        round.retryAt = now
        round.lastError = round.lastError ?? .noAnswer
        lane.round = round
      }
      lanes[broker] = lane
    }
    for id in lanes.keys.sorted() where !known.contains(id) { lanes[id] = nil }
  }

  private mutating func administer(_ topic: TopicDescription, at now: Instant, into effects: inout [Effect]) {
    if now >= reassignAt, case let better = betterReplicas(topic), !better.isEmpty {
      guard let via = administrator(at: now) else { return }
      reassignAt = now + Self.repairInterval
      return effects.append(.reassign(better, via: via))
    }
    let without = brokers.filter { lanes[$0] == nil }
    if !without.isEmpty {
      guard let via = administrator(at: now) else { return }
      // All partitions of a topic have the same number of replicas.
      let assignments = without.map { assignment(preferring: $0, count: topic.partitions.first?.replicas.count ?? 3) }
      effects.append(.grow(to: topic.partitions.count + without.count, assignments: assignments, via: via))
      return
    }
    let strayed = topic.partitions.filter { partition in
      guard let preferred = partition.replicas.first else { return false }
      return partition.leader != preferred && partition.inSync.contains(preferred) && brokers.contains(preferred)
        && lanes[preferred]?.partition == partition.id
    }
    guard !strayed.isEmpty, let via = administrator(at: now) else { return }
    effects.append(.electPreferred(partitions: strayed.map(\.id), via: via))
  }

  /// The broker that gets an administration request. Nil while the set of brokers changes, or if a request was sent a
  /// moment ago.
  private mutating func administrator(at now: Instant) -> Int32? {
    let settling = brokers.count < 3 ? Self.settlingOfFew : Self.settling
    guard !brokers.isEmpty, now - brokersSince >= settling else { return nil }
    if let last = administeredAt, now - last < Self.administrationInterval { return nil }
    administeredAt = now
    administrations += 1
    // Another broker each time, because the last one may not answer.
    return brokers[administrations % brokers.count]
  }

  /// Replicas for partitions that were made for fewer brokers or racks. The balancer leaves them alone, and they would
  /// tolerate fewer failures than the users' partitions. Empty while a replica is missing or has to move anyway.
  private func betterReplicas(_ topic: TopicDescription) -> [Int32: [Int32]] {
    func spread(_ replicas: [Int32]) -> Int { Set(replicas.compactMap { racks[$0] }).count }
    var better: [Int32: [Int32]] = [:]
    for partition in topic.partitions {
      let now = partition.replicas
      guard let first = now.first, partition.inSync.count == now.count, now.allSatisfy(brokers.contains) else { return [:] }
      let best = assignment(preferring: first, count: max(3, now.count))
      if best.count > now.count || spread(best) > spread(now) { better[partition.id] = best }
    }
    return better
  }

  /// The replicas of a partition that prefers one broker: this broker and the next ones, in other racks if possible.
  private func assignment(preferring broker: Int32, count: Int) -> [Int32] {
    let index = brokers.firstIndex(of: broker) ?? 0
    var (chosen, others) = ([broker], Array(brokers[(index + 1)...] + brokers[..<index]))
    while chosen.count < count, !others.isEmpty {
      let elsewhere = others.firstIndex { other in !chosen.contains { racks[$0] == racks[other] } }
      chosen.append(others.remove(at: elsewhere ?? 0))
    }
    return chosen
  }
}
