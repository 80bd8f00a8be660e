import CPostgres

/// The answer to a statement. Columns start at 0, and are read from the row that `all` or `eachRow` has reached.
public final class PostgresRows {
  private let handle: OpaquePointer
  private var row: Int32 = 0

  init(_ handle: OpaquePointer) { self.handle = handle }

  deinit { PQclear(handle) }

  public var count: Int { Int(PQntuples(handle)) }
  public var columnCount: Int32 { PQnfields(handle) }

  public func eachRow<Failure>(_ body: (PostgresRows) throws(Failure) -> Void) throws(Failure) {
    for number in 0..<PQntuples(handle) {
      row = number
      try body(self)
    }
  }

  /// The values that `read` makes of the rows, without nil.
  public func all<Value>(_ read: (PostgresRows) -> Value?) -> [Value] {
    var values: [Value] = []
    eachRow { if let value = read($0) { values.append(value) } }
    return values
  }

  public func isNull(_ column: Int32) -> Bool { PQgetisnull(handle, row, column) != 0 }

  /// The value in PostgreSQL's binary form. It is valid as long as this object exists.
  public func bytes(_ column: Int32) -> UnsafeRawBufferPointer {
    UnsafeRawBufferPointer(start: PQgetvalue(handle, row, column), count: Int(PQgetlength(handle, row, column)))
  }

  /// A whole number of any size, or a boolean. 0 for null.
  public func integer(_ column: Int32) -> Int64 {
    let bytes = bytes(column)
    return bytes.reduce(bytes.first ?? 0 < 0x80 ? 0 : -1) { $0 &<< 8 | Int64($1) }
  }

  public func text(_ column: Int32) -> String { String(decoding: bytes(column), as: UTF8.self) }
}
