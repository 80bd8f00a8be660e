import Database
import Language
import Postgres
import Sinks
import Social

/// One set of a sink's tables. A rebuild fills a new one beside the old one, which continues until the new one is ready.
public struct PostgresGeneration: Sendable, Equatable {
  public let sink: Sink
  public let number: Int64
  /// The version of its tables.
  public let version: Int64
  /// The rank of the spelling of its terms. 0 if the sink has none.
  let spelling: Int64
  /// Whether it has caught up, so that readers may use it.
  public let isReady: Bool
  public let counts: PartitionCounts
  /// Its consumer group. It has the platform's id, because platforms with other databases may read the same topics.
  public let group: String
  /// For SQL.
  package let schema: String

  fileprivate var isOutdated: Bool { (version, spelling) < (sink.version, sink.spelling) }
  fileprivate var isWritable: Bool { version == sink.version && spelling <= sink.spelling }
}

extension Sink {
  fileprivate var postgresSchema: String {
    postgresTables + (self == .searchIndex ? PostgresSearch.schema : self == .analytics ? RetiredTable.schema : "")
  }

  fileprivate var spelling: Int64 { self == .searchIndex ? Spelling.rank : 0 }
}

extension [PostgresGeneration] {
  /// Of a sink's generations, those that this release keeps up to date.
  public var inUse: [PostgresGeneration] {
    let writable = filter(\.isWritable)
    return Array(writable[(writable.lastIndex(where: \.isReady) ?? 0)...])
  }

  /// Whether `PostgresStore.prepare` would begin a generation.
  public var needsAnother: Bool { last?.isOutdated ?? true }

  /// Why this process can keep none of a sink's generations up to date, if the reason is their terms.
  public var spellingProblem: String? {
    guard inUse.isEmpty, let last, last.version == last.sink.version else { return nil }
    return
      "generation \(last.number) was made with a newer ICU or release than this process has, so it writes nothing. "
      + "If no newer one runs, use `streamsocial rebuild \(last.sink.rawValue)` on this machine"
  }
}

extension PostgresStore {
  /// With Citus it stays on the coordinator, so that the loss of a worker stops only the sinks on that worker.
  private var catalogSchema: String {
    """
    SET LOCAL citus.enable_schema_based_sharding = off;
    CREATE SCHEMA \(catalog); SET LOCAL search_path = \(catalog);
    CREATE TABLE platform(
      id text PRIMARY KEY DEFAULT left(gen_random_uuid()::text, 8), cluster text NOT NULL, partitions int[] NOT NULL);
    CREATE TABLE generation(
      sink text, number int, version int NOT NULL, spelling int NOT NULL, raised timestamptz, ready timestamptz,
      expired bigint NOT NULL DEFAULT 0, PRIMARY KEY (sink, number));
    CREATE TABLE member(
      part text, name text, version int NOT NULL, errors bigint NOT NULL, trouble text, seen timestamptz NOT NULL,
      PRIMARY KEY (part, name)) WITH (fillfactor = 20);
    CREATE TABLE model(author bytea NOT NULL, weights bytea NOT NULL, place int PRIMARY KEY);
    SET LOCAL citus.enable_schema_based_sharding TO DEFAULT;
    """
  }

  /// The oldest first. `sink`: nil for all.
  public func generations(of sink: Sink? = nil) throws(DatabaseError) -> [PostgresGeneration] {
    do throws(DatabaseError) {
      return try pool.with { server throws(DatabaseError) in try generations(of: sink, server) }
    } catch {
      guard error.isMissingTable else { throw error }
      return []
    }
  }

  func generations(of wanted: Sink?, _ server: PostgresConnection) throws(DatabaseError) -> [PostgresGeneration] {
    try server.run(
      """
      SELECT sink, number, \(SealedGeneration.plainVersion), spelling, \(SealedGeneration.readyTime) IS NOT NULL, id,
        partitions[1], partitions[2], partitions[3]
      FROM \(catalog).generation, \(catalog).platform ORDER BY number
      """
    ).all { row in
      guard let sink = Sink(rawValue: row.text(0)), sink == wanted ?? sink else { return nil }
      let number = row.integer(1)
      return PostgresGeneration(
        sink: sink, number: number, version: row.integer(2), spelling: row.integer(3), isReady: row.integer(4) == 1,
        counts: PartitionCounts(row, from: 6), group: "\(prefix)\(sink.rawValue)-\(row.text(5))-\(number)",
        schema: schema("\(sink.rawValue)_\(number)"))
    }
  }

  /// Runs a transaction that changes the generations, while no other process does.
  func change<Result>(_ body: (PostgresConnection) throws(DatabaseError) -> Result) throws(DatabaseError) -> Result {
    try pool.with(primary: true) { server throws(DatabaseError) in
      try server.transaction { () throws(DatabaseError) in
        try server.execute(
          "SET LOCAL lock_timeout = '8s'; SELECT pg_advisory_xact_lock(hashtext('\(catalog)')); SET LOCAL lock_timeout = '1s'"
        )
        // PostgreSQL refreshes a session's catalog cache when it locks a table, but not after an advisory lock. Without
        // this, `to_regclass` would miss the tables that the lock's previous holder has created.
        try server.execute("SELECT FROM pg_catalog.pg_class LIMIT 0")
        return try body(server)
      }
    }
  }

