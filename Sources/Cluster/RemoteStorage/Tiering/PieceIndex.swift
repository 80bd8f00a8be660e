import CommitLog
import Machine
import Primitives
import Records

/// What a reader needs beside a piece's batches. It divides them into blocks, which are downloaded one by one.
package struct PieceIndex: Sendable {
  package struct Entry: Sendable {
    /// The offset and the position after the block's last batch.
    package var end = Offset.zero
    var position: Int
    package var maxTimestamp: Int64 = -1
    /// Of the batches' headers. These have the checksums of the rest.
    var checksum: UInt32 = 0
  }

  package static let blockBytes = 2 << 20

  package private(set) var blocks: [Entry] = []
  /// The offset that `producers` belongs to. It is the piece's end, unless the piece was shortened.
  let end: Offset
  /// All aborted transactions that have records in the piece. Their markers may be in later pieces.
  package let aborted: [AbortedTransaction]
  var producers: [UInt8]

  init(end: Offset, aborted: [AbortedTransaction], producers: [UInt8] = []) {
    self.end = end
    self.aborted = aborted
    self.producers = producers
  }

  package func range(ofBlock number: Int) -> Range<Int> {
    (number > 0 ? blocks[number - 1].position : 0)..<blocks[number].position
  }

  /// The producers' state after the piece. Without any, if the piece was shortened.
  package func producers(after piece: Piece) -> ProducerStateTable {
    (piece.end == end ? ProducerStateTable(snapshot: producers) : nil) ?? ProducerStateTable()
  }

  /// The batches that end the open transactions of a log that ends with the piece. Only decided transactions are
  /// uploaded, so those that were not aborted were committed.
  package func markers(for table: ProducerStateTable, after piece: Piece, now: Int64) -> [[UInt8]] {
    table.producers.sorted { $0.key < $1.key }.compactMap { id, producer in
      guard producer.currentTransactionFirstOffset != nil else { return nil }
      let isAborted = aborted.contains {
        $0.producerID == id && $0.firstOffset < piece.end && $0.lastOffset >= piece.end
      }
      let marker = EndTransactionMarker(isCommit: !isAborted, coordinatorEpoch: max(0, producer.coordinatorEpoch))
      return try? marker.batch(producerID: id, producerEpoch: producer.epoch, timestamp: now)
    }
  }

  mutating func add(_ header: RecordBatchHeader, _ batch: UnsafeRawBufferPointer) {
    if blocks.isEmpty || range(ofBlock: blocks.count - 1).count >= Self.blockBytes {
      blocks.append(Entry(position: blocks.last?.position ?? 0))
    }
    let last = blocks.count - 1
    blocks[last].end = header.nextOffset
    blocks[last].position += batch.count
    blocks[last].maxTimestamp = max(blocks[last].maxTimestamp, header.maxTimestamp)
    blocks[last].checksum = Block.checksum(ofHeader: batch, continuing: blocks[last].checksum)
  }

  // MARK: bytes

  /// Without the last field. With a checksum of its own at the end, all indexes could have the same.
  static func checksum(_ encoded: [UInt8]) -> UInt32 { encoded.dropLast(8).withUnsafeBytes { CRC32C.checksum($0) } }

  var encoded: [UInt8] {
    var out = FieldWriter(.index)
    out.add(end)
    out.add(blocks) { out, block in
      for number in [block.end.rawValue, Int64(block.position), block.maxTimestamp, Int64(block.checksum)] {
        out.add(number)
      }
    }
    out.add(aborted) { out, row in
      out.add(row.producerID)
      for offset in [row.firstOffset, row.lastOffset, row.lastStableOffset] { out.add(offset) }
    }
    out.add(bytes: producers)
    return out.finished()
  }

  package init(_ bytes: [UInt8], of piece: Piece) throws(ObjectFailure) {
    guard Self.checksum(bytes) == piece.indexChecksum else { throw .damaged(piece.name) }
    var fields = try FieldReader(bytes, .index, name: piece.name)
    end = fields.offset()
    blocks = fields.list {
      Entry(end: $0.offset(), position: $0.size(), maxTimestamp: $0.number(), checksum: UInt32(clamping: $0.number()))
    }
    aborted = fields.list {
      AbortedTransaction(
        producerID: ProducerID($0.number()), firstOffset: $0.offset(), lastOffset: $0.offset(),
        lastStableOffset: $0.offset())
    }
    producers = fields.string()
    let positions = [0] + blocks.map(\.position)
    try fields.finish(
      zip(positions, positions.dropFirst()).allSatisfy { $0 < $1 } && positions.last == piece.recordBytes)
  }
}

