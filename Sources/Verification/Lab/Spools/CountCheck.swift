import Checker
import Database
import Sinks
import Synchronization

/// Adds up the counts that shards and partitions expect, and compares them with the stored ones.
final class CountCheck: Sendable {
  private static let rowsPerShard = 100_000

  let stored: RowSpool
  private let expected: RowSpool
  /// The expected tables, without their rows.
  private let tables = Mutex<[Sink: [String: Set<String>]]>([:])

  init() throws(DatabaseError) {
    stored = try RowSpool()
    expected = try RowSpool()
  }

  func expect(_ counts: [String: Set<String>], of sink: Sink) throws(DatabaseError) {
    tables.withLock { $0[sink] = counts.mapValues { _ in [] } }
    for (table, rows) in counts {
      for row in rows { try expected.add(row, to: table, of: sink) }
    }
  }

  /// The first difference. `unspilled` has the stored tables, without the rows in `stored`.
  func difference(of sink: Sink, unspilled: [String: Set<String>], clock: Int64) throws(DatabaseError) -> String? {
    guard let emptyTables = tables.withLock({ $0[sink] }) else { return nil }
    for shard in Shard.all(for: max(stored.count, expected.count), size: Self.rowsPerShard) {
      var sums = SharedCounts()
      sums.add(emptyTables)
      try expected.each(of: sink, in: shard) { sums.add([$0: [$1]]) }
      var found = unspilled
      try stored.each(of: sink, in: shard) { found[$0]?.insert($1) }
      if let difference = sums.difference(from: found, clock: clock) { return difference }
    }
    return nil
  }
}
