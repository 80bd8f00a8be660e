import Primitives
import Social

/// A row of a query result from SQLite or PostgreSQL. Columns start at 0.
package protocol ResultRow {
  func integer(_ column: Int32) -> Int64
  func text(_ column: Int32) -> String
  func isNull(_ column: Int32) -> Bool
  /// They are valid until the next row is read.
  func bytes(_ column: Int32) -> UnsafeRawBufferPointer
  /// Nobody if the column has no user.
  func user(_ column: Int32) -> UserID
}

extension ResultRow {
  package func optionalText(_ column: Int32) -> String? { isNull(column) ? nil : text(column) }
  package func optionalInteger(_ column: Int32) -> Int64? { isNull(column) ? nil : integer(column) }

  /// Nil if the column has no id.
  package func eventID(_ column: Int32) -> EventID? {
    let bytes = bytes(column)
    return bytes.count == 16 ? EventID(stored: bytes, at: 0) : nil
  }

  package func postID(_ column: Int32) -> PostID? {
    let bytes = bytes(column)
    let start = bytes.count - 16
    guard start > 1, let id = EventID(stored: bytes, at: start),
      let author = UserID(stored: UnsafeRawBufferPointer(rebasing: bytes[..<start]))
    else { return nil }
    return PostID(author: author, id: id)
  }

  /// A user in this column, and an id in the next one.
  package func entry(_ column: Int32) -> PostID? { eventID(column + 1).map { PostID(author: user(column), id: $0) } }
}

extension EventID {
  package static let afterAll = EventID(milliseconds: .max, random: (.max, .max))

  package init?(stored bytes: UnsafeRawBufferPointer, at start: Int) {
    self.init(
      UUID128(
        high: UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: start, as: UInt64.self)),
        low: UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: start + 8, as: UInt64.self))))
  }
}
