import KafkaClient

/// Remembers for each partition its leader and ISR when it was last fully replicated, and since when it is not.
///
/// Replicas on brokers that are known to be dead count neither as in sync nor as leaders, even if the controller has
/// not noticed yet (9 s with Kafka's defaults). Otherwise the numbers would be wrong during this time.
struct PartitionHealth: Sendable {
  /// If a leader has died but others can take over, the partition counts as offline only after this time. Clients retry
  /// for shorter outages by themselves. Milliseconds.
  static let electionPatience: Int64 = 3_000

  private struct Memory: Sendable {
    var leader: Int32
    var isr: [Int32]
    var trouble: TroubledPartition.Trouble?
    var since: Int64
    var leaderDeadSince: Int64?
  }

  private var memories: [String: [Int32: Memory]] = [:]
  private(set) var totals = PartitionTotals()
  private(set) var troubled: [TroubledPartition] = []
  /// Partitions that refuse acks=all writes, because they have had no living leader for too long or have too few living
  /// in-sync replicas. Nil if unknown.
  private(set) var refusing: Int?
  /// Partitions whose leader has just died, and which do not count as offline yet.
  private(set) var awaitingLeader = 0

  /// `min.insync.replicas` as Kafka applies it, never more than the number of replicas. Nil if unknown.
  static func needed(_ topic: TopicDescription, _ partition: TopicDescription.Partition) -> Int? {
    topic.minISR.map { max(1, min($0, partition.replicas.count)) }
  }

  /// Marks the present state as unknown. Old leaders and ISRs are kept.
  mutating func forget() {
    let total = totals.total
    totals = PartitionTotals()
    totals.total = total
    troubled = []
    refusing = nil
    awaitingLeader = 0
  }

  /// `canElect` is false if there is certainly no controller that could elect a new leader.
  mutating func observe(_ topics: [TopicDescription], dead: Set<Int32>, canElect: Bool = true, at: Int64) {
    var counts = (total: 0, offline: 0, under: 0, atMin: 0, behind: 0, moved: 0, refusing: 0)
    var isMinISRKnown = true
    awaitingLeader = 0
    var ailing: [TroubledPartition] = []
    var seen: [String: [Int32: Memory]] = [:]
    for topic in topics {
      let before = memories[topic.name] ?? [:]
      var after: [Int32: Memory] = [:]
      for partition in topic.partitions {
        let living = dead.isEmpty ? partition.inSync : partition.inSync.filter { !dead.contains($0) }
        let needed = Self.needed(topic, partition)
        let known = before[partition.id]
        var memory = known ?? Memory(leader: partition.leader, isr: living, trouble: nil, since: at)
        memory.leaderDeadSince = dead.contains(partition.leader) ? memory.leaderDeadSince ?? at : nil
        // Only living in-sync replicas can become leader. If there is none, waiting does not help.
        let patience = living.isEmpty || !canElect ? 0 : Self.electionPatience
        let isLeaderless = memory.leaderDeadSince.map { at - $0 >= patience } ?? (partition.leader < 0)
        if memory.leaderDeadSince != nil, !isLeaderless { awaitingLeader += 1 }
        counts.total += 1
        if isLeaderless { counts.offline += 1 }
        if needed == nil { isMinISRKnown = false }
        // If the minimum is unknown, it is at least one.
        let isUnder = living.count < needed ?? 1
        let isAtMin = living.count == needed
        if isUnder { counts.under += 1 }
        if isAtMin { counts.atMin += 1 }
        if living.count < partition.replicas.count { counts.behind += 1 }
        if partition.leader != partition.replicas.first { counts.moved += 1 }
        if isLeaderless || isUnder { counts.refusing += 1 }
        let trouble: TroubledPartition.Trouble? =
          isLeaderless
          ? .offline
          : isUnder
            ? .underMinISR : living.count == partition.replicas.count ? nil : isAtMin ? .atMinISR : .underReplicated
        if trouble == nil {
          memory.leader = partition.leader
          memory.isr = living
        }
        if trouble == nil || memory.trouble == nil { memory.since = at }
        memory.trouble = trouble
        after[partition.id] = memory
        guard let trouble else { continue }
        ailing.append(
          TroubledPartition(
            topic: topic.name, partition: partition.id, trouble: trouble, since: memory.since,
            leaderBefore: known.map { _ in memory.leader }, isrBefore: known.map { _ in memory.isr },
            leader: dead.contains(partition.leader) ? -1 : partition.leader, isr: living,
            replicas: partition.replicas))
      }
      seen[topic.name] = after
    }
    memories = seen
    totals.total = counts.total
    totals.offline = counts.offline
    // A known problem is always reported. But "no problem" is certain only if all values are known.
    totals.underMinISR = isMinISRKnown || counts.under > 0 ? counts.under : nil
    totals.atMinISR = isMinISRKnown || counts.atMin > 0 ? counts.atMin : nil
    totals.underReplicated = counts.behind
    totals.notPreferred = counts.moved
    refusing = isMinISRKnown || counts.refusing > 0 ? counts.refusing : nil
    troubled = Array(
      ailing.sorted { ($0.rank, $0.topicRank, $0.topic, $0.partition) < ($1.rank, $1.topicRank, $1.topic, $1.partition) }
        .prefix(ClusterModel.troubledPartitionsMax))
  }
}

extension TroubledPartition {
  fileprivate var rank: Int { Trouble.allCases.firstIndex(of: trouble) ?? 0 }
  /// Users' topics come before internal ones, which have many partitions.
  fileprivate var topicRank: Int { topic.hasPrefix("__") || topic.hasPrefix("streamsocial-") ? 1 : 0 }
}
