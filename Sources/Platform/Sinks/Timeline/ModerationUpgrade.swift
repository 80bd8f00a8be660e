import Database
import Social

/// Brings the moderation in a timeline of release 0.4 up to date, without the log.
///
/// That release kept an import's suspension and a moderator's in one row. So the rows of all suspensions are made
/// again from the stored decisions.
package enum ModerationUpgrade {
  /// The tables that release 0.4 did not have.
  static let tables = [CaseTables.evidence, CaseTables.terms, ModerationTables.expiries, ReplacementTable.table]
  static let indexes = """
    CREATE INDEX evidence_target ON evidence(target, arrival);
    CREATE INDEX expiry_until ON expiry(until);
    CREATE INDEX replacement_arrival ON replacement(arrival);
    """

  /// A timeline without this table needs the upgrade.
  package static let marker = CaseTables.evidence.name

  /// The first step. The table `inherited` tells `verify` that rows may be missing.
  package static func definitions(_ schema: (ResultTable) -> String) -> String {
    tables.map(schema).joined() + indexes + "CREATE TABLE IF NOT EXISTS inherited(n int PRIMARY KEY);"
  }

  /// The second step.
  package static let removal = "DELETE FROM sanction WHERE kind = \(target: .user)"

  /// The third step reads the rows of this query with `change`, and applies them to `ModerationTables`.
  package static let suspensionsQuery = """
    SELECT \(Decision.columns) FROM ruling WHERE kind = \(target: .user) ORDER BY arrival, id
    """

  package static func change(_ row: any ResultRow) -> Change? {
    Decision(row).map { Change(event: Event(id: $0.id, $0.ruling), offset: 0, arrival: $0.arrival) }
  }
}
