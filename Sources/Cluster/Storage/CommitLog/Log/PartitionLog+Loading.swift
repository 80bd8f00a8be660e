import Machine
import Primitives

/// A part of one of a log's files that another thread can read into the system's cache.
///
/// `@unchecked` is safe: `FileSystem.load` and `unload` may be called from any thread.
public struct LogPiece: Hashable, @unchecked Sendable {
  fileprivate static let bytes = 2 << 20

  private let path: String
  let range: Range<Int>
  private let files: any FileSystem

  fileprivate init(_ range: Range<Int>, of path: String, _ files: any FileSystem) {
    (self.path, self.range, self.files) = (path, range, files)
  }

  public static func == (a: LogPiece, b: LogPiece) -> Bool { a.range == b.range && a.path == b.path }

  public func hash(into hasher: inout Hasher) {
    hasher.combine(range.lowerBound)
    hasher.combine(path)
  }

  /// Waits for the disk. False if the cache had the piece.
  public func load() -> Bool { files.load(range, of: path) }
  public func unload() { files.unload(range, of: path) }
}

/// Which parts of its files a read will touch, so that they can be loaded before.
extension PartitionLog {
  /// What is read to find an offset in its segment. Empty if the index is in memory.
  public func piecesToFind(_ offset: Offset) -> [LogPiece] {
    let segment = segments[segmentIndex(for: offset)]
    let indexes = segment.indexFilesToRead.map { LogPiece(0..<LogSegment.longestIndex, of: $0, fileSystem) }
    // An index that is read for the first time is compared with the last batch.
    return indexes + (indexes.count > 1 ? pieces(max(0, segment.size - (1 << 20))..<segment.size, of: segment) : [])
  }

  /// The pieces with up to `maxBytes` from an offset on, those that a reader has just passed, and those that it needs
  /// next. It reads the index.
  public func piecesToRead(
    from offset: Offset, maxBytes: Int
  ) throws(LogError) -> (passed: [LogPiece], now: [LogPiece], next: [LogPiece]) {
    let segment = segments[segmentIndex(for: offset)]
    let start = try segment.indexedPosition(before: offset)
    // The index may point at the batch before the wanted one.
    let now = pieces(start..<start + maxBytes + (1 << 20), of: segment)
    let (first, two) = (start - start % LogPiece.bytes, 2 * LogPiece.bytes)
    let end = first + now.count * LogPiece.bytes
    return (pieces(max(0, first - two)..<first, of: segment), now, pieces(end..<end + two, of: segment))
  }

  /// The size of the records from an offset on, if all were as large as those of the active segment. It reads nothing.
  package func estimatedBytes(from offset: Offset) -> Double {
    Double(active.size) * Double(logEndOffset - offset) / Double(max(1, logEndOffset - active.baseOffset))
  }

  func pieces(_ range: Range<Int>, of segment: LogSegment) -> [LogPiece] {
    guard range.lowerBound < segment.size else { return [] }
    let first = range.lowerBound - range.lowerBound % LogPiece.bytes
    return stride(from: first, to: min(range.upperBound, segment.size), by: LogPiece.bytes).map {
      LogPiece($0..<$0 + LogPiece.bytes, of: segment.file.path, fileSystem)
    }
  }
}
