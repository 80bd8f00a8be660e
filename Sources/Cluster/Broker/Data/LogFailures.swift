import CommitLog
import Primitives

/// Handles logs that fail or are damaged while they are in use. If another replica may have the damaged records, the
/// broker restarts, which repairs the log.
final class LogFailures {
  private unowned let plane: DataPlane

  init(_ plane: DataPlane) { self.plane = plane }

  /// A reader found a batch that is not sound. Returns whether the log is damaged on disk: it may have been truncated
  /// or replaced since the read.
  func confirmDamage(
    in partition: HostedPartition, by finder: DamageFinder, _ confirm: () throws(LogError) -> Bool
  ) -> Bool {
    do throws(LogError) { guard try confirm() else { return false } } catch {
      storageFailed(partition, error)
      return true
    }
    plane.endOfTurn.add { [weak self] in
      guard let self, !self.plane.isClosed, !partition.isRemoved else { return }
      self.damageFound(in: partition, by: finder)
    }
    return true
  }

  /// Damage was found in a log that is in use. The log has recorded it.
  func damageFound(in partition: HostedPartition, by finder: DamageFinder) {
    if partition.damageFinder == nil {
      plane.log.error(
        "log is damaged", "partition=\(partition.name) next=\"it is repaired from another replica, if there is one\"")
    }
    partition.damageFinder = max(partition.damageFinder ?? finder, finder)
    guard let registration = plane.cluster.image.partition(partition.id) else { return }
    plane.partitions.apply(registration, to: partition, on: plane)
  }

  /// The disk was full when the broker started, and this partition did not take records. If another replica is in sync,
  /// the broker restarts. Then the other one leads, and this broker does not join the ISR until it has space.
  func refusedForLackOfSpace(_ partition: HostedPartition) {
    guard partition.hasOthersInSync else { return }
    plane.restart?("the disk is full, and another broker can lead \(partition.name)")
  }

  /// A log could not be read or written. If the disk has failed, the whole node stops, because it has only one log
  /// directory. Others take over, and after a restart the node copies its records again.
  func storageFailed(_ partition: HostedPartition, _ error: LogError) {
    if case .file(let failure) = error, failure.kind == .tooManyOpenFiles, !partition.log.hasFailed {
      // The disk is fine, and nothing was written. The client gets an error and retries.
      return plane.log.warn("too many open files", "partition=\(partition.name) reason=\"\(failure)\"")
    }
    if case .damaged(let segment, let position, _) = error {
      _ = confirmDamage(in: partition, by: .consumer) { () throws(LogError) in
        try partition.log.confirmDamage(segment: Offset(segment), position: position)
      }
      return plane.log.error("log cannot be read", "partition=\(partition.name) reason=\"\(error)\"")
    }
    plane.log.error("log failed", "partition=\(partition.name) reason=\"\(error)\"")
    plane.failed?("log of \(partition.name): \(error)")
  }
}
