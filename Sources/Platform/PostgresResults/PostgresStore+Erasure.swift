import Database
import Postgres
import Sinks
import Social

/// Erasure in the database. It runs beside the consumers.
extension PostgresStore {
  /// The offset that every generation of a sink has reached in each partition.
  package func positions(of sink: Sink) throws(DatabaseError) -> [PartitionName: Int64] {
    var positions: [PartitionName: Int64] = [:]
    try eachGeneration(of: sink, try pool.connect(primary: true)) { generation, server throws(DatabaseError) in
      try server.run("SELECT partition, next FROM cursor").eachRow { row in
        let partition = generation.counts.partition(numbered: row.integer(0))
        positions[partition] = min(row.integer(1), positions[partition] ?? .max)
      }
    }
    return positions
  }

  /// Rewrites the tables up to this size, which holds up their readers and writers. Larger ones are only vacuumed, and
  /// may keep deleted bytes in their free space.
  package func clean(_ cleaning: ResultCleaning, rewritingUpTo bytes: Int64, pause: () throws -> Void) throws {
    guard !cleaning.horizons.isEmpty else { return }
    let server = try pool.connect(primary: true)
    server.timeoutMilliseconds = .max
    try server.execute(PostgresSQL.erasureSettings + "; RESET enable_seqscan; RESET enable_hashjoin")
    try eachGeneration(of: nil, server) { generation, server throws(DatabaseError) in
      try migrate(generation)
      try Self.changeRows(of: generation, cleaning, server)
      for (table, _) in try Self.tables(server) { try Self.renewSamples(of: table, server) }
    }
    try Self.waitForOldSnapshots(server, pause)
    try eachGeneration(of: nil, server) { _, server throws(DatabaseError) in
      for (table, size) in try Self.tables(server) {
        let steps = size <= bytes ? ["VACUUM FULL"] : ["VACUUM", "REINDEX TABLE CONCURRENTLY"]
        for step in steps { try server.execute("\(step) \(table)") }
      }
    }
    // Unless this user owns the database, the server only warns.
    try? server.execute("VACUUM FULL pg_catalog.pg_statistic")
  }

  private func eachGeneration(
    of sink: Sink?, _ server: PostgresConnection,
    _ body: (PostgresGeneration, PostgresConnection) throws(DatabaseError) -> Void
  ) throws(DatabaseError) {
    for generation in try generations(of: sink) {
      server.schema = generation.schema
      do throws(DatabaseError) { try body(generation, server) } catch {
        // A consumer may have dropped it.
        guard error.isMissingTable else { throw error }
      }
    }
  }

  /// Those of the present schema that can have users' data, with qualified names.
  private static func tables(_ server: PostgresConnection) throws(DatabaseError) -> [(name: String, bytes: Int64)] {
    // On a coordinator of Citus, the tables of workers are empty.
    let hasWorkers = try hasCitus(server)
    let remote = "(SELECT citus_total_relation_size(logicalrelid) FROM pg_dist_partition WHERE logicalrelid = c.oid)"
    return try server.run(
      """
      SELECT format('%I.%I', n.nspname, c.relname),
        coalesce(\(hasWorkers ? remote : "NULL"), pg_total_relation_size(c.oid))
      FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
      WHERE n.nspname = current_schema() AND c.relkind = 'r' AND c.relname NOT IN ('turn', 'cursor', 'seen') ORDER BY 1
      """
    ).all { ($0.text(0), $0.integer(1)) }
  }

  /// The statistics have samples of the rows. `ANALYZE` keeps those of a table that has become empty, but giving a
  /// column its own type again drops them.
  private static func renewSamples(of table: String, _ server: PostgresConnection) throws(DatabaseError) {
    try server.execute("ANALYZE \(table)")
    guard try server.run("SELECT FROM \(table) LIMIT 1").count == 0 else { return }
    let changes = try server.run(
      """
      SELECT format('ALTER %I TYPE %s', a.attname, format_type(a.atttypid, a.atttypmod))
        || CASE WHEN a.attcollation = 0 THEN '' ELSE ' COLLATE ' || a.attcollation::regcollation END
      FROM pg_stats s JOIN pg_attribute a ON a.attrelid = format('%I.%I', s.schemaname, s.tablename)::regclass AND a.attname = s.attname
      WHERE s.schemaname = current_schema() AND format('%I.%I', s.schemaname, s.tablename) = $1::text
        AND a.attlen < 0 AND a.attname <> 'user'
      """, table.parameter
    ).all { $0.text(0) }
    if !changes.isEmpty { try server.execute("ALTER TABLE \(table) \(changes.joined(separator: ", "))") }
  }

