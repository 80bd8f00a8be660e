import Social

/// The users who have a row in the import's tables of users. If such a table can hide users, nothing says that a user
/// without a row is public: the file may be truncated.
final class UserRoster {
  private let file: LedgerFile
  /// A file's name for each table. Files with the same columns that hide users are parts of one table.
  private var tables: [String: String] = [:]
  /// The keys of the columns that can hide users.
  private(set) var markKeys: Set<String> = []

  init(_ file: LedgerFile) throws {
    self.file = file
    try file.run("CREATE TEMP TABLE roster(user TEXT, source TEXT, PRIMARY KEY (user, source)) WITHOUT ROWID")
  }

  var isEmpty: Bool { tables.isEmpty }

  func add(_ user: UserID, _ fields: [Field], in source: ImportFile) throws {
    let marks = fields.filter(\.column.canMark).map(\.column.key)
    markKeys.formUnion(marks)
    guard !source.columns.options.allowsPartial else { return }
    // JSON has no header, and may have `is_private` only in the rows that were cut off.
    let table = source.isJSON ? "JSON" : marks.sorted().joined(separator: ",")
    guard source.isJSON || !marks.isEmpty else { return }
    if !marks.isEmpty || source.columns.usualType == .profile { tables[table] = source.source.name }
    try file.run("INSERT OR IGNORE INTO roster VALUES (?, ?)", user.description, table)
  }

  /// The name of a file in which the user's row is missing.
  func source(lacking user: UserID) throws -> String? {
    try tables.first { table, _ in
      try file.run("SELECT 1 FROM roster WHERE user = ? AND source = ?", user.description, table) == nil
    }?.value
  }
}
