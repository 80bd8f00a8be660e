import Machine
import Primitives
import Records

/// Reads the batch headers of a segment through a buffer, so that one read covers several headers.
final class BatchReader {
  private let file: any StoredFile
  private let windowBytes: Int
  /// Grows as needed, up to `windowBytes`. A start opens thousands of logs, and most of them are small or empty.
  private var window = UnsafeMutableRawBufferPointer(start: nil, count: 0)
  private var start = 0
  private var count = 0

  init(_ file: any StoredFile, windowBytes: Int = 16 << 10) {
    self.file = file
    self.windowBytes = windowBytes
  }

  deinit { window.deallocate() }

  /// The header at `position`. Nil unless a complete batch with magic 2 begins there.
  func header(at position: Int, end: Int) throws(LogError) -> RecordBatchHeader? {
    // A damaged index may have a negative position.
    guard position >= 0, end - position >= RecordBatchHeader.size else { return nil }
    if position < start || position + RecordBatchHeader.size > start + count { try fill(from: position, end: end) }
    guard let base = window.baseAddress, position + RecordBatchHeader.size <= start + count else { return nil }
    // Without this, the buffer could be freed before it is read, because nobody may need this object afterwards.
    let header = withExtendedLifetime(self) { RecordBatchHeader.read(at: base + (position - start)) }
    guard header.magic == 2, header.batchLength >= RecordBatchHeader.size - RecordBatchHeader.prefix,
      header.totalSize <= end - position
    else { return nil }
    return header
  }

  /// Whether the batch's checksum is correct. Reads the batch in pieces, so that a long one needs no more memory.
  func hasValidChecksum(_ header: RecordBatchHeader, at position: Int) throws(LogError) -> Bool {
    var at = position + RecordBatchHeader.checksummedFrom
    let end = position + header.totalSize
    var crc: UInt32 = 0
    while at < end {
      if at < start || at >= start + count { try fill(from: at, end: end) }
      guard at < start + count else { return false }
      let upper = min(end, start + count)
      crc = CRC32C.checksum(UnsafeRawBufferPointer(rebasing: window[(at - start)..<(upper - start)]), continuing: crc)
      at = upper
    }
    return crc == header.crc
  }

  /// All bytes of a batch.
  func batch(_ header: RecordBatchHeader, at position: Int) throws(LogError) -> [UInt8] {
    try file.bytes(at: position, count: header.totalSize)
  }

  private func fill(from position: Int, end: Int) throws(LogError) {
    let wanted = min(windowBytes, max(end - position, RecordBatchHeader.size))
    if window.count < wanted {
      window.deallocate()
      window = .allocate(byteCount: wanted, alignment: 64)
    }
    start = position
    count = 0
    do { count = try file.read(at: position, into: window) } catch { throw .file(error) }
  }
}

extension StoredFile {
  /// Reads exactly `count` bytes, or fewer at the end of the file.
  func bytes(at position: Int, count: Int) throws(LogError) -> [UInt8] {
    try io { () throws(FileError) in try read(at: position, count: count) }
  }
}

/// Runs file operations and converts their errors to log errors.
func io<T>(_ body: () throws(FileError) -> T) throws(LogError) -> T {
  do { return try body() } catch { throw .file(error) }
}
