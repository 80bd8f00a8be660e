import KafkaClient

extension FailureTolerance {
  /// How many more brokers can fail, in the worst case, before acks=all writes to a partition are refused or no
  /// controller can be elected.
  ///
  /// A failed broker removes at most one in-sync replica from each partition and one voter from the quorum. So the
  /// answer is the smallest reserve of all. In-sync replicas on dead brokers do not count, even if the controller has
  /// not noticed yet. Partitions that never tolerate a failure because of their configuration (for example replication
  /// factor 1) are mentioned but not counted. Otherwise the answer would always be zero.
  ///
  /// - Parameters:
  ///   - topics: nil if the partitions' state is unknown. If a partition's `min.insync.replicas` is unknown, the answer is
  ///     unknown, unless it is certain that the next failure stops writes.
  ///   - quorum: nil if the voters are unknown. Then the answer is unknown, unless `needsQuorum` is false (a cluster
  ///     without a quorum) or the next failure stops writes anyway.
  ///   - refusing: the number of partitions that refuse acks=all writes now.
  static func judge(
    topics: [TopicDescription]?, dead: Set<Int32>, refusing: Int?, quorum: ControllerView?, needsQuorum: Bool,
    alive: Set<Int32>, at: Int64
  ) -> FailureTolerance {
    guard let topics else {
      return FailureTolerance(failures: nil, writesBlocked: nil, reason: "the partitions' state is not known")
    }
    var smallest: (reserve: Int, count: Int, alive: Int, needed: Int)?
    var bare: [String] = []
    var unknown: [String] = []
    for topic in topics {
      for partition in topic.partitions {
        let living = partition.inSync.count { !dead.contains($0) }
        guard let needed = PartitionHealth.needed(topic, partition) else {
          if unknown.last != topic.name { unknown.append(topic.name) }
          continue
        }
        if partition.replicas.count <= needed, living >= needed {
          if bare.last != topic.name { bare.append(topic.name) }
          continue
        }
        let reserve = living - needed
        guard let now = smallest, now.reserve <= reserve else {
          smallest = (reserve, 1, living, needed)
          continue
        }
        if now.reserve == reserve { smallest?.count += 1 }
      }
    }
    var parts: [String] = []
    var failures: Int?
    if let smallest {
      failures = max(0, smallest.reserve)
      let replicas = "\(Monitor.count(smallest.alive, "living in-sync replica"))"
      parts.append(
        "\(Monitor.count(smallest.count, "partition")) \(have(smallest.count)) \(replicas) and "
          + "need\(smallest.count == 1 ? "s" : "") \(smallest.needed)")
    }
    if let quorum, !quorum.voters.isEmpty {
      let majority = quorum.voters.count / 2 + 1
      let living = quorum.voters.count { isAlive($0, of: quorum, alive: alive, dead: dead, at: at) }
      let reserve = max(0, living - majority)
      if failures.map({ reserve <= $0 }) ?? true {
        if reserve < failures ?? 0 { parts = [] }
        failures = min(failures ?? reserve, reserve)
        parts.append("the quorum has \(living) of \(quorum.voters.count) voters and needs \(majority)")
      }
    } else if needsQuorum {
      if failures != 0 { failures = nil }
      parts.append("the quorum is not known")
    }
    if !bare.isEmpty {
      let names = bare.prefix(3).joined(separator: ", ") + (bare.count > 3 ? " and \(bare.count - 3) more" : "")
      parts.append("not counted, because they never tolerate a failure: \(names)")
    }
    if !unknown.isEmpty {
      if failures != 0 { failures = nil }
      parts.append("min.insync.replicas of \(Monitor.count(unknown.count, "topic")) is not known")
    }
    let blocked = refusing.map { $0 > 0 }
    return FailureTolerance(
      failures: blocked == true ? 0 : failures, writesBlocked: blocked, reason: parts.joined(separator: "; "))
  }

  /// A voter that is also a broker lives if the broker lives. Any other voter lives while it fetches or leads.
  static func isAlive(
    _ voter: ControllerView.Member, of quorum: ControllerView, alive: Set<Int32>, dead: Set<Int32>, at: Int64
  ) -> Bool {
    if alive.contains(voter.id) { return true }
    if dead.contains(voter.id) { return false }
    if voter.id == quorum.id { return true }
    guard let fetched = voter.lastFetchAt else { return false }
    return at - fetched < 5_000
  }
}
