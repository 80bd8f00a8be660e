import Database
import Social

/// One sink's tables in either store, during the transaction that migrates them.
package protocol MigratedTables {
  var sink: Sink { get }
  /// Whether there is a table or an index with this name.
  func has(_ name: String) throws(DatabaseError) -> Bool
  func schema(of table: ResultTable) -> String
  /// Runs statements without parameters. None may have a semicolon inside.
  func define(_ script: String) throws(DatabaseError)
  func prepare(_ sql: WriteSQL) throws(DatabaseError) -> any RowWrite
  /// `body` may run prepared writes. They have all taken effect when this returns.
  func eachRow(of query: String, _ body: (any ResultRow) throws(DatabaseError) -> Void) throws(DatabaseError)
  /// Keeps the following writes in order with the earlier ones about this event's subject.
  func begin(_ event: Event)
}

extension MigratedTables {
  /// Whether they need `LookTable.renew`, which depends on the ICU of this machine and so is no step.
  package func lacksLooks() throws(DatabaseError) -> Bool {
    guard sink == .timeline else { return false }
    return try !has(LookTable.marker)
  }

  /// Does nothing if the first table, or else the `index`, exists. Returns whether it has added them.
  @discardableResult
  package func add(_ tables: [ResultTable] = [], index: String = "", _ script: String) throws(DatabaseError) -> Bool {
    if try has(tables.first?.name ?? index) { return false }
    try define(tables.map { schema(of: $0) }.joined() + script)
    return true
  }
}
