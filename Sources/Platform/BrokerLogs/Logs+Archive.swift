import Erasure
import KafkaClient
import Sinks

/// Why an archive may have events that its log does not lead to.
package enum ArchiveProblem: Sendable {
  /// See `Edition.hasForeignCopies`.
  case orphaned
  /// An erasure has run, and the ACLs hide the archive. A platform that has never erased needs no ACL on it.
  case hidden
}

extension Logs {
  package func archiveProblem(of partition: PartitionName) throws -> ArchiveProblem? {
    guard let isOrphaned = try isArchiveOrphaned(for: partition) else { return try showsAnErasure() ? .hidden : nil }
    return isOrphaned ? .orphaned : nil
  }

  /// Nil if the ACLs hide the archive.
  func isArchiveOrphaned(for partition: PartitionName) throws -> Bool? {
    do {
      return try Edition.hasForeignCopies(of: partition, in: self)
    } catch BrokerError.refused(code: .topicAuthorizationFailed, _) { return nil }
  }

  /// False also if the ACLs hide the journal.
  func showsAnErasure() throws -> Bool {
    do {
      return try Journal(in: self).erasedUntil != nil
    } catch BrokerError.refused(code: .topicAuthorizationFailed, _) { return false }
  }
}
