import Database
import Postgres
import Sinks
import Synchronization

/// Keeps a server that lacks recent commits from undoing blocks, locks and deletions. See `FailoverFloor`.
extension PostgresStore {
  /// The caller must then call `reviseFailoverFloor` regularly.
  package func enforceFailoverFloor() { failoverFloor.withLock { $0 = $0 ?? FailoverFloor() } }

  /// Whether reads are checked against the floor. Does not block.
  package var isFailingOver: Bool {
    let (hasPrimary, epoch) = (pool.hasPrimary, pool.epoch)
    return failoverFloor.withLock { floor in floor.map { !hasPrimary || $0.trustedEpoch != epoch } ?? false }
  }

  /// Whether any server has reached the floor.
  package func hasCurrentServer() -> Bool {
    guard isFailingOver else { return true }
    let result: Result<Void, DatabaseError> = readPreferringReplica(.timeline) { _ in
      Result { () throws(DatabaseError) in try rejectStaleServer() }
    }
    return (try? result.get()) != nil
  }

  /// If the chosen server is below the floor, `revise` gets the floor and the server's cursors, and returns a new floor.
  package func reviseFailoverFloor(
    _ revise: (FailoverFloor.Offsets?, FailoverFloor.Offsets) throws -> FailoverFloor.Offsets
  ) throws {
    let epoch = pool.epoch
    guard let cursors = try staleCursors() else { return }
    let old = failoverFloor.withLock { $0?.offsets }
    let new = try revise(old, cursors.offsets)
    failoverFloor.withLock { floor in
      if pool.epoch == epoch { floor?.replace(old, with: new) }
    }
  }

  func rejectStaleServer() throws(DatabaseError) {
    guard try staleCursors() != nil else { return }
    throw .away(
      pool.hasPrimary
        ? "the primary may have lost recent blocks or deletions. Reads resume when the timeline consumer has replayed them"
        : "the primary is unavailable, and the standby may lack recent blocks or deletions. Restart the primary, or promote a standby"
    )
  }

  func isStale(_ timeline: CursorCache) -> Bool {
    isFailingOver && failoverFloor.withLock { $0?.admits(timeline.offsets) == false }
  }

  private func staleCursors() throws(DatabaseError) -> CursorCache? {
    guard isFailingOver, let timeline = try current(.timeline) else { return nil }
    let cursors = try readCursors(of: timeline)
    return isStale(cursors) ? cursors : nil
  }
}
