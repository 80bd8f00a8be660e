/// Decompresses a batch's records in pieces, so only the current bytes are in memory.
///
/// Memory grows with the bytes that were really decompressed, not with declared lengths.
final class UnfoldedRecords {
  private let stream: any CodecStream
  private let limit: Int
  private var memory: UnsafeMutableRawBufferPointer
  /// The range of unread bytes in `memory`.
  private var unread = 0..<0
  /// The number of bytes decompressed so far.
  private var total = 0
  private var hasEnded = false

  /// Most batches decompress to no more than this.
  private static let usualBytes = 256 << 10

  /// - Parameter limit: the most bytes that `input` may decompress to.
  init(_ input: UnsafeRawBufferPointer, codec: CompressionCodec, limit: Int) throws(RecordError) {
    stream = try Compression.stream(input, codec: codec)
    self.limit = limit
    memory = .allocate(byteCount: min(Self.usualBytes, max(1024, 4 * min(input.count, Self.usualBytes))), alignment: 16)
  }

  deinit { memory.deallocate() }

  /// The next `count` bytes, or all remaining ones if there are fewer. Does not consume them. They are valid until the
  /// next call.
  func peek(_ count: Int) throws(RecordError) -> UnsafeRawBufferPointer {
    while unread.count < count, !hasEnded { try unfoldMore() }
    return UnsafeRawBufferPointer(rebasing: memory[unread].prefix(count))
  }

  func skip(_ count: Int) { unread = min(unread.lowerBound + count, unread.upperBound)..<unread.upperBound }

  private func unfoldMore() throws(RecordError) {
    let room = max(1, try stream.roomForNext())
    guard room <= max(1, limit - total) else { throw .decompressedTooLarge(limit: limit) }
    if memory.count - unread.upperBound < room { makeRoom(room) }
    guard let count = try stream.read(into: UnsafeMutableRawBufferPointer(rebasing: memory[unread.upperBound...]))
    else {
      hasEnded = true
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
    if isTight { old.deallocate() }
    unread = 0..<unread.count
  }
}
