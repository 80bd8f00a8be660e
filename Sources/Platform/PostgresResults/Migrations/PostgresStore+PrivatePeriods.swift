import Database
import Postgres
import Sinks

extension PostgresStore {
  /// Rebuilds a timeline that lacks its accounts' private periods (`LockHistory`). The log must be whole.
  ///
  /// A consumer of an earlier release would leave them out again, so the last one to be upgraded begins the rebuild.
  package func rebuildIfPrivatePeriodsAreMissing() throws(DatabaseError) {
    guard let newest = try generations(of: .timeline).last else { return }
    try migrate(newest)
    let isNeeded = try pool.with(primary: true) { server throws(DatabaseError) -> Bool in
      let table = "\(newest.schema).inherited"
      guard try server.run("SELECT 1 WHERE to_regclass($1::text) IS NOT NULL", table.parameter).count == 1 else {
        return false
      }
      return try server.run("SELECT 1 FROM \(table) WHERE n = \(MissingPrivatePeriods.mark)").count == 1
    }
    guard isNeeded else { return }
    let consumers = try members().filter { $0.part == Sink.timeline.rawValue && !$0.isSilent }
    if consumers.allSatisfy(\.storesPrivatePeriods) { try rebuild(after: newest) }
  }
}
