import Database
import Primitives
import Social

/// Stores ids in SQLite. A user is a number or a text, in a column without a type, so that SQLite converts neither. An
/// event's id is 16 bytes, which have the same order as the ids. A post has its author before them: 8 bytes of a
/// number, or the byte 0xff and a name.
extension Statement {
  private static let nameSign: UInt8 = 0xff

  func bind(_ parameter: Int32, _ user: UserID) {
    if user.isNumber { bind(parameter, user.number) } else { bind(parameter, user.name) }
  }

  func bind(_ parameter: Int32, _ id: EventID) {
    withUnsafeBytes(of: (id.bits.high.bigEndian, id.bits.low.bigEndian)) { bind(parameter, $0) }
  }

  func bind(_ parameter: Int32, _ post: PostID) {
    let (high, low) = (post.id.bits.high.bigEndian, post.id.bits.low.bigEndian)
    if post.author.isNumber {
      return withUnsafeBytes(of: (post.author.number.bigEndian, high, low)) { bind(parameter, $0) }
    }
    let count = post.author.name.utf8.count + 1
    withUnsafeTemporaryAllocation(byteCount: count + 16, alignment: 1) { bytes in
      bytes[0] = Self.nameSign
      UnsafeMutableRawBufferPointer(rebasing: bytes[1...]).copyBytes(from: post.author.name.utf8)
      bytes.storeBytes(of: (high, low), toByteOffset: count, as: (UInt64, UInt64).self)
      bind(parameter, UnsafeRawBufferPointer(bytes))
    }
  }

  /// Sets the first two parameters: the post's author and id.
  func bind(keyOf post: PostID) {
    bind(1, post.author)
    bind(2, post.id)
  }

  func bind(_ parameter: Int32, optional post: PostID?) {
    if let post { bind(parameter, post) } else { bindNull(parameter) }
  }

  func bind(_ parameter: Int32, optional text: String?) {
    if let text { bind(parameter, text) } else { bindNull(parameter) }
  }

  func bind(_ parameter: Int32, json: [UInt8]?) {
    bind(parameter, optional: json.map { String(decoding: $0, as: UTF8.self) })
  }

  /// Nobody if the column has no user.
  func user(_ column: Int32) -> UserID {
    isInteger(column) ? UserID(number: integer(column)) : UserID(text(column)) ?? .nobody
  }

  /// Nil if the column has no id.
  func eventID(_ column: Int32) -> EventID? {
    withBytes(column) { bytes in bytes.count == 16 ? EventID(Self.bits(bytes, from: 0)) : nil }
  }

  func postID(_ column: Int32) -> PostID? {
    withBytes(column) { bytes in
      let start = bytes.count - 16
      guard start > 1, let id = EventID(Self.bits(bytes, from: start)) else { return nil }
      if bytes[0] == Self.nameSign { return UserID(Array(bytes[1..<start])).map { PostID(author: $0, id: id) } }
      guard start == 8 else { return nil }
      return PostID(author: UserID(number: Int64(bigEndian: bytes.loadUnaligned(as: Int64.self))), id: id)
    }
  }

  func optionalText(_ column: Int32) -> String? { isNull(column) ? nil : text(column) }

  /// Runs the statement, and says whether it has a row.
  func hasRow() throws(DatabaseError) -> Bool {
    defer { reset() }
    return try step()
  }

  /// The values that `read` makes of the rows, without nil.
  func all<Value>(_ read: (Statement) -> Value?) throws(DatabaseError) -> [Value] {
    var values: [Value] = []
    try eachRow { if let value = read(self) { values.append(value) } }
    return values
  }

  private static func bits(_ bytes: UnsafeRawBufferPointer, from start: Int) -> UUID128 {
    UUID128(
      high: UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: start, as: UInt64.self)),
      low: UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: start + 8, as: UInt64.self)))
  }
}
