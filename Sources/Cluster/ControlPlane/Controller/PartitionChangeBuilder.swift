import Metadata
import Primitives
import Wire

/// Computes a partition's new ISR, ELR and leader (KIP-966, and KIP-455 for reassignments).
///
/// Set the wanted state, then call `build`. The record contains only differences. There is no record if nothing
/// differs.
struct PartitionChangeBuilder {
  enum Election {
    /// Keep the leader if it is still eligible. Otherwise, elect the first eligible replica in the order of assignment.
    case any
    /// Elect the first replica if it is eligible.
    case preferred
    /// Like `any`, but if no replica is eligible, elect an active one outside ISR and ELR. Records that it lacks are
    /// lost.
    case unclean
  }

  let topic: TopicID
  let partition: PartitionID
  let before: PartitionRegistration
  let minInSyncReplicas: Int
  let elrEnabled: Bool
  var election = Election.any
  var isr: [BrokerID]
  var replicas: [BrokerID]
  var adding: [BrokerID]
  var removing: [BrokerID]
  var recoveryState: LeaderRecoveryState
  /// Replicas that had an unclean shutdown. They may have lost acknowledged records.
  var uncleanlyShutDown: [BrokerID] = []
  /// The replica that lost its disk.
  var withoutDisk: BrokerID?
  /// The id of that disk, if it had the only replica. The partition waits for it.
  var awaitedDisk: UUID128?
  /// The replica whose disk was replaced by an older copy.
  var withStaleDisk: BrokerID?
  /// Who may lead if ISR and ELR are empty, the best first. Nil means only the last known leader.
  var lastResort: [BrokerID]?
  /// Replicas whose logs were compared, the longest log first.
  var byLogEnd: [(id: BrokerID, end: ReplicaLogEnd)] = []
  /// Whether no replica's broker has registered with another disk. Only set without ISR and ELR.
  var keepsAllDisks = false
  /// The replicas that have restarted on a new disk or an older copy. Only set without ISR and ELR.
  var replaced: [BrokerID] = []
  /// The replicas that had all committed records when they restarted. Only set without ISR and ELR.
  var completeAtRestart: [BrokerID] = []
  private var mayLoseRecords = false
  private var elr: [BrokerID]
  private var lastKnownElr: [BrokerID]

  init(
    _ id: TopicIDPartition, _ before: PartitionRegistration, minInSyncReplicas: Int, elrEnabled: Bool
  ) {
    topic = id.topic
    partition = id.partition
    self.before = before
    self.minInSyncReplicas = minInSyncReplicas
    self.elrEnabled = elrEnabled
    isr = before.isr
    replicas = before.replicas
    adding = before.addingReplicas
    removing = before.removingReplicas
    recoveryState = before.leaderRecoveryState
    elr = before.elr
    lastKnownElr = before.lastKnownElr
  }

  /// `mayLead`: whether a broker is active.
  mutating func build(mayLead: (BrokerID) -> Bool) -> MetadataRecord? {
    var record = PartitionChangeRecord()
    record.topicId = topic
    record.partitionId = partition.rawValue
    completeReassignment()
    // Without ELRs, the last member always stays in the ISR, with leader −1.
    if isr.isEmpty, !elrEnabled { isr = before.isr }
    updateElr()
    let leader = elect(mayLead: mayLead)
    if leader != before.leader {
      record.leader = leader.rawValue
    } else if before.replicas.contains(where: { !replicas.contains($0) }) {
      // A new leader epoch fences the replicas that are no longer assigned.
      record.leader = leader.rawValue
    }
    if elrEnabled, leader == BrokerID.none, before.hasLeader, mayClaimLeadership(before.leader) {
      lastKnownElr = [before.leader]
    }
    if let missed = deletion(missedBy: leader) { record.unknownTags.deletedRecords = missed }
    if losesLastCopy || isLastCopyStale {
      mayLoseRecords = true
      recoveryState = .recovering
    }
    if mayLoseRecords { record.unknownTags.markLoss() }
    if isr != before.isr { record.isr = isr.map(\.rawValue) }
    if elr != before.elr { record.eligibleLeaderReplicas = elr.map(\.rawValue) }
    if lastKnownElr != before.lastKnownElr { record.lastKnownElr = lastKnownElr.map(\.rawValue) }
    if recoveryState != before.leaderRecoveryState { record.leaderRecoveryState = recoveryState.rawValue }
    if replicas != before.replicas {
      record.replicas = replicas.map(\.rawValue)
      record.directories = replicas.map { replica in
        guard let index = before.replicas.firstIndex(of: replica), before.directories.indices.contains(index) else {
          return .zero
        }
        return before.directories[index]
      }
    }
    if let awaitedDisk, before.directories != [awaitedDisk] { record.directories = [awaitedDisk] }
    if adding != before.addingReplicas { record.addingReplicas = adding.map(\.rawValue) }
    if removing != before.removingReplicas { record.removingReplicas = removing.map(\.rawValue) }
    var unchanged = PartitionChangeRecord()
    unchanged.topicId = record.topicId
    unchanged.partitionId = record.partitionId
    return record == unchanged ? nil : .partitionChange(record)
  }

  /// Whether the replica that lost its disk will lead again without an unclean election.
  private var losesLastCopy: Bool {
    guard let withoutDisk, !before.mayHaveLostRecords else { return false }
    return isr == [withoutDisk] || lastKnownElr == [withoutDisk]
  }

  /// Whether the replica with the stale disk may have been the only one with some committed records. It cannot detect
  /// that itself, because its checkpoints are just as old.
  private var isLastCopyStale: Bool {
    guard let withStaleDisk, !before.mayHaveLostRecords, before.isr + before.elr == [withStaleDisk] else {
      return false
    }
    return !elrEnabled || min(minInSyncReplicas, replicas.count) == 1
  }

