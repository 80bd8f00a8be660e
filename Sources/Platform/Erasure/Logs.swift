import Sinks
import Social

/// A partition that erasure reads or writes.
package enum LogName: Hashable, Sendable, CustomStringConvertible {
  case events(PartitionName)
  /// The partition with the editions of these events.
  case history(PartitionName)
  case journal

  /// Its topic's name for Kafka.
  package var topic: String {
    switch self {
    case .events(let name): name.topic.nameInCluster
    case .history(let name): name.topic.nameInCluster + "-history"
    case .journal: TopicPrefix.ofThisProcess + "erasures"
    }
  }

  package var partition: Int32 {
    switch self {
    case .events(let name), .history(let name): name.partition
    case .journal: 0
    }
  }

  package var description: String { "\(topic)-\(partition)" }
}

/// A record with everything that a copy needs.
package struct StoredRecord: Sendable {
  package var offset: Int64
  package var timestamp: Int64
  package var key: [UInt8]?
  package var value: [UInt8]?
  package var headers: [(name: String, value: [UInt8]?)]

  package init(
    offset: Int64 = 0, timestamp: Int64, key: [UInt8]? = nil, value: [UInt8]?,
    headers: [(name: String, value: [UInt8]?)] = []
  ) {
    self.offset = offset
    self.timestamp = timestamp
    self.key = key
    self.value = value
    self.headers = headers
  }

  package var forSinks: LogRecord { LogRecord(offset: offset, timestamp: timestamp, value: value ?? []) }
}

/// The answer to one read.
package struct LogPiece: Sendable {
  /// The committed records, without markers.
  package var records: [StoredRecord] = []
  /// The offset to read next. It has not moved at the log's end, or at an open transaction.
  package var next: Int64
  /// The size of these offsets on a broker's disk.
  package var bytes: Int64 = 0
  /// Whether compaction has removed some of them.
  package var hasHoles = false

  package init(next: Int64) { self.next = next }
}

package enum LogEdge: Sendable {
  case start
  /// The first offset of the oldest open transaction, or else the end.
  case stable
  case end
}

/// The partitions of a cluster, or of a simulation. Calls block.
package protocol Logs: AnyObject {
  /// Where the log begins or ends. 0 if the topic does not exist.
  func offset(of log: LogName, at edge: LogEdge) throws -> Int64
  /// Some records from this offset on, below `end`. Throws `ErasureError.outOfRange` if the log lacks the offset.
  func read(_ log: LogName, from offset: Int64, upTo end: Int64) throws -> LogPiece
}

extension Logs {
  package func read(_ log: LogName, from offset: Int64) throws -> LogPiece { try read(log, from: offset, upTo: .max) }

  /// The committed records at these offsets. Use it only for a few.
  package func records(of log: LogName, at offsets: Range<Int64>) throws -> [StoredRecord] {
    var records = [StoredRecord]()
    var next = offsets.lowerBound
    while next < offsets.upperBound, case let piece = try read(log, from: next, upTo: offsets.upperBound),
      piece.next > next
    {
      records += piece.records
      next = piece.next
    }
    return records
  }

  /// The newest record. Nil if the log is empty.
  func lastRecord(of log: LogName) throws -> StoredRecord? {
    let end = try offset(of: log, at: .end)
    return try end > 0 && end > offset(of: log, at: .start) ? records(of: log, at: end - 1..<end).first : nil
  }
}

/// Why erasure, or a read of erased logs, cannot go on.
package enum ErasureError: Error, Equatable, CustomStringConvertible {
  case outOfRange(LogName)
  case contested
  case openTransaction(LogName)
  case historyMissing(PartitionName)
  case damagedEdition(PartitionName)
  /// The edition vanished before the log was deleted.
  case editionLost(PartitionName)
  /// A reader has not read this partition far enough.
  case readerBehind(LogReader.Name, LogName)
  case stillOnDisk(LogName)

  package var description: String {
    switch self {
    case .outOfRange(let log): "\(log) has changed while it was read"
    case .contested: "another erasure is at work"
    case .openTransaction(let log): "an open transaction holds back \(log)"
    case .historyMissing(let name):
      "the old events of \(LogName.events(name)) were moved to \(LogName.history(name)), which does not have them. "
        + "A mirror or a restore must include this topic, and keep the offsets of both"
    case .damagedEdition(let name): "the newest edition in \(LogName.history(name)) differs from its checksum"
    case .editionLost(let name):
      "\(LogName.history(name)) has lost the copy that this erasure made, so the erasure must start again"
    case .readerBehind(let reader, let log): "\(reader) has not read \(log) far enough, and would lose records"
    case .stillOnDisk(let log): "a replica of \(log) still has erased records on its disk"
    }
  }
}