  /// Creates the tables that are missing or outdated. Throws if the database has the results of other topics.
  ///
  /// - Parameter mayBegin: whether results may be made from the log as it is.
  public func prepare(_ sink: Sink, counts: PartitionCounts, cluster: String, mayBegin: Bool) throws(SinkError) {
    let obstacle: SinkError?
    do throws(DatabaseError) {
      obstacle = try change { server throws(DatabaseError) in
        if try server.run("SELECT to_regnamespace($1::text) IS NULL", catalog.parameter).integer(0) == 1 {
          guard mayBegin else { return .logStartIsGone }
          try server.execute(catalogSchema)
          try VerifiedMark(schema: catalog).set(on: server)
          try server.run(
            "INSERT INTO \(catalog).platform(cluster, partitions) VALUES ($1::text, $2::bigint[])", cluster.parameter,
            PostgresArray(SocialTopic.allCases.map { Int64(counts[$0]) }).bytes)
        }
        let row = try server.run("SELECT cluster, partitions[1], partitions[2], partitions[3] FROM \(catalog).platform")
        if row.text(0) != cluster { return .otherCluster(was: row.text(0), now: cluster) }
        if let error = SinkError(change: PartitionCounts(row, from: 1), to: counts) { return error }
        let all = try generations(of: sink, server)
        guard all.needsAnother else { return all.contains { $0.version == sink.version } ? nil : .newerTables }
        guard mayBegin else { return all.last?.version == sink.version ? nil : .logStartIsGone }
        try begin(sink, counts, after: all, server)
        return nil
      }
    } catch { throw .database(error) }
    if let obstacle { throw obstacle }
  }

  package func rebuild(_ sink: Sink) throws(DatabaseError) -> Int {
    guard let newest = try generations(of: sink).last else { return 0 }
    try rebuild(after: newest)
    return sink.topics.reduce(0) { $0 + Int(newest.counts[$1]) }
  }

  /// Begins a new generation, unless there already is one after this. It replaces one that is not ready.
  public func rebuild(after old: PostgresGeneration) throws(DatabaseError) {
    try change { server throws(DatabaseError) in
      let all = try generations(of: old.sink, server)
      guard old.version <= old.sink.version else { throw .refused(SinkError.newerTables.description) }
      if all.last?.number == old.number { try begin(old.sink, old.counts, after: all, server) }
    }
  }

  private func begin(
    _ sink: Sink, _ counts: PartitionCounts, after all: [PostgresGeneration], _ server: PostgresConnection
  )
    throws(DatabaseError)
  {
    let number = (all.last?.number ?? 0) + 1
    let name = schema("\(sink.rawValue)_\(number)")
    let numbers = PartitionNumbers(counts)
    let partitions = numbers.names.filter { sink.topics.contains($0.topic) }.map { "(\(numbers.number(of: $0)))" }
    try server.define(
      """
      CREATE SCHEMA \(name); SET LOCAL search_path = \(name); SET LOCAL lock_timeout = '8s';
      \(PostgresSQL.dialect(PostgresWriter.schema + PostgresBatch.schema + sink.postgresSchema))
      \(Self.markCurrent(name))
      INSERT INTO cursor(partition) VALUES \(partitions.joined(separator: ", "));
      INSERT INTO \(catalog).generation VALUES ('\(sink.rawValue)', \(number), \(sink.version), \(sink.spelling))
      """)
    for unfinished in all where !unfinished.isReady { try drop(unfinished, server) }
  }

  /// False if somebody has dropped them.
  func hasTables(_ generation: PostgresGeneration, _ server: PostgresConnection) throws(DatabaseError) -> Bool {
    let names = ["turn", "cursor"].map { "\(generation.schema).\($0)".parameter }
    return try server.run(
      "SELECT 1 WHERE num_nulls(to_regclass($1::text), to_regclass($2::text)) = 0", names[0], names[1]
    )
    .count == 1
  }

  /// A writer takes the turn first, so this order of locks cannot cross its own.
  func drop(_ generation: PostgresGeneration, _ server: PostgresConnection) throws(DatabaseError) {
    if try hasTables(generation, server) { try server.execute("LOCK \(generation.schema).turn") }
    try server.define(
      """
      DROP SCHEMA IF EXISTS \(generation.schema) CASCADE;
      DELETE FROM \(catalog).generation WHERE \(generation.condition)
      """)
  }

  /// Skips the next record of a partition in all generations. Returns its offset, or nil if there are no results. If the
  /// generations are at different records, it is the one with more failed claims. Throws if none is stuck.
  public func skip(_ sink: Sink, _ partition: PartitionName) throws(DatabaseError) -> Int64? {
    guard let counts = try generations(of: sink).first?.counts, partition.partition < counts[partition.topic] else {
      return nil
    }
    let number = PartitionNumbers(counts).number(of: partition)
    return try change { server throws(DatabaseError) in
      let all = try generations(of: sink, server)
      var stuck: (tries: Int64, next: Int64) = (-1, 0)
      for generation in all {
        let row = try server.run(
          "UPDATE \(generation.schema).cursor SET owner = NULL WHERE partition = $1::bigint RETURNING tries, next",
          Int64(number).parameter)
        if row.integer(0) > stuck.tries { stuck = (row.integer(0), row.integer(1)) }
      }
      guard stuck.tries > 1 else {
        throw .refused("no record stops \(sink.rawValue) in \(partition), so none is skipped")
      }
      for generation in all {
        try server.execute(
          "INSERT INTO \(generation.schema).skip VALUES (\(stuck.next), \(number)) ON CONFLICT DO NOTHING")
      }
      return stuck.next
    }
  }
}

extension PostgresGeneration {
  /// Selects its row in the table `generation`.
  var condition: String { "sink = '\(sink.rawValue)' AND number = \(number)" }
}

extension PartitionCounts {
  fileprivate init(_ row: PostgresRows, from first: Int32) {
    let counts = (0..<3).map { Int32(clamping: row.integer(first + $0)) }
    self.init(userActions: counts[0], contentInteractions: counts[1], systemEvents: counts[2])
  }
}
