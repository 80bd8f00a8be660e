import Database
import Primitives
import Social

/// Stores ids in SQLite as 16 bytes, which have the same order as the ids. A post has 8 bytes for its author before
/// them.
extension Statement {
  func bind(_ parameter: Int32, _ id: EventID) {
    withUnsafeBytes(of: (id.bits.high.bigEndian, id.bits.low.bigEndian)) { bind(parameter, $0) }
  }

  func bind(_ parameter: Int32, _ post: PostID) {
    withUnsafeBytes(of: (post.author.bigEndian, post.id.bits.high.bigEndian, post.id.bits.low.bigEndian)) {
      bind(parameter, $0)
    }
  }

  /// Nil if the column has no id.
  func eventID(_ column: Int32) -> EventID? {
    withBytes(column) { bytes in bytes.count == 16 ? EventID(Self.bits(bytes, from: 0)) : nil }
  }

  func postID(_ column: Int32) -> PostID? {
    withBytes(column) { bytes in
      guard bytes.count == 24, let id = EventID(Self.bits(bytes, from: 8)) else { return nil }
      return PostID(author: Int64(bigEndian: bytes.loadUnaligned(as: Int64.self)), id: id)
    }
  }

  private static func bits(_ bytes: UnsafeRawBufferPointer, from start: Int) -> UUID128 {
    UUID128(
      high: UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: start, as: UInt64.self)),
      low: UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: start + 8, as: UInt64.self)))
  }
}
