import Primitives

/// One record of a batch. Key, value and headers are slices of the batch's (decompressed) bytes and are valid only as
/// long as these.
public struct Record {
  public var attributes: Int8
  public var offsetDelta: Int32
  public var offset: Offset
  /// Milliseconds since 1970. The batch's append time, if it has one.
  public var timestamp: Int64
  public var key: UnsafeRawBufferPointer?
  public var value: UnsafeRawBufferPointer?
  public var headerCount: Int
  /// The encoded headers. ``headers()`` decodes them.
  public var headerBytes: UnsafeRawBufferPointer
  /// Keeps the decompressed records in memory. The iterator itself may be released earlier.
  private let memory: AnyObject?

  init(_ fields: RecordFields, in header: RecordBatchHeader, memory: AnyObject?) {
    attributes = fields.attributes
    offsetDelta = fields.offsetDelta
    offset = header.baseOffset + Int64(fields.offsetDelta)
    timestamp = header.isLogAppendTime ? header.maxTimestamp : fields.timestamp
    key = fields.key
    value = fields.value
    headerCount = fields.headerCount
    headerBytes = fields.headerBytes
    self.memory = memory
  }

  /// Decodes the headers.
  public func headers() throws(RecordError) -> [(key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer?)] {
    var reader = VarintReader(headerBytes)
    var result: [(key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer?)] = []
    result.reserveCapacity(headerCount)
    for _ in 0..<headerCount {
      guard let key = try reader.bytes(.header) else { throw .invalidRecord(.header) }
      result.append((key, try reader.bytes(.header)))
    }
    return result
  }
}

/// Decodes the records of one batch, and decompresses them if necessary.
///
/// The batch's bytes must outlive the iterator. Of a compressed batch, only the current record and its neighbours are
/// in memory: a record's bytes are valid only until the next call. Does not check the checksum.
public struct RecordIterator {
  public let header: RecordBatchHeader
  private let unfolded: UnfoldedRecords?
  /// All records if the batch is not compressed, otherwise the bytes that `unfolded` has ready.
  private var reader: VarintReader
  private var remaining: Int32

  /// - Parameters:
  ///   - batch: must begin with the batch and contain all of it.
  ///   - maxDecompressedBytes: the most bytes that the records may decompress to.
  public init(
    batch: UnsafeRawBufferPointer, maxDecompressedBytes: Int = RecordBatch.maxUnfoldedBytes
  ) throws(RecordError) {
    try self.init(batch: batch, maxDecompressedBytes: maxDecompressedBytes, reusing: nil)
  }

  init(batch: UnsafeRawBufferPointer, maxDecompressedBytes: Int, reusing spare: SpareCodecs?) throws(RecordError) {
    header = try RecordBatch.checkedHeader(batch)
    guard header.recordCount >= 0 else { throw .invalidRecordCount(header.recordCount) }
    guard let codec = header.codec else { throw .unknownCodec(Int(header.attributes & 7)) }
    let body = UnsafeRawBufferPointer(rebasing: batch[RecordBatchHeader.size..<header.totalSize])
    remaining = header.recordCount
    reader = VarintReader(codec == .none ? body : .init(rebasing: body[..<0]))
    let isPlain = codec == .none || header.recordCount == 0
    unfolded = isPlain ? nil : try UnfoldedRecords(body, codec: codec, limit: maxDecompressedBytes, reusing: spare)
  }

  /// Whether there are no more bytes, and the compressed data, if any, is complete.
  mutating func isAtEnd() throws(RecordError) -> Bool {
    if reader.remaining == 0 { try unfold(1) }
    return reader.remaining == 0
  }

  /// The next record. Nil after the last one.
  public mutating func next() throws(RecordError) -> Record? {
    if isDone { return nil }
    return Record(try nextFields(), in: header, memory: unfolded)
  }

  /// Whether all records were read.
  var isDone: Bool { remaining == 0 }

  /// Reads the next record where it lies. Call it only if `isDone` is false.
  @inline(__always) mutating func nextFields() throws(RecordError) -> RecordFields {
    if reader.remaining < VarintReader.longestVarint { try unfold(VarintReader.longestVarint) }
    guard reader.remaining > 0 else { throw .invalidRecord(.count) }
    var start = reader
    let length = Int(try start.varint())
    guard length >= 0 else { throw .invalidRecord(.length) }
    let lengthBytes = start.position - reader.position
    if start.remaining < length { try unfold(lengthBytes + length) }
    guard reader.take(lengthBytes) != nil, let body = reader.take(length) else { throw .invalidRecord(.length) }
    remaining -= 1
    return try RecordFields(body, baseTimestamp: header.baseTimestamp)
  }

  /// Decompresses until `reader` has this many bytes, or all that there are.
  private mutating func unfold(_ count: Int) throws(RecordError) {
    guard let unfolded else { return }
    unfolded.skip(reader.position)
    // After an error, the old bytes may be gone.
    reader = VarintReader(UnsafeRawBufferPointer(start: nil, count: 0))
    reader = VarintReader(try unfolded.peek(atLeast: count))
  }
}
