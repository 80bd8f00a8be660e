import BrokerMetrics
import Metadata
import Primitives
import Wire

/// Counters of the control loop.
package struct ControlCounters: Sendable {
  package var recordsAppended = 0
  package var snapshotsLoaded = 0
  /// How often this node learned of a new leader of the quorum.
  package var newActiveControllers = 0
  /// Leaders that were elected from outside ISR and ELR. Records that they lack are lost.
  package var uncleanElections = 0
  /// Leaders that were elected from the ELR (KIP-966).
  package var eligibleElections = 0
  /// From the append of a batch to its commit, while this node leads. Microseconds.
  package var commitLatency = WindowedHistogram()
  /// From the loss of the quorum's leader to the next leader. Microseconds.
  package var electionLatency = WindowedHistogram()

  package init() {}
}

/// The metrics of the control loop. They belong to that loop.
package final class ControlMetrics {
  package var counts = ControlCounters()
  /// Batches that are not committed yet: their end offsets, and when they were appended.
  var uncommitted: [(end: Offset, since: Instant)] = []
  /// Since when this node has known no leader of the quorum.
  var leaderless: Instant?

  /// Counts a committed change of a partition. `image` is the metadata before it.
  func countElection(_ change: PartitionChangeRecord, before image: MetadataImage) {
    let leader = BrokerID(change.leader)
    guard change.leader >= 0,
      let partition = image.partition(TopicIDPartition(change.topicId, PartitionID(change.partitionId))),
      partition.leader != leader, !partition.isr.contains(leader)
    else { return }
    if partition.elr.contains(leader) { counts.eligibleElections += 1 } else { counts.uncleanElections += 1 }
  }

  func appended(upTo end: Offset, at now: Instant) {
    // This limits the memory of a leader that cannot commit.
    if uncommitted.count < 1024 { uncommitted.append((end, now)) }
  }

  func committed(upTo end: Offset, at now: Instant) {
    while let first = uncommitted.first, first.end <= end {
      counts.commitLatency.record(UInt64(max(0, (now - first.since).nanoseconds)) / 1000, at: now)
      uncommitted.removeFirst()
    }
  }

  func leaderChanged(to leader: BrokerID?, at now: Instant) {
    guard leader != nil else {
      leaderless = leaderless ?? now
      return
    }
    counts.newActiveControllers += 1
    if let since = leaderless {
      counts.electionLatency.record(UInt64(max(0, (now - since).nanoseconds)) / 1000, at: now)
    }
    leaderless = nil
  }
}
