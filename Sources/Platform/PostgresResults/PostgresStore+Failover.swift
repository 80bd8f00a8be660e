import Database
import Libc
import Postgres
import Sinks
import Synchronization

/// Keeps a server that lacks commits from undoing blocks, locks and deletions.
///
/// A server may answer a read only if it has every such event that was in the log when the read began. A primary must
/// pass this check only once after each start, because later events take effect there first. It is then *verified*,
/// except while `SplitBrainCheck` suspects it.
extension PostgresStore {
  struct Failover {
    /// Nil unless the check is enforced.
    var floor: FailoverFloor?
    /// The incarnation of the last verified primary that this process has used. Empty if it has used an unverified
    /// primary since.
    var primary: String?
    var isVerifying = false
    var splitBrain = SplitBrainCheck()
    var suspectsSplitBrain = false
    var needsFirstCheck: Bool = true
    /// Until when the first readers wait for the committed offsets.
    var firstCheckDeadline: ContinuousClock.Instant?
    /// Nil until it is known.
    var hasCitus: Bool?
  }

  private static let firstCheckTimeout: Duration = .seconds(3)
  private static let requestStart = TaskLocal<ContinuousClock.Instant?>(wrappedValue: nil)

  /// Lets the reads that `body` makes on this thread share a check.
  package static func asOneRequest<Value>(_ body: () -> Value) -> Value {
    requestStart.withValue(.now, operation: body)
  }

  package func enforce(_ floor: FailoverFloor) { failover.withLock { $0.floor = floor } }

  /// Whether any server passes the check.
  package func hasCurrentServer() -> Bool {
    func check() -> Result<Void, DatabaseError> {
      Result { () throws(DatabaseError) in try withReadConnection { _ in } }
    }
    let result = pool.hasPrimary ? check() : readPreferringReplica(.timeline) { _ in check() }
    return (try? result.get()) != nil
  }

  /// The result is cached per connection, because an address can lead to another server at any time.
  func rejectIfStale(_ server: PostgresConnection) throws(DatabaseError) {
    guard let floor = failover.withLock({ $0.floor }) else { return }
    let start = Self.requestStart.get() ?? .now
    if let checkedAt = server.checkedAt, checkedAt >= start { return }
    var predecessor: String?
    if pool.hasPrimary {
      let trusted: String? = failover.withLock { $0.primary }
      // A suspected primary is verified too, because that ends the trust in its predecessor.
      if !isVerified(server) {
        predecessor = trusted
        startVerification(floor)
      } else if try !suspectsSplitBrain(on: server) {
        server.checkedAt = start
        return
      }
    }
    guard let cursors = try timelineCursors(on: server) else { return }
    guard let required = floor.current(from: cursors.offsets) else {
      throw .away(
        "the database may lack recent blocks or deletions, and the log has not been checked yet. Check the brokers")
    }
    if !cursors.reaches(required), try timelineCursors(on: server)?.reaches(required) != true {
      throw .away(
        pool.hasPrimary
          ? "the primary lacks recent blocks or deletions. Reads resume when the timeline consumer has applied them. Check that only one primary runs"
          : "the primary is unavailable, and the standby lacks recent blocks or deletions. Restart the primary, or promote a standby"
      )
    }
    // The server may fail after this read, and before its verification has begun.
    if let predecessor { failover.withLock { if $0.primary == predecessor { $0.primary = "" } } }
    server.checkedAt = start
  }

  /// Nil without a ready generation. All reads that depend on visibility then fail anyway.
  private func timelineCursors(on server: PostgresConnection) throws(DatabaseError) -> CursorCache? {
    guard let timeline = try generations(of: .timeline, server).current(.timeline) else { return nil }
    var cursors = CursorCache(timeline)
    _ = try cursors.refresh(from: server)
    return cursors
  }

  /// Throws if the timeline's Citus worker was replaced during `body`. The connection to the coordinator survives that,
  /// so later statements would reach a server that nobody has checked.
  func onOneWorker<Value>(of generation: PostgresGeneration, _ body: () throws(DatabaseError) -> Value)
    throws(DatabaseError) -> Value
  {
    guard generation.sink == .timeline, failover.withLock({ $0.floor != nil }), try usesCitus() else {
      return try body()
    }
    func startTime() throws(DatabaseError) -> String {
      let sql = "SELECT extract(epoch FROM pg_postmaster_start_time())::text FROM \(generation.schema).turn"
      return try pool.with { server throws(DatabaseError) in try server.run(sql).text(0) }
    }
    let before = try startTime()
    let value = try Self.asOneRequest { Result(catching: body) }.get()
    guard try startTime() == before else { throw .away("a worker failed over during the request") }
    return value
  }