  /// Whether the replaced disks may have had the only copies of committed records. For one disk, a complete replica
  /// rules that out. Two may have been a majority of the voters, so a later shrink of the ISR may be forgotten.
  private var replacedMayHaveCommitted: Bool {
    guard replicas.count > 1, replaced.count >= max(1, min(minInSyncReplicas, replicas.count)) else { return false }
    return replaced.count > 1 || (lastKnownElr + completeAtRestart).allSatisfy(replaced.contains)
  }

  /// The records that another of the compared logs has deleted, and this leader may still have.
  private func deletion(missedBy leader: BrokerID) -> DeletedRecords? {
    let latest = byLogEnd.map(\.end).max { ($0.startOffset, $0.lastEpoch) < ($1.startOffset, $1.lastEpoch) }
    guard leader != .none, let latest else { return nil }
    let start = byLogEnd.first { $0.id == leader }?.end.startOffset ?? 0
    return start < latest.startOffset ? DeletedRecords(reportedIn: latest) : nil
  }

  /// Whether enough of the replicas with all committed records remain: `min.insync.replicas` of them, or all that
  /// exist. One of the remaining replicas may just have failed and lost its page cache. Then a removed replica might
  /// have been the last complete copy. (Kafka requires only one remaining in-sync replica.)
  func keepsEnough(of staying: [BrokerID]) -> Bool {
    // The lists are short, and one request may ask this for thousands of partitions.
    var whole: [BrokerID] = []
    for id in isr + elr + before.isr where !whole.contains(id) && !uncleanlyShutDown.contains(id) { whole.append(id) }
    let kept = whole.count { staying.contains($0) }
    return kept >= min(minInSyncReplicas, staying.count) || kept == whole.count
      || flaw("the last complete replica is removed")
  }

  /// Returns to the replicas from before the reassignment. False if that would lose records which only new ones have.
  mutating func cancelReassignment() -> Bool {
    replicas = before.replicas.filter { !before.addingReplicas.contains($0) }
    (adding, removing, isr) = ([], [], before.isr.filter(replicas.contains))
    return !isr.isEmpty
  }

  /// Completes the reassignment if every new replica is in the ISR and enough complete copies remain. Then the old
  /// replicas are removed.
  private mutating func completeReassignment() {
    guard !adding.isEmpty || !removing.isEmpty else { return }
    let target = replicas.filter { !removing.contains($0) }
    guard !target.isEmpty, adding.allSatisfy(isr.contains) else { return }
    let remaining = isr.filter { !removing.contains($0) }
    guard !remaining.isEmpty, keepsEnough(of: target) else { return }
    replicas = target
    isr = remaining
    adding = []
    removing = []
  }

  /// Whether the replica may lead as the last known leader. If it lost its disk, the others would truncate their logs
  /// to its empty one. So it may lead only if there are no others, and no disk to wait for.
  private func mayClaimLeadership(_ id: BrokerID) -> Bool {
    id != withoutDisk || (replicas == [id] && awaitedDisk == nil)
  }

  private mutating func updateElr() {
    elr = elr.filter { replicas.contains($0) }
    lastKnownElr = lastKnownElr.filter { replicas.contains($0) && mayClaimLeadership($0) }
    guard elrEnabled else { return }
    if isr.count >= min(minInSyncReplicas, replicas.count) {
      elr = []
      lastKnownElr = []
      return
    }
    let candidates = elr + before.isr.filter { !elr.contains($0) }
    elr = candidates.filter {
      !isr.contains($0) && replicas.contains($0) && !uncleanlyShutDown.contains($0)
    }
  }

  private mutating func elect(mayLead: (BrokerID) -> Bool) -> BrokerID {
    var clean: BrokerID?
    if election == .preferred, let preferred = replicas.first, isEligible(preferred), mayLead(preferred) {
      clean = preferred
    }
    if clean == nil, replicas.contains(before.leader), isEligible(before.leader), mayLead(before.leader) {
      clean = before.leader
    }
    if let leader = clean ?? replicas.first(where: { isEligible($0) && mayLead($0) }) {
      if isr.isEmpty {
        isr = [leader]
        updateElr(elected: leader)
      }
      return leader
    }
    var unclean: BrokerID?
    if elrEnabled, isr.isEmpty, elr.isEmpty {
      // Without a last known leader, because it lost its disk, only a comparison of all logs may name one.
      unclean = (lastResort ?? (lastKnownElr.count == 1 ? lastKnownElr : [])).first(where: mayLead)
    }
    if unclean == nil, election == .unclean || flaw("any replica may be elected") {
      unclean = (byLogEnd.map(\.id) + replicas).first(where: mayLead)
      mayLoseRecords = unclean.map { !hadAllRecords($0) } ?? false
    }
    guard let leader = unclean else { return .none }
    if replacedMayHaveCommitted { mayLoseRecords = true }
    isr = [leader]
    elr = []
    lastKnownElr = []
    recoveryState = .recovering
    return leader
  }

  /// True for the last leader after all replicas crashed, and for every replica of a restored cluster. Such a broker
  /// detects by itself what its disk has lost.
  private func hadAllRecords(_ id: BrokerID) -> Bool {
    before.isLastResort && (lastKnownElr == [id] || (lastKnownElr.isEmpty && keepsAllDisks))
  }

  /// Members of the ISR, or members of the ELR if the ISR is empty.
  private func isEligible(_ id: BrokerID) -> Bool { isr.contains(id) || (isr.isEmpty && elr.contains(id)) }

  private mutating func updateElr(elected leader: BrokerID) {
    elr = elr.filter { $0 != leader }
    lastKnownElr = []
    if isr.count >= min(minInSyncReplicas, replicas.count) { elr = [] }
  }
}
