import Machine
import Primitives
import Records

/// Reads and checks all batches of one file after another. The buffer grows only as far as the largest batch needs.
final class BatchStream {
  private var buffer: UnsafeMutableRawBufferPointer
  private var file: (any StoredFile)?
  private var segment: Offset = .zero
  private var size = 0
  /// The position of the next batch in the file.
  private(set) var position = 0
  /// The buffer contains `count` bytes of the file, beginning at `start`.
  private var start = 0
  private var count = 0
  private var next: Offset = .zero

  init(bufferBytes: Int) {
    buffer = .allocate(byteCount: max(bufferBytes, 4096), alignment: 64)
  }

  deinit { buffer.deallocate() }

  /// Continues with the file of another segment. Reads only its first `size` bytes.
  func begin(_ file: any StoredFile, segment: Offset, size: Int) {
    self.file = file
    self.segment = segment
    self.size = size
    next = segment
    position = 0
    start = 0
    count = 0
  }

  /// The next batch. Nil at the end. Its bytes are valid until the next call.
  ///
  /// - Throws: ``LogError/damaged(segment:position:reason:)`` for a damaged batch.
  func read() throws(LogError) -> (header: RecordBatchHeader, bytes: UnsafeRawBufferPointer)? {
    guard let file, position < size else { return nil }
    guard size - position >= RecordBatchHeader.size else { throw damage("the segment ends within a batch") }
    try fill(RecordBatchHeader.size, from: file)
    guard let base = buffer.baseAddress else { return nil }
    let header = RecordBatchHeader.read(at: base + (position - start))
    guard header.magic == 2, header.batchLength >= RecordBatchHeader.size - RecordBatchHeader.prefix,
      header.totalSize <= size - position
    else { throw damage("there is no valid batch") }
    // A flipped bit can make the length huge. So check the checksum before the buffer grows.
    if header.totalSize > buffer.count {
      guard try BatchReader(file).hasValidChecksum(header, at: position) else { throw damage("wrong checksum") }
    }
    try fill(header.totalSize, from: file)
    let bytes = UnsafeRawBufferPointer(rebasing: buffer[(position - start)..<(position - start + header.totalSize)])
    do throws(RecordError) { try RecordBatch.verifyChecksum(bytes, header: header) } catch {
      throw damage(error.message)
    }
    // The checksum does not cover the base offset.
    guard header.baseOffset >= next, header.lastOffsetDelta >= 0, header.baseOffset - segment <= Int64(Int32.max),
      header.lastOffset - segment <= Int64(Int32.max)
    else { throw damage("offset \(header.baseOffset) is out of order") }
    next = header.nextOffset
    position += header.totalSize
    return (header, bytes)
  }

  /// Ensures that the buffer has `wanted` bytes from `position` on. Reads as many more as fit.
  private func fill(_ wanted: Int, from file: any StoredFile) throws(LogError) {
    let left = start + count - position
    guard left < wanted else { return }
    let rest = UnsafeRawBufferPointer(rebasing: buffer[(count - left)..<count])
    if wanted > buffer.count {
      let larger = UnsafeMutableRawBufferPointer.allocate(byteCount: wanted, alignment: 64)
      larger.copyMemory(from: rest)
      buffer.deallocate()
      buffer = larger
    } else {
      buffer.copyMemory(from: rest)
    }
    start = position
    count = left
    let room = UnsafeMutableRawBufferPointer(rebasing: buffer[left..<min(buffer.count, size - position)])
    count += try io { () throws(FileError) in try file.read(at: position + left, into: room) }
    guard count >= wanted else { throw damage("the file is shorter than before") }
  }

  private func damage(_ reason: String) -> LogError {
    .damaged(segment: segment.rawValue, position: position, reason: reason)
  }
}
