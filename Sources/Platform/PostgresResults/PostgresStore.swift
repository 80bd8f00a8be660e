import Database
import Postgres
import Sinks
import Social
import Synchronization

/// A platform's results in PostgreSQL. Any number of processes on any machines can use them at once.
///
/// One schema has what the platform has once, and each generation of a sink has a schema of its own, which all
/// partitions share. Calls block. They fail at once while no server answers.
public final class PostgresStore: Sendable, CustomStringConvertible {
  private struct KnownGenerations {
    var all: [PostgresGeneration]
    var epoch: Int
    var askedAt: ContinuousClock.Instant
    /// When their tables were last checked for a migration.
    var checkedAt: ContinuousClock.Instant
  }

  public let pool: PostgresPool
  /// The prefix of the platform's topics. Each has its own schemas.
  let prefix: String
  private let known = Mutex<KnownGenerations?>(nil)
  private let cursors = Mutex<[Sink: (cache: CursorCache, epoch: Int)]>([:])
  let failover = Mutex(Failover())
  let router = Mutex(ReplicaRouter())

  /// Connects in the background.
  public init(_ address: PostgresAddress, prefix: String = TopicPrefix.ofThisProcess) {
    pool = PostgresPool(address, name: "streamsocial", settings: PostgresSQL.settings)
    self.prefix = prefix
  }

  public convenience init(address: String, prefix: String = TopicPrefix.ofThisProcess) throws(DatabaseError) {
    self.init(try PostgresAddress(address), prefix: prefix)
  }

  public var description: String { "the database \(pool.address)" }

  /// A schema's name for SQL.
  func schema(_ name: String) -> String { "\"streamsocial_\(prefix)\(name.replacing("-", with: "_"))\"" }
  var catalog: String { schema("platform") }

  func current(_ sink: Sink) throws(DatabaseError) -> PostgresGeneration? { try readyGenerations().current(sink) }

  func readyGenerations() throws(DatabaseError) -> [PostgresGeneration] {
    if let session = ReplicaSession.current.get() { return session.generations }
    let (epoch, now) = (pool.epoch, ContinuousClock.now)
    let oldest: ContinuousClock.Instant = now - .microseconds(Self.generationCacheMicroseconds)
    let last = known.withLock { $0.flatMap { $0.epoch == epoch && $0.checkedAt > oldest ? $0 : nil } }
    // A generation under construction can become ready at any moment. See `makeReady`.
    if let last, last.askedAt > oldest, last.all.allSatisfy(\.isReady) { return last.all }
    let found = try generations()
    let ready = found.filter(\.isReady)
    guard found != last?.all else { return ready }
    for generation in ready { try migrate(generation) }
    let isWhole = Set(ready.map(\.sink)).count == Sink.allCases.count
    known.withLock { $0 = isWhole ? KnownGenerations(all: found, epoch: epoch, askedAt: now, checkedAt: .now) : nil }
    return ready
  }
}

extension [PostgresGeneration] {
  /// The generation that readers use: the newest ready one, if possible with the tables of this release.
  func current(_ sink: Sink) -> PostgresGeneration? {
    let ready = filter { $0.sink == sink && $0.isReady }
    return ready.last { $0.version == sink.version } ?? ready.last
  }
}

extension PostgresStore: ResultStore {
  private final class Tables: SinkRows {
    private let store: PostgresStore
    private let generation: PostgresGeneration

    init(store: PostgresStore, generation: PostgresGeneration) { (self.store, self.generation) = (store, generation) }

    func lookUp(_ sql: String, _ keys: [[any QueryValue]], isOwn: Bool, _ row: (Int, any ResultRow) -> Void)
      throws(DatabaseError)
    {
      guard !keys.isEmpty else { return }
      let query = PostgresQuery.lookUp(sql, in: generation.schema, keys)
      let answers = try store.withReadConnection { server throws(DatabaseError) in try server.run([query]) }
      answers[0].eachRow { row($0.keyNumber, $0) }
    }

    var isRemote: Bool { true }

    func interleave(_ count: Int, _ task: (Int, any SinkRows) throws(DatabaseError) -> Void) throws(DatabaseError) {
      try LookUpBatcher(self).complete(count, task)
    }

    func run(_ lookUps: [LookUp]) throws(DatabaseError) {
      let needed = lookUps.filter { !$0.keys.isEmpty }
      guard !needed.isEmpty else { return }
      let queries = needed.map { PostgresQuery.lookUp($0.sql, in: generation.schema, $0.keys) }
      let answers = try store.withReadConnection { server throws(DatabaseError) in try server.run(queries) }
      for (rows, question) in zip(answers, needed) { rows.eachRow { question.row($0.keyNumber, $0) } }
    }

    func scan(_ sql: String, _ row: (any ResultRow) -> Void) throws(DatabaseError) {
      try store.readAtLength { server throws(DatabaseError) in
        try server.scan(PostgresSQL.dialect(sql, schema: generation.schema)) { row($0) }
      }
    }

    func progress(around users: Set<UserID>) throws(DatabaseError) -> [UserID: SocialReader.Progress] {
      guard !users.isEmpty else { return [:] }
      let all = try store.readCursors(of: generation).progress
      let count = generation.counts[.userActions]
      var progress: [UserID: SocialReader.Progress] = [:]
      for user in users { progress[user] = all[PartitionName(.userActions, user.partition(of: count))] }
      return progress
    }

