/// Decompresses a batch's records in pieces, so only the current bytes are in memory.
///
/// Memory grows with the bytes that were really decompressed, not with declared lengths.
final class UnfoldedRecords {
  private let stream: any CodecStream
  private let codec: CompressionCodec
  private let limit: Int
  private let spare: SpareCodecs?
  private var memory: UnsafeMutableRawBufferPointer
  /// The range of unread bytes in `memory`.
  private var unread = 0..<0
  /// The number of bytes decompressed so far.
  private var total = 0
  private var hasEnded = false

  /// Most batches decompress to no more than this.
  static let usualBytes = 256 << 10

  /// - Parameters:
  ///   - limit: the most bytes that `input` may decompress to.
  ///   - spare: nobody else may use it as long as this object is read.
  init(
    _ input: UnsafeRawBufferPointer, codec: CompressionCodec, limit: Int, reusing spare: SpareCodecs? = nil
  ) throws(RecordError) {
    if let used = spare?.take(for: input, codec: codec, limit: limit) {
      stream = used
    } else {
      stream = try Compression.stream(input, codec: codec)
    }
    (self.codec, self.limit, self.spare) = (codec, limit, spare)
    // The same size with spare memory, too. zstd checks less of a frame that fits into the buffer.
    let size = min(Self.usualBytes, max(1024, 4 * min(input.count, Self.usualBytes)))
    memory = spare.map { .init(rebasing: $0.memory[..<size]) } ?? .allocate(byteCount: size, alignment: 16)
  }

  deinit { free(memory) }

  private func free(_ memory: UnsafeMutableRawBufferPointer) {
    if memory.baseAddress != spare?.memory.baseAddress { memory.deallocate() }
  }

  /// The bytes that are ready: at least `count`, or all remaining ones if there are fewer. Does not consume them. They
  /// are valid until the next call.
  func peek(atLeast count: Int) throws(RecordError) -> UnsafeRawBufferPointer {
    while unread.count < count, !hasEnded { try unfoldMore() }
    return UnsafeRawBufferPointer(rebasing: memory[unread])
  }

  func skip(_ count: Int) { unread = min(unread.lowerBound + count, unread.upperBound)..<unread.upperBound }

  private func unfoldMore() throws(RecordError) {
    let room = max(1, try stream.roomForNext())
    guard room <= max(1, limit - total) else { throw .decompressedTooLarge(limit: limit) }
    if memory.count - unread.upperBound < room { makeRoom(room) }
    guard let count = try stream.read(into: UnsafeMutableRawBufferPointer(rebasing: memory[unread.upperBound...]))
    else {
      hasEnded = true
      spare?.keep(stream, codec: codec)
      return
    }
    total += count
    guard total <= limit else { throw .decompressedTooLarge(limit: limit) }
    unread = unread.lowerBound..<unread.upperBound + count
  }

  /// Moves the unread bytes to the front. Allocates a larger buffer if they fill more than half of the current one.
  private func makeRoom(_ room: Int) {
    let old = memory
    let isTight = unread.count > old.count / 2 || old.count - unread.count < room
    if isTight { memory = .allocate(byteCount: max(2 * old.count, unread.count + room), alignment: 16) }
    memory.copyMemory(from: UnsafeRawBufferPointer(rebasing: old[unread]))
    if isTight { free(old) }
    unread = 0..<unread.count
  }
}
