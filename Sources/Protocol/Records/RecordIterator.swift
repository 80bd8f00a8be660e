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

  init(
    _ header: RecordBatchHeader, attributes: Int8, offsetDelta: Int32, timestamp: Int64, key: UnsafeRawBufferPointer?,
    value: UnsafeRawBufferPointer?, headerCount: Int, headerBytes: UnsafeRawBufferPointer, memory: AnyObject?
  ) {
    self.attributes = attributes
    self.offsetDelta = offsetDelta
    offset = header.baseOffset + Int64(offsetDelta)
    self.timestamp = header.isLogAppendTime ? header.maxTimestamp : timestamp
    self.key = key
    self.value = value
    self.headerCount = headerCount
    self.headerBytes = headerBytes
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
  /// The records, if the batch is not compressed.
  private var reader: VarintReader
  private var remaining: Int32

  /// - Parameters:
  ///   - batch: must begin with the batch and contain all of it.
  ///   - maxDecompressedBytes: the most bytes that the records may decompress to.
  public init(
    batch: UnsafeRawBufferPointer, maxDecompressedBytes: Int = RecordBatch.maxUnfoldedBytes
  ) throws(RecordError) {
    header = try RecordBatch.checkedHeader(batch)
    guard header.recordCount >= 0 else { throw .invalidRecordCount(header.recordCount) }
    guard let codec = header.codec else { throw .unknownCodec(Int(header.attributes & 7)) }
    let body = UnsafeRawBufferPointer(rebasing: batch[RecordBatchHeader.size..<header.totalSize])
    remaining = header.recordCount
    if codec == .none || header.recordCount == 0 {
      unfolded = nil
      reader = VarintReader(codec == .none ? body : .init(rebasing: body[..<0]))
    } else {
      unfolded = try UnfoldedRecords(body, codec: codec, limit: maxDecompressedBytes)
      reader = VarintReader(.init(rebasing: body[..<0]))
    }
  }

  /// Whether there are no more bytes, and the compressed data, if any, is complete.
  func isAtEnd() throws(RecordError) -> Bool {
    if let unfolded { try unfolded.peek(1).isEmpty } else { reader.remaining == 0 }
  }

  /// The next record. Nil after the last one.
  public mutating func next() throws(RecordError) -> Record? {
    if isDone { return nil }
    return try takeNext()
  }

  /// Whether all records were read.
  var isDone: Bool { remaining == 0 }

  /// The next record. Call it only if `isDone` is false. For loops over very many records, because optional ones are
  /// slow to copy.
  mutating func takeNext() throws(RecordError) -> Record {
    var fields = VarintReader(try nextBody())
    remaining -= 1
    guard let attributes = fields.take(1) else { throw .invalidRecord(.length) }
    let timestampDelta = try fields.varlong()
    let offsetDelta = try fields.varint()
    let key = try fields.bytes(.key)
    let value = try fields.bytes(.value)
    let headerCount = try fields.varint()
    guard headerCount >= 0, Int(headerCount) <= fields.remaining else { throw .invalidRecord(.headerCount) }
    let headerBytes = fields.rest
    for _ in 0..<headerCount {
      guard try fields.bytes(.header) != nil else { throw .invalidRecord(.header) }
      _ = try fields.bytes(.header)
    }
    guard fields.remaining == 0 else { throw .invalidRecord(.trailing) }
    let (timestamp, overflow) = header.baseTimestamp.addingReportingOverflow(timestampDelta)
    guard !overflow else { throw .invalidRecord(.timestamp) }
    return Record(
      header, attributes: Int8(bitPattern: attributes[0]), offsetDelta: offsetDelta, timestamp: timestamp, key: key,
      value: value, headerCount: Int(headerCount), headerBytes: headerBytes, memory: unfolded)
  }

  /// The next record's bytes, without its length.
  private mutating func nextBody() throws(RecordError) -> UnsafeRawBufferPointer {
    guard let unfolded else {
      guard reader.remaining > 0 else { throw .invalidRecord(.count) }
      let length = try reader.varint()
      guard length >= 0, let body = reader.take(Int(length)) else { throw .invalidRecord(.length) }
      return body
    }
    var start = VarintReader(try unfolded.peek(5))
    guard start.remaining > 0 else { throw .invalidRecord(.count) }
    let length = Int(try start.varint())
    guard length >= 0 else { throw .invalidRecord(.length) }
    let whole = try unfolded.peek(start.position + length)
    guard whole.count == start.position + length else { throw .invalidRecord(.length) }
    unfolded.skip(whole.count)
    return UnsafeRawBufferPointer(rebasing: whole[start.position...])
  }
}

/// Reads zigzag varints (as in Protocol Buffers) and length-prefixed bytes.
struct VarintReader {
  private let buffer: UnsafeRawBufferPointer
  private(set) var position = 0

  init(_ buffer: UnsafeRawBufferPointer) { self.buffer = buffer }

  var remaining: Int { buffer.count - position }
  var rest: UnsafeRawBufferPointer { UnsafeRawBufferPointer(rebasing: buffer[position...]) }

  mutating func take(_ count: Int) -> UnsafeRawBufferPointer? {
    guard count <= remaining else { return nil }
    defer { position += count }
    return UnsafeRawBufferPointer(rebasing: buffer[position..<position + count])
  }

  /// Reads at most five bytes, like Kafka.
  mutating func varint() throws(RecordError) -> Int32 {
    var value: UInt32 = 0
    for shift in stride(from: UInt32(0), through: 28, by: 7) {
      guard position < buffer.count else { throw .invalidRecord(.varint) }
      let byte = buffer[position]
      position += 1
      value |= UInt32(byte & 0x7f) << shift
      if byte & 0x80 == 0 { return Int32(bitPattern: value >> 1) ^ -Int32(bitPattern: value & 1) }
    }
    throw .invalidRecord(.varint)
  }

  /// Reads at most ten bytes.
  mutating func varlong() throws(RecordError) -> Int64 {
    var value: UInt64 = 0
    for shift in stride(from: UInt64(0), through: 63, by: 7) {
      guard position < buffer.count else { throw .invalidRecord(.varint) }
      let byte = buffer[position]
      position += 1
      value |= UInt64(byte & 0x7f) << shift
      if byte & 0x80 == 0 { return Int64(bitPattern: value >> 1) ^ -Int64(bitPattern: value & 1) }
    }
    throw .invalidRecord(.varint)
  }

  /// Reads a length and then that many bytes. Nil if the length is −1.
  mutating func bytes(_ reason: RecordError.StaticReason) throws(RecordError) -> UnsafeRawBufferPointer? {
    let length = try varint()
    if length == -1 { return nil }
    guard length >= 0, let bytes = take(Int(length)) else { throw .invalidRecord(reason) }
    return bytes
  }
}
