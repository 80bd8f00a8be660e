import Database
import Postgres
import Sinks
import Social

/// A generation, as a migration sees it. Except for `has`, the generation's schema must be the search path.
struct MigratedSchema: MigratedTables {
  let generation: PostgresGeneration
  let server: PostgresConnection
  private let rounds = Rounds()

  init(_ generation: PostgresGeneration, on server: PostgresConnection) {
    self.generation = generation
    self.server = server
  }

  var sink: Sink { generation.sink }

  func has(_ name: String) throws(DatabaseError) -> Bool {
    try server.run("SELECT to_regclass($1::text) IS NOT NULL", "\(generation.schema).\(name)".parameter).integer(0) == 1
  }

  func schema(of table: ResultTable) -> String { table.postgresSchema }

  func define(_ script: String) throws(DatabaseError) { try server.define(PostgresSQL.dialect(script)) }

  func prepare(_ sql: WriteSQL) -> any RowWrite { rounds.prepare(columns: sql.columns, sql.postgres) }

  func eachRow(of query: String, _ body: (any ResultRow) throws(DatabaseError) -> Void) throws(DatabaseError) {
    try server.scan(PostgresSQL.dialect(query)) { row throws(DatabaseError) in try body(row) }
    for write in rounds.take() { try server.run([write]) }
  }

  func begin(_ event: Event) { rounds.begin(event) }
}
