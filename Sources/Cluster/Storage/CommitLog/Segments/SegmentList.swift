import Machine
import Primitives

/// A file in a partition's folder with the base offsets of the log's segments.
///
/// If all files of a segment are lost, nothing else shows that it existed, because compaction leaves gaps, too. So the
/// file must never name a segment that was removed on purpose: it is removed before any segment, and written again when
/// the next one begins.
struct SegmentList {
  static let name = "segment-offsets"
  let directory: String
  let fileSystem: any FileSystem

  private var path: String { directory + "/" + Self.name }
  /// Only the newest segments are listed, so that a new one is never slow.
  private static let most = 1000

  /// Empty if the file is missing or damaged.
  func read() -> [Offset] {
    // Each offset is written twice, so that a flipped digit is noticed.
    guard let bytes = try? fileSystem.contents(of: path, limit: 1 << 20),
      let rows = CheckpointText.rows(String(decoding: bytes, as: UTF8.self), columns: 2),
      rows.allSatisfy({ $0[0] == $0[1] })
    else { return [] }
    return rows.compactMap { Int64($0[0]) }.map { Offset($0) }
  }

  /// If this fails, for example on a full disk, a lost segment may go unnoticed, but the log works.
  func write(_ segments: [LogSegment]) {
    let listed = segments.suffix(Self.most)
    let text = listed.reduce(into: "0\n\(listed.count)\n") { $0 += "\($1.baseOffset) \($1.baseOffset)\n" }
    // To replace an existing file may take long. An incomplete file counts as damaged.
    remove()
    do throws(FileError) {
      try fileSystem.open(path, create: true).write(bytes: Array(text.utf8), at: 0)
    } catch {}
  }

  func remove() { try? fileSystem.unlink(path) }
}
