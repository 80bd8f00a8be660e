import Database
import Postgres
import Sinks

extension PostgresStore {
  /// Shuts earlier releases out of results that have a private account, because they would show its posts to everybody.
  ///
  /// To them, a sealed generation has newer tables and is not ready, so they neither write nor read it. Only its row in
  /// `generation` changes, because a changed table would stop the subscribers of a logical replication.
  ///
  /// | generation | `version` | the time since which it is ready |
  /// |---|---|---|
  /// | not sealed | the tables' version | `ready` |
  /// | sealed, and being built | 1000 more | none |
  /// | sealed and ready | 2000 more | `raised` |
  enum Seal {
    static let plainVersion = "version % 1000"
    static let readyTime = "(CASE WHEN version >= 2000 THEN raised ELSE ready END)"
  }

  /// Call it before a lock is stored in any sink. Every answer needs the timeline, so only that is sealed.
  package func seal() throws(DatabaseError) {
    let isTimeline = "sink = '\(Sink.timeline.rawValue)'"
    try pool.with(primary: true) { server throws(DatabaseError) in
      try server.execute(
        "UPDATE \(catalog).generation SET version = version + 1000 WHERE \(isTimeline) AND version < 1000")
      try hideReadiness(server)
      // Gateways remember the generations for half a second.
      try server.execute(
        """
        SELECT pg_sleep(0.6) WHERE EXISTS (SELECT FROM \(catalog).member WHERE part = '\(PlatformMember.gateway)')
          AND EXISTS (SELECT FROM \(catalog).generation WHERE version >= 2000 AND raised > now() - interval '0.6s')
        """)
    }
  }

  /// Moves the readiness of sealed generations to where earlier releases do not look.
  func hideReadiness(_ server: PostgresConnection) throws(DatabaseError) {
    try server.execute(
      """
      UPDATE \(catalog).generation SET version = \(Seal.plainVersion) + 2000, raised = now(), ready = NULL
      WHERE version >= 1000 AND ready IS NOT NULL
      """)
  }
}
