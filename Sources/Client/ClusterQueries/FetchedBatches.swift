import Primitives
import Records

/// One partition's part of a Fetch response.
package struct FetchedBatches {
  package typealias Batch = (header: RecordBatchHeader, bytes: UnsafeRawBufferPointer)

  package var highWatermark: Int64
  /// The batches as they are in the log. The last one may be cut off.
  package var bytes: [UInt8] = []
  /// Where the log begins, if retention has deleted the wanted offset.
  package var start: Int64

  package init(highWatermark: Int64, start: Int64 = 0) {
    self.highWatermark = highWatermark
    self.start = start
  }

  /// The offset to read next. Nil if a batch is damaged.
  package var end: Int64? { try? withBatches { $0.last?.header.nextOffset.rawValue ?? start } }

  package func withBatches<Value>(_ body: ([Batch]) throws -> Value) throws -> Value {
    try bytes.withUnsafeBytes { buffer in
      var sequence = RecordBatchSequence(buffer)
      var batches: [Batch] = []
      while let batch = try sequence.next() { batches.append(batch) }
      return try body(batches)
    }
  }
}
