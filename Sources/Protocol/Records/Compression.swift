import CLZ4
import CSnappy
import CZlib
import CZstd

/// The codecs of record batches. Each uses the standard library for its format.
package enum Compression {
  static func stream(_ input: UnsafeRawBufferPointer, codec: CompressionCodec) throws(RecordError) -> any CodecStream {
    switch codec {
    case .none: throw .unknownCodec(codec.rawValue)
    case .gzip: try GzipStream(input)
    case .snappy: SnappyStream(input)
    case .lz4: try LZ4Stream(input)
    case .zstd: try ZstdStream(input)
    }
  }

  /// Decompresses everything at once. For tests and tools.
  package static func unfolded(_ input: [UInt8], codec: CompressionCodec, limit: Int) throws(RecordError) -> [UInt8] {
    let result: Result<[UInt8], RecordError> = input.withUnsafeBytes { bytes in
      do throws(RecordError) {
        let records = try UnfoldedRecords(bytes, codec: codec, limit: limit)
        let all = try records.peek(atLeast: .max)
        return .success(withExtendedLifetime(records) { Array(all) })
      } catch { return .failure(error) }
    }
    return try result.get()
  }

  /// Compresses a whole input. For tests, tools and the few batches that a broker creates itself.
  package static func compress(_ input: [UInt8], codec: CompressionCodec) throws(RecordError) -> [UInt8] {
    switch codec {
    case .none: return input
    case .gzip: return try gzip(input)
    case .snappy:
      var length = snappy_max_compressed_length(input.count)
      var output = [UInt8](repeating: 0, count: length)
      let status = input.withUnsafeBytes { source in
        output.withUnsafeMutableBytes { target in
          snappy_compress(
            source.assumingMemoryBound(to: CChar.self).baseAddress, source.count,
            target.assumingMemoryBound(to: CChar.self).baseAddress, &length)
        }
      }
      guard status == SNAPPY_OK else { throw .damagedCompression(.snappy) }
      return Array(output[..<length])
    case .lz4:
      // Java reads only independent blocks. Large ones compress as well as linked ones, and the library makes them
      // smaller for a small input.
      var preferences = LZ4F_preferences_t()
      preferences.frameInfo.blockMode = LZ4F_blockIndependent
      preferences.frameInfo.blockSizeID = LZ4F_max4MB
      var output = [UInt8](repeating: 0, count: LZ4F_compressFrameBound(input.count, &preferences))
      let capacity = output.count
      let length = LZ4F_compressFrame(&output, capacity, input, input.count, &preferences)
      guard LZ4F_isError(length) == 0 else { throw .damagedCompression(.lz4) }
      return Array(output[..<length])
    case .zstd:
      var output = [UInt8](repeating: 0, count: ZSTD_compressBound(input.count))
      let capacity = output.count
      let length = ZSTD_compress(&output, capacity, input, input.count, 3)
      guard ZSTD_isError(length) == 0 else { throw .damagedCompression(.zstd) }
      return Array(output[..<length])
    }
  }

  private static func gzip(_ input: [UInt8]) throws(RecordError) -> [UInt8] {
    var stream = z_stream()
    let size = Int32(MemoryLayout<z_stream>.size)
    guard
      deflateInit2_(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION, size)
        == Z_OK,
      let length = UInt32(exactly: input.count)
    else { throw .damagedCompression(.gzip) }
    defer { deflateEnd(&stream) }
    var output = [UInt8](repeating: 0, count: Int(deflateBound(&stream, UInt(input.count))) + 32)
    let capacity = UInt32(output.count)
    let status = input.withUnsafeBufferPointer { source in
      output.withUnsafeMutableBufferPointer { target in
        stream.next_in = UnsafeMutablePointer(mutating: source.baseAddress)
        stream.avail_in = length
        stream.next_out = target.baseAddress
        stream.avail_out = capacity
        return deflate(&stream, Z_FINISH)
      }
    }
    guard status == Z_STREAM_END else { throw .damagedCompression(.gzip) }
    return Array(output[..<Int(capacity - stream.avail_out)])
  }
}
