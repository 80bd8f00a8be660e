/// The checked fields of one record. It holds no reference, so a loop over very many records needs only registers.
struct RecordFields {
  let attributes: Int8
  let timestamp: Int64
  let offsetDelta: Int32
  let key: UnsafeRawBufferPointer?
  let value: UnsafeRawBufferPointer?
  let headerCount: Int
  let headerBytes: UnsafeRawBufferPointer

  /// - Parameter body: the record's bytes, without its length.
  @inline(__always) init(_ body: UnsafeRawBufferPointer, baseTimestamp: Int64) throws(RecordError) {
    var reader = VarintReader(body)
    guard let first = reader.take(1) else { throw .invalidRecord(.length) }
    attributes = Int8(bitPattern: first[0])
    let timestampDelta = try reader.varlong()
    offsetDelta = try reader.varint()
    key = try reader.bytes(.key)
    value = try reader.bytes(.value)
    headerCount = Int(try reader.varint())
    guard headerCount >= 0, headerCount <= reader.remaining else { throw .invalidRecord(.headerCount) }
    headerBytes = reader.rest
    for _ in 0..<headerCount {
      guard try reader.bytes(.header) != nil else { throw .invalidRecord(.header) }
      _ = try reader.bytes(.header)
    }
    guard reader.remaining == 0 else { throw .invalidRecord(.trailing) }
    let (sum, overflow) = baseTimestamp.addingReportingOverflow(timestampDelta)
    guard !overflow else { throw .invalidRecord(.timestamp) }
    timestamp = sum
  }
}

/// Reads zigzag varints (as in Protocol Buffers) and length-prefixed bytes.
struct VarintReader {
  /// Like Kafka, it reads at most this many bytes of a 32-bit number.
  static var longestVarint: Int { 5 }

  private let buffer: UnsafeRawBufferPointer
  private(set) var position = 0

  init(_ buffer: UnsafeRawBufferPointer) { self.buffer = buffer }

  var remaining: Int { buffer.count - position }
  var rest: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: next, count: remaining) }
  private var next: UnsafeRawPointer? { buffer.baseAddress?.advanced(by: position) }

  @inline(__always) mutating func take(_ count: Int) -> UnsafeRawBufferPointer? {
    guard count <= remaining else { return nil }
    defer { position += count }
    return UnsafeRawBufferPointer(start: next, count: count)
  }

  @inline(__always) mutating func varint() throws(RecordError) -> Int32 {
    let value = UInt32(truncatingIfNeeded: try unsigned(mostBytes: Self.longestVarint))
    return Int32(bitPattern: value >> 1) ^ -Int32(bitPattern: value & 1)
  }

  @inline(__always) mutating func varlong() throws(RecordError) -> Int64 {
    let value = try unsigned(mostBytes: 10)
    return Int64(bitPattern: value >> 1) ^ -Int64(bitPattern: value & 1)
  }

  @inline(__always) private mutating func unsigned(mostBytes: Int) throws(RecordError) -> UInt64 {
    var value: UInt64 = 0
    var shift = 0
    while position < buffer.count, shift < 7 * mostBytes {
      let byte = buffer[position]
      position += 1
      value |= UInt64(byte & 0x7f) &<< shift
      if byte < 0x80 { return value }
      shift += 7
    }
    throw .invalidRecord(.varint)
  }

  /// Reads a length and then that many bytes. Nil if the length is −1.
  @inline(__always)
  mutating func bytes(_ reason: RecordError.StaticReason) throws(RecordError) -> UnsafeRawBufferPointer? {
    let length = try varint()
    if length == -1 { return nil }
    guard length >= 0, let bytes = take(Int(length)) else { throw .invalidRecord(reason) }
    return bytes
  }
}
