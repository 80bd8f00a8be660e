import Social

/// How an export's newest post or user compares with the newest one of earlier imports. Unlike a file's modification
/// time, this does not change when the file is copied.
enum RowRecency {
  case older, unknown, newer

  /// Reads the files again. Call it before their rows are converted.
  init(of files: [ImportFile], _ ledger: Ledger, now: Int64) throws {
    let compared: Set<EventType> = [.post, .comment, .share, .profile]
    let lacksHistory = try ledger.knows("inherited")
    var tables: Set<Table> = []
    var newest: Int64 = 0
    // A hidden row may be scheduled, so its time does not prove that the export is newer.
    var newestPublic: Int64 = 0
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
        if row.mark == nil { newestPublic = max(newestPublic, time) }
      }
    }
    // Without a public row, it is a list of deletions and not an export.
    guard newestPublic > 0, let imported = try tables.compactMap({ try $0.newestTime(in: ledger.file) }).max() else {
      self = .unknown
      return
    }
    self = newest < imported ? .older : newestPublic > imported ? .newer : .unknown
  }

  /// Where the ledger keeps a kind of row. Only the kinds that the export has are compared.
  private enum Table: Hashable {
    case users, unnamed
    case named(Ledger.Kind)

    /// An event id has 36 characters, and sorts by its time.
    func newestTime(in file: LedgerFile) throws -> Int64? {
      let id: String? =
        switch self {
        case .users: try file.run("SELECT max(substr(row, instr(row, char(9)) + 1, 36)) FROM profile_content")
        case .unnamed: try file.run("SELECT max(substr(id, -36)) FROM unnamed")
        case .named(let kind):
          try file.run("SELECT max(substr(id, -36)) FROM post WHERE kind = ?", number: kind.rawValue)
        }
      return id.flatMap { EventID($0) }.flatMap { $0.milliseconds > 0 ? $0.milliseconds : nil }
    }
  }
}
