import Primitives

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
    excuseRelease5(wanted: &wanted, found: &found)
    excuseModeration(wanted: &wanted, found: &found)
    found["skip"] = nil
    // Migrated results may lack these rows.
    if found.removeValue(forKey: "inherited") != nil {
      for table in ["barrier", "stub", "unshared", "word", "former"] {
        wanted[table]?.formIntersection(found[table] ?? [])
      }
    }
    found["doc"] = found["doc"].map { rows in
      Set(rows.map { row in "\((Int64(row.prefix { $0 != "|" }) ?? 0) >> 20)\(row.drop { $0 != "|" })" })
    }
    if let expected = wanted["mention"], let rows = found["mention"] {
      found["mention"] = Self.withoutLateMentions(rows, of: expected)
    }
    found["look"]?.formIntersection(wanted["look"] ?? [])
    found["aside"] = found["aside"].map { rows in Set(rows.map { Self.columns($0, 1...1) }) }
    // Misplaced events and other records do not evict each other, so older ones may stay.
    found["aside"]?.subtract(asides.dropLast(10_000).map { "\($0)" })
    found["unknown"] = found["unknown"].map { rows in
      Set(rows.map { "\(Self.columns($0, 0...0))|\(Self.columns($0, 2...2))" })
    }
    if let expected = wanted["former"], let rows = found["former"] {
      let marked = expected.union(rows).filter { $0.utf8.contains(UInt8(ascii: "~")) }
      let erased = Set(marked.compactMap(Self.formerHandle).filter(\.isPseudonym).map(\.user))
        .intersection(wanted["gone"] ?? [])
      (wanted["former"], found["former"]) = (Self.pseudonyms(expected, of: erased), Self.pseudonyms(rows, of: erased))
    }
    if let shard {
      for (table, rows) in wanted {
        wanted[table] = rows.filter { shard.hashes.contains(Shard.hash(ofRow: $0, in: table)) }
      }
    }
    return Self.difference(wanted, found: found, clock: clock)
  }

  /// A late mention has a second row, with `late ` before its key, which must not outlast it. Migrated results
  /// may lack it. `ExpectedAnswers` notices if we lose one.
  private static func withoutLateMentions(_ rows: Set<String>, of expected: Set<String>) -> Set<String> {
    let names: Set<[UInt8]> = Set(expected.map { Array($0.utf8.dropLast(32)) })
    return rows.filter { row in
      var name: [UInt8] = Array(row.utf8.dropLast(32))
      guard !expected.contains(row), let space = name.lastIndex(of: UInt8(ascii: " ")),
        name[..<space].suffix(5).elementsEqual("|late".utf8)
      else { return true }
      name.removeSubrange(space - 4...space)
      return !names.contains(name)
    }
  }

  /// A user's id may have the separator, too.
  private static func formerHandle(_ row: String) -> (user: String, key: String, isPseudonym: Bool)? {
    let columns = row.split(separator: "|", omittingEmptySubsequences: false)
    let isTime = { (place: Int) in columns.indices.contains(place + 1) && Int64(columns[place]) != nil }
    guard let until = columns.indices.dropFirst(2).last(where: { isTime($0) && isTime($0 + 1) }) else { return nil }
    let key = String(columns[until - 1])
    let isPseudonym = key.count == 17 && key.hasPrefix("~") && key.dropFirst().allSatisfy(\.isHexDigit)
    return (columns[..<(until - 1)].joined(separator: "|"), key, isPseudonym)
  }

  /// Erasure replaces the handles of a deleted account in the log, and then in the results. A consumer that reads
  /// meanwhile takes that for another handle. So only the names of these users' handles are compared.
  private static func pseudonyms(_ rows: Set<String>, of users: Set<String>) -> Set<String> {
    guard !users.isEmpty else { return rows }
    return Set(
      rows.map { row in
        guard let (user, key, isPseudonym) = formerHandle(row), users.contains(user) else { return row }
        var hash = ContentHash()
        hash.add(key.utf8)
        return "\(user)|" + (isPseudonym ? key : "~" + String(hash.value | 1 << 63, radix: 16))
      })
  }

  static func difference(_ wanted: [String: Set<String>], found: [String: Set<String>], clock: Int64) -> String? {
    let oldestSlot = found["retention"]?.first.flatMap { Int64($0) }
    for table in Set(wanted.keys).union(found.keys).sorted() where table != "retention" {
      guard let rows = found[table] else { return "\(table): the table is missing" }
      guard let expected = wanted[table] else { return "\(table): the checker does not know this table" }
      // Rows that are about to expire may already be missing.
      let oldest = Self.expiry(of: table, clock: clock)
      let isKept = { (row: String) -> Bool in
        if let oldestSlot, let slot = slot(of: row, in: table) { return slot >= oldestSlot }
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

  /// The half day of a row that the retention of notifications deletes.
  private static func slot(of row: String, in table: String) -> Int64? {
    switch table {
    case "told": row.split(separator: "|").dropLast().last.flatMap { Int64($0) }
    case "notice": CheckedEvent.time(of: row.suffix(32)) / 43_200_000
    default: nil
    }
  }

  /// The stamp of a post's attachments, which migrated results may lack. `ExpectedAnswers` notices if we lose one.
  private static func isNewer(_ row: String, in table: String) -> Bool {
    table == "ended" && row.split(separator: "|").dropLast(2).last == "7"
  }

  private static func columns(_ row: String, _ numbers: ClosedRange<Int>) -> String {
    row.split(separator: "|", omittingEmptySubsequences: false)[numbers].joined(separator: "|")
  }

  /// Whether a table has its time in the last or the first column, and the time before which rows may be missing.
  private static func expiry(of table: String, clock: Int64) -> (isLast: Bool, time: Int64)? {
    let week: Int64 = 7 * 86_400_000
    return switch table {
    // Migrated results may have them for two hours only.
    case "tag_use": (false, (clock - 7_200_000) / 60_000)
    case "amount": (false, (clock - week) / 60_000)
    case "views": (false, (clock - week) / 3_600_000)
    case "active": (true, (clock - week) / 86_400_000)
    case "crowd": (false, (clock - week) / 86_400_000)
    default: nil
    }
  }
}
