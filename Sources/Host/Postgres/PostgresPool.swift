import Database
import Libc
import Synchronization

/// Connections to the best server of a database: the primary, or a standby while there is none.
///
/// A thread for each server asks for its role all the time. So a call never waits for a dead server to time out, and
/// fails at once if none answers. Promoting a standby is not its job.
public final class PostgresPool: Sendable {
  public enum Role: Sendable, Equatable {
    /// Each promotion begins a higher timeline.
    case primary(timeline: Int64)
    case standby(replayed: Int64)
    case away(DatabaseError)

    public var isPrimary: Bool { if case .primary = self { true } else { false } }

    public var name: String { isPrimary ? "primary" : rank == nil ? "away" : "standby" }

    /// Nil if it cannot be used.
    fileprivate var rank: (Int, Int64)? {
      switch self {
      case .primary(let timeline): (1, timeline)
      case .standby(let replayed): (0, replayed)
      case .away: nil
      }
    }
  }

  /// The pool's lock guards it.
  private struct Idle: @unchecked Sendable {
    var connection: PostgresConnection
    var plans: Int
  }

  private struct State {
    /// Nil until a server has answered or failed for the first time.
    var roles: [Role?]
    var chosen: Int?
    var epoch = 0
    /// Increases when the plans of queries must be made again.
    var plans = 0
    var idle: [Idle] = []

    var isKnown: Bool { !roles.contains(nil) || roles.contains { $0?.isPrimary == true } }
  }

  public let address: PostgresAddress
  private let name: String
  private let settings: String
  private let state: Mutex<State>
  private let createdAt = ContinuousClock.now

  private static let silenceMilliseconds = 1500

  /// `settings` are statements that each connection runs first.
  public init(_ address: PostgresAddress, name: String, settings: String) {
    self.address = address
    self.name = name
    self.settings = settings
    state = Mutex(State(roles: address.servers.map { _ in nil }))
    for (number, server) in address.servers.enumerated() {
      let failure = startThread { [weak self] in
        var connection: PostgresConnection?
        while case let role = Self.ask(server, name, &connection), self?.note(role, of: number) != nil {
          usleep(connection == nil ? 500_000 : 300_000)
        }
      }
      if failure != 0 { note(.away(.away(errorText(failure))), of: number) }
    }
  }

  /// Increases when another server is chosen, or none. What was read before may be lost then.
  public var epoch: Int { state.withLock { $0.epoch } }

  /// Makes each lent connection plan its queries again.
  public func discardPlans() { state.withLock { $0.plans += 1 } }

  /// The last known role of each server. Does not block.
  public var roles: [Role?] { state.withLock { $0.roles } }

  /// The same, after each server has answered or failed once.
  public func settledRoles() -> [Role?] {
    wait { !$0.roles.contains(nil) }
    return roles
  }

  /// Only a new pool waits.
  private func wait(until condition: (State) -> Bool) {
    while !state.withLock({ condition($0) }), .now < createdAt + .seconds(5) { usleep(2000) }
  }

  /// A connection for the caller alone. It is given up when another server is chosen.
  public func connect(primary needsPrimary: Bool = false, name: String? = nil) throws(DatabaseError)
    -> PostgresConnection
  {
    try connect(to: choice(needsPrimary: needsPrimary), name: name ?? self.name)
  }

  /// Lends a connection. `body` may run twice, because the server may have closed an idle one.
  public func with<Result>(
    primary needsPrimary: Bool = false, _ body: (PostgresConnection) throws(DatabaseError) -> Result
  ) throws(DatabaseError) -> Result {
    while true {
      let choice = try choice(needsPrimary: needsPrimary)
      let (old, plans) = state.withLock { ($0.epoch == choice.epoch ? $0.idle.popLast() : nil, $0.plans) }
      var lent = if let old { old } else { Idle(connection: try connect(to: choice, name: name), plans: plans) }
      defer { state.withLock { if $0.epoch == choice.epoch, !lent.connection.isLost { $0.idle.append(lent) } } }
      do throws(DatabaseError) {
        if lent.plans != plans {
          lent.plans = plans
          try lent.connection.execute("DISCARD PLANS")
        }
        return try body(lent.connection)
      } catch {
        guard old != nil, lent.connection.isLost else { throw error }
        state.withLock { $0.idle = [] }
      }
    }
  }

  private func connect(to choice: (server: Int, epoch: Int), name: String) throws(DatabaseError) -> PostgresConnection {
    let connection = try PostgresConnection(address.servers[choice.server], name: name)
    connection.isAbandoned = { [weak self] in self?.epoch != choice.epoch }
    try connection.execute(settings)
    return connection
  }

  private func choice(needsPrimary: Bool) throws(DatabaseError) -> (server: Int, epoch: Int) {
    wait { $0.isKnown }
    let (roles, chosen, epoch) = state.withLock { ($0.roles, $0.chosen, $0.epoch) }
    if let chosen, !needsPrimary || roles[chosen]?.isPrimary == true { return (chosen, epoch) }
    let errors = zip(address.servers, roles).map { server, role -> DatabaseError in
      if case .away(let error) = role { return error }
      return .away("\(server) \(role == nil ? "does not answer" : "is a standby")")
    }
    let message = errors.map(\.message).joined(separator: "; ")
    throw chosen == nil && errors.contains(where: \.isRefused) ? .refused(message) : .away(message)
  }

  // MARK: - Watching

  private static func ask(
    _ server: PostgresAddress.Server, _ name: String, _ connection: inout PostgresConnection?
  ) -> Role {
    do throws(DatabaseError) {
      let open = if let connection { connection } else { try PostgresConnection(server, name: name) }
      open.patienceMilliseconds = silenceMilliseconds
      let row = try open.run(
        """
        SELECT standby, CASE WHEN standby THEN (pg_last_wal_replay_lsn() - '0/0')::bigint
          ELSE ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint END
        FROM pg_is_in_recovery() AS standby
        """)
      connection = open
      return row.integer(0) == 1 ? .standby(replayed: row.integer(1)) : .primary(timeline: row.integer(1))
    } catch {
      connection = nil
      return .away(error)
    }
  }

  private func note(_ role: Role, of server: Int) {
    state.withLock { state in
      state.roles[server] = role
      let ranks = state.roles.map { $0?.rank ?? (-1, 0) }
      guard let best = ranks.indices.max(by: { ranks[$0] < ranks[$1] }) else { return }
      // Standbys overtake each other all the time, which is no reason to change.
      if let old = state.chosen, ranks[old].0 >= 0, ranks[best].0 == 0 || ranks[old] == ranks[best] { return }
      let chosen = ranks[best].0 < 0 ? nil : best
      if chosen != state.chosen { (state.chosen, state.epoch, state.idle) = (chosen, state.epoch + 1, []) }
    }
  }
}
