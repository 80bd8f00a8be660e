import Database
import Postgres
import Primitives
import Sinks
import Social

/// Writes one generation of a sink's results into PostgreSQL. All partitions of a batch need one transaction.
///
/// The transaction first takes the generation's turn, so its writers never wait for each other's counters in a circle.
/// Then it moves the cursors, which fails unless each still has this owner and the expected offset. A failover that loses
/// commits takes back results and cursors together, so the same check notices it.
public final class PostgresWriter: ResultWriter {
  private struct Claim {
    /// Random, because a failover could repeat a counted number.
    var owner: Int64
    var next: Int64
    var tail: Int64?
    var clock: LogClock
    var asides: Int64
    var check: RecordCheck
    var continuity: Continuity
    var isOnlyCopy: Bool
    /// How many records to write one at a time.
    var careful: Int
  }

  /// `cursor.turn` is that of the row's last change. `tries` counts the claims since the last write. A partition is
  /// `stopped` if its log is not the one from which the results were made, and after a cutover. See also `Cursor`.
  static let schema = """
    CREATE TABLE turn(n bigint NOT NULL);
    ALTER TABLE turn REPLICA IDENTITY FULL;
    INSERT INTO turn VALUES (0);
    CREATE TABLE cursor(
      partition int PRIMARY KEY, owner bigint, next bigint NOT NULL DEFAULT 0, tail bigint, time bigint NOT NULL DEFAULT 0,
      clock bigint NOT NULL DEFAULT 0, asides bigint NOT NULL DEFAULT 0, target bigint, tries int NOT NULL DEFAULT 0,
      stopped boolean NOT NULL DEFAULT false, turn bigint NOT NULL DEFAULT 0) WITH (fillfactor = 30);
    """

  package static let aheadOfLog = DatabaseError(
    state: "55000", "the results have records that the log lacks, and are being rebuilt")
  private static let takeTurn = PostgresQuery("UPDATE turn SET n = n + 1")
  private static let suspiciousTries: Int64 = 4

  private let store: PostgresStore
  private let generation: PostgresGeneration
  private let numbers: PartitionNumbers
  private let batch: PostgresBatch
  private var open: PostgresConnection?
  private var claims: [PartitionName: Claim] = [:]
  package var acceptsGap: LogGap.Consent = { _, _ in true }
  /// The offsets of results that were ahead of their logs at the last claim.
  private var ahead: [PartitionName: Int64] = [:]
  /// Whether the last write waited in vain for a lock. No record is to blame for that.
  private var wasLockedOut = false
  /// The number of records that were written, and that at which the statements are planned again.
  private var (written, plannedUntil) = (0, 0)
  public var compactedTopics: Set<SocialTopic> = []
  /// Only for the notifications. Set it before the first claim.
  package var retention: NotificationRetention?
  /// Can change a transaction before it is sent, so that tests can break it at any step.
  package var onSend: ((inout [PostgresQuery]) -> Void)?

  public init(_ generation: PostgresGeneration, in store: PostgresStore) throws(DatabaseError) {
    self.store = store
    self.generation = generation
    numbers = PartitionNumbers(generation.counts)
    batch = try PostgresBatch(generation.sink, counts: generation.counts)
  }

  private var sessionName: String { generation.schema.filter { $0 != "\"" } }

  private func connection() throws(DatabaseError) -> PostgresConnection {
    if let open, !open.isLost { return open }
    try store.migrate(generation)
    if retention != nil {
      try store.alter(generation) { tables throws(DatabaseError) in
        try !tables.has(NotificationRetention.indexName)
      } by: { tables throws(DatabaseError) in
        try tables.define(NotificationRetention.index)
      }
    }
    let connection = try store.pool.connect(primary: true, name: sessionName)
    connection.schema = generation.schema
    try connection.execute("SET statement_timeout = 0")
    open = connection
    written = 0
    plannedUntil = 0
    return connection
  }

  public func release(_ partition: PartitionName) { claims[partition] = nil }

  public func offsets(of partition: PartitionName) -> (position: Int64, next: Int64)? {
    claims[partition].map { ($0.continuity.position(next: $0.next), $0.next) }
  }

  // MARK: - Claims