  private func usesCitus() throws(DatabaseError) -> Bool {
    if let known = failover.withLock({ $0.hasCitus }) { return known }
    let found = try pool.with { server throws(DatabaseError) in try Self.hasCitus(server) }
    failover.withLock { $0.hasCitus = found }
    return found
  }

  // MARK: - Two primaries

  /// Nil before the first check.
  package var timelineGroup: String? { failover.withLock { $0.splitBrain.group } }

  package func noteCommitted(_ offsets: FailoverFloor.Offsets, of group: String) {
    failover.withLock { $0.splitBrain.note(offsets, of: group) }
  }

  /// Call it every second, with the current generations.
  package func checkForSplitBrain(_ generations: [PostgresGeneration]) throws(DatabaseError) {
    guard let timeline = generations.current(.timeline) else { return }
    let check: SplitBrainCheck = failover.withLock { state in
      state.splitBrain.group = timeline.group
      return state.splitBrain
    }
    let candidates: Int = pool.roles.count { if case .standby = $0 { false } else { true } }
    let isSuspected = check.suspects(try readCursors(of: timeline), othersAreStandbys: candidates <= 1)
    failover.withLock { if check.hasFetched == $0.splitBrain.hasFetched { $0.suspectsSplitBrain = isSuspected } }
  }

  /// The first readers wait for a check, because another server may have been promoted long before this process began.
  private func suspectsSplitBrain(on server: PostgresConnection) throws(DatabaseError) -> Bool {
    if failover.withLock({ $0.needsFirstCheck }), var cursors = try timelineCursors(on: server) {
      let group: String = cursors.generation.group
      let deadline: ContinuousClock.Instant = failover.withLock { state in
        let deadline: ContinuousClock.Instant = state.firstCheckDeadline ?? .now + Self.firstCheckTimeout
        state.firstCheckDeadline = deadline
        state.splitBrain.group = group
        return deadline
      }
      while !failover.withLock({ $0.splitBrain.hasFetched }), .now < deadline { usleep(2000) }
      let committed: FailoverFloor.Offsets = failover.withLock { $0.splitBrain.committed }
      _ = try cursors.refresh(from: server)
      let isBehind: Bool = !cursors.reaches(committed)
      failover.withLock { state in
        if isBehind { state.suspectsSplitBrain = true }
        state.needsFirstCheck = false
      }
    }
    return failover.withLock { $0.suspectsSplitBrain }
  }

  // MARK: - Verified primaries

  private func mark(on server: PostgresConnection) throws(DatabaseError) -> VerifiedMark {
    guard try Self.hasCitus(server), let timeline = try generations(of: .timeline, server).current(.timeline) else {
      return VerifiedMark(schema: catalog)
    }
    return VerifiedMark(schema: timeline.schema)
  }

  private func isVerified(_ server: PostgresConnection) -> Bool {
    if server.isVerifiedPrimary { return true }
    guard let mark = try? mark(on: server), let found = try? mark.incarnation(on: server) else { return false }
    // A deposed primary that still runs keeps its mark, so a process that has used another one ignores it.
    let isVerified = failover.withLock { state in
      state.primary = state.primary ?? found
      return state.primary == found
    }
    // A Citus worker can fail over behind an open connection.
    server.isVerifiedPrimary = isVerified && mark.schema == catalog
    return isVerified
  }

  /// After a failure, the next read starts it again.
  private func startVerification(_ floor: FailoverFloor) {
    guard !failover.withLock({ exchange(&$0.isVerifying, with: true) }) else { return }
    let failure = startThread { [self] in
      try? pool.with(primary: true) { server throws(DatabaseError) in try verify(server, floor) }
      failover.withLock { $0.isVerifying = false }
    }
    if failure != 0 { failover.withLock { $0.isVerifying = false } }
  }

  private func verify(_ server: PostgresConnection, _ floor: FailoverFloor) throws(DatabaseError) {
    let epoch = pool.epoch
    var target: FailoverFloor.Offsets?
    while pool.epoch == epoch, !isVerified(server), let cursors = try timelineCursors(on: server) {
      failover.withLock { $0.primary = "" }
      // The target never rises, or a busy log would outrun the consumers. It falls if the log loses its end.
      target = floor.current(from: cursors.offsets)?.merging(target ?? [:]) { min($0, $1) } ?? target
      if let target, cursors.reaches(target) {
        let primary = try server.transaction { () throws(DatabaseError) -> String in
          // Only a transaction stays on one Citus worker.
          guard try timelineCursors(on: server)?.reaches(target) == true else { throw .away("a worker failed over") }
          return try mark(on: server).set(on: server)
        }
        return failover.withLock { $0.primary = primary }
      }
      usleep(100_000)
    }
  }
}
