import Database
import Language
import Primitives
import Social

/// An index from the looks of handles to the users who have ever asked for them. It is part of the timeline's results.
///
/// It only names candidates, and their profiles decide. So no row is ever changed or removed. A look is stored as a hash,
/// because the rows outlast their accounts.
package struct LookTable {
  package static let table = ResultTable(
    "look", ["user": .user, "hash": .number], key: "hash, user", owner: .userForGood)
  /// The users and handles from which `renew` fills the table.
  private static let handlesQuery =
    "SELECT user, value FROM profile WHERE part = 'handle' UNION ALL SELECT user, value FROM former"
  /// An empty index, whose name records that the table has the hashes of this ICU version. Those of others stay, for
  /// processes that have not been upgraded yet.
  package static let marker = "look_icu_\(Appearance.version)"
  static let markerSchema = "CREATE INDEX \(marker) ON look(hash) WHERE hash IS NULL;"

  package static func hashes(of handle: String) -> [Int64] { Appearance.looks(of: handle).map(hash).sorted() }

  static func hash(of look: String) -> Int64 {
    var hash = ContentHash()
    hash.add(look.utf8)
    return Int64(bitPattern: hash.value)
  }

  /// Adds the hashes of this ICU version, for the handles that users have or had.
  package static func renew(in tables: any MigratedTables) throws(DatabaseError) {
    try tables.define(markerSchema)
    let looks = try LookTable { sql throws(DatabaseError) in try tables.prepare(sql) }
    try tables.eachRow(of: handlesQuery) { row throws(DatabaseError) in try looks.add(row.text(1), of: row.user(0)) }
  }

  private let insert: any RowWrite

  package init(_ prepare: Prepare) throws(DatabaseError) {
    insert = try prepare(
      WriteSQL(
        sqlite: "INSERT OR IGNORE INTO look VALUES (?, ?)", columns: "user bytea, hash bigint",
        postgres: "INSERT INTO look SELECT * FROM given ON CONFLICT DO NOTHING"))
  }

  package func add(_ handle: String, of user: UserID) throws(DatabaseError) {
    for hash in Self.hashes(of: handle) {
      insert.bind(1, user)
      insert.bind(2, hash)
      try insert.run()
    }
  }
}
