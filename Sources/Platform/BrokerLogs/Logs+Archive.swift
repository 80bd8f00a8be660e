import Erasure
import KafkaClient
import Sinks

/// Whether an archive has events that its log does not lead to.
package enum ArchiveState: Sendable, Equatable {
  case matching
  /// See `Edition.hasForeignCopies`.
  case orphaned
  /// The ACLs hide the archive. `hasErased` is nil if they hide the journal, too.
  case hidden(hasErased: Bool?)
}

extension Logs {
  package func archiveState(of partition: PartitionName) throws -> ArchiveState {
    guard let isOrphaned = try unlessDenied({ try Edition.hasForeignCopies(of: partition, in: self) }) else {
      return .hidden(hasErased: try unlessDenied { try Journal(in: self).erasedUntil != nil })
    }
    return isOrphaned ? .orphaned : .matching
  }

  private func unlessDenied(_ read: () throws -> Bool) throws -> Bool? {
    do {
      return try read()
    } catch BrokerError.refused(code: .topicAuthorizationFailed, _) { return nil }
  }
}
