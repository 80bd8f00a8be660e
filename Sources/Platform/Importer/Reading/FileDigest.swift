import Primitives
import Social

/// What identifies and dates a file's rows. It does not change when the file is copied, sorted or saved again.
struct FileDigest {
  private static let changeColumns: Set<String> = [
    "updatedat", "updated", "editedat", "modifiedat", "modified", "lastmodified", "postmodified",
  ]

  private(set) var hash: UInt64 = 0
  /// The latest time in a column such as `updated_at`, or of a follow. Only times that sort as text count.
  private(set) var lastChange: String = ""

  mutating func add(_ row: Row, _ fields: [Field]) {
    var rowHash = ContentHash()
    for field in fields {
      rowHash.add(field.value.utf8)
      rowHash.add(0xff)
      if Self.changeColumns.contains(field.column.key) { note(time: field.value) }
    }
    // Without mixing, opposite changes in two rows could cancel out in the sum.
    for _ in 0..<3 { rowHash.add(rowHash.value >> 32) }
    hash &+= rowHash.value
    if row.type == .follow, let time = Draft.time(of: row) { note(time: time) }
  }

  private mutating func note(time: String) {
    if time > lastChange, time.utf8.prefix(4).count(where: { (48...57).contains($0) }) == 4 { lastChange = time }
  }
}
