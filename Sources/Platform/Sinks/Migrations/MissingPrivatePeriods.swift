import Database
import Social

/// Releases up to 0.6 stored no private periods (`LockHistory`). Only a rebuild can add them.
package enum MissingPrivatePeriods {
  /// The row of `inherited` in a timeline that needs this rebuild.
  package static let mark = 7

  package static func note(in tables: any MigratedTables) throws(DatabaseError) {
    guard tables.sink == .timeline else { return }
    let script = """
      CREATE TABLE IF NOT EXISTS inherited(n int PRIMARY KEY);
      INSERT INTO inherited SELECT \(mark) WHERE EXISTS (SELECT 1 FROM bond WHERE kind = \(bond: .lock))
        OR EXISTS (SELECT 1 FROM ended WHERE kind = \(bond: .lock));
      """
    try tables.add(index: "barrier_private", LockHistory.periodIndex + script)
  }
}
