import Database
import Sinks
import Social

/// A user is a number or a text, in a column without a type, so that SQLite converts neither.
extension Statement: RowWrite, ResultRow {
  package func bind(_ parameter: Int32, _ user: UserID) {
    if user.isNumber { bind(parameter, user.number) } else { bind(parameter, user.name) }
  }

  package func user(_ column: Int32) -> UserID {
    isInteger(column) ? UserID(number: integer(column)) : UserID(text(column)) ?? .nobody
  }

  package func bytes(_ column: Int32) -> UnsafeRawBufferPointer { withBytes(column) { $0 } }

  /// The values that `read` makes of the rows, without nil.
  func all<Value>(_ read: (Statement) -> Value?) throws(DatabaseError) -> [Value] {
    var values: [Value] = []
    try eachRow { if let value = read(self) { values.append(value) } }
    return values
  }
}
