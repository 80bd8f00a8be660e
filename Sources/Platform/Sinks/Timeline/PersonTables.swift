import Database
import Language
import Social

/// The words of people's names, and how far they have read their notifications. They are part of the timeline's results.
package struct PersonTables {
  static let all: [ResultTable] = [
    ResultTable("mark", ["user": .user, "until": .number], key: "user"),
    ResultTable("word", ["user": .user, "key": .key], key: "user, key"),
  ]
  static let indexes = "CREATE INDEX word_key ON word(key);"

  /// The terms by which a name is found.
  package static func words(of name: String) -> [String] {
    Terms.ofPost(name).utf8.split(separator: 0x20).map { String(decoding: $0, as: UTF8.self) }
  }

  private let mark: any RowWrite
  private let clearWords: any RowWrite
  private let addWord: any RowWrite
  private let looks: LookTable

  /// Prepare these after the statement that changes profiles. They do nothing for a name that has lost to a newer one.
  init(_ prepare: Prepare) throws(DatabaseError) {
    let isPresent = "CROSS JOIN profile p WHERE p.user = g.user AND p.part = 'name' AND p.stamp = g.stamp"
    mark = try prepare(
      WriteSQL(
        given: "user bytea, until bigint",
        """
        INSERT INTO mark AS m SELECT user, max(until) FROM given GROUP BY user
        ON CONFLICT (user) DO UPDATE SET until = excluded.until WHERE m.until < excluded.until
        """))
    // For `IN`, SQLite would create a temporary table each time.
    clearWords = try prepare(
      WriteSQL(
        sqlite:
          "DELETE FROM word WHERE user = (SELECT user FROM profile WHERE user = ? AND part = 'name' AND stamp = ?)",
        columns: "user bytea, stamp bigint",
        postgres: "DELETE FROM word WHERE user IN (SELECT g.user FROM given g \(isPresent))"))
    addWord = try prepare(
      WriteSQL(
        given: "user bytea, stamp bigint, key text",
        "INSERT INTO word SELECT g.user, g.key FROM given g \(isPresent) ON CONFLICT DO NOTHING"))
    looks = try LookTable(prepare)
  }

  /// Call it after the event has changed the profile.
  func apply(_ change: Change) throws(DatabaseError) {
    if case .markRead(let until) = change.event.action {
      mark.bind(1, change.event.user)
      // The time may be that of another user's fast clock. Nobody has read what arrives later.
      mark.bind(2, min(until ?? change.stamp, change.arrival))
      try mark.run()
    }
    guard case .profile(let parts) = change.event.action else { return }
    if let handle = parts[.handle] { try looks.add(handle, of: change.event.user) }
    guard let name = parts[.name] else { return }
    clearWords.bind(1, change.event.user)
    clearWords.bind(2, change.stamp)
    try clearWords.run()
    for word in Self.words(of: name) {
      addWord.bind(1, change.event.user)
      addWord.bind(2, change.stamp)
      addWord.bind(3, word)
      try addWord.run()
    }
  }
}
