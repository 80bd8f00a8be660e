import Primitives
import Records
import Testing

/// Old logs may have batches without records that name a codec.
@Suite struct EmptyBatches {
  private func batch(_ count: Int, at offset: Int64, _ codec: CompressionCodec) throws -> [UInt8] {
    var builder = RecordBatchBuilder(baseOffset: Offset(offset), codec: codec)
    for number in 0..<count { builder.append(key: [1], value: [UInt8(number)], timestamp: 5) }
    return try builder.build(lastOffsetDelta: 3)
  }

  @Test(arguments: [CompressionCodec.gzip, .snappy, .lz4, .zstd])
  func theCodecGoesAndTheRestStays(codec: CompressionCodec) throws {
    let full = [try batch(2, at: 0, codec), try batch(3, at: 20, codec)]
    let empty = [try batch(0, at: 10, codec), try batch(0, at: 30, codec)]
    let cut = Array(try batch(4, at: 40, codec).dropLast(3))
    var bytes = full[0] + empty[0] + full[1] + empty[1] + cut
    let count = bytes.withUnsafeMutableBytes { RecordBatch.makeEmptyBatchesPlain($0) }
    #expect(count == bytes.count - empty[0].count - empty[1].count + 2 * RecordBatchHeader.size)
    #expect(Array(bytes[..<full[0].count]) == full[0])
    #expect(Array(bytes[(count - cut.count)..<count]) == cut)
    try bytes.withUnsafeBytes { buffer in
      var batches = RecordBatchSequence(UnsafeRawBufferPointer(rebasing: buffer[..<(count - cut.count)]))
      var offsets: [Int64] = []
      while let (header, batch) = try batches.next() {
        try RecordBatch.verifyChecksum(batch, header: header)
        #expect(header.recordCount > 0 || header.codec == CompressionCodec.none && header.lastOffsetDelta == 3)
        offsets.append(header.baseOffset.rawValue)
      }
      #expect(offsets == [0, 10, 20, 30])
    }
  }

  @Test func bytesOfOthersAreLeftAlone() {
    for count in [0, 1, 60, 61, 200] {
      var bytes = [UInt8](repeating: 0, count: count)
      #expect(bytes.withUnsafeMutableBytes { RecordBatch.makeEmptyBatchesPlain($0) } == count)
      #expect(bytes.allSatisfy { $0 == 0 })
    }
  }
}
