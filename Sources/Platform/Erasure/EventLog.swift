import Primitives
import Sinks
import Social

/// All records of a partition with their own offsets: those that erasure has moved to the history, and then the log.
///
/// An erasure may replace the edition meanwhile. Then reading continues in the new one, because any mix of blanked and
/// original records gives the same results.
package struct EventLog {
  package let partition: PartitionName
  /// The first offset that the log itself has.
  package private(set) var start: Int64 = 0
  /// The copy of the records below `start`. Nil unless erasure has cut the log.
  package private(set) var edition: Edition?
  /// Whether erasure has cut the log, but no edition matches it. A new mirror may still be copying the history, or the
  /// log was restored with new offsets.
  package private(set) var awaitsHistory = false
  private let logs: any Logs
  /// Where the last read in the history ended. The checksum is nil unless it has read the edition from its beginning.
  private var cursor: (offset: Int64, place: Int64, checksum: Edition.Checksum?)?

  /// A search in the history ends with so many records left.
  private static let searchPrecision: Int64 = 2048

  package init(_ partition: PartitionName, in logs: any Logs) throws {
    self.partition = partition
    self.logs = logs
    try Self.retrying { _ in try look() }
  }

  /// Reads this edition, whether or not the log still has its records.
  init(_ edition: Edition, of partition: PartitionName, in logs: any Logs) throws {
    self.partition = partition
    self.logs = logs
    self.edition = edition
    start = max(edition.cut.offset, try logs.offset(of: .events(partition), at: .start))
  }

  /// The offset at which a reader of everything begins.
  package var first: Int64 { edition?.first ?? (awaitsHistory ? 0 : start) }

  /// Whether it has every event that was ever written, as far as its beginning shows.
  package var isWhole: Bool { edition.map { $0.completeSince == 0 } ?? (start == 0 && !awaitsHistory) }

  /// Whether the record shows that an erased log was copied with new offsets, which its history does not match.
  package static func isRenumberedCut(at offset: Int64, _ value: [UInt8]?) -> Bool {
    offset == 0 && Cutoff.isCut(value)
  }

  private mutating func look() throws {
    let log = LogName.events(partition)
    start = try logs.offset(of: log, at: .start)
    edition = nil
    cursor = nil
    awaitsHistory = false
    guard start > 0 else {
      guard partition.topic == .userActions, try logs.offset(of: log, at: .stable) > 0 else { return }
      awaitsHistory = try logs.records(of: log, at: 0..<1).contains { Self.isRenumberedCut(at: $0.offset, $0.value) }
      return
    }
    let record: StoredRecord? = try logs.records(of: log, at: start..<start + 1).first
    let isCut: Bool = Cutoff.isCut(record?.value)
    // Compaction may have removed the cut's record.
    guard isCut || record == nil && partition.topic == .userActions else { return }
    if let newest = try Edition.newest(of: partition, in: logs), newest.cut.offset >= start {
      edition = newest
    } else if try logs.offset(of: log, at: .start) != start {
      throw ErasureError.outOfRange(log)
    } else {
      // The histories of the other topics expire.
      awaitsHistory = isCut && partition.topic == .userActions
    }
  }

  /// The next records from this offset on.
  package mutating func read(from offset: Int64) throws -> LogPiece {
    try Self.retrying { isRetry in
      if isRetry || awaitsHistory && offset < start { try look() }
      guard offset < start || cursor?.offset == offset else { return try logs.read(.events(partition), from: offset) }
      if awaitsHistory { throw ErasureError.historyMissing(partition) }
      guard let edition, offset < edition.cut.offset else {
        var lost = LogPiece(next: start)
        lost.hasHoles = true
        return lost
      }
      return try read(edition, from: offset)
    }
  }

  /// Calls `take` with the records at these offsets. Returns the offset after the last missing ones, if any.
  @discardableResult
  package mutating func each(in offsets: Range<Int64>, _ take: (StoredRecord) throws -> Void) throws -> Int64? {
    var next = offsets.lowerBound
    var lastGapEnd: Int64?
    while next < offsets.upperBound {
      let piece = try read(from: next)
      guard piece.next > next else {
        if flaw("an edition ends at an open transaction") { break }
        throw ErasureError.openTransaction(.events(partition))
      }
      for record in piece.records where record.offset < offsets.upperBound { try take(record) }
      next = piece.next
      if piece.hasHoles { lastGapEnd = min(next, offsets.upperBound) }
    }
    return lastGapEnd
  }

  private mutating func read(_ edition: Edition, from offset: Int64) throws -> LogPiece {
    var place = edition.places.lowerBound
    var checksum = offset <= edition.first ? Edition.Checksum() : nil
    if let cursor, cursor.offset == offset {
      place = cursor.place
      checksum = cursor.checksum
    } else if offset > edition.first {
      place = try search(offset, in: edition)
    }
    var piece = LogPiece(next: offset)
    while piece.records.isEmpty || piece.next >= edition.cut.offset, place < edition.places.upperBound {
      let copies = try logs.read(.history(partition), from: place)
      guard copies.next > place else { throw ErasureError.outOfRange(.history(partition)) }
      for copy in copies.records where edition.places.contains(copy.offset) {
        guard let record = HistoryRecord.original(of: copy), record.offset >= offset else { continue }
        checksum?.add(record)
        piece.records.append(record)
        piece.next = record.offset.adding(clamping: 1)
      }
      place = copies.next
    }
    guard place >= edition.places.upperBound else {
      cursor = (piece.next, place, checksum)
      return piece
    }
    guard checksum ?? edition.checksum == edition.checksum else { throw ErasureError.damagedEdition(partition) }
    cursor = nil
    piece.next = edition.cut.offset
    return piece
  }

  /// A place in the history at or before the copy of this offset.
  private func search(_ offset: Int64, in edition: Edition) throws -> Int64 {
    var low = edition.places.lowerBound
    var high = edition.places.upperBound
    while high - low > Self.searchPrecision {
      let middle = low + (high - low) / 2
      let found = try logs.read(.history(partition), from: middle).records.lazy
        .filter { edition.places.contains($0.offset) }.compactMap(HistoryRecord.original).first
      if let found, found.offset <= offset { low = middle } else { high = middle }
    }
    return low
  }

  /// Repeats a read, because each of an erasure's two deletions can take a reader by surprise.
  private static func retrying<Value>(_ body: (_ isRetry: Bool) throws -> Value) throws -> Value {
    for attempt in 0..<3 {
      do { return try body(attempt > 0) } catch ErasureError.outOfRange {}
    }
    return try body(true)
  }
}
