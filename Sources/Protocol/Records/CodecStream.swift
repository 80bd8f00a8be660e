import CLZ4
import CSnappy
import CZlib
import CZstd

/// Decompresses in pieces. The compressed bytes must outlive it.
protocol CodecStream: AnyObject {
  /// The minimum size of the buffer for the next `read`.
  func roomForNext() throws(RecordError) -> Int
  /// Writes the next bytes into `room`. May write none. Returns nil after the complete end of the input.
  func read(into room: UnsafeMutableRawBufferPointer) throws(RecordError) -> Int?
  /// Whether it has a context, and one that needs little memory.
  var isWorthKeeping: Bool { get }
  /// After the complete end of an input, begins another one that may decompress to `limit` bytes. Returns false if that
  /// needs a new stream.
  func restart(_ input: UnsafeRawBufferPointer, limit: Int) -> Bool
}

/// Decompresses one or more gzip members (RFC 1952, section 2.2).
final class GzipStream: CodecStream {
  private var stream = z_stream()
  private var hasEnded = false

  init(_ input: UnsafeRawBufferPointer) throws(RecordError) {
    guard inflateInit2_(&stream, 15 + 16, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size)) == Z_OK,
      restart(input, limit: .max)
    else { throw .damagedCompression(.gzip) }
  }

  deinit { inflateEnd(&stream) }

  var isWorthKeeping: Bool { true }

  func restart(_ input: UnsafeRawBufferPointer, limit: Int) -> Bool {
    guard let length = UInt32(exactly: input.count), inflateReset(&stream) == Z_OK else { return false }
    stream.next_in = UnsafeMutablePointer(mutating: input.assumingMemoryBound(to: UInt8.self).baseAddress)
    stream.avail_in = length
    hasEnded = false
    return true
  }

  func roomForNext() -> Int { 1 }

  func read(into room: UnsafeMutableRawBufferPointer) throws(RecordError) -> Int? {
    if hasEnded { return nil }
    let size = UInt32(min(room.count, 1 << 30))
    stream.next_out = room.assumingMemoryBound(to: UInt8.self).baseAddress
    stream.avail_out = size
    while !hasEnded, stream.avail_out > 0 {
      let status = inflate(&stream, Z_NO_FLUSH)
      if status == Z_STREAM_END {
        hasEnded = stream.avail_in == 0
        guard hasEnded || inflateReset(&stream) == Z_OK else { throw .damagedCompression(.gzip) }
        continue
      }
      guard status == Z_OK || (status == Z_BUF_ERROR && stream.avail_out == 0) else { throw .damagedCompression(.gzip) }
      if stream.avail_in == 0, stream.avail_out > 0 { throw .damagedCompression(.gzip) }
    }
    return Int(size - stream.avail_out)
  }
}

/// Decompresses the format of xerial's snappy-java, which Kafka's Java client writes, or one raw block, as librdkafka
/// may write.
final class SnappyStream: CodecStream {
  private let input: UnsafeRawBufferPointer
  private let isFramed: Bool
  private var position: Int

  init(_ input: UnsafeRawBufferPointer) {
    let magic: [UInt8] = [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00]
    self.input = input
    isFramed = input.count >= 16 && input.prefix(8).elementsEqual(magic)
    position = isFramed ? 16 : 0
  }

  var isWorthKeeping: Bool { false }
  func restart(_ input: UnsafeRawBufferPointer, limit: Int) -> Bool { false }

  /// The next block, and its declared decompressed size. Nil at the end.
  private func block() throws(RecordError) -> (bytes: UnsafeRawBufferPointer, length: Int)? {
    guard position < input.count || (!isFramed && position == 0) else { return nil }
    var start = position
    var end = input.count
    if isFramed {
      guard input.count - position >= 4 else { throw .damagedCompression(.snappy) }
      let declared = Int(Int32(bigEndian: input.loadUnaligned(fromByteOffset: position, as: Int32.self)))
      start += 4
      guard declared >= 0, declared <= input.count - start else { throw .damagedCompression(.snappy) }
      end = start + declared
    }
    let bytes = UnsafeRawBufferPointer(rebasing: input[start..<end])
    var length = 0
    // A block can expand to at most about twenty times its size. Do not allocate memory for a larger claim.
    guard
      snappy_uncompressed_length(bytes.assumingMemoryBound(to: CChar.self).baseAddress, bytes.count, &length)
        == SNAPPY_OK, length >= 0, length / 64 <= bytes.count
    else { throw .damagedCompression(.snappy) }
    return (bytes, length)
  }

