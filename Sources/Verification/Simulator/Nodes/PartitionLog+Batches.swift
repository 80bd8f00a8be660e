import CommitLog
import Primitives
import Records

extension PartitionLog {
  /// Visits the batches of the segments in a range. It ends at the first one that cannot be read.
  func eachBatch(from start: Offset, upTo end: Offset, _ found: (RecordBatchHeader, UnsafeRawBufferPointer) -> Void) {
    var offset = start
    while offset < end {
      guard let slice = try? locate(from: offset, maxBytes: 1 << 20, upTo: end, minOneBatch: true) else { return }
      var bytes = [UInt8](repeating: 0, count: slice.length)
      _ = bytes.withUnsafeMutableBytes { try? slice.read(into: $0) }
      let before = offset
      bytes.withUnsafeBytes { raw in
        var batches = RecordBatchSequence(raw)
        while let (header, batch) = try? batches.next() {
          found(header, batch)
          offset = header.nextOffset
        }
      }
      guard offset > before else { return }
    }
  }
}