  public func claim(_ logs: [PartitionName: Range<Int64>]) -> [PartitionName: SinkError] {
    do throws(DatabaseError) {
      var failures: [PartitionName: DatabaseError] = [:]
      for partition in try gaps(before: logs) { failures[partition] = DatabaseError(state: "55000", LogGap.refusal) }
      let rest = logs.filter { failures[$0.key] == nil }
      if !rest.isEmpty { failures.merge(try take(rest)) { $1 } }
      return failures.mapValues(SinkError.database)
    } catch {
      return logs.mapValues { _ in .database(error) }
    }
  }

  private func gaps(before logs: [PartitionName: Range<Int64>]) throws(DatabaseError) -> [PartitionName] {
    let cut = logs.filter { LogGap.isForbidden(before: $0.value, of: $0.key, acceptsGap) }
    if cut.isEmpty { return [] }
    let sql: String = """
      SELECT c.partition FROM cursor c JOIN unnest($1::bigint[], $2::bigint[]) AS g(partition, start) USING (partition)
      WHERE c.next < g.start
      """
    let partitions = PostgresArray(cut.map { Int64(numbers.number(of: $0.key)) })
    let rows = try connection().run(sql, partitions.bytes, PostgresArray(cut.map(\.value.lowerBound)).bytes)
    return rows.all { numbers.names[Int($0.integer(0))] }
  }

  private func take(_ logs: [PartitionName: Range<Int64>]) throws(DatabaseError) -> [PartitionName: DatabaseError] {
    // The previous release would turn kept followers into requests after a positive owner.
    let (connection, owner) = (try connection(), -Int64.random(in: 1 ... .max))
    // A writer that was frozen while it sent its transaction would keep the turn.
    try connection.run(
      """
      SELECT pg_terminate_backend(pid) FROM pg_stat_activity
      WHERE datname = current_database() AND usename = current_user AND application_name = $1::text
        AND xact_start IS NOT NULL AND wait_event = 'ClientRead' AND query_start < now() - interval '2s'
      """, sessionName.parameter)
    let columns = [
      logs.map { Int64(numbers.number(of: $0.key)) }, logs.map(\.value.lowerBound), logs.map(\.value.upperBound),
    ]
    // If retention has deleted the last record of the results, continue with the first one that is left. The target
    // leaves out the log's last offset, which may be a transaction's marker.
    let update = PostgresQuery(
      """
      UPDATE cursor c SET owner = $4::bigint, turn = (SELECT n FROM turn), next = greatest(c.next, g.start),
        tail = CASE WHEN g.start < c.next THEN c.tail END, target = least(coalesce(c.target, g.stop - 1), g.stop),
        tries = CASE WHEN g.stop > c.next THEN c.tries + $5::bigint ELSE 0 END
      FROM unnest($1::bigint[], $2::bigint[], $3::bigint[]) AS g(partition, start, stop) WHERE c.partition = g.partition
      RETURNING c.partition, c.next, c.tail, c.clock, c.asides, c.tries, c.stopped, c.next > g.stop
      """, columns.map { PostgresArray($0).bytes } + [owner.parameter, Int64(wasLockedOut ? 0 : 1).parameter])
    let skips = PostgresQuery("SELECT partition, \"offset\" FROM skip")
    let answers = try connection.commit([Self.takeTurn, update, skips])
    let skipped = Dictionary(answers[2].all { ($0.integer(0), Set([$0.integer(1)])) }) { $0.union($1) }
    var failures: [PartitionName: DatabaseError] = [:]
    try answers[1].eachRow { row throws(DatabaseError) in
      let partition = numbers.names[Int(row.integer(0))]
      let next = row.integer(1)
      var isAhead = row.integer(7) == 1
      if flaw("results are not compared with their log") { isAhead = false }
      let isCompacted = compactedTopics.contains(partition.topic)
      let isOnlyCopy =
        logs[partition].map { OnlyCopy.applies(to: partition, log: $0, isCompacted: isCompacted) } == true
      // The former owner may have written after the log's end was asked. Now it cannot, so the next claim decides.
      let hasDiverged: Bool = isAhead && ahead[partition] == next && row.integer(6) == 0
      ahead[partition] = isAhead ? next : nil
      if hasDiverged { try markDiverged(partition, at: next) }
      if isAhead, isOnlyCopy, let refusal = try refusalToRebuild() {
        failures[partition] = refusal
        claims[partition] = nil
        return
      }
      if hasDiverged { try stop(partition) }
      guard !isAhead, row.integer(6) == 0 else {
        failures[partition] = Self.aheadOfLog
        claims[partition] = nil
        return
      }
      var check = RecordCheck(sink: generation.sink, partition: partition, counts: generation.counts)
      check.skipped = skipped[row.integer(0)] ?? []
      claims[partition] = Claim(
        owner: owner, next: next, tail: row.optionalInteger(2), clock: LogClock(milliseconds: row.integer(3)),
        asides: row.integer(4), check: check,
        continuity: Continuity(tail: row.optionalInteger(2), isCompacted: isCompacted), isOnlyCopy: isOnlyCopy,
        careful: row.integer(5) >= Self.suspiciousTries ? Continuity.carefulCount : 0)
    }
    return failures
  }

