import Database
import Libc
import Postgres
import Sinks

/// Switches readers to a new generation, so that no read shows less than an earlier one on any gateway.
///
/// 1. Readers' cached lists of generations expire. They cache no list that has a generation under construction.
/// 2. The old generation's writers are paused, until the new one has reached its cursors.
/// 3. One transaction makes the new generation ready, and stops the old one for good.
extension PostgresStore {
  /// The ready generation's offsets, as arrays for `unnest`.
  private typealias Cursors = (partitions: [UInt8], offsets: [UInt8])

  static let generationCacheMicroseconds: UInt32 = 500_000
  /// Well below the `lock_timeout` of the paused writers.
  private static let maximumPause: Duration = .milliseconds(1500)

  /// If the new generation does not catch up during the pause, it gets higher targets, and a later call tries again.
  func makeReady(_ new: PostgresGeneration, replacing old: PostgresGeneration?) throws(DatabaseError) {
    if old != nil { usleep(Self.generationCacheMicroseconds) }
    try change { server throws(DatabaseError) in
      // Another process may have switched, or raised the targets.
      guard try generations(of: new.sink, server).contains(new),
        try server.run("SELECT 1 FROM \(new.schema).cursor WHERE next < target LIMIT 1").count == 0
      else { return }
      if let old, try hasTables(old, server) {
        let cursors = try pause(old, server)
        guard try wait(until: new, reaches: cursors, server) else {
          return try raiseTargets(of: new, to: cursors, server)
        }
        // Gateways of a release with other tables still need the old generation.
        if old.version == new.version {
          try server.execute("UPDATE \(old.schema).cursor SET stopped = true, owner = NULL")
        }
      }
      try server.execute("UPDATE \(catalog).generation SET ready = clock_timestamp() WHERE \(new.condition)")
    }
  }

  /// Blocks the generation's writers until the transaction ends.
  private func pause(_ generation: PostgresGeneration, _ server: PostgresConnection) throws(DatabaseError) -> Cursors {
    try server.execute("UPDATE \(generation.schema).turn SET n = n + 1")
    let rows = try server.run("SELECT partition, next FROM \(generation.schema).cursor WHERE NOT stopped")
    return (PostgresArray(rows.all { $0.integer(0) }).bytes, PostgresArray(rows.all { $0.integer(1) }).bytes)
  }

  /// False after `maximumPause`.
  private func wait(until generation: PostgresGeneration, reaches cursors: Cursors, _ server: PostgresConnection)
    throws(DatabaseError) -> Bool
  {
    let deadline: ContinuousClock.Instant = .now + Self.maximumPause
    let lagging = """
      SELECT 1 FROM \(generation.schema).cursor c, unnest($1::bigint[], $2::bigint[]) AS o(partition, next)
      WHERE c.partition = o.partition AND c.next < o.next LIMIT 1
      """
    while try server.run(lagging, cursors.partitions, cursors.offsets).count > 0 {
      guard .now < deadline else { return false }
      usleep(20_000)
    }
    return true
  }

  private func raiseTargets(of generation: PostgresGeneration, to cursors: Cursors, _ server: PostgresConnection)
    throws(DatabaseError)
  {
    try server.execute("UPDATE \(generation.schema).turn SET n = n + 1")
    try server.run(
      """
      UPDATE \(generation.schema).cursor c SET target = o.next
      FROM unnest($1::bigint[], $2::bigint[]) AS o(partition, next)
      WHERE c.partition = o.partition AND c.target < o.next
      """, cursors.partitions, cursors.offsets)
  }
}
