import Primitives
import Records
import Testing

/// Compressed records are decompressed in pieces. The result must not depend on the pieces, and false lengths must not
/// take memory.
@Suite struct UnfoldingTests {
  static let codecs: [CompressionCodec] = [.gzip, .snappy, .lz4, .zstd]

  /// Lengths of records from 0 bytes to 1 MiB, a few megabytes together.
  static func lengths() -> [Int] {
    var random = RandomSource(seed: 5)
    return (0..<400).map { _ in Int.random(in: 0...20_000, using: &random) } + [0, 1 << 20, 1, 300_000, 262_144, 7]
  }

  static func batch(_ codec: CompressionCodec) throws -> [UInt8] {
    var random = RandomSource(seed: 6)
    var builder = RecordBatchBuilder(codec: codec)
    for length in lengths() {
      let byte = UInt8.random(in: 0...255, using: &random)
      let value = (0..<length).map { $0 % 9 == 0 ? UInt8.random(in: 0...255, using: &random) : byte }
      builder.append(key: [byte], value: value, timestamp: 1000)
    }
    return try builder.build()
  }

  @Test(arguments: codecs) func recordsCrossTheBordersOfPieces(_ codec: CompressionCodec) throws {
    let plain = try Self.batch(.none)
    let folded = try Self.batch(codec)
    #expect(folded.count < plain.count)
    try plain.withUnsafeBytes { plain in
      try folded.withUnsafeBytes { folded in
        var expected = try RecordIterator(batch: plain)
        var records = try RecordIterator(batch: folded)
        for length in Self.lengths() {
          let record = try #require(try records.next())
          let same = try #require(try expected.next())
          #expect(record.value?.count == length)
          #expect(record.value.map { $0.elementsEqual(same.value ?? .init(start: nil, count: 0)) } == true)
          #expect(record.key.map { $0.elementsEqual(same.key ?? .init(start: nil, count: 0)) } == true)
        }
        #expect(try records.next() == nil)
      }
    }
  }

  /// A stream that ends too early, or continues after its records, is rejected wherever the pieces end.
  @Test(arguments: codecs) func cutStreamsAreRefused(_ codec: CompressionCodec) throws {
    let whole = try Self.batch(codec)
    for kept in [62, 70, whole.count / 3, whole.count / 2, whole.count - 1] {
      let bytes = Self.sealed(Array(whole[..<kept]))
      #expect(throws: RecordError.self, "\(codec) cut to \(kept)") {
        try bytes.withUnsafeBytes {
          try RecordBatch.validate($0, rules: RecordBatchRules(maxMessageBytes: .max, decodesRecords: true), now: 1000)
        }
      }
    }
  }

  /// A record that claims two gigabytes in a small batch is invalid, and no memory is allocated for it.
  @Test(arguments: codecs) func claimedLengthsTakeNoMemory(_ codec: CompressionCodec) throws {
    let records: [UInt8] = [0xfe, 0xff, 0xff, 0xff, 0x0f, 0, 0, 0, 1, 1, 0]
    var bytes = try Self.batch(codec)
    bytes.replaceSubrange(61..., with: try Compression.compress(records, codec: codec))
    let sealed = Self.sealed(bytes)
    try sealed.withUnsafeBytes { batch in
      var iterator = try RecordIterator(batch: batch)
      #expect(throws: RecordError.invalidRecord(.length)) { try iterator.next() }
    }
  }

  /// Reads a thousand consecutive gzip members, most of them empty (RFC 1952, section 2.2).
  @Test func chainsOfGzipMembersAreRead() throws {
    let body = try Self.batch(.none)[61...]
    var chain: [UInt8] = []
    let empty = try Compression.compress([], codec: .gzip)
    for start in stride(from: body.startIndex, to: body.endIndex, by: 1 << 20) {
      for _ in 0..<300 { chain += empty }
      chain += try Compression.compress(Array(body[start..<min(start + 1 << 20, body.endIndex)]), codec: .gzip)
    }
    #expect(try Compression.unfolded(chain, codec: .gzip, limit: 64 << 20).elementsEqual(body))
  }

  /// Sets the length and the checksum according to the bytes.
  static func sealed(_ batch: [UInt8]) -> [UInt8] {
    var bytes = batch
    bytes.withUnsafeMutableBytes { buffer in
      buffer.storeBytes(of: Int32(buffer.count - 12).bigEndian, toByteOffset: 8, as: Int32.self)
      let crc = CRC32C.checksum(UnsafeRawBufferPointer(rebasing: buffer[21...]))
      buffer.storeBytes(of: crc.bigEndian, toByteOffset: 17, as: UInt32.self)
    }
    return bytes
  }
}
