/// Adds the counts that `Expected` computes for each partition of a sink.
public struct SharedCounts: Sendable {
  /// The last column of each is the count. In `notice`, the newest id follows it.
  package static let tables: Set<String> = ["tally", "notice", "amount", "crowd", "views"]

  private var sums: [String: [[UInt8]: (count: Int, newest: String?)]] = [:]

  public init() {}

  public mutating func add(_ counts: [String: Set<String>]) {
    for (table, rows) in counts {
      sums[table] = sums[table] ?? [:]
      for row in rows {
        var columns = row.utf8.split(separator: UInt8(ascii: "|"), omittingEmptySubsequences: false)
        let newest = table == "notice" ? String(columns.removeLast()) : nil
        let count = String(columns.removeLast()).flatMap { Int($0) } ?? 0
        let key = Array(columns.joined(separator: [UInt8(ascii: "|")]))
        let old = sums[table]?[key]
        sums[table]?[key] = ((old?.count ?? 0) + count, newest.map { max($0, old?.newest ?? "") })
      }
    }
  }

  /// The first difference from these tables. Nil if there is none.
  public func difference(from tables: [String: Set<String>], clock: Int64) -> String? {
    let wanted = sums.mapValues { rows in
      Set(
        rows.map {
          "\(String(decoding: $0.key, as: UTF8.self))|\($0.value.count)" + ($0.value.newest.map { "|" + $0 } ?? "")
        })
    }
    return Expected.difference(wanted, found: tables, clock: clock)
  }
}
