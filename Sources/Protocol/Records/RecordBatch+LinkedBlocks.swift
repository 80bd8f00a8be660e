import Primitives

/// An lz4 frame may link its blocks, or name a dictionary. liblz4 reads such a frame, but Kafka's Java client throws an
/// error at every poll and never gets past the batch.
extension RecordBatch {
  /// How many bytes of a batch ``hasLinkedBlocks(_:)`` reads: the header, the frame's magic number and its flags.
  public static let linkedBlocksPrefix = RecordBatchHeader.size + 5

  /// Whether the batch that begins with these bytes has such a frame.
  public static func hasLinkedBlocks(_ batch: UnsafeRawBufferPointer) -> Bool {
    guard batch.count >= linkedBlocksPrefix, let start = batch.baseAddress else { return false }
    let header = RecordBatchHeader.read(at: start)
    guard header.codec == .lz4, header.totalSize >= linkedBlocksPrefix else { return false }
    let (independentBlocks, dictionary): (UInt8, UInt8) = (0x20, 0x01)
    return batch[linkedBlocksPrefix - 1] & (independentBlocks | dictionary) != independentBlocks
  }

  /// A stored lz4 batch with independent blocks. Its records and all fields but length and checksum stay the same.
  ///
  /// - Throws: if the batch is damaged. Damage must never get a valid checksum.
  public static func withIndependentBlocks(_ batch: UnsafeRawBufferPointer) throws(RecordError) -> [UInt8] {
    let header = try checkedHeader(batch)
    try verifyChecksum(batch, header: header)
    let frame = Array(batch[RecordBatchHeader.size..<header.totalSize])
    let records = try Compression.unfolded(frame, codec: .lz4, limit: maxUnfoldedBytes)
    var result = try Array(batch[..<RecordBatchHeader.size]) + Compression.compress(records, codec: .lz4)
    result.withUnsafeMutableBytes { setLengthAndChecksum($0) }
    return result
  }

  /// Makes these two fields match `batch`, which is exactly one batch.
  static func setLengthAndChecksum(_ batch: UnsafeMutableRawBufferPointer) {
    let length = Int32(clamping: batch.count - RecordBatchHeader.prefix)
    batch.storeBytes(of: length.bigEndian, toByteOffset: 8, as: Int32.self)
    let covered = UnsafeRawBufferPointer(rebasing: batch[RecordBatchHeader.checksummedFrom...])
    batch.storeBytes(of: CRC32C.checksum(covered).bigEndian, toByteOffset: 17, as: UInt32.self)
  }
}
