import Database
import Libc
import Synchronization

/// Connections to the best server of a database: the primary, or a standby while there is none.
///
/// A thread for each server asks for its role all the time. So a call never waits for a dead server to time out, and
/// fails at once if none answers. Promoting a standby is not its job. If a server allows no further connection, calls wait
/// for those that are open.
public final class PostgresPool: Sendable {
  public enum Role: Sendable, Equatable {
    /// Each promotion begins a higher timeline.
    case primary(timeline: Int64)
    case standby(replayed: Int64)
    case away(DatabaseError)

    public var isPrimary: Bool { if case .primary = self { true } else { false } }

    fileprivate var isStandby: Bool { if case .standby = self { true } else { false } }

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
    var since = ContinuousClock.now
  }

  private typealias Choice = (server: Int, epoch: Int, isPrimary: Bool)

  private struct State {
    /// Nil until a server has answered or failed for the first time.
    var roles: [Role?]
    var chosen: Int?
    var epoch = 0
    /// Increases when the plans of queries must be made again.
    var plans = 0
    /// The one that was used last is at the end.
    var idle: [Idle] = []
    /// With those that are being opened.
    var lentCount = 0
    /// When the server last refused a further connection.
    var refusedAt: ContinuousClock.Instant?

    var hasPrimary: Bool { roles.contains { $0?.isPrimary == true } }
    var isKnown: Bool { !roles.contains(nil) || hasPrimary }
  }

  public let address: PostgresAddress
  private let name: String
  private let settings: String
  private let state: Mutex<State>
  private let createdAt = ContinuousClock.now

  /// How long a call waits for the connection of another one.
  private static let acquireTimeout = Duration.seconds(10)
  /// After this time all unused connections but one are closed, because other processes may need their places.
  private static let longestIdle = Duration.seconds(5)

  /// `settings` are statements that each connection runs first.
  public init(_ address: PostgresAddress, name: String, settings: String) {
    self.address = address
    self.name = name
    self.settings = settings
    state = Mutex(State(roles: address.servers.map { _ in nil }))
    for (number, server) in address.servers.enumerated() {
      let failure = startThread { [weak self] in
        var watch = ServerWatch(server, name: name, hasRivals: address.servers.count > 1)
        while let hasPrimary = self?.state.withLock({ $0.hasPrimary }) {
          let role = watch.ask(seeksPrimary: !hasPrimary)
          self?.note(role, of: number)
          usleep(watch.isConnected ? 300_000 : 500_000)
        }
      }
      if failure != 0 { note(.away(.away(errorText(failure))), of: number) }
    }
  }

  /// Increases when another server is chosen, or none, and when the chosen one becomes the primary. What was read before may be lost then.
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

  package var hasPrimary: Bool { state.withLock { $0.hasPrimary } }

  /// The standbys that may serve reads, as indexes of the address's servers.
  package var readReplicas: [Int] {
    guard address.allowsReplicaReads else { return [] }
    return state.withLock { state in state.roles.indices.filter { state.roles[$0]?.isStandby == true } }
  }

  /// A connection for the caller alone. A waiting call fails when the server goes silent or is promoted.
  package func connect(toReplica server: Int) throws(DatabaseError) -> PostgresConnection {
    let connection = try PostgresConnection(address.servers[server], name: name)
    connection.isAbandoned = { [weak self] in self?.roles[server]?.isStandby != true }
    connection.timeoutMilliseconds = 2000
    try connection.execute(settings)
    return connection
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
    let start = ContinuousClock.now
    while true {
      let choice = try choice(needsPrimary: needsPrimary)
      guard case (var lent, let isOld)? = try borrow(choice, waited: .now - start) else {
        usleep(1000)
        continue
      }
      defer { giveBack(lent, choice) }
      let plans = state.withLock { $0.plans }
      do throws(DatabaseError) {
        if lent.plans != plans {
          lent.plans = plans
          try lent.connection.execute("DISCARD PLANS")
        }
        return try body(lent.connection)
      } catch {
        guard isOld, lent.connection.isLost else { throw error }
        state.withLock { $0.idle = [] }
      }
    }
  }

