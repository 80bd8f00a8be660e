import Database

/// A sink's complete results for one partition as text, for a comparison with the log.
public struct PartitionContents: Sendable {
  /// Returns true if it has stored the row elsewhere, which keeps the row out of `tables`.
  public typealias Spill = (_ table: String, _ row: String) throws(DatabaseError) -> Bool

  /// The tables have exactly the records below this offset.
  public let next: Int64
  /// The log's own time in Unix milliseconds. Rows expire by it.
  public let clock: Int64
  /// Whether an older version of the sink wrote these tables. Readers use them until the new ones have caught up.
  public let isOutdated: Bool
  /// The rows of each table, columns joined by `|`, ids as hexadecimal digits.
  public let tables: [String: Set<String>]

  package init(next: Int64, clock: Int64, isOutdated: Bool, tables: [String: Set<String>]) {
    self.next = next
    self.clock = clock
    self.isOutdated = isOutdated
    self.tables = tables
  }
}
