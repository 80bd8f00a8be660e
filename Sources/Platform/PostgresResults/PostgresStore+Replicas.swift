import Database
import Postgres
import Sinks
import Social
import Synchronization

/// Reads from streaming replicas, without stale answers.
///
/// Each request first reads the primary's cursors. A replica may serve it once its own cursors have reached them.
/// Cursors are log offsets and commit with their rows, so unlike WAL positions they stay comparable across a promotion.
extension PostgresStore {
  package typealias SinkProgress = [PartitionName: SocialReader.Progress]

  package var replicaOutcomes: [ReplicaOutcome: Int] { router.withLock { $0.outcomes } }

  /// Runs the reads that `body` makes on this thread on one server, preferably a replica.
  ///
  /// `body` gets that server's progress in `sink`, and runs again if the server fails.
  package func readPreferringReplica<Value>(_ sink: Sink, _ body: (SinkProgress) -> Result<Value, DatabaseError>)
    -> Result<Value, DatabaseError>
  {
    Self.asOneRequest { readOnOneServer(sink, body) }
  }

  private func readOnOneServer<Value>(_ sink: Sink, _ body: (SinkProgress) -> Result<Value, DatabaseError>)
    -> Result<Value, DatabaseError>
  {
    for _ in 0..<3 {
      let (epoch, hasPrimary) = (pool.epoch, pool.hasPrimary)
      let result: Result<Value, DatabaseError>
      do throws(DatabaseError) {
        let ready = try readyGenerations()
        var barrier: [CursorCache] = []
        // The timeline's results have the blocks, locks and deletions for all sinks.
        for needed in Set<Sink>([sink, .timeline]) {
          guard let generation = ready.current(needed) else { continue }
          barrier.append(try readCursors(of: generation, rejectsStale: hasPrimary))
        }
        let progress = barrier.first { $0.generation.sink == sink }?.progress ?? [:]
        if let value = readFromReplica(sink, barrier, ready, hasPrimary: hasPrimary, body) { return .success(value) }
        result = body(progress)
      } catch {
        result = .failure(error)
      }
      if pool.epoch == epoch { return result }
    }
    return .failure(.away("the database failed over repeatedly during the request"))
  }

  private func readFromReplica<Value>(
    _ sink: Sink, _ barrier: [CursorCache], _ ready: [PostgresGeneration], hasPrimary: Bool,
    _ body: (SinkProgress) -> Result<Value, DatabaseError>
  ) -> Value? {
    guard ready.current(.timeline) != nil else { return nil }
    let standbys = pool.readReplicas
    var tried: [Int] = []
    while var lease = router.withLock({ $0.lease(among: standbys, except: tried, now: .now) }) {
      var outcome = ReplicaOutcome.lagging
      defer {
        tried.append(lease.server)
        router.withLock { [lease, outcome] in $0.release(lease, outcome, now: .now) }
      }
      do throws(DatabaseError) {
        let session =
          if let idle = lease.session { idle } else { try ReplicaSession(pool.connect(toReplica: lease.server)) }
        lease.session = session
        guard try session.reaches(barrier, in: ready, of: self, waits: lease.waits && tried.isEmpty) else { continue }
        // Without a primary, the barrier comes from a standby that may be stale itself.
        if !hasPrimary, (try? rejectIfStale(session.connection)) == nil { continue }
        let result = ReplicaSession.current.withValue(session) { body(session.cursors[sink]?.progress ?? [:]) }
        let value = try result.get()
        outcome = .served
        return value
      } catch {
        // The query itself may be the cause, so it must not take the other replicas out of rotation.
        outcome = .failed
        return nil
      }
    }
    return nil
  }

  /// Lends the connection of the current request's replica, or else one of the pool.
  func withReadConnection<Value>(_ body: (PostgresConnection) throws(DatabaseError) -> Value) throws(DatabaseError)
    -> Value
  {
    if let session = ReplicaSession.current.get() { return try body(session.connection) }
    return try pool.with { server throws(DatabaseError) in
      try rejectIfStale(server)
      return try body(server)
    }
  }
}
