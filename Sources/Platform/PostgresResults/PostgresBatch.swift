import Database
import Postgres
import Primitives
import Sinks
import Social

/// Turns records of several partitions into statements. It first reads the few rows that the decisions need, so that
/// the transaction itself needs no answer. Only the partitions' owner changes these rows, and it keeps nothing from one
/// batch to the next.
final class PostgresBatch: CommonTables {
  /// The records of one partition, and what changes with them in its cursor.
  struct Part {
    var number: Int
    var check: RecordCheck
    var records: ArraySlice<LogRecord>
    var clock: LogClock
    var asides: Int64
  }

  /// `partition` is a number of `PartitionNumbers`.
  static let schema =
    SeenIDs.schema + """
      CREATE TABLE aside(
        slot bigint, offset bigint NOT NULL, reason bytea NOT NULL, value bytea NOT NULL, partition int,
        PRIMARY KEY (partition, slot));
      CREATE TABLE unknown(type text, first bigint NOT NULL, n bigint NOT NULL, partition int, PRIMARY KEY (partition, type));
      CREATE TABLE skip(offset bigint, partition int, PRIMARY KEY (partition, offset));
      """

  private let sink: Sink
  private let rounds = Rounds()
  private let tables: any SinkTables
  private let insertSeen: any RowWrite
  private let insertEnd: any RowWrite
  private let insertAmendment: any RowWrite
  private let insertAside: any RowWrite
  private let insertUnknown: any RowWrite
  private let removals: [any RowWrite]

  private var seen = SeenIDs()
  private var gone: Set<UserID> = []
  private var leaving: [UserID] = []
  private var ends: [Bond: Int64] = [:]
  private var amendments: [PostID: Amendment] = [:]
  /// Of the partition whose records are being applied.
  private var (number, asides, hasUsers) = (Int64(0), Int64(0), false)

  init(_ sink: Sink, counts: PartitionCounts) throws(DatabaseError) {
    self.sink = sink
    let rounds = rounds
    tables = try sink.tables {
      rounds.prepare(columns: $0.columns, $0.postgres)
    } search: {
      PostgresSearch(rounds, partitions: counts[.userActions])
    }
    insertSeen = rounds.prepare(columns: "key uuid, ids bytea", "INSERT INTO seen SELECT * FROM given")
    insertEnd = rounds.prepare(
      columns: "user bytea, kind bigint, target bytea, stamp bigint",
      "INSERT INTO ended SELECT * FROM given ON CONFLICT (user, kind, target) DO UPDATE SET stamp = excluded.stamp")
    insertAmendment = rounds.prepare(
      columns: "user bytea, id uuid, stamp bigint, text text, attachments text",
      """
      INSERT INTO amend SELECT * FROM given ON CONFLICT (user, id)
      DO UPDATE SET stamp = excluded.stamp, text = excluded.text, attachments = excluded.attachments
      """)
    insertAside = rounds.prepare(
      columns: "slot bigint, offset bigint, reason bytea, value bytea, partition bigint",
      """
      INSERT INTO aside SELECT DISTINCT ON (partition, slot) * FROM given ORDER BY partition, slot, offset DESC
      ON CONFLICT (partition, slot) DO UPDATE SET offset = excluded.offset, reason = excluded.reason, value = excluded.value
      """)
    insertUnknown = rounds.prepare(
      columns: "type text, offset bigint, partition bigint",
      """
      , counted AS (
        SELECT type, min(offset) AS first, count(*) AS n, partition,
          EXISTS (SELECT FROM unknown u WHERE u.partition = g.partition AND u.type = g.type OFFSET 0) AS known
        FROM given g GROUP BY partition, type),
      ranked AS (SELECT *, row_number() OVER (PARTITION BY partition, known ORDER BY first) AS place FROM counted)
      INSERT INTO unknown AS u SELECT type, first, n, partition FROM ranked r
      WHERE known OR place + (SELECT count(*) FROM unknown WHERE partition = r.partition) <= \(CommonLimits.unknownCount)
      ON CONFLICT (partition, type) DO UPDATE SET n = u.n + excluded.n
      """)
    removals =
      (sink.accountTables.map(\.postgresRemoval) + ["INSERT INTO gone SELECT * FROM given ON CONFLICT DO NOTHING"]).map
    {
      rounds.prepare(columns: "user bytea", $0)
    }
  }

