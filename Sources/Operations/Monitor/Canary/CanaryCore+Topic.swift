import KafkaClient
import Primitives

/// Creates the canary's topic, adds partitions for new brokers, and restores preferred leaders.
extension CanaryCore {
  mutating func learn(_ metadata: ClusterState, at now: Instant, into effects: inout [Effect]) {
    let ids = metadata.brokers.map(\.id).sorted()
    if ids != brokers {
      brokers = ids
      brokersSince = now
    }
    guard let topic = metadata.topics.first(where: { $0.name == settings.topic }) else {
      lanes = [:]
      if let via = administrator(at: now) {
        effects.append(.create(assignments: ids.indices.map { Self.assignment(ids, preferring: $0) }, via: via))
      }
      return
    }
    learnLanes(topic, at: now, into: &effects)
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
          next: now + .milliseconds(settings.interval * Int64(known.count - 1) / Int64(max(1, topic.partitions.count))))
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
    let without = brokers.indices.filter { lanes[brokers[$0]] == nil }
    if !without.isEmpty {
      guard let via = administrator(at: now) else { return }
      let assignments = without.map { Self.assignment(brokers, preferring: $0, like: topic) }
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

  /// The replicas of a partition that prefers one broker: this broker and the next ones.
  static func assignment(_ brokers: [Int32], preferring index: Int, like topic: TopicDescription? = nil) -> [Int32] {
    // All partitions of a topic have the same number of replicas.
    let count = min(brokers.count, topic?.partitions.first?.replicas.count ?? 3)
    return (0..<count).map { brokers[(index + $0) % brokers.count] }
  }
}