    func firstDigests(forIDsOf events: [Event]) throws(DatabaseError) -> [EventDigest?] {
      try SeenIDs.firstDigests(forIDsOf: events, generation.counts, in: self)
    }

    func timeOfText(beyond reach: SearchWindow.Reach, before time: Int64) throws(DatabaseError) -> Int64? {
      try PostgresSearch.timeOfText(beyond: reach, before: time, in: self)
    }

    func hits(_ search: Search, before: SearchPosition?, count: Int) throws(DatabaseError) -> [SearchHit] {
      try store.withReadConnection { server throws(DatabaseError) in
        try PostgresSearch.hits(search, before: before ?? .first, count: count, in: generation.schema, server)
      }
    }
  }

  private struct NoRows: SinkRows {
    var isRemote: Bool { false }

    func lookUp(_ sql: String, _ keys: [[any QueryValue]], isOwn: Bool, _ row: (Int, any ResultRow) -> Void) {}
    func run(_ lookUps: [LookUp]) {}
    func firstDigests(forIDsOf events: [Event]) -> [EventDigest?] { events.map { _ in nil } }
    func scan(_ sql: String, _ row: (any ResultRow) -> Void) {}
    func progress(around users: Set<UserID>) -> [UserID: SocialReader.Progress] { [:] }
    func timeOfText(beyond reach: SearchWindow.Reach, before time: Int64) -> Int64? { nil }
    func hits(_ search: Search, before: SearchPosition?, count: Int) -> [SearchHit] { [] }
  }

  package func read<Result: Sendable>(_ sink: Sink, _ body: (any SinkRows) throws(DatabaseError) -> Result)
    throws(DatabaseError) -> Result
  {
    if let generation = try current(sink) {
      return try onOneWorker(of: generation) { () throws(DatabaseError) in
        try body(Tables(store: self, generation: generation))
      }
    }
    // Without other results, answers are only incomplete. Without the timeline's, blocks would not hold.
    guard sink != .timeline else { throw DatabaseError(state: "55000", "the timeline's results are being built") }
    return try body(NoRows())
  }

  /// Gives `body` one state of the database, on a connection without the limits of short queries.
  func readAtLength(_ body: (PostgresConnection) throws(DatabaseError) -> Void) throws(DatabaseError) {
    let server = try pool.connect()
    try rejectIfStale(server)
    server.timeoutMilliseconds = .max
    try server.execute(
      "SET statement_timeout = 0; SET idle_in_transaction_session_timeout = '10min'; RESET enable_seqscan")
    try server.transaction("ISOLATION LEVEL REPEATABLE READ READ ONLY") { () throws(DatabaseError) in try body(server) }
  }

  /// It has all partitions, because this costs no more than some.
  package func progress(of sink: Sink, only partitions: Set<PartitionName>?) throws(DatabaseError)
    -> [PartitionName: SocialReader.Progress]
  {
    guard let generation = try current(sink) else { return [:] }
    return try readCursors(of: generation).progress
  }

  func readCursors(of generation: PostgresGeneration, rejectsStale: Bool = false) throws(DatabaseError) -> CursorCache {
    if let session = ReplicaSession.current.get() { return try session.refresh(generation) }
    let (sink, epoch) = (generation.sink, pool.epoch)
    var cache = CursorCache(generation)
    if let last = cursors.withLock({ $0[sink] }), last.epoch == epoch, last.cache.generation == generation {
      cache = last.cache
    }
    do throws(DatabaseError) {
      let hasGrown = try pool.with { server throws(DatabaseError) in
        if rejectsStale { try rejectIfStale(server) }
        return try cache.refresh(from: server)
      }
      if hasGrown { pool.discardPlans() }
    } catch {
      // A worker of Citus can fail over, and lose commits, while the epoch stays.
      cursors.withLock { $0[sink] = nil }
      throw error
    }
    cursors.withLock { [cache] in $0[sink] = (cache, epoch) }
    return cache
  }

  package func asides(_ kind: AsideKind, of sink: Sink, only partitions: Set<PartitionName>?, limit: Int)
    throws(DatabaseError) -> [SocialReader.Aside]
  {
    guard let generation = try current(sink) else { return [] }
    let numbers = PartitionNumbers(generation.counts)
    return try Tables(store: self, generation: generation).all(
      "SELECT offset, reason, value FROM aside WHERE partition = ?1 AND \(kind.condition) ORDER BY offset DESC LIMIT ?2",
      each: partitions?.sorted() ?? numbers.names, { [numbers.number(of: $0), limit] },
      read: { SocialReader.Aside($0, $1) })
  }

  package func errors(of sink: Sink) -> SinkErrors {
    let own = ((try? members()) ?? []).filter { $0.part == sink.rawValue }
    return SinkErrors(count: own.reduce(0) { $0 + $1.errors.count }, present: own.compactMap(\.errors.present).first)
  }
}

extension PartitionCounts {
  /// The opposite of `PartitionNumbers.number(of:)`.
  func partition(numbered number: Int64) -> PartitionName {
    var rest = Int32(clamping: number)
    for topic in SocialTopic.allCases {
      if rest < self[topic] { return PartitionName(topic, rest) }
      rest -= self[topic]
    }
    return PartitionName(.systemEvents, rest)
  }
}
