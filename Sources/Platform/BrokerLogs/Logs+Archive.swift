import Erasure
import KafkaClient
import Sinks

extension Logs {
  /// `Edition.hasForeignCopies` for a client that may not read the archive. A platform that has never erased needs no
  /// ACL on it.
  package func hasOrphanedArchive(for partition: PartitionName) throws -> Bool {
    try isArchiveOrphaned(for: partition) == true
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
