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

  init(_ server: PostgresAddress.Server, name: String, hasRivals: Bool) {
    (self.server, self.name, asksForRank) = (server, name, hasRivals)
  }

  var isConnected: Bool { connection != nil }

  /// - Parameter seeksPrimary: the address may have moved to a new primary, which only a new connection reaches.
  mutating func ask(seeksPrimary: Bool) -> PostgresPool.Role {
    if connection != nil, seeksPrimary, .now - openedAt > .seconds(1) { _ = try? connect() }
    do throws(DatabaseError) {
      let open = if let connection { connection } else { try connect() }
      // The old server of an upgrade is often read-only without being a standby.
      let isPrimary = try open.run("SELECT current_setting('transaction_read_only') = 'off'").integer(0) == 1
      if isPrimary {
        let timeline = "('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint"
        return .primary(timeline: try rank(timeline, open))
      }
      return .standby(replayed: try rank("(pg_last_wal_replay_lsn() - '0/0')::bigint", open))
    } catch {
      connection = nil
      return .away(error)
    }
  }

  private mutating func connect() throws(DatabaseError) -> PostgresConnection {
    openedAt = .now
    let opened = try PostgresConnection(server, name: name)
    opened.timeoutMilliseconds = Self.silenceMilliseconds
    connection = opened
    return opened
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
