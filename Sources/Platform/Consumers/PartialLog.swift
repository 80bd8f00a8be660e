import Database
import Erasure
import Libc
import Postgres
import PostgresResults
import Sinks
import Social
import Synchronization

/// An operator's consent to continue without events that the log has lost.
///
/// It covers only the offsets that the log had then. So it reaches a supervised consumer as a file, which the consumer
/// deletes, and not as an option, which each restart would repeat.
package final class PartialLog: Sendable {
  private struct State {
    var isRequested: Bool
    var acceptedEnds: [PartitionName: Int64] = [:]
  }

  private let path: String
  private let state: Mutex<State>

  init(_ sink: Sink, instance: Int, in directory: String, isRequested: Bool) {
    path = Self.path(sink, instance, directory)
    state = Mutex(State(isRequested: isRequested))
  }

  /// Takes effect within seconds, or at the consumers' next start.
  package static func request(for sinks: [Sink], in directory: String) throws(DatabaseError) {
    for sink in sinks {
      SinkDirectory(directory, sink).create()
      for instance in Set(InstanceMark.instances(of: sink, in: directory) + [1]) {
        try FolderNote(path: path(sink, instance, directory)).write(["--partial-log"])
      }
    }
  }

  private static func path(_ sink: Sink, _ instance: Int, _ directory: String) -> String {
    SinkDirectory(directory, sink).path + "/partial-log-wanted-\(instance)"
  }

  var isRequested: Bool { state.withLock { $0.isRequested } || access(path, F_OK) == 0 }

  /// Replaces a request with the log's current end offsets. The request remains if the brokers do not respond.
  func resolve(_ counts: PartitionCounts, in logs: any Logs) {
    guard isRequested else { return }
    var ends: [PartitionName: Int64] = [:]
    for number in 0..<counts[.userActions] {
      let partition = PartitionName(.userActions, number)
      guard let end = try? logs.offset(of: .events(partition), at: .end) else { return }
      ends[partition] = end
    }
    state.withLock { $0 = State(isRequested: false, acceptedEnds: ends) }
    unlink(path)
  }

  func accepts(gapIn partition: PartitionName, before end: Int64) -> Bool {
    state.withLock { end <= $0.acceptedEnds[partition] ?? 0 } || isRequested
  }
}

/// The consumers of all machines build a generation, so its consent is in the database, as a comment on its cursors.
extension PostgresStore {
  private static let consent: String = "partial-log"

  /// Applies to the generations that are being built.
  package func acceptGaps(for sink: Sink) throws(DatabaseError) {
    for generation in try generations(of: sink) where !generation.isReady {
      try pool.with(primary: true) { server throws(DatabaseError) in
        try server.execute("COMMENT ON TABLE \(generation.schema).cursor IS '\(Self.consent)'")
      }
    }
  }

  func acceptsGaps(whileBuilding generation: PostgresGeneration) throws(DatabaseError) -> Bool {
    let current: [PostgresGeneration] = try generations(of: generation.sink)
    guard current.contains(where: { $0.number == generation.number && !$0.isReady }) else { return false }
    let sql: String = "SELECT coalesce(obj_description(to_regclass($1::text), 'pg_class'), '')"
    return try pool.with { server throws(DatabaseError) in
      try server.run(sql, "\(generation.schema).cursor".parameter).text(0) == Self.consent
    }
  }
}
