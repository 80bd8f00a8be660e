import Database
import Postgres
import Sinks

/// Notes are table comments, because a new table or column would stop the subscribers of a logical replication.
extension PostgresStore {
  package func lastCleaning() throws(DatabaseError) -> [UInt8] { try comment(on: "\(catalog).platform") }
  package func noteCleaning(_ note: [UInt8]) throws(DatabaseError) { try setComment(note, on: "\(catalog).platform") }

  package func deletionCheckpoint() throws(DatabaseError) -> [UInt8] { try comment(on: "\(catalog).generation") }
  package func saveDeletionCheckpoint(_ value: [UInt8]) throws(DatabaseError) {
    try setComment(value, on: "\(catalog).generation")
  }

  /// Records `--partial-log` for the consumers of all machines.
  package func accept(_ gaps: AcceptedGaps, for sink: Sink) throws(DatabaseError) {
    for generation in try generations(of: sink) {
      let all: AcceptedGaps = try acceptedGaps(of: generation).union(gaps)
      try setComment(Array(all.text.utf8), on: "\(generation.schema).cursor")
    }
  }

  package func acceptedGaps(of generation: PostgresGeneration) throws(DatabaseError) -> AcceptedGaps {
    AcceptedGaps(text: String(decoding: try comment(on: "\(generation.schema).cursor"), as: UTF8.self))
  }

  private func comment(on table: String) throws(DatabaseError) -> [UInt8] {
    let sql: String = "SELECT coalesce(obj_description(to_regclass($1::text), 'pg_class'), '')"
    let note = try pool.with { server throws(DatabaseError) in try server.run(sql, table.parameter) }
    return Array(note.text(0).utf8)
  }

  private func setComment(_ note: [UInt8], on table: String) throws(DatabaseError) {
    let text = String(decoding: note, as: UTF8.self)
    try change { server throws(DatabaseError) in
      let literal: String = try server.run("SELECT quote_literal($1::text)", text.parameter).text(0)
      try server.execute("COMMENT ON TABLE \(table) IS \(literal)")
    }
  }
}
