import Machine
import Primitives

/// A file in a partition's folder with the ranges of offsets in which damage destroyed records. It survives restarts,
/// until the records are copied again from another replica.
struct DamageNote {
  let directory: String
  let fileSystem: any FileSystem

  private var path: String { directory + "/damaged-offsets" }
  /// If there are more ranges than this, they are merged into one.
  private static let limit = 1000

  /// The ranges in which records may be missing. Records that are still there are undamaged. An empty range marks a
  /// damaged segment that must be repaired. If the file itself is damaged, the range covers all offsets.
  func read() -> [Range<Offset>] {
    guard fileSystem.exists(path) else { return [] }
    let everything = [Offset.zero..<Offset(.max)]
    // Each row is written twice, so that a flipped digit is noticed.
    guard let bytes = try? fileSystem.contents(of: path, limit: 1 << 20),
      let rows = CheckpointText.rows(String(decoding: bytes, as: UTF8.self), columns: 2), rows.count % 2 == 0
    else { return everything }
    var ranges: [Range<Offset>] = []
    for index in stride(from: 0, to: rows.count, by: 2) {
      guard rows[index] == rows[index + 1], let from = Int64(rows[index][0]), let to = Int64(rows[index][1]), from >= 0,
        from <= to
      else { return everything }
      ranges.append(Offset(from)..<Offset(to))
    }
    return ranges
  }

  func add(_ range: Range<Offset>) throws(LogError) {
    let known = read()
    if !known.contains(range) { try write(known + [range]) }
  }

  /// Replaces the file, or removes it if `ranges` is empty. If a power failure brings the old file back, some records
  /// are copied again without need.
  func write(_ ranges: [Range<Offset>]) throws(LogError) {
    guard let first = ranges.map(\.lowerBound).min(), let last = ranges.map(\.upperBound).max() else {
      if fileSystem.exists(path) { try io { () throws(FileError) in try fileSystem.unlink(path) } }
      return
    }
    let kept = ranges.count > Self.limit ? [first..<last] : ranges
    let text = kept.reduce(into: "0\n\(kept.count * 2)\n") {
      let row = "\($1.lowerBound) \($1.upperBound)\n"
      $0 += row + row
    }
    try io { () throws(FileError) in try fileSystem.replace(path, with: Array(text.utf8), durable: true) }
  }
}
