import Partitions
import Primitives
import Records
import Wire

/// Removes the records that a member has not acquired from a batch, so that one job does not cost a whole batch.
/// To a client, the result looks like a compacted batch.
enum BatchTrimming {
  private static let minBatchBytes = 1024
  /// Copying records costs more than sending them, so it must remove all but one in this many.
  private static let minReduction: Int64 = 4

  /// Nil if the batch should be sent unchanged: trimming saves little, would block the loop, or finds corruption.
  ///
  /// - Parameters:
  ///   - acquired: in order, and ending within this batch.
  ///   - count: the number of acquired offsets in this batch.
  static func trim(
    _ batch: UnsafeRawBufferPointer, _ header: RecordBatchHeader, to acquired: [ShareFetchResponse.AcquiredRecords],
    count: Int64
  ) -> [UInt8]? {
    guard batch.count >= minBatchBytes, count <= Int64(header.recordCount) / minReduction else { return nil }
    guard let trimmed = try? copy(acquired, from: batch, header), trimmed.count < batch.count else { return nil }
    return trimmed
  }

  private static func copy(
    _ acquired: [ShareFetchResponse.AcquiredRecords], from batch: UnsafeRawBufferPointer, _ header: RecordBatchHeader
  ) throws(RecordError) -> [UInt8] {
    // Corrupt records must never get a valid checksum.
    try RecordBatch.verifyChecksum(batch, header: header)
    var builder = RecordBatchBuilder(
      baseOffset: header.baseOffset, leaderEpoch: header.leaderEpoch, producerID: header.producerID,
      producerEpoch: header.producerEpoch, baseSequence: header.baseSequence, isTransactional: header.isTransactional)
    if header.isLogAppendTime { builder.appendTime = header.maxTimestamp }
    var records = try RecordIterator(batch: batch, maxDecompressedBytes: BatchRules.quickBytes)
    var next = try records.next()
    for range in acquired {
      while let record = next, record.offset.rawValue <= range.lastOffset {
        if record.offset.rawValue >= range.firstOffset {
          builder.append(copying: record, offsetDelta: record.offsetDelta)
        }
        next = try records.next()
      }
    }
    return try builder.build(lastOffsetDelta: header.lastOffsetDelta)
  }
}
