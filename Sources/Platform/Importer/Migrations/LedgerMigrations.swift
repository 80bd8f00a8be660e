import Database

/// The steps that lead to the current tables of `import.db`. Its `user_version` is the number of the last one done.
enum LedgerMigrations {
  private static let steps: [@Sendable (Connection) throws -> Void] = [completeTables, keepOnlyStatedFacts]

  static func run(on connection: Connection, path: String) throws {
    guard try version(connection, path) < steps.count else { return }
    try connection.execute("BEGIN IMMEDIATE")
    defer { connection.rollBack() }
    // Another process may have been faster.
    for step in try steps.dropFirst(version(connection, path)) { try step(connection) }
    try connection.execute("PRAGMA user_version = \(steps.count)")
    try connection.commit()
  }

  private static func version(_ connection: Connection, _ path: String) throws -> Int {
    let version = Int(try connection.integer("PRAGMA user_version") ?? 0)
    guard (0...steps.count).contains(version) else {
      throw ImportFailure("a newer release has written \(path). Use that release")
    }
    return version
  }
}
