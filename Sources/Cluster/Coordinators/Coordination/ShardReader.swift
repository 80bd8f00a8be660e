import CommitLog
import Machine
import Primitives
import Records

/// Reads a coordinator's partition from its start, a piece at a time.
///
/// It skips what cannot be read: one bad batch must not block everything that the partition stores.
struct ShardReader {
  enum Item {
    /// `producer` is set if the record belongs to a transaction.
    case record(key: [UInt8], value: [UInt8]?, timestamp: Int64, producer: ProducerID?)
    case marker(ProducerID, isCommit: Bool)
  }

  private let log: PartitionLog
  private(set) var position: Offset
  private let pieceBytes: Int
  /// The piece that was read last, or the place where no piece could be read.
  private var slice: LogSlice?
  private var gap: (segment: Offset, position: Int)?

  init(_ log: PartitionLog, pieceBytes: Int = 128 << 10) {
    self.log = log
    self.pieceBytes = pieceBytes
    position = log.logStartOffset
  }

  /// Reads the next piece. Returns false if there is none left. Throws if the disk fails.
  mutating func readPiece(_ found: (Item) -> Void, passedOver: (String) -> Void) throws(FileError) -> Bool {
    position = max(position, log.logStartOffset)
    guard position < log.logEndOffset else { return false }
    let bytes: [UInt8]
    slice = nil
    gap = nil
    do throws(LogError) {
      guard
        let slice = try log.locate(
          from: position, maxBytes: pieceBytes, upTo: log.logEndOffset, minOneBatch: true), slice.length > 0
      else {
        position = log.logEndOffset
        return false
      }
      self.slice = slice
      do throws(FileError) {
        bytes = try slice.file.read(at: slice.position, count: slice.length)
      } catch {
        throw .file(error)
      }
    } catch {
      if case .file(let failure) = error { throw failure }
      if case .damaged(let segment, let position, _) = error { gap = (Offset(segment), position) }
      skipSegment("\(error)", passedOver)
      return true
    }
    let start = position
    do {
      try bytes.withUnsafeBytes { raw in
        var batches = RecordBatchSequence(raw)
        while let (header, batch) = try batches.next() {
          let first = position
          position = max(position, header.nextOffset)
          do throws(RecordError) { try read(batch, header, found) } catch {
            passedOver("offsets \(first) to \(position - 1): \(error)")
          }
        }
      }
    } catch {
      skipSegment("\(error)", passedOver)
    }
    if position == start { skipSegment("no whole batch", passedOver) }
    return true
  }

  /// Whether data that was skipped in the last piece is damaged on disk. If so, the log has recorded the damage.
  func confirmDamage() throws(LogError) -> Bool {
    if let gap { return try log.confirmDamage(segment: gap.segment, position: gap.position) }
    return try slice.map { slice throws(LogError) in try log.confirmDamage(in: slice) } ?? false
  }

  private func read(
    _ batch: UnsafeRawBufferPointer, _ header: RecordBatchHeader, _ found: (Item) -> Void
  ) throws(RecordError) {
    try RecordBatch.verifyChecksum(batch, header: header)
    if header.isControl {
      if let marker = try EndTransactionMarker.read(batch: batch) {
        found(.marker(header.producerID, isCommit: marker.isCommit))
      }
      return
    }
    let producer = header.isTransactional ? header.producerID : nil
    var records = try RecordIterator(batch: batch)
    while let next = try records.next() {
      guard let key = next.key else { continue }
      found(
        .record(key: Array(key), value: next.value.map { Array($0) }, timestamp: next.timestamp, producer: producer))
    }
  }

  /// After an unreadable header, the start of the next batch is unknown. So the rest of the segment is skipped.
  private mutating func skipSegment(_ reason: String, _ passedOver: (String) -> Void) {
    let next = log.segmentBaseOffsets.first { $0 > position } ?? log.logEndOffset
    passedOver("offsets \(position) to \(next - 1): \(reason)")
    position = next
  }
}
