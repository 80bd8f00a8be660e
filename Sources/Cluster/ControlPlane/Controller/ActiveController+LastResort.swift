import Metadata
import Primitives
import Wire

/// What is known about the logs of a partition with neither ISR nor ELR. Only in memory: brokers report to a new
/// controller again.
struct LogComparison: Sendable {
  /// The end of each replica's log, with the epoch of the broker that reported it.
  var ends: [BrokerID: (brokerEpoch: BrokerEpoch, end: ReplicaLogEnd)] = [:]
  /// When the last known leader stops waiting for missing replicas. Nil while it may not lead without them.
  var deadline: Instant?
  var isOver = false
}

/// What this controller saw when a broker last restarted. Only in memory.
struct BrokerRestart: Sendable {
  var incarnation: UUID128
  var disks: Departure.Disks
  var diskChange: DiskChange?
  /// The partitions that still had it in their ISR or ELR, or as their last known leader.
  var memberOf: Set<TopicIDPartition>
}

/// Elects a leader when all members of ISR and ELR had an unclean shutdown.
///
/// The last known leader had all committed records, but its disk may have lost the end of its log. The other replicas
/// would then truncate theirs to match. So all replicas report the ends of their logs, and the one with the longest log
/// leads. The last known leader waits a limited time for missing replicas. If its own log was damaged, it waits until
/// all have reported or an operator elects a leader. The winner also learns what the last leader has deleted.
extension ActiveController {
  /// Records what a broker reports in its heartbeat, and elects leaders where this decides the comparison.
  mutating func noteLogEnds(
    _ ends: [ReplicaLogEnd], of id: BrokerID, at now: Instant, into effects: inout [ControllerEffect]
  ) {
    guard configuration.lastLeaderPatience > .zero, let epoch = image.broker(id)?.epoch else { return }
    var noted: Set<TopicIDPartition> = []
    for end in ends.prefix(BrokerHeartbeatRequest.mostLogEnds) {
      guard let partition = image.partition(end.id), partition.isLastResort, partition.replicas.contains(id),
        partition.leaderEpoch.rawValue == end.leaderEpoch, end.lastEpoch <= end.leaderEpoch
      else { continue }
      var comparison = comparisons[end.id] ?? LogComparison()
      let isNews = comparison.ends[id]?.brokerEpoch != epoch
      comparison.ends[id] = (epoch, end)
      if isNews, partition.lastKnownElr.contains(id) {
        comparison.isOver = false
        comparison.deadline = end.isWhole ? now + configuration.lastLeaderPatience : nil
        if let deadline = comparison.deadline { comparisonsDue = min(comparisonsDue, deadline) }
      }
      comparisons[end.id] = comparison
      noted.insert(end.id)
    }
    electFurthest(noted.sorted(), at: now, into: &effects)
  }

  /// Elects last known leaders that have waited long enough.
  mutating func endComparisons(at now: Instant, into effects: inout [ControllerEffect]) {
    guard now >= comparisonsDue else { return }
    comparisonsDue = .distantFuture
    comparisons = comparisons.filter { image.partition($0.key)?.isLastResort == true }
    var ended: [TopicIDPartition] = []
    for (id, comparison) in comparisons.sorted(by: { $0.key < $1.key }) {
      guard !comparison.isOver, let deadline = comparison.deadline else { continue }
      if deadline <= now, ended.count < configuration.maxPartitionsPerTurn {
        comparisons[id]?.isOver = true
        ended.append(id)
      } else {
        comparisonsDue = min(comparisonsDue, deadline)
      }
    }
    electFurthest(ended, at: now, into: &effects)
  }

  private mutating func electFurthest(
    _ ids: [TopicIDPartition], at now: Instant, into effects: inout [ControllerEffect]
  ) {
    var settings: ElectionSettings?
    let records = ids.compactMap { id -> MetadataRecord? in
      guard var builder = builder(id, &settings) else { return nil }
      return builder.build(mayLead: image.isActive)
    }
    append(records, at: now, into: &effects)
  }

