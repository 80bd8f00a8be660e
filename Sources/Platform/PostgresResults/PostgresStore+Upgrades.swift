import Database
import Postgres
import Sinks
import Social

/// What lets results pass from one release to the next.
extension PostgresStore {
  /// Adds the tables and indexes that the results of an earlier release lack.
  func addTables(to generation: PostgresGeneration) throws(DatabaseError) {
    if generation.sink == .searchIndex {
      try upgrade(generation, unlessItHas: "slice_newest") { server throws(DatabaseError) in
        try server.define(PostgresSearch.sliceIndex)
      }
    }
    if let addition = generation.sink.addition {
      try upgrade(generation, unlessItHas: addition.name) { server throws(DatabaseError) in
        try server.define(PostgresSQL.dialect(addition.postgres))
      }
    }
    guard generation.sink == .timeline else { return }
    try upgrade(generation, unlessItHas: "barrier", Self.addBarriers)
    try upgrade(generation, unlessItHas: LookTable.marker, Self.addLooks)
    try upgrade(generation, unlessItHas: ModerationUpgrade.marker, Self.upgradeModeration)
    for step in TimelineUpgrade.all {
      try upgrade(generation, unlessItHas: step.marker) { server throws(DatabaseError) in
        try server.define(PostgresSQL.dialect(step.script(\.postgresSchema)))
      }
    }
  }

  func upgrade(
    _ generation: PostgresGeneration, unlessItHas table: String,
    _ body: (PostgresConnection) throws(DatabaseError) -> Void
  ) throws(DatabaseError) {
    func isNeeded(_ server: PostgresConnection) throws(DatabaseError) -> Bool {
      let names = ["gone", table].map { "\(generation.schema).\($0)".parameter }
      let sql = "SELECT 1 WHERE to_regclass($1::text) IS NOT NULL AND to_regclass($2::text) IS NULL"
      return try server.run(sql, names[0], names[1]).count == 1
    }
    let isMissing = try pool.with { server throws(DatabaseError) in try isNeeded(server) }
    guard isMissing else { return }
    try change { server throws(DatabaseError) in
      guard try isNeeded(server) else { return }
      // An index of a large table may take long.
      let timeout = server.timeoutMilliseconds
      server.timeoutMilliseconds = .max
      defer { server.timeoutMilliseconds = timeout }
      try server.execute(
        """
        SET LOCAL search_path = \(generation.schema); SET LOCAL statement_timeout = 0; SET LOCAL lock_timeout = '8s';
        SET LOCAL idle_in_transaction_session_timeout = '10min'
        """)
      try body(server)
    }
  }

  /// Adds the table `look`, with the handles that users have or had. After a change of ICU, it adds them again.
  private static func addLooks(_ server: PostgresConnection) throws(DatabaseError) {
    if try server.run("SELECT 1 WHERE to_regclass($1::text) IS NULL", "look".parameter).count == 1 {
      try server.define(PostgresSQL.dialect(LookTable.table.postgresSchema))
    }
    try server.define(LookTable.markerSchema)
    let looks = ParameterArrays([.bytea, .bigint])
    try server.scan(PostgresSQL.dialect(LookTable.handlesQuery)) { row in
      for hash in LookTable.hashes(of: row.text(1)) {
        looks.bind(1, row.user(0))
        looks.bind(2, hash)
      }
    }
    let insert = "INSERT INTO look SELECT * FROM unnest($1::bytea[], $2::bigint[]) ON CONFLICT DO NOTHING"
    _ = try server.run([PostgresQuery(insert, looks.arrays.map(\.bytes))])
  }

  private static func upgradeModeration(_ server: PostgresConnection) throws(DatabaseError) {
    try server.define(PostgresSQL.dialect(ModerationUpgrade.definitions(\.postgresSchema)))
    try server.execute(ModerationUpgrade.removal)
    let rounds = Rounds()
    let tables = try ModerationTables { rounds.prepare(columns: $0.columns, $0.postgres) }
    try server.scan(PostgresSQL.dialect(ModerationUpgrade.suspensionsQuery)) { row throws(DatabaseError) in
      guard let change = ModerationUpgrade.change(row) else { return }
      rounds.begin(change.event)
      try tables.apply(change)
    }
    for query in rounds.take() { _ = try server.run([query]) }
  }

  /// Adds the tables that release 0.3 did not have.
  private static func addBarriers(_ server: PostgresConnection) throws(DatabaseError) {
    try server.define(PostgresSQL.dialect(TimelineTables.upgrade(\.postgresSchema)))
    let words = ParameterArrays([.bytea, .text])
    try server.scan(PostgresSQL.dialect(TimelineTables.namesQuery)) { row in
      for word in PersonTables.words(of: row.text(1)) {
        words.bind(1, row.user(0))
        words.bind(2, word)
      }
    }
    let insert = "INSERT INTO word SELECT * FROM unnest($1::bytea[], $2::text[]) ON CONFLICT DO NOTHING"
    _ = try server.run([PostgresQuery(insert, words.arrays.map(\.bytes))])
  }
}
