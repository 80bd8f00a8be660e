import Database
import Postgres
import PostgresResults
import Sinks

extension PostgresStore {
  /// The schemas with the views of platforms that have another topic prefix than this process.
  package func schemasWithOtherPrefix() throws(DatabaseError) -> [String] {
    let sinks: String = Sink.allCases.map { $0.rawValue.replacing("-", with: "_") }.joined(separator: "|")
    // As in `schema`. The first group is the topic prefix.
    let pattern: String = "^streamsocial_(.*)(?:\(sinks))_[0-9]+$"
    let sql: String =
      "SELECT nspname::text FROM pg_namespace WHERE substring(nspname::text FROM $1::text) <> $2::text ORDER BY 1"
    return try pool.with { server throws(DatabaseError) in
      try server.run(sql, pattern.parameter, TopicPrefix.ofThisProcess.parameter).all { $0.text(0) }
    }
  }
}
