import CommitLog
import Histories
import LogStore
import Metadata
import Primitives
import Redundancy
import Replication

/// A partition's entries in the `LossLedger`.
extension HostedPartition {
  /// The ranges that this leader cannot serve until they are repaired.
  package var rangesUnderRepair: [DataLoss] {
    guard isLeader else { return [] }
    return (log.damaged + log.damagedSegments.subtracting(log.damaged)).map { range in
      var loss = DataLoss(.corrupt, name, range, at: 0)
      loss.state = .repairing
      loss.broker = data.cluster.nodeID.rawValue
      return loss
    }
  }

  /// Records that were missing at the start are lost if this replica leads. A mirror fetches them from its source.
  func resolveSuspectedLoss(_ registration: PartitionRegistration) {
    let losses = data.storage.losses
    guard losses.isSuspected(name), registration.hasLeader, registration.isr.contains(data.cluster.nodeID) else {
      return
    }
    guard isLeader, !isMirror else { return losses.dismissSuspected(name) }
    losses.confirmSuspected(name, logEnd: log.logEndOffset)
    // One write for all partitions of this turn. The ledger retries it after a failure.
    data.endOfTurn.add { try? losses.flush() }
  }

  /// Call it before the registration is applied. The new leader cannot know where the committed records ended.
  func recordUncleanElection(_ registration: PartitionRegistration) {
    guard registration.mayHaveLostRecords, registration.leader == data.cluster.nodeID,
      registration.leaderEpoch > leaderEpoch, !isMirror
    else { return }
    let losses = data.storage.losses
    losses.recordSoon(DataLoss(.election, name, log.logEndOffset..<log.logEndOffset, at: data.wallClock))
    // This precedes the AlterPartition that ends the recovery, and so clears the controller's mark.
    data.endOfTurn.add { try? losses.flush() }
  }

  // MARK: Ranges that were given up

  private var gaps: [Range<Offset>] {
    data.storage.losses.gaps(in: name).subtracting([.zero..<max(log.logStartOffset, log.localStartOffset)])
  }

  /// The gaps to look for in the backup now. Holes come first.
  var fillableGaps: [Range<Offset>] {
    guard log.damaged.isEmpty else { return [] }
    return gaps.subtracting(searchedGaps).filter { $0.upperBound <= highWatermark }
  }

  /// Whether a backup may have the only copy of lost records. Compaction would close their gap, and replace that backup.
  var defersCompaction: Bool {
    !data.cluster.lineage.isEmpty && !gaps.subtracting(hasUnfilledGaps ? [] : searchedGaps).isEmpty
  }

  func forgetFilledGaps() {
    if isLeader { data.storage.losses.forgetGaps(in: name, filledBy: replica.metadata?.replicas.map(\.id) ?? []) }
  }
}

extension DataLoop {
  /// The losses that this broker counts in figures which are summed over all brokers: those that it has detected, and,
  /// if it is the first live broker, those of absent ones.
  package var countedLosses: [DataLoss] {
    let substitute = cluster.image.liveBrokers.first?.id ?? cluster.nodeID
    return storage.losses.unacknowledged.filter { loss in
      let detector = BrokerID(loss.broker)
      return (cluster.isLive(detector) ? detector : substitute) == cluster.nodeID
    }
  }
}
