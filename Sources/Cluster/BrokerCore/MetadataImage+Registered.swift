import Controller
import Primitives

extension MetadataImage {
  /// Whether the metadata includes the broker's registration since its last start.
  ///
  /// If not, the metadata about its partitions was written before the broker restarted. It may have lost records since
  /// then. If it continued as leader, its followers would truncate their logs to match.
  package func knows(_ id: BrokerID, _ incarnation: UUID128) -> Bool { broker(id)?.incarnation == incarnation }
}
