import BrokerLogs
import Erasure
import Sinks
import Social

/// Identifies a record. An offset alone does not, because a log that has lost its end uses its offsets again.
struct RecordMark: Sendable, Hashable {
  let offset: Int64
  let timestamp: Int64

  init(offset: Int64, timestamp: Int64) {
    self.offset = offset
    self.timestamp = LogClock.possible(timestamp)
  }

  /// Nil if the log has no record at this offset. Blocks.
  static func read(at offset: Int64, of partition: PartitionName, in logs: BrokerLogs) throws -> RecordMark? {
    guard offset >= 0, offset < Int64.max else { return nil }
    do {
      let piece: LogPiece = try logs.read(.events(partition), from: offset, upTo: offset + 1)
      return piece.records.first.map { RecordMark(offset: $0.offset, timestamp: $0.timestamp) }
    } catch ErasureError.outOfRange { return nil }
  }

  /// Whether the log was truncated below this record. Erasure, retention and compaction do not count. Blocks.
  func isLost(from partition: PartitionName, in logs: BrokerLogs) throws -> Bool {
    guard offset >= 0, offset < Int64.max else { return false }
    do {
      let piece: LogPiece = try logs.read(.events(partition), from: offset, upTo: offset + 1)
      guard let record = piece.records.first else { return piece.next <= offset || piece.bytes > 0 && !piece.hasHoles }
      return RecordMark(offset: record.offset, timestamp: record.timestamp) != self
    } catch ErasureError.outOfRange { return try offset >= logs.offset(of: .events(partition), at: .start) }
  }
}
