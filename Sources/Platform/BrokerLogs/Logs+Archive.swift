import Erasure
import KafkaClient
import Sinks

extension Logs {
  /// Whether the archive has events that belong to no edition of this log, and that the log does not have.
  /// Readers do not see them, and an erasure would delete them as the remains of an interrupted copy.
  package func hasOrphanedArchive(for partition: PartitionName) throws -> Bool {
    do {
      if try Edition.hasForeignCopies(of: partition, in: self) { return true }
    } catch BrokerError.refused(code: .topicAuthorizationFailed, _) {
      // A platform that has never erased needs no ACL on the archive.
      return false
    }
    // That comparison accepts a copy whose original the log has lost.
    let start: Int64 = try offset(of: .events(partition), at: .start)
    guard start > 0, try Edition.newest(of: partition, in: self) == nil else { return false }
    return try firstArchivedOffset(of: partition).map { $0 < start } ?? false
  }

  private func firstArchivedOffset(of partition: PartitionName) throws -> Int64? {
    let archive = LogName.history(partition)
    let end: Int64 = try offset(of: archive, at: .end)
    var next: Int64 = try offset(of: archive, at: .start)
    while next < end, case let piece = try read(archive, from: next), piece.next > next {
      // Only copies have headers, and their last one is `OFFSET@TIMESTAMP`.
      if let origin = piece.records.lazy.compactMap({ $0.headers.last?.value }).first {
        return Int64(String(decoding: origin.prefix { $0 != UInt8(ascii: "@") }, as: UTF8.self))
      }
      next = piece.next
    }
    return nil
  }
}
