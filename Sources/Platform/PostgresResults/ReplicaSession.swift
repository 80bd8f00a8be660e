import Database
import Libc
import Postgres
import Sinks

/// A connection to a read replica. A request reads its cursors and rows on the same connection, so they match even if
/// the replica restarts or its address is a load balancer.
///
/// `@unchecked` is safe because `ReplicaRouter` lends a session to one thread at a time.
final class ReplicaSession: @unchecked Sendable {
  /// The session that serves the current thread's request.
  static let current = TaskLocal<ReplicaSession?>(wrappedValue: nil)

  let connection: PostgresConnection
  /// The ready generations, when they were last read.
  private(set) var generations: [PostgresGeneration] = []
  private(set) var cursors: [Sink: CursorCache] = [:]

  private static let checkTimeoutMilliseconds = 1000
  /// Slightly more than `statement_timeout`.
  private static let queryTimeoutMilliseconds = 11_000
  private static let pollMicroseconds: [UInt32] = [1000, 2000, 4000, 8000, 15_000, 20_000]

  init(_ connection: PostgresConnection) throws(DatabaseError) {
    self.connection = connection
    // A logical subscriber may have the cursors before the rows, and a Citus coordinator has neither.
    let sql = "SELECT pg_is_in_recovery() AND NOT EXISTS (SELECT FROM pg_extension WHERE extname = 'citus')"
    guard try connection.run(sql).integer(0) == 1 else { throw .refused("the server is not a read replica") }
    // A replica that stops replaying keeps the exclusive locks that it has replayed.
    try connection.execute("SET lock_timeout = '100ms'")
  }

  /// Whether the replica has these ready generations, and all events up to the barrier.
  func reaches(_ barrier: [CursorCache], in ready: [PostgresGeneration], of store: PostgresStore, waits: Bool)
    throws(DatabaseError) -> Bool
  {
    connection.timeoutMilliseconds = Self.checkTimeoutMilliseconds
    defer { connection.timeoutMilliseconds = Self.queryTimeoutMilliseconds }
    if generations != ready {
      cursors = [:]
      let found = try store.generations(of: nil, connection)
      guard ready.allSatisfy({ found.contains($0) }) else { return false }
      generations = ready
    }
    var pauses = Self.pollMicroseconds[...]
    for required in barrier {
      while try !refresh(required.generation).covers(required) {
        guard waits, let pause = pauses.popFirst() else { return false }
        usleep(pause)
      }
    }
    return true
  }

  func refresh(_ generation: PostgresGeneration) throws(DatabaseError) -> CursorCache {
    var cache = CursorCache(generation)
    if let known = cursors[generation.sink], known.generation == generation { cache = known }
    if try cache.refresh(from: connection) { try connection.execute("DISCARD PLANS") }
    cursors[generation.sink] = cache
    return cache
  }
}
