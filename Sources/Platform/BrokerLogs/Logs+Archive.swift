import Erasure
import KafkaClient
import Sinks

extension Logs {
  /// `Edition.hasForeignCopies` for a client that may not read the archive. A platform that has never erased needs no
  /// ACL on it.
  package func hasOrphanedArchive(for partition: PartitionName) throws -> Bool {
    do {
      return try Edition.hasForeignCopies(of: partition, in: self)
    } catch BrokerError.refused(code: .topicAuthorizationFailed, _) { return false }
  }
}
