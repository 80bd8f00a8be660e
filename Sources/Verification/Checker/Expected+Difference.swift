extension Expected {
  /// The first difference between a sink's tables and the log. Nil if there is none.
  ///
  /// `clock` is the log's own time in Unix milliseconds. The sink uses it to remove old rows.
  public func difference(of sink: String, _ tables: [String: Set<String>], clock: Int64) -> String? {
    difference(seen(by: sink).tables(of: sink), tables, clock: clock)
  }

  /// The same for a store in which all partitions add to the same counts. `tables` lacks these. This partition's part of
  /// them is returned, for `SharedCounts`.
  public func compare(_ sink: String, _ tables: [String: Set<String>], clock: Int64) -> (
    difference: String?, counts: [String: Set<String>]
  ) {
    let all = seen(by: sink).tables(of: sink)
    let own = all.filter { !SharedCounts.tables.contains($0.key) }
    return (difference(own, tables, clock: clock), all.filter { own[$0.key] == nil })
  }

  private func difference(_ wanted: [String: Set<String>], _ tables: [String: Set<String>], clock: Int64) -> String? {
    var wanted = wanted
    // The sink keeps only the newest ones.
    wanted["aside"] = Set(asides.suffix(10_000).map { "\($0)" })
    wanted["unknown"] = Set(unknown.map { "\($0.key)|\($0.value)" })
    var found = tables
    found["skip"] = nil
    found["doc"] = found["doc"].map { rows in
      Set(rows.map { row in "\((Int64(row.prefix { $0 != "|" }) ?? 0) >> 20)\(row.drop { $0 != "|" })" })
    }
    found["aside"] = found["aside"].map { rows in Set(rows.map { Self.columns($0, 1...1) }) }
    found["unknown"] = found["unknown"].map { rows in
      Set(rows.map { "\(Self.columns($0, 0...0))|\(Self.columns($0, 2...2))" })
    }
    return Self.difference(wanted, found: found, clock: clock)
  }

  static func difference(_ wanted: [String: Set<String>], found: [String: Set<String>], clock: Int64) -> String? {
    for table in Set(wanted.keys).union(found.keys).sorted() {
      guard let rows = found[table] else { return "\(table): the table is missing" }
      guard let expected = wanted[table] else { return "\(table): the checker does not know this table" }
      // Rows that are about to expire may already be missing.
      let oldest = Self.expiry(of: table, clock: clock)
      let isKept = { (row: String) -> Bool in
        guard let oldest else { return true }
        let columns = row.split(separator: "|")
        return (oldest.isLast ? columns.last : columns.first).flatMap { Int64($0) }.map { $0 > oldest.time } ?? true
      }
      let missing = expected.subtracting(rows).filter { isKept($0) && !isNewer($0, in: table) }
      let foreign = rows.subtracting(expected).filter(isKept)
      if !missing.isEmpty || !foreign.isEmpty {
        return "\(table): missing \(missing.count) \(missing.sorted().prefix(2)), "
          + "unexpected \(foreign.count) \(foreign.sorted().prefix(2))"
      }
    }
    return nil
  }

  /// Whether results that an earlier release has written lack such a row. `ExpectedAnswers` notices if ours do.
  private static func isNewer(_ row: String, in table: String) -> Bool {
    table == "barrier" || table == "ended" && row.split(separator: "|").dropLast(2).last == "7"
  }

  private static func columns(_ row: String, _ numbers: ClosedRange<Int>) -> String {
    row.split(separator: "|", omittingEmptySubsequences: false)[numbers].joined(separator: "|")
  }

  /// Whether a table has its time in the last or the first column, and the time before which rows may be missing.
  private static func expiry(of table: String, clock: Int64) -> (isLast: Bool, time: Int64)? {
    let week: Int64 = 7 * 86_400_000
    return switch table {
    case "tag_use": (false, (clock - 7_200_000) / 60_000)
    case "amount": (false, (clock - week) / 60_000)
    case "tag_hour", "views": (false, (clock - week) / 3_600_000)
    case "active": (true, (clock - week) / 86_400_000)
    case "crowd": (false, (clock - week) / 86_400_000)
    default: nil
    }
  }
}