  /// Nil if the caller should wait for a connection that is lent now.
  private func borrow(_ choice: Choice, waited: Duration) throws(DatabaseError) -> (Idle, isOld: Bool)? {
    let mayWait = waited < Self.acquireTimeout
    let taken = state.withLock { state -> (old: Idle?, plans: Int)? in
      let old = state.epoch == choice.epoch ? state.idle.popLast() : nil
      let wasRefused = state.refusedAt.map { .now - $0 < .seconds(1) } ?? false
      if old == nil, mayWait, wasRefused, state.lentCount > 0 { return nil }
      state.lentCount += 1
      return (old, state.plans)
    }
    guard let (old, plans) = taken else { return nil }
    if let old { return (old, true) }
    do throws(DatabaseError) {
      return (Idle(connection: try connect(to: choice, name: name), plans: plans), false)
    } catch {
      let hasOthers = state.withLock { state in
        (state.lentCount, state.refusedAt) = (state.lentCount - 1, .now)
        return state.lentCount + state.idle.count > 0
      }
      if mayWait, hasOthers { return nil }
      // A server can refuse all who ask for its last place at once.
      guard error.isFull, waited < .seconds(1) else { throw error }
      usleep(.random(in: 20_000...100_000))
      return nil
    }
  }

  private func giveBack(_ lent: Idle, _ choice: Choice) {
    state.withLock { state in
      state.lentCount -= 1
      guard state.epoch == choice.epoch, !lent.connection.isLost else { return }
      state.idle.append(Idle(connection: lent.connection, plans: lent.plans))
    }
  }

  private func connect(to choice: Choice, name: String) throws(DatabaseError) -> PostgresConnection {
    let server = address.servers[choice.server]
    let connection = try PostgresConnection(server, name: name)
    // While an address moves, it may lead to both servers.
    if choice.isPrimary, connection.isReadOnly { throw Self.takesNoWrites(server) }
    connection.isAbandoned = { [weak self] in self?.epoch != choice.epoch }
    try connection.execute(settings)
    return connection
  }

  private static func takesNoWrites(_ server: PostgresAddress.Server) -> DatabaseError {
    .away("\(server) is a standby, or read-only")
  }

  private func choice(needsPrimary: Bool) throws(DatabaseError) -> Choice {
    wait { $0.isKnown }
    let (roles, chosen, epoch) = state.withLock { ($0.roles, $0.chosen, $0.epoch) }
    if let chosen, case let isPrimary = roles[chosen]?.isPrimary == true, isPrimary || !needsPrimary {
      return (chosen, epoch, isPrimary)
    }
    let errors = zip(address.servers, roles).map { server, role -> DatabaseError in
      if case .away(let error) = role { return error }
      return role == nil ? .away("\(server) does not answer") : Self.takesNoWrites(server)
    }
    let message = errors.map(\.message).joined(separator: "; ")
    if chosen == nil, errors.contains(where: \.isRefused) { throw .refused(message) }
    throw errors.allSatisfy(\.isFull) ? .full(message) : .away(message)
  }

  private func note(_ role: Role, of server: Int) {
    state.withLock { state in
      // The address may have moved, so that the open connections still lead to a standby.
      if state.chosen == server, role.isPrimary, state.roles[server]?.isPrimary == false { state.chosen = nil }
      state.roles[server] = role
      state.idle.removeFirst(state.idle.dropLast().count { .now - $0.since > Self.longestIdle })
      let ranks = state.roles.map { $0?.rank ?? (-1, 0) }
      guard let best = ranks.indices.max(by: { ranks[$0] < ranks[$1] }) else { return }
      // Standbys overtake each other all the time, which is no reason to change.
      if let old = state.chosen, ranks[old].0 >= 0, ranks[best].0 == 0 || ranks[old] == ranks[best] { return }
      let chosen = ranks[best].0 < 0 ? nil : best
      if chosen != state.chosen { (state.chosen, state.epoch, state.idle) = (chosen, state.epoch + 1, []) }
    }
  }
}
