import Database

/// Asks one address for the role of the server behind it. Its calls block.
struct ServerWatch {
  private let server: PostgresAddress.Server
  private let name: String
  /// Whether to ask how far the server's WAL is. Only a choice among servers needs it, and some do not tell it.
  private var asksForRank: Bool
  private var connection: PostgresConnection?
  private var openedAt = ContinuousClock.now

  private static let silenceMilliseconds = 1500
  private static let probeMilliseconds = 2000

  init(_ server: PostgresAddress.Server, name: String, hasRivals: Bool) {
    (self.server, self.name, asksForRank) = (server, name, hasRivals)
  }

  var isConnected: Bool { connection != nil }

  /// - Parameter seeksPrimary: the address may have moved to a new primary, which only a new connection reaches.
  mutating func ask(seeksPrimary: Bool) -> PostgresPool.Role {
    if connection != nil, seeksPrimary, .now - openedAt > .seconds(1) { _ = try? connect() }
    do throws(DatabaseError) {
      let current = if let connection { connection } else { try connect() }
      // The old server of an upgrade is often read-only without being a standby.
      let isPrimary = try current.run("SELECT current_setting('transaction_read_only') = 'off'").integer(0) == 1
      if isPrimary {
        let timeline = "('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint"
        return .primary(timeline: try rank(timeline, current))
      }
      return .standby(replayed: try rank("(pg_last_wal_replay_lsn() - '0/0')::bigint", current))
    } catch {
      connection = nil
      return .away(error)
    }
  }

  private mutating func connect() throws(DatabaseError) -> PostgresConnection {
    openedAt = .now
    var opened = try open()
    if try !opened.isDirect() {
      try requireSessionPooling(spending: opened)
      opened = try open()
    }
    connection = opened
    return opened
  }

  private func open() throws(DatabaseError) -> PostgresConnection {
    let opened = try PostgresConnection(server, name: name)
    opened.timeoutMilliseconds = Self.silenceMilliseconds
    return opened
  }

  /// Settings, prepared statements and the checks for stale servers belong to a session, so a connection must keep its
  /// session between transactions. Only then does it notice when the server ends that session for being idle.
  private func requireSessionPooling(spending probe: PostgresConnection) throws(DatabaseError) {
    try probe.execute("SET idle_session_timeout = '20ms'")
    guard probe.hearsFromServer(withinMilliseconds: Self.probeMilliseconds) else {
      throw .refused(
        "\(server) is a connection pooler that shares sessions among its clients. "
          + "Connect to PostgreSQL directly, or use session pooling (in PgBouncer: pool_mode = session)")
    }
  }

  private mutating func rank(_ expression: String, _ connection: PostgresConnection) throws(DatabaseError) -> Int64 {
    guard asksForRank else { return 0 }
    do throws(DatabaseError) { return try connection.run("SELECT " + expression).integer(0) } catch {
      guard !connection.isLost else { throw error }
      asksForRank = false
      return 0
    }
  }
}