  /// Tells readers that the results have records that the log has lost.
  private func markDiverged(_ partition: PartitionName, at next: Int64) throws(DatabaseError) {
    let sql: String = """
      UPDATE cursor SET time = $1::bigint, turn = (SELECT n FROM turn) WHERE partition = $2::bigint AND next = $3::bigint
      """
    let values: [Int64] = [SocialReader.Progress.divergedTime, Int64(numbers.number(of: partition)), next]
    do throws(DatabaseError) {
      try connection().commit([Self.takeTurn, PostgresQuery(sql, values.map(\.parameter))])
    } catch {
      // Stopping another partition drops a generation that is not ready.
      guard error.isMissingTable else { throw error }
    }
  }

  /// Nil if an operator has ordered a rebuild.
  private func refusalToRebuild() throws(DatabaseError) -> DatabaseError? {
    guard try store.generations(of: generation.sink).last?.number == generation.number else { return nil }
    return DatabaseError(state: "55000", OnlyCopy.refusal(of: generation.sink))
  }

  /// The partitions share their counts, so the whole sink must be rebuilt. The others continue meanwhile.
  private func stop(_ partition: PartitionName) throws(DatabaseError) {
    try store.rebuild(after: generation)
    guard try store.generations(of: generation.sink).contains(where: { $0.number == generation.number }) else { return }
    try connection().run(
      "UPDATE cursor SET stopped = true, owner = NULL WHERE partition = $1::bigint",
      Int64(numbers.number(of: partition)).parameter)
  }

  /// All claims are in doubt while the database is away.
  public func lost() -> [PartitionName] { claims.isEmpty ? [] : (try? moved()) ?? Array(claims.keys) }

  private func moved() throws(DatabaseError) -> [PartitionName] {
    try connection().run("SELECT partition, owner, next FROM cursor").all { row in
      let partition = numbers.names[Int(row.integer(0))]
      return claims[partition].flatMap { $0.owner == row.integer(1) && $0.next == row.integer(2) ? nil : partition }
    }
  }

  // MARK: - Writing

  public func apply(_ records: [PartitionName: [LogRecord]]) -> [PartitionName: Result<WriteOutcome, DatabaseError>] {
    var outcomes: [PartitionName: Result<WriteOutcome, DatabaseError>] = [:]
    defer {
      wasLockedOut = outcomes.values.contains { if case .failure(let error) = $0 { error.isLocked } else { false } }
    }
    var together: [(PartitionName, ArraySlice<LogRecord>)] = []
    for (partition, records) in records.sorted(by: { $0.key < $1.key }) {
      outcomes[partition] = Result { () throws(DatabaseError) in
        guard let (next, tail) = claims[partition].map({ ($0.next, $0.tail) }) else { return .fenced }
        guard case .write(var rest, let outcome) = claims[partition]?.continuity.take(records, next: next, tail: tail)
        else {
          try markDiverged(partition, at: next)
          if claims[partition]?.isOnlyCopy == true, let refusal = try refusalToRebuild() { throw refusal }
          try stop(partition)
          return .fenced
        }
        while claims[partition]?.careful ?? 0 > 0, !rest.isEmpty {
          guard try write([(partition, rest.prefix(1))]).isEmpty else { return .fenced }
          rest.removeFirst()
          claims[partition]?.careful -= 1
        }
        if !rest.isEmpty { together.append((partition, rest)) }
        return outcome
      }
    }
    guard !together.isEmpty else { return outcomes }
    let lost = Result { () throws(DatabaseError) in Set(try writeInParts(together)) }
    if lost == .success([]) { return outcomes }
    for (partition, _) in together { outcomes[partition] = lost.map { $0.contains(partition) ? .fenced : .readAgain } }
    return outcomes
  }

