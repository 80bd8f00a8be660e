import Sinks
import Social

/// Tells whether a gateway knows every record that was acknowledged before a request arrived, also by other gateways.
/// Like Raft's ReadIndex, it needs a log end offset that was requested after the arrival. Times are milliseconds of the
/// monotonic clock.
struct ReadBarrier {
  private struct Log {
    var next: Int64 = 0
    /// The oldest end that is not reached yet. A newer one does not replace it, or a busy log would never be caught.
    var target: (end: Int64, askedAt: Int64)?
    var completeBefore = Int64.min

    mutating func advance(to offset: Int64) {
      next = max(next, offset)
      guard let (end, askedAt) = target, end <= next else { return }
      completeBefore = askedAt
      target = nil
    }
  }

  private var logs: [PartitionName: Log] = [:]
  /// The partitions for which requests wait.
  private var awaited: Set<PartitionName> = []

  mutating func restart(_ partition: PartitionName, at offset: Int64) { logs[partition] = Log(next: offset) }

  mutating func noteRead(_ partition: PartitionName, upTo next: Int64) { logs[partition]?.advance(to: next) }

  /// Returns whether a waiting request may pass now.
  mutating func learn(ends: [PartitionName: Int64], askedAt: Int64) -> Bool {
    for (partition, end) in ends {
      guard var log = logs[partition], end <= log.target?.end ?? .max else { continue }
      log.target = (end, askedAt)
      log.advance(to: log.next)
      logs[partition] = log
    }
    defer { awaited = [] }
    return awaited.contains { logs[$0]?.completeBefore == askedAt }
  }

  /// `applied` is the offset that the results had reached when the caller looked there.
  mutating func hasPassed(_ partition: PartitionName, since arrival: Int64, applied: Int64) -> Bool {
    guard let log = logs[partition] else { return false }
    if log.completeBefore > arrival { return true }
    if let (end, askedAt) = log.target, askedAt > arrival, end <= applied { return true }
    awaited.insert(partition)
    return false
  }
}
