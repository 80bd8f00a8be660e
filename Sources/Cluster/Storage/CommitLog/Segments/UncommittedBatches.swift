/// The newest batches of a leader's log, which are kept in memory until they are committed.
///
/// Followers fetch them a moment after the append. A copy costs much less than a read of the file.
struct UncommittedBatches {
  /// Followers read more bytes than this from the file, because very many partitions may have uncommitted batches.
  private static let mostBytes = 4096

  private var bytes: [UInt8] = []
  /// The position of the first byte in the active segment.
  private var start = 0

  mutating func append(_ batches: UnsafeRawBufferPointer, at position: Int) {
    if position != start + bytes.count || bytes.count + batches.count > Self.mostBytes {
      bytes.removeAll(keepingCapacity: true)
      start = position
    }
    if batches.count <= Self.mostBytes { bytes.append(contentsOf: batches) }
  }

  mutating func removeAll() { if !bytes.isEmpty { bytes = [] } }

  /// Fills `buffer` with the bytes from `position` on. Returns false if not all of them are here.
  func copy(from position: Int, into buffer: UnsafeMutableRawBufferPointer) -> Bool {
    let first = position - start
    guard first >= 0, first + buffer.count <= bytes.count else { return false }
    bytes.withUnsafeBytes {
      buffer.copyMemory(from: UnsafeRawBufferPointer(rebasing: $0[first..<first + buffer.count]))
    }
    return true
  }
}
