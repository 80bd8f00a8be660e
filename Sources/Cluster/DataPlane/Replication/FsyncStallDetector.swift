import Primitives

/// Detects a leader whose fsync hangs while an in-sync follower has already made the same records durable.
///
/// The comparison with the follower tells a bad disk from a slow disk that all brokers share, where a new leader would
/// not help. It counts samples instead of time, so a paused process does not look like a hung disk.
package struct FsyncStallDetector {
  /// A partition that waits for an fsync. It has made progress if any field has changed.
  package struct Wait: Hashable {
    let partition: TopicIDPartition
    let durableEnd: Offset
    let queueProgress: Int

    /// - Parameter queueProgress: changes whenever an fsync ends that this one is queued behind.
    package init(_ partition: TopicIDPartition, durableEnd: Offset, queueProgress: Int = 0) {
      self.partition = partition
      self.durableEnd = durableEnd
      self.queueProgress = queueProgress
    }
  }

  private struct Age {
    var samples = 0
    var samplesBehindFollower = 0
    var isHung = false
  }

  package static let timeoutSamples = 10
  /// The leader's fsync must have taken this many times as long as the follower's.
  private static let slowdown = 4
  private var ages: [Wait: Age] = [:]

  package init() {}

  /// Stays true until the hung fsync returns, even if the partition has another leader by then.
  package var isHung: Bool { ages.values.contains(where: \.isHung) }

  /// Call it once a second with all waiting partitions.
  package mutating func sample(_ waits: [(wait: Wait, isBehindFollower: Bool)]) {
    var next: [Wait: Age] = [:]
    for (wait, isBehindFollower) in waits {
      var age = ages[wait] ?? Age()
      age.samples += 1
      age.samplesBehindFollower = isBehindFollower ? age.samplesBehindFollower + 1 : 0
      let followerSamples = age.samples - age.samplesBehindFollower
      if age.samplesBehindFollower >= Self.timeoutSamples, age.samples >= Self.slowdown * followerSamples {
        age.isHung = true
      }
      next[wait] = age
    }
    ages = next
  }
}

extension PartitionReplica {
  /// Whether this replica leads, and an in-sync follower has acknowledged everything below `end`.
  package func hasInSyncFollower(atLeastAt end: Offset) -> Bool {
    guard case .leader(let leader) = role else { return false }
    return leader.followers.contains { $0.logEndOffset >= end && leader.isr.contains($0.id) }
  }
}
