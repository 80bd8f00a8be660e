import Social

/// How an export's posts and users compare with those of earlier imports. Unlike a file's modification time, this does
/// not change when the file is copied.
struct RowRecency {
  /// The latest time at which one of them was created, changed or deleted.
  let newest: Int64
  /// Whether it has most of the imported rows up to that time. A list of corrections or deletions does not.
  let isSnapshot: Bool
  /// Whether it is a snapshot that lacks later imported rows.
  let endsEarlier: Bool

  /// Reads the files again.
  init(of files: [ImportFile], _ ledger: Ledger, now: Int64) throws {
    let compared: Set<EventType> = [.post, .comment, .share, .profile]
    let lacksHistory = try ledger.knows("inherited")
    var tables: Set<Table> = []
    var newest: Int64 = files.compactMap(\.lastChange).max() ?? 0
    var rows: Int = 0
    var hasPublicRow: Bool = false
    for file in files where !file.types.isDisjoint(with: compared) {
      try file.eachRow { row, _ in
        guard let type = row.type, compared.contains(type), let time = try? file.time(of: row), time <= now else {
          return
        }
        if type == .profile {
          tables.insert(.users)
        } else {
          let own = try? Draft.ownID(of: row)
          if let own { tables.insert(.named(own.kind)) }
          if own == nil || row[.shared] != nil || lacksHistory { tables.insert(.unnamed) }
        }
        newest = max(newest, time, file.deletionTime(of: row) ?? 0)
        rows += 1
        if row.mark == nil { hasPublicRow = true }
      }
    }
    let later = try tables.reduce(0) { try $0 + $1.count(after: newest, in: ledger.file) }
    let all = try tables.reduce(0) { try $0 + $1.count(after: -1, in: ledger.file) }
    self.newest = newest
    isSnapshot = hasPublicRow && rows > 1 && rows * 2 > all - later
    endsEarlier = isSnapshot && later > 0
  }

  /// An event id has 36 characters, and sorts by its time. Those after `time` are not below this text.
  static func firstID(after time: Int64) -> String { EventID(milliseconds: time + 1, random: (0, 0)).description }

  /// Where the ledger keeps a kind of row. Only the kinds that the export has are compared.
  private enum Table: Hashable {
    case users, unnamed
    case named(Ledger.Kind)

    func count(after time: Int64, in file: LedgerFile) throws -> Int {
      let first = RowRecency.firstID(after: time)
      let users: StaticString = """
        SELECT count(DISTINCT substr(row, 1, instr(row, char(9)))) FROM profile_content
        WHERE substr(row, instr(row, char(9)) + 1, 36) >= ?
        """
      let count: String? =
        switch self {
        case .users: try file.run(users, first)
        case .unnamed: try file.run("SELECT count(DISTINCT id) FROM unnamed WHERE substr(id, -36) >= ?", first)
        case .named(let kind):
          try file.run(
            "SELECT count(*) FROM post WHERE substr(id, -36) >= ? AND kind = ? AND id NOT IN deleted", first,
            number: kind.rawValue)
        }
      return count.flatMap { Int($0) } ?? 0
    }
  }
}