/// Batches of a piece that were downloaded and checked. They look like a segment's file, so that they are sent in the
/// same way.
package final class Block: StoredFile, Sendable {
  typealias BatchEnd = (offset: Offset, position: Int)

  private let bytes: [UInt8]
  private let ends: [BatchEnd]
  package let aborted: [AbortedTransaction]

  package init(_ bytes: [UInt8], number: Int, of piece: Piece, _ index: PieceIndex) throws(ObjectFailure) {
    guard let ends = bytes.withUnsafeBytes({ Self.batchEnds(in: $0, index.blocks[number]) }) else {
      throw .damaged(piece.name)
    }
    self.bytes = bytes
    self.ends = ends
    aborted = index.aborted
  }

  /// The offset after the last batch.
  package var end: Offset { ends.last?.offset ?? .zero }

  /// As `PartitionLog.locate`. `isLast` tells whether the slice reaches the block's end.
  package func locate(from: Offset, maxBytes: Int, upTo: Offset, minOneBatch: Bool) -> (slice: LogSlice, isLast: Bool)?
  {
    let first = ends.binarySearch { $0.offset > from }
    let start = first > 0 ? ends[first - 1].position : 0
    var limit = ends.binarySearch { $0.position - start > maxBytes }
    if minOneBatch { limit = max(limit, first + 1) }
    limit = min(limit, ends.binarySearch { $0.offset > upTo })
    guard limit > first else { return nil }
    let base = bytes[start...].withUnsafeBytes { Offset(Int64(bigEndian: $0.loadUnaligned(as: Int64.self))) }
    let slice = LogSlice(file: self, position: start, length: ends[limit - 1].position - start, baseOffset: base)
    return (slice, limit == ends.count)
  }

  package func header(at position: Int) -> RecordBatchHeader? {
    bytes[position...].withUnsafeBytes {
      var batches = RecordBatchSequence($0)
      return try? batches.next()?.header
    }
  }

  /// The first record in the range whose timestamp is at least `timestamp`. It may have to decompress much.
  package func search(_ timestamp: Int64, within range: Range<Offset>) -> TimestampedOffset? {
    bytes.withUnsafeBytes { all in
      var batches = RecordBatchSequence(all)
      while let (header, batch) = try? batches.next() {
        guard header.maxTimestamp >= timestamp, var records = try? RecordIterator(batch: batch) else { continue }
        while let record = try? records.next() {
          guard record.timestamp >= timestamp, range.contains(record.offset) else { continue }
          return TimestampedOffset(offset: record.offset, timestamp: record.timestamp, epoch: header.leaderEpoch)
        }
      }
      return nil
    }
  }

  /// Nil if the bytes are not the block's.
  static func batchEnds(in bytes: UnsafeRawBufferPointer, _ entry: PieceIndex.Entry) -> [BatchEnd]? {
    var ends: [BatchEnd] = []
    var sum: UInt32 = 0
    let isSound = walk(bytes, within: .none..<entry.end) { header, batch in
      ends.append((header.nextOffset, (ends.last?.position ?? 0) + batch.count))
      sum = checksum(ofHeader: batch, continuing: sum)
    }
    return isSound && !ends.isEmpty && sum == entry.checksum ? ends : nil
  }

  static func checksum(ofHeader batch: UnsafeRawBufferPointer, continuing sum: UInt32) -> UInt32 {
    CRC32C.checksum(UnsafeRawBufferPointer(rebasing: batch[..<RecordBatchHeader.size]), continuing: sum)
  }

  /// Visits the batches. Returns false unless all are whole, in order and in the range. The first may begin before it.
  static func walk(
    _ bytes: UnsafeRawBufferPointer, within range: Range<Offset>,
    _ visit: (RecordBatchHeader, UnsafeRawBufferPointer) -> Void
  ) -> Bool {
    var batches = RecordBatchSequence(bytes)
    var next = Offset.zero
    do throws(RecordError) {
      while let (header, batch) = try batches.next() {
        try RecordBatch.verifyChecksum(batch, header: header)
        guard header.baseOffset >= next, range.contains(header.lastOffset) else { return false }
        next = header.nextOffset
        visit(header, batch)
      }
    } catch { return false }
    return batches.position == bytes.count
  }

  // MARK: as a file

  package func read(at position: Int, into buffer: UnsafeMutableRawBufferPointer) -> Int {
    let part = bytes.dropFirst(position).prefix(buffer.count)
    part.withUnsafeBytes { buffer.copyMemory(from: $0) }
    return part.count
  }

  package func size() -> Int { bytes.count }
  package func sync() {}
  package func write(_ bytes: UnsafeRawBufferPointer, at position: Int) throws(FileError) { throw Self.isReadOnly }
  package func truncate(to size: Int) throws(FileError) { throw Self.isReadOnly }

  private static let isReadOnly = FileError(.permission, operation: "write", path: "a block of a bucket")
}