  /// A row that changes again and again in one transaction gets slower each time, because its old versions stay. All
  /// changes of a user's rows are in one partition, so no transaction gets very many records of one.
  private func writeInParts(_ work: [(PartitionName, ArraySlice<LogRecord>)]) throws(DatabaseError) -> [PartitionName] {
    var rest = work
    var lost = [PartitionName]()
    while !rest.isEmpty, lost.isEmpty {
      lost = try write(rest.map { ($0, $1.prefix(1000)) })
      rest = rest.map { ($0, $1.dropFirst(1000)) }.filter { !$1.isEmpty }
    }
    return lost
  }

  /// Writes results and offsets in one transaction. If some claims no longer hold, it writes nothing and returns them.
  private func write(_ work: [(PartitionName, ArraySlice<LogRecord>)]) throws(DatabaseError) -> [PartitionName] {
    let connection = try connection()
    // A plan that was made for nearly empty tables is bad for full ones.
    if written >= plannedUntil {
      try connection.execute("DISCARD PLANS")
      plannedUntil = written + min(max(500, written / 2), 100_000)
    }
    var parts = work.compactMap { partition, records in
      claims[partition].map {
        PostgresBatch.Part(
          number: numbers.number(of: partition), check: $0.check, records: records, clock: $0.clock, asides: $0.asides)
      }
    }
    var results = try batch.statements(for: &parts, connection)
    if let retention {
      let rounds = Rounds()
      let sweep = try NotificationSweep(retention) { rounds.prepare(columns: $0.columns, $0.postgres) }
      try sweep.run(after: parts.map(\.records).joined())
      results += rounds.take()
    }
    let cursors = ParameterArrays(Array(repeating: .bigint, count: 8))
    var after: [Claim] = []
    for part in parts {
      guard var claim = claims[part.check.partition], let last = part.records.last else { continue }
      let was = claim.next
      let tail = last.fingerprint
      claim.next = last.offset &+ 1
      claim.tail = tail
      claim.clock = part.clock
      claim.asides = part.asides
      let time = LogClock.possible(last.timestamp)
      let row = [Int64(part.number), claim.owner, was, claim.next, tail, time, part.clock.milliseconds, part.asides]
      for (index, value) in row.enumerated() { cursors.bind(Int32(index) + 1, value) }
      after.append(claim)
      written += part.records.count
    }
    var queries = [Self.takeTurn, PostgresQuery(Self.move, cursors.arrays.map(\.bytes))] + results
    // Only flushed WAL is replicated, so after an asynchronous commit replicas would lag by `wal_writer_delay`.
    if !store.pool.readReplicas.isEmpty { queries.append(PostgresQuery("SET LOCAL synchronous_commit = local")) }
    do throws(DatabaseError) {
      if flaw("an offset is committed before its results") {
        try connection.commit(Array(queries.prefix(2)))
        queries = results
      }
      onSend?(&queries)
      try connection.commit(queries)
    } catch {
      guard error.isForbiddenNull, case let lost = try moved(), !lost.isEmpty else { throw error }
      return lost
    }
    for claim in after { claims[claim.check.partition] = claim }
    return []
  }

  /// `next` may not be null, so a cursor that does not match ends the transaction.
  private static var move: String {
    var isOwner = "c.owner = g.owner"
    if flaw("a former owner may write") { isOwner = "TRUE" }
    var isNext = "c.next = g.was"
    if flaw("a lost commit is not noticed") { isNext = "TRUE" }
    return """
      UPDATE cursor c SET next = CASE WHEN \(isOwner) AND \(isNext) THEN g.next END, tail = g.tail, time = g.time, clock = g.clock,
        asides = g.asides, tries = 0, turn = (SELECT n FROM turn)
      FROM \(PostgresSQL.unnest(Array(repeating: .bigint, count: 8))) AS g(partition, owner, was, next, tail, time, clock, asides)
      WHERE c.partition = g.partition
      """
  }
}
