import Machine
import Primitives

/// A file in a partition's folder with the base offsets of the log's segments, and the sizes of the closed ones.
///
/// If a segment is lost or cut short, nothing else shows it, because compaction leaves gaps, too. So the file must never
/// describe a segment that was removed or shortened on purpose: it is removed before that, and written again afterwards.
struct SegmentList {
  struct Entry: Equatable {
    var baseOffset: Offset
    /// The least size of its `.log` file in bytes.
    var size: Int
  }

  static let name = "segment-offsets"
  let directory: String
  let fileSystem: any FileSystem

  private var path: String { directory + "/" + Self.name }
  /// Only the newest segments are listed, so that a new one is never slow.
  private static let most = 1000

  static func entries(of segments: [LogSegment]) -> [Entry] {
    segments.suffix(most).map { Entry(baseOffset: $0.baseOffset, size: $0 === segments.last ? 0 : $0.size) }
  }

  /// Empty if the file is missing or damaged.
  func read() -> [Entry] {
    // Each entry is written twice, so that a flipped digit is noticed.
    guard let bytes = try? fileSystem.contents(of: path, limit: 1 << 20),
      let rows = CheckpointText.rows(String(decoding: bytes, as: UTF8.self), columns: 2),
      rows.allSatisfy({ $0[0] == $0[1] })
    else { return [] }
    return rows.compactMap { row in
      // The size is optional.
      let numbers = row[0].split(separator: ":").compactMap { Int($0) }
      return numbers.first.map { Entry(baseOffset: Offset(Int64($0)), size: numbers.dropFirst().first ?? 0) }
    }
  }

  /// If this fails, for example on a full disk, a lost segment may go unnoticed, but the log works.
  func write(_ segments: [LogSegment]) {
    let listed = Self.entries(of: segments).map { "\($0.baseOffset):\($0.size)" }
    let text = listed.reduce(into: "0\n\(listed.count)\n") { $0 += "\($1) \($1)\n" }
    // To replace an existing file may take long. An incomplete file counts as damaged.
    remove()
    do throws(FileError) {
      try fileSystem.open(path, create: true).write(bytes: Array(text.utf8), at: 0)
    } catch {}
  }

  func remove() { try? fileSystem.unlink(path) }
}
