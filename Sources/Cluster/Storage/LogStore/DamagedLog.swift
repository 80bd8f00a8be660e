import CommitLog
import Metadata
import Primitives

/// Decides what happens to a log that has damaged records or may lack some: it is truncated, re-replicated, counts as
/// complete, or restarts its broker. A restart takes the broker out of ISR and ELR, so that it can copy the records.
///
/// A pure state machine. The log knows its `LogCondition`, and `LogStore.step` carries out the effects.
///
/// Each `assigned` event takes the first row that fits:
///
/// | the log | the partition | effects |
/// |---|---|---|
/// | replaces one that is gone | others are in sync | unclean restart |
/// | has new damage | there is no other replica | restart, which turns the damage into holes |
/// | has new damage, found by upkeep | all replicas are in sync, and there are others | restart |
/// | has new damage, found by a consumer | others are in sync | restart |
/// | has new damage, found by a follower | there are other replicas | restart |
/// | has new damage, but no holes | | none yet |
/// | has holes | this replica and others are in sync | restart |
/// | has holes | only this replica is in sync, but there are others | it leads, and nobody reads past a hole |
/// | has holes | there is no other replica | complete once the backup was searched; the rest is lost |
/// | is in doubt | this replica is in sync | complete |
/// | has holes or is in doubt | another replica leads | truncate at `doubtfulFrom`; the holes are copied |
///
/// A leader gives up a hole once it has searched the backup, all other replicas wait for its records, and it has copied
/// the parts that they have. Without space to repair new damage, it restarts only to hand its readers to another replica.
package struct DamagedLog {
  /// Who found damage in a log that is in use. Later cases are more urgent.
  package enum Finder: Comparable, Sendable {
    /// Nobody needs the damaged records yet.
    case upkeep
    case consumer
    /// It cannot copy the rest of the log.
    case follower
  }

  package enum Event {
    /// The metadata of the partition, whose replica `node` has this log.
    case assigned(PartitionRegistration, node: BrokerID)
    /// The log has recorded new damage. The next `assigned` decides about it.
    case damageFound(by: Finder)
    /// The next records that a follower needs are in this hole, or in none. `others` are all replicas but this one.
    case followerWaits(BrokerID, for: Range<Offset>?, others: [BrokerID])
    /// The log has got all that the backup can supply. The next event decides about the remaining holes.
    case backupSearched
    /// The log has got all that the other replicas have of this hole. Nil if the search has failed.
    case replicasSearched(Range<Offset>?)
  }

  package enum Effect: Equatable {
    /// No checksum covers epochs, so a flipped bit can make one higher than the partition's.
    case correctEpochs(above: LeaderEpoch)
    /// After an unclean restart, the broker does not lead even if it was the last replica in sync.
    case restart(isUnclean: Bool)
    case forgetLostEnd
    case truncate(to: Offset)
    case beginMending
    case endMending
    case countAsComplete(losesRecords: Bool)
    case searchReplicas(Range<Offset>, [BrokerID])
    case continueWithout(Range<Offset>)
  }

  /// Who found damage since the log was opened. Nil if nobody did.
  package private(set) var finder: Finder?
  /// The log is new, because its folder belonged to another topic, but the metadata counts on its records.
  private var isReplacement: Bool
  /// Followers that lack damaged records, too, and the offset where these records end.
  private var lacking: [BrokerID: Offset] = [:]
  private var isSearchingReplicas = false
  private var searchedHole: Range<Offset>?
  /// Whether a backup may have the records of the holes.
  package private(set) var awaitsBackup: Bool

  init(isReplacement: Bool = false, hasBackup: Bool = false) {
    self.isReplacement = isReplacement
    awaitsBackup = hasBackup
  }

  mutating func handle(_ event: Event, _ log: LogCondition) -> [Effect] {
    switch event {
    case .assigned(let partition, let node):
      guard let wrong = log.epochs.first(where: { $0.epoch > partition.leaderEpoch }) else {
        return assigned(partition, node, log)
      }
      var corrected = log
      corrected.doubtfulFrom = min(log.doubtfulFrom ?? wrong.startOffset, wrong.startOffset)
      return [.correctEpochs(above: partition.leaderEpoch)] + assigned(partition, node, corrected)
    case .damageFound(let found):
      finder = max(finder ?? found, found)
      return []
    case .followerWaits(let id, let hole, let others):
      lacking[id] = hole?.upperBound
      guard let hole, !awaitsBackup, others.allSatisfy({ lacking[$0] == hole.upperBound }) else { return [] }
      if flaw("holes are not repaired from followers") { searchedHole = hole }
      if searchedHole?.clamped(to: hole) == hole { return [.continueWithout(hole)] }
      defer { isSearchingReplicas = true }
      return isSearchingReplicas ? [] : [.searchReplicas(hole, others)]
    case .replicasSearched(let hole):
      isSearchingReplicas = false
      searchedHole = hole
      lacking = [:]
      return []
    case .backupSearched:
      awaitsBackup = false
      return []
    }
  }

  private mutating func assigned(_ partition: PartitionRegistration, _ node: BrokerID, _ log: LogCondition) -> [Effect]
  {
    let isInSync = partition.isr.contains(node)
    let hasOthersInSync = partition.isr.contains { $0 != node }
    let hasOtherReplicas = partition.replicas.count > 1
    defer { isReplacement = false }
    if isReplacement, hasOthersInSync { return [.restart(isUnclean: true)] }
    if log.hasNewDamage {
      let restarts =
        switch finder ?? .upkeep {
        // If several brokers find damage at the same time, they restart one after the other.
        case .upkeep: hasOthersInSync && partition.isr.count == partition.replicas.count
        case .consumer: hasOthersInSync
        case .follower: hasOtherReplicas
        }
      let isUseful = log.hasSpaceToMend || (hasOthersInSync && finder ?? .upkeep > .upkeep)
      if isUseful, restarts || !hasOtherReplicas { return [.restart(isUnclean: false)] }
      // A follower that did not fetch its holes would join the ISR without their records.
      guard log.hasHoles else { return [] }
    }
    var effects: [Effect] = log.hasLostItsEnd && isInSync ? [.forgetLostEnd] : []
    guard log.hasHoles || log.doubtfulFrom != nil else { return effects }
    if isInSync {
      effects.append(.endMending)
      if !log.hasHoles || (!hasOtherReplicas && !awaitsBackup && !log.hasNewDamage) {
        effects.append(.countAsComplete(losesRecords: log.hasHoles))
      } else if hasOthersInSync {
        effects.append(.restart(isUnclean: false))
      }
    } else if partition.hasLeader {
      if let first = log.doubtfulFrom { effects.append(.truncate(to: first)) }
      effects.append(.beginMending)
    }
    return effects
  }

  /// Where a read that starts at an offset must end. A reader that went past a hole would lack the same records.
  package static func end(of read: Offset, upTo end: Offset, _ holes: [Range<Offset>]) -> Offset {
    guard let hole = holes.first(where: { read < $0.upperBound }) else { return end }
    return min(end, max(read, hole.lowerBound))
  }
}

/// What is wrong with a log; see the properties of `PartitionLog`.
package struct LogCondition {
  var hasHoles = false
  var hasNewDamage = false
  var hasLostItsEnd = false
  var doubtfulFrom: Offset?
  var epochs: [EpochCache.Entry] = []
  var hasSpaceToMend = true

  /// Whether the log has everything that it ever had.
  package var isWhole: Bool { !hasHoles && !hasNewDamage && !hasLostItsEnd && doubtfulFrom == nil }
}

extension LogCondition {
  package init(_ log: PartitionLog) {
    self.init(
      hasHoles: !log.damaged.isEmpty, hasNewDamage: log.hasDamageToMend, hasLostItsEnd: log.hasLostItsEnd,
      doubtfulFrom: log.doubtfulFrom, epochs: log.epochs.entries, hasSpaceToMend: log.hasSpaceToMend)
  }
}
