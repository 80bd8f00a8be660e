import Primitives
import Records

/// One partition's part of a Fetch response.
struct LogPiece {
  typealias Batch = (header: RecordBatchHeader, bytes: UnsafeRawBufferPointer)

  var highWatermark: Int64
  /// The last batch may be cut off.
  var bytes: [UInt8] = []
  /// Where the log begins, if retention has deleted the wanted offset.
  var start: Int64 = 0

  /// The offset to read next. Nil if a batch is damaged.
  var end: Int64? { try? withBatches { $0.last?.header.nextOffset.rawValue ?? start } }

  func withBatches<Value>(_ body: ([Batch]) throws -> Value) throws -> Value {
    try bytes.withUnsafeBytes { buffer in
      var sequence = RecordBatchSequence(buffer)
      var batches: [Batch] = []
      while let batch = try sequence.next() { batches.append(batch) }
      return try body(batches)
    }
  }
}
