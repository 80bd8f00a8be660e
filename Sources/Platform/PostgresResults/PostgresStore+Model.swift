import Database
import Postgres
import Sinks
import Social

/// The model for recommendations. The first training adds the table `ranking`.
extension PostgresStore {
  package func modelVersion() throws(DatabaseError) -> Int64? {
    try pool.with { server throws(DatabaseError) -> Int64? in
      guard try hasRanking(server) else { return nil }
      return try server.run("SELECT version FROM \(catalog).ranking").all { $0.integer(0) }.first
    }
  }

  package func model() throws(DatabaseError) -> StoredModel {
    var model = StoredModel()
    try readAtLength { server throws(DatabaseError) in
      guard try hasRanking(server) else { return }
      try server.run("SELECT weights FROM \(catalog).model ORDER BY place").eachRow { model.weights += $0.bytes(0) }
      try server.run("SELECT content FROM \(catalog).ranking").eachRow { model.ranking += $0.bytes(0) }
    }
    return model
  }

  package func replaceModel(_ model: ItemModel, _ authors: [UserID], ranking: [UInt8]) throws(DatabaseError) {
    let rows = ParameterArrays([.bytea, .bytea])
    for (place, author) in authors.enumerated() {
      rows.bind(1, author)
      model.row(place).withUnsafeBytes { rows.bind(2, $0) }
    }
    let insertAuthors = "INSERT INTO \(catalog).model SELECT * FROM unnest($1::bytea[], $2::bytea[]) WITH ORDINALITY"
    let insertRanking = "INSERT INTO \(catalog).ranking VALUES (1, (random() * 1e15)::bigint, $1::bytea)"
    try pool.with(primary: true) { server throws(DatabaseError) in
      if try !hasRanking(server) { try addRanking(server) }
      _ = try server.commit([
        PostgresQuery("DELETE FROM \(catalog).model"), PostgresQuery(insertAuthors, rows.arrays.map(\.bytes)),
        PostgresQuery("DELETE FROM \(catalog).ranking"), PostgresQuery(insertRanking, [ranking]),
      ])
    }
  }

  /// Removes the copy of the follows, with the bytes of all earlier ones. The next training writes a new one.
  package func removeRanking() throws(DatabaseError) {
    let server = try pool.connect(primary: true)
    guard try hasRanking(server) else { return }
    server.timeoutMilliseconds = .max
    try server.execute(PostgresSQL.erasureSettings)
    try server.execute("TRUNCATE \(catalog).ranking")
  }

  private func hasRanking(_ server: PostgresConnection) throws(DatabaseError) -> Bool {
    try server.run("SELECT 1 WHERE to_regclass($1::text) IS NOT NULL", "\(catalog).ranking".parameter).count == 1
  }

  /// It has one row. Compressing it would take seconds.
  private func addRanking(_ server: PostgresConnection) throws(DatabaseError) {
    try server.execute(
      """
      CREATE TABLE \(catalog).ranking(place int PRIMARY KEY, version bigint NOT NULL, content bytea NOT NULL);
      ALTER TABLE \(catalog).ranking ALTER content SET STORAGE EXTERNAL
      """)
  }
}
