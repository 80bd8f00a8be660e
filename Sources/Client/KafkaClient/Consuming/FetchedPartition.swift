import Primitives
import Records
import Wire

/// One partition of a Fetch response.
package struct FetchedPartition: Sendable {
  package var partition: Int32
  package var error: ErrorCode?
  /// The batches as in the log, including control batches and those of aborted transactions.
  package var batches: [UInt8] = []
  package var logStartOffset: Int64
  package var lastStableOffset: Int64
  package var highWatermark: Int64
  /// The new leader, if the broker no longer leads and names it. Otherwise −1.
  package var leader: Int32
  private var aborted: [FetchResponse.AbortedTransaction]

  init(_ answer: FetchResponse.PartitionData) {
    partition = answer.partitionIndex
    error = ErrorCode(failure: answer.errorCode)
    if case .owned(let bytes) = answer.records { batches = bytes }
    logStartOffset = answer.logStartOffset
    lastStableOffset = answer.lastStableOffset
    highWatermark = answer.highWatermark
    leader = answer.currentLeader.leaderId
    aborted = answer.abortedTransactions ?? []
  }

  /// Calls `take` with the records at these offsets, in order, as a read-committed client sees them: without control
  /// records and those of aborted transactions. Throws at a corrupt batch.
  ///
  /// - Parameters:
  ///   - maxUnfoldedBytes: the largest allowed size of a decompressed batch.
  ///   - take: returns false to stop. This record then does not count as read.
  /// - Returns: the offset where the next read must start. If there was no complete batch, the start of `offsets`.
  package func records(
    at offsets: Range<Int64>, maxUnfoldedBytes: Int = RecordBatch.maxUnfoldedBytes,
    _ take: (Record, RecordBatchHeader) throws -> Bool
  ) throws -> Int64 {
    var aborted = AbortedTransactions(aborted)
    return try batches.withUnsafeBytes { bytes in
      var next = offsets.lowerBound
      var batches = RecordBatchSequence(bytes)
      while let (header, batch) = try batches.next() {
        guard header.baseOffset.rawValue < offsets.upperBound else { return offsets.upperBound }
        try RecordBatch.verifyChecksum(batch, header: header)
        if try !aborted.hides(header, batch) {
          var records = try RecordIterator(batch: batch, maxDecompressedBytes: maxUnfoldedBytes)
          while let record = try records.next() {
            // A batch may begin before the first offset and end after the last one.
            guard offsets.contains(record.offset.rawValue) else { continue }
            guard try take(record, header) else { return record.offset.rawValue }
          }
        }
        // Do not trust the broker: offsets must never decrease.
        next = max(next, header.nextOffset.rawValue)
      }
      return next
    }
  }
}