  func roomForNext() throws(RecordError) -> Int { try block()?.length ?? 0 }

  func read(into room: UnsafeMutableRawBufferPointer) throws(RecordError) -> Int? {
    guard let (bytes, _) = try block() else { return nil }
    var written = room.count
    guard
      snappy_uncompress(
        bytes.assumingMemoryBound(to: CChar.self).baseAddress, bytes.count,
        room.assumingMemoryBound(to: CChar.self).baseAddress, &written) == SNAPPY_OK
    else { throw .damagedCompression(.snappy) }
    position = isFramed ? position + 4 + bytes.count : max(1, input.count)
    return written
  }
}

/// Decompresses one LZ4 frame.
final class LZ4Stream: CodecStream {
  private var input: UnsafeRawBufferPointer
  private var context: OpaquePointer?
  private var position = 0
  private var hasEnded = false

  init(_ input: UnsafeRawBufferPointer) throws(RecordError) {
    self.input = input
    guard LZ4F_isError(LZ4F_createDecompressionContext(&context, UInt32(LZ4F_VERSION))) == 0 else {
      throw .damagedCompression(.lz4)
    }
  }

  deinit { LZ4F_freeDecompressionContext(context) }

  /// A context has room for two blocks, and the largest have 4 MiB.
  var isWorthKeeping: Bool { true }

  /// At the end of a frame, the library has reset the context itself.
  func restart(_ input: UnsafeRawBufferPointer, limit: Int) -> Bool {
    (self.input, position, hasEnded) = (input, 0, false)
    return true
  }

  func roomForNext() -> Int { 1 }

  func read(into room: UnsafeMutableRawBufferPointer) throws(RecordError) -> Int? {
    if hasEnded { return nil }
    var written = 0
    while !hasEnded, written < room.count {
      var produced = room.count - written
      var consumed = input.count - position
      let hint = LZ4F_decompress(
        context, room.baseAddress.map { $0 + written }, &produced, input.baseAddress.map { $0 + position }, &consumed,
        nil)
      guard LZ4F_isError(hint) == 0, hint == 0 || produced > 0 || consumed > 0 else { throw .damagedCompression(.lz4) }
      written += produced
      position += consumed
      hasEnded = hint == 0
    }
    return written
  }
}

/// Decompresses one or more zstd frames.
final class ZstdStream: CodecStream {
  private let context: OpaquePointer
  private var source: ZSTD_inBuffer
  private var hasEnded = false

  init(_ input: UnsafeRawBufferPointer) throws(RecordError) {
    guard let context = ZSTD_createDStream() else { throw .damagedCompression(.zstd) }
    self.context = context
    source = ZSTD_inBuffer(src: input.baseAddress, size: input.count, pos: 0)
  }

  deinit { ZSTD_freeDStream(context) }

  /// A frame may ask for a window of 128 MiB. Clients use 2 MiB.
  var isWorthKeeping: Bool { ZSTD_sizeof_DStream(context) <= 4 << 20 }

  /// A used context may have a larger window than a frame declares. It would then accept references beyond the declared
  /// one, which other readers reject. So it takes only a single frame whose window holds all its content.
  func restart(_ input: UnsafeRawBufferPointer, limit: Int) -> Bool {
    guard input.count > 5, ZSTD_findFrameCompressedSize(input.baseAddress, input.count) == input.count else {
      return false
    }
    // RFC 8878, section 3.1.1.1.
    let (isSingleSegment, windowLog) = (input[4] & 0x20 != 0, 10 + Int(input[5] >> 3))
    guard isSingleSegment || 1 << windowLog >= limit, ZSTD_isError(ZSTD_initDStream(context)) == 0 else { return false }
    source = ZSTD_inBuffer(src: input.baseAddress, size: input.count, pos: 0)
    hasEnded = false
    return true
  }

  func roomForNext() -> Int { 1 }

  func read(into room: UnsafeMutableRawBufferPointer) throws(RecordError) -> Int? {
    if hasEnded { return nil }
    var target = ZSTD_outBuffer(dst: room.baseAddress, size: room.count, pos: 0)
    while !hasEnded, target.pos < target.size {
      let (read, written) = (source.pos, target.pos)
      let hint = ZSTD_decompressStream(context, &target, &source)
      guard ZSTD_isError(hint) == 0 else { throw .damagedCompression(.zstd) }
      hasEnded = source.pos == source.size && hint == 0
      if !hasEnded, source.pos == read, target.pos == written { throw .damagedCompression(.zstd) }
    }
    return target.pos
  }
}
