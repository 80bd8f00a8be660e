import Database
import Postgres
import Sinks
import Social

/// A gateway or a consumer that uses the database.
public struct PlatformMember: Sendable, Equatable {
  public static let gateway = "gateway"
  /// Gateways of the previous release refuse writes while a consumer reports less than 6.
  fileprivate static let version: Int64 = 7

  /// `gateway`, or a sink.
  public var part: String
  /// Its machine, and what tells it from others there.
  public var name: String
  public var errors: SinkErrors
  /// The time since it last reported.
  public var silentMilliseconds: Int64
  var storesPrivatePeriods = true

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
        """, part.parameter, name.parameter, PlatformMember.version.parameter, Int64(errors.count).parameter,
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
        SELECT part, name, errors, trouble, (1000 * extract(epoch FROM now() - seen))::bigint, version
        FROM \(catalog).member WHERE seen > now() - interval '1h' ORDER BY part, name LIMIT 500
        """)
    }.all { row in
      PlatformMember(
        part: row.text(0), name: row.text(1),
        errors: SinkErrors(count: Int(row.integer(2)), present: row.optionalText(3)),
        silentMilliseconds: max(0, row.integer(4)), storesPrivatePeriods: row.integer(5) >= 7)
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
        // Running requests may still use the old one, and gateways of an older release can read no other.
        let unused = try server.run(
          """
          SELECT FROM \(catalog).generation WHERE \(old.condition)
            AND EXISTS (SELECT FROM \(catalog).generation WHERE \(newest.condition) AND \(SealedGeneration.readyTime) < now() - interval '3s')
            AND NOT EXISTS (SELECT FROM \(catalog).member
              WHERE version = \(old.version) AND version < \(newest.version) AND seen > now() - interval '30s')
          """)
        if unused.count == 1 { try drop(old, server) }
      }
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