  /// The reported log ends of a partition's replicas, without reports from before a broker's restart. The longest log
  /// comes first. Of equally long logs, undamaged ones come first.
  func logEnds(of id: TopicIDPartition, _ partition: PartitionRegistration) -> [(id: BrokerID, end: ReplicaLogEnd)] {
    guard partition.isLastResort, let comparison = comparisons[id] else { return [] }
    let reports = partition.replicas.compactMap { replica -> (id: BrokerID, end: ReplicaLogEnd)? in
      guard let known = comparison.ends[replica], image.broker(replica)?.epoch == known.brokerEpoch,
        known.end.leaderEpoch == partition.leaderEpoch.rawValue
      else { return nil }
      return (replica, known.end)
    }
    let newestEpoch = reports.map(\.end.lastEpoch).max() ?? -1
    let witnesses = Self.witnessesOfDeletions(among: reports, partition).map(\.id)
    var heard: [(id: BrokerID, end: ReplicaLogEnd)] = []
    for var report in reports {
      if !witnesses.contains(report.id) {
        report.end.startOffset = 0
      } else if report.end.lastEpoch < 0 {
        // A log whose records are all deleted has no epoch. They were committed, so only its offset counts.
        report.end.lastEpoch = newestEpoch
      }
      heard.insert(report, at: heard.firstIndex { report.end.isBetter(than: $0.end) } ?? heard.count)
    }
    return heard
  }

  /// The replicas whose log start is believed. The last leader has every acknowledged deletion. Another replica may have
  /// a retention of its own, or records from before an unclean election, so it counts only if that log is gone.
  private static func witnessesOfDeletions(
    among reports: [(id: BrokerID, end: ReplicaLogEnd)], _ partition: PartitionRegistration
  ) -> [(id: BrokerID, end: ReplicaLogEnd)] {
    let used = reports.filter { $0.end.endOffset > 0 }
    return used.first { partition.lastKnownElr.contains($0.id) }.map { [$0] } ?? used
  }

  /// Whether the replica has restarted on an older copy of its disk, or without its disk.
  func wasReplaced(_ id: BrokerID, in partition: PartitionRegistration) -> Bool {
    switch restarts[id]?.disks {
    case .stale: true
    case .lost, .only: !image.keepsItsDisk(id, partition)
    case nil, .kept: image.broker(id)?.diskChange.map { $0 == .olderCopy || !image.keepsItsDisk(id, partition) } ?? false
    }
  }

  /// What the registration of a restarted broker must say, so that `wasReplaced` survives a failover and more restarts.
  /// Call it before the broker leaves its partitions.
  func diskChange(of id: BrokerID, with disks: Departure.Disks) -> DiskChange? {
    if disks == .stale { return .olderCopy }
    if disks == .lost { return .otherDisk }
    guard let earlier = image.broker(id)?.diskChange else { return nil }
    let isUnrecovered: Bool = image.leaderless.lazy.compactMap(image.partition).contains { partition in
      partition.replicas.contains(id) && !partition.isr.contains(id) && !partition.elr.contains(id)
    }
    return isUnrecovered ? earlier : nil
  }

  /// Who may lead a partition with neither ISR nor ELR, the best first. Nil: the last known leader may lead at once.
  func lastResort(
    _ id: TopicIDPartition, _ partition: PartitionRegistration, _ heard: [(id: BrokerID, end: ReplicaLogEnd)]
  ) -> [BrokerID]? {
    if partition.awaitsDisk {
      // The volume may only be unmounted. An empty log would hide the loss, and give the same offsets to new records.
      let isBack = image.keepsItsDisk(partition.preferredLeader, partition) || heard.contains { $0.end.endOffset > 0 }
      return isBack ? partition.replicas : []
    }
    guard configuration.lastLeaderPatience > .zero, partition.replicas.count > 1 else { return nil }
    var candidates = heard
    if heard.count < partition.replicas.count {
      candidates.removeAll { !image.isActive($0.id) }
      guard comparisons[id]?.isOver == true, candidates.contains(where: { partition.lastKnownElr.contains($0.id) })
      else { return [] }
    } else if candidates[0].end.endOffset == 0, partition.lastKnownElr.isEmpty,
      !candidates.contains(where: { image.keepsItsDisk($0.id, partition) })
    {
      // Nobody has records, and all disks are new, also the last leader's. The old ones may be missing by mistake. If a
      // new one led, they would be truncated to match when they return.
      return []
    }
    return candidates.prefix { !candidates[0].end.goesFurther(than: $0.end) }.map(\.id)
  }
}
