import Database
import Postgres
import Sinks
import Social

/// A gateway or a consumer that uses the database.
public struct PlatformMember: Sendable, Equatable {
  public static let gateway = "gateway"

  /// `gateway`, or a sink.
  public var part: String
  /// Its machine, and what tells it from others there.
  public var name: String
  public var errors: SinkErrors
  /// The time since it last reported.
  public var silentMilliseconds: Int64

  public var isSilent: Bool { silentMilliseconds > 5000 }
}

/// Work that every process may do, also at the same time as others.
extension PostgresStore {
  /// Call it every second.
  public func report(part: String, name: String, errors: SinkErrors = SinkErrors()) throws(DatabaseError) {
    try pool.with(primary: true) { server throws(DatabaseError) in
      _ = try server.run(
        """
        INSERT INTO \(catalog).member VALUES ($1::text, $2::text, $3::bigint, $4::bigint, nullif($5::text, ''), now())
        ON CONFLICT (part, name) DO UPDATE
        SET version = excluded.version, errors = excluded.errors, trouble = excluded.trouble, seen = excluded.seen
        """, part.parameter, name.parameter, Sink.timeline.version.parameter, Int64(errors.count).parameter,
        (errors.present ?? "").parameter.filter { $0 != 0 })
    }
  }

  /// For a process that ends on purpose. It also forgets those that died long ago.
  public func leave(part: String, name: String) {
    _ = try? pool.with(primary: true) { server throws(DatabaseError) in
      try server.run(
        "DELETE FROM \(catalog).member WHERE part = $1::text AND name = $2::text OR seen < now() - interval '1h'",
        part.parameter, name.parameter)
    }
  }

  /// The processes that have reported in the last hour.
  public func members() throws(DatabaseError) -> [PlatformMember] {
    try pool.with { server throws(DatabaseError) in
      try server.run(
        """
        SELECT part, name, errors, trouble, (1000 * extract(epoch FROM now() - seen))::bigint FROM \(catalog).member
        WHERE seen > now() - interval '1h' ORDER BY part, name LIMIT 500
        """)
    }.all { row in
      PlatformMember(
        part: row.text(0), name: row.text(1),
        errors: SinkErrors(count: Int(row.integer(2)), present: row.optionalText(3)),
        silentMilliseconds: max(0, row.integer(4)))
    }
  }

  /// The number of records that a generation has applied, and the number that it needs to be ready. The second is nil
  /// while some partitions have never been claimed.
  public typealias Extent = (done: Int64, needed: Int64?)

  /// All generations, the oldest first. One whose tables somebody has dropped has no extent.
  public func extents() throws(DatabaseError) -> [(generation: PostgresGeneration, extent: Extent?)] {
    let all = try generations().map { generation throws(DatabaseError) -> (PostgresGeneration, Extent?) in
      do throws(DatabaseError) { return (generation, try extent(of: generation)) } catch {
        guard error.isMissingTable else { throw error }
        return (generation, nil)
      }
    }
    // A consumer may have deleted one meanwhile, together with its tables.
    let remaining = try generations().map(\.schema)
    return all.filter { remaining.contains($0.0.schema) }
  }

  private func extent(of generation: PostgresGeneration) throws(DatabaseError) -> Extent {
    let row = try pool.with { server throws(DatabaseError) in
      try server.run(
        """
        SELECT sum(next)::bigint, CASE WHEN count(target) = count(*) THEN sum(greatest(next, target))::bigint END
        FROM \(generation.schema).cursor
        """)
    }
    return (row.integer(0), row.optionalInteger(1))
  }

  /// Gives readers the newest of a sink's generations if it has caught up, and deletes those that nobody needs.
  public func advance(_ all: [PostgresGeneration]) throws(DatabaseError) {
    guard let newest = all.last, all.inUse.last == newest else { return }
    if !newest.isReady {
      guard case (let done, let needed) = try extent(of: newest), done == needed else { return }
      return try makeReady(newest, replacing: all.dropLast().last)
    }
    for old in all.dropLast() {
      try change { server throws(DatabaseError) in
        // Gateways need a moment to notice the new one, and those of an older release can only read the old one.
        let unused = try server.run(
          """
          SELECT FROM \(catalog).generation WHERE \(old.condition)
            AND EXISTS (SELECT FROM \(catalog).generation WHERE \(newest.condition) AND \(Seal.readyTime) < now() - interval '3s')
            AND NOT EXISTS (SELECT FROM \(catalog).member
              WHERE version = \(old.version) AND version < \(newest.version) AND seen > now() - interval '30s')
          """)
        if unused.count == 1 { try drop(old, server) }
      }
    }
  }

  /// The old generation has moved on meanwhile. So the targets are raised to it, until they are reached at once.
  private func makeReady(_ new: PostgresGeneration, replacing old: PostgresGeneration?) throws(DatabaseError) {
    try change { server throws(DatabaseError) in
      let old = try old.flatMap { old throws(DatabaseError) in try hasTables(old, server) ? old : nil }
      let isClose = old == nil ? "TRUE" : "raised > now() - interval '1.5s'"
      // The schemas may be on different servers, so no statement names two.
      if try server.run("SELECT 1 FROM \(new.schema).cursor WHERE next < target LIMIT 1").count == 0 {
        let switched = try server.run(
          "UPDATE \(catalog).generation SET ready = coalesce(ready, now()) WHERE \(new.condition) AND \(isClose) RETURNING 1"
        )
        if switched.count > 0 { return try hideReadiness(server) }
      }
      guard let old else { return }
      let reached = try server.run("SELECT partition, next FROM \(old.schema).cursor WHERE NOT stopped")
      try server.execute("UPDATE \(new.schema).turn SET n = n + 1")
      try server.run(
        """
        UPDATE \(new.schema).cursor c SET target = o.next FROM unnest($1::bigint[], $2::bigint[]) AS o(partition, next)
        WHERE c.partition = o.partition AND c.target < o.next
        """, PostgresArray(reached.all { $0.integer(0) }).bytes, PostgresArray(reached.all { $0.integer(1) }).bytes)
      try server.execute("UPDATE \(catalog).generation SET raised = now() WHERE \(new.condition)")
    }
  }

  /// Deletes old rows, at most once for each minute of the log's time.
  ///
  /// The partitions share their tables, so the time is that of the one that is furthest behind. Only those of
  /// `user-actions` count while they are idle, because the gateways' probes keep their time moving.
  public func expire(_ generation: PostgresGeneration) throws(DatabaseError) {
    let schema = generation.schema
    let moved = try pool.with(primary: true) { server throws(DatabaseError) in
      let time = try server.run(
        """
        SELECT least(max(clock), min(time) FILTER (
          WHERE target IS NULL OR next < target OR tail IS NOT NULL AND partition < \(generation.counts[.userActions])))
        FROM \(schema).cursor
        """
      ).integer(0)
      return try server.run(
        """
        UPDATE \(catalog).generation SET expired = $1::bigint
        WHERE \(generation.condition) AND $1::bigint >= expired + 60000 RETURNING expired
        """, time.parameter)
    }
    guard moved.count == 1 else { return }
    let now = moved.integer(0)
    let deletions = generation.sink.expiries(now: now).map { "DELETE FROM \(schema).\($0) WHERE \($1) < \($2)" }
    let seen = "DELETE FROM \(schema).seen WHERE key < '\(EventID(atLeast: now - CommonLimits.memory))'"
    try pool.with(primary: true) { server throws(DatabaseError) in
      for deletion in [seen] + deletions { try server.execute("SET LOCAL statement_timeout = 0; " + deletion) }
    }
  }
}