  /// The statements for these records. The clocks and counts of the parts then include the records.
  func statements(for parts: inout [Part], _ connection: PostgresConnection) throws(DatabaseError) -> [PostgresQuery] {
    let findings = parts.map { $0.records.map($0.check.check) }
    try load(findings.joined().compactMap { if case .event(let change) = $0 { change.event } else { nil } }, connection)
    for place in parts.indices {
      number = Int64(parts[place].number)
      asides = parts[place].asides
      hasUsers = parts[place].check.partition.topic == .userActions
      for (finding, record) in zip(findings[place], parts[place].records) {
        parts[place].clock.see(LogClock.possible(record.timestamp))
        if case .event(let change) = finding, hasUsers { rounds.begin(change.event) }
        try apply(finding, of: record, to: sink, tables)
      }
      parts[place].asides = asides
    }
    try tables.flush()
    rounds.beginLast()
    seen.write(to: insertSeen)
    for removal in removals { for user in leaving { removal.bind(1, user) } }
    return rounds.take()
  }

  private func load(_ events: [Event], _ connection: PostgresConnection) throws(DatabaseError) {
    let ids = events.filter { !$0.isImported }.map(\.id)
    seen = SeenIDs()
    gone = []
    leaving = []
    ends = [:]
    amendments = [:]
    var reads: [(query: PostgresQuery, row: (PostgresRows) -> Void)] = []
    func read<Key: Hashable>(
      _ sql: String, _ keys: [Key], _ parameters: (Key) -> [any QueryValue],
      _ row: @escaping (Key, PostgresRows) -> Void
    ) {
      let keys = Array(Set(keys))
      if !keys.isEmpty { reads.append((.lookUp(sql, in: nil, keys.map(parameters)), { row(keys[$0.keyNumber], $0) })) }
    }
    if !ids.isEmpty { reads.append((SeenIDs.query(for: ids), { self.seen.add($0) })) }
    read(
      "SELECT 1 FROM gone WHERE user = ?1", events.filter { $0.topic == .userActions }.map(\.user), { [$0] },
      { user, _ in self.gone.insert(user) })
    read(
      "SELECT stamp FROM ended WHERE user = ?1 AND kind = ?2 AND target = ?3",
      events.compactMap { Precedence.bond(of: $0, in: sink)?.bond ?? Precedence.attachments(of: $0) },
      { [$0.user, $0.kind.rawValue, $0.target] },
      { self.ends[$0] = $1.integer(0) })
    read(
      "SELECT stamp, text, attachments FROM amend WHERE user = ?1 AND id = ?2", events.compactMap(Precedence.post),
      { [$0.author, $0.id] }, { self.amendments[$0] = Amendment($1) })
    guard !reads.isEmpty else { return }
    for (rows, read) in zip(try connection.run(reads.map(\.query)), reads) { rows.eachRow(read.row) }
  }

  // MARK: - The common tables

  /// Other topics have no order with the deletion, so it does not hold there.
  func isGone(_ user: UserID) -> Bool { hasUsers && gone.contains(user) }

  func isFirst(_ change: Change) -> Bool {
    let entry = SeenIDs.Entry(id: change.event.id, partition: Int32(clamping: number))
    return seen.insert(entry, sink.digest(of: change.event), arrival: change.arrival)
  }

  func end(of bond: Bond) -> Int64? { ends[bond] }

  func setEnd(of bond: Bond, _ stamp: Int64) {
    ends[bond] = stamp
    insertEnd.bind(bond)
    insertEnd.bind(4, stamp)
  }

  func amendment(of post: PostID) -> Amendment? { amendments[post] }

  func setAmendment(of post: PostID, _ amendment: Amendment) {
    amendments[post] = amendment
    insertAmendment.bind(post, amendment)
  }

  func deleteAccount(_ user: UserID) {
    gone.insert(user)
    leaving.append(user)
  }

  func setAside(_ record: LogRecord, _ reason: String) {
    rounds.beginFirst()
    insertAside.bind(aside: record, reason, number: asides)
    insertAside.bind(5, number)
    asides += 1
  }

  func countUnknown(_ type: String, at offset: Int64) {
    rounds.beginFirst()
    insertUnknown.bind(1, type)
    insertUnknown.bind(2, offset)
    insertUnknown.bind(3, number)
  }
}