  private static func changeRows(
    of generation: PostgresGeneration, _ cleaning: ResultCleaning, _ server: PostgresConnection
  )
    throws(DatabaseError)
  {
    let numbers = PartitionNumbers(generation.counts)
    var changes = cleaning.horizons.map { partition, horizon in
      PostgresQuery(
        "UPDATE aside SET value = '' WHERE partition = $1::bigint AND \"offset\" < $2::bigint AND value <> ''",
        [Int64(numbers.number(of: partition)).parameter, horizon.parameter])
    }
    if generation.sink == .timeline {
      let isGone = "\"user\" IN (SELECT \"user\" FROM gone)"
      for key in try server.run("SELECT DISTINCT key FROM former WHERE \(isGone)").all({ $0.text(0) })
      where Pseudonym.of(key: key) != key {
        let insert = "INSERT INTO former SELECT \"user\", $2::text, until, since, $2::text FROM former"
        changes += [
          PostgresQuery(
            "\(insert) WHERE key = $1::text AND \(isGone) ON CONFLICT DO NOTHING",
            [key.parameter, Pseudonym.of(key: key).parameter]),
          PostgresQuery("DELETE FROM former WHERE key = $1::text AND \(isGone)", [key.parameter]),
        ]
      }
    }
    if generation.sink == .timeline { changes += try removalOfEvidence(cleaning, server) }
    if generation.sink == .analytics { changes.append(RetiredTable.removal) }
    // With the turn, it cannot wait in a circle with a consumer. An even number keeps each pair in one transaction.
    let asides = changes.prefix(cleaning.horizons.count)
    let rest = changes.dropFirst(cleaning.horizons.count)
    for part in [asides] + stride(from: 0, to: rest.count, by: 500).map({ rest.dropFirst($0).prefix(500) }) {
      try server.commit([PostgresQuery("UPDATE turn SET n = n + 1")] + part)
    }
  }

  private static func removalOfEvidence(_ cleaning: ResultCleaning, _ server: PostgresConnection) throws(DatabaseError)
    -> [PostgresQuery]
  {
    let rounds = Rounds()
    let delete = rounds.prepare(
      columns: "user bytea, id uuid", "DELETE FROM evidence e USING given g WHERE e.user = g.user AND e.id = g.id")
    try server.run(PostgresSQL.dialect("SELECT user, id FROM evidence")).eachRow { row in
      if let report = row.entry(0), cleaning.hasLostEvidence(report) { delete.bind(keyOf: report) }
    }
    return rounds.take()
  }

  static func hasCitus(_ server: PostgresConnection) throws(DatabaseError) -> Bool {
    try server.run("SELECT FROM pg_extension WHERE extname = 'citus'").count == 1
  }

  /// Each worker of Citus has transactions and slots of its own.
  private static func waitForOldSnapshots(_ server: PostgresConnection, _ pause: () throws -> Void) throws {
    try waitForOldSnapshots(in: "the database", pause) { try server.run($0).text(0) }
    guard try hasCitus(server) else { return }
    let workers = try server.run("SELECT node_name, node_port FROM master_get_active_worker_nodes()")
    for (host, port) in workers.all({ ($0.text(0), $0.integer(1)) }) {
      let name = "the worker \(host):\(port)"
      try waitForOldSnapshots(in: name, pause) { query in
        let answer = try server.run(
          "SELECT success::int::bigint, result FROM master_run_on_worker(ARRAY[$1::text], ARRAY[$2::bigint::int], ARRAY[$3::text], false)",
          host.parameter, port.parameter, query.parameter)
        guard answer.integer(0) == 1 else { throw DatabaseError.away("\(name): \(answer.text(1))") }
        return answer.text(1)
      }
    }
  }

  /// Even `VACUUM FULL` keeps the rows that were deleted after the `CleanupHorizon`. `ask` runs a query that gives one
  /// text.
  private static func waitForOldSnapshots(
    in place: String, _ pause: () throws -> Void, ask: (String) throws -> String
  ) throws {
    let now = try ask("SELECT (txid_current() % 4294967296)::text")
    var holder = ""
    for _ in 0..<240 {
      holder = try ask(CleanupHorizon.firstHolder(where: "age > age('\(now)'::xid)"))
      if holder.isEmpty { return }
      try pause()
    }
    throw DatabaseError(state: "55000", "\(holder) keeps deleted rows in \(place). Remove the cause, and erase again")
  }
}
