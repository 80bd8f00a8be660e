import Primitives

extension RecordBatch {
  /// Whether a batch without records names a codec. Kafka never writes such a batch, and librdkafka crashes when it
  /// reads one.
  private static func isCompressedNothing(_ header: RecordBatchHeader) -> Bool {
    header.recordCount == 0 && header.attributes & codecBits != 0
  }

  private static let codecBits: Int16 = 7

  /// Removes the codec from batches without records, in place, and closes the gaps. Returns the number of remaining
  /// bytes.
  ///
  /// Compaction wrote such batches into logs until December 2026. `bytes` contains whole batches; the last one may be
  /// incomplete.
  public static func makeEmptyBatchesPlain(_ bytes: UnsafeMutableRawBufferPointer) -> Int {
    guard let base = bytes.baseAddress else { return 0 }
    var position = 0
    var end = 0
    while bytes.count - position >= RecordBatchHeader.size {
      let header = RecordBatchHeader.read(at: base + position)
      guard header.totalSize >= RecordBatchHeader.size, header.totalSize <= bytes.count - position else { break }
      let isMended = isCompressedNothing(header)
      let size = isMended ? RecordBatchHeader.size : header.totalSize
      if end != position { (base + end).copyMemory(from: base + position, byteCount: size) }
      if isMended { removeCodec(base + end, header) }
      position += header.totalSize
      end += size
    }
    let rest = bytes.count - position
    if end != position { (base + end).copyMemory(from: base + position, byteCount: rest) }
    return end + rest
  }

  private static func removeCodec(_ batch: UnsafeMutableRawPointer, _ header: RecordBatchHeader) {
    batch.storeBytes(of: (header.attributes & ~codecBits).bigEndian, toByteOffset: 21, as: Int16.self)
    setLengthAndChecksum(UnsafeMutableRawBufferPointer(start: batch, count: RecordBatchHeader.size))
  }
}
