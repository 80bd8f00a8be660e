import Social

/// The likes and follows that an import takes back. They wait for its end, because a living row for the same bond holds.
final class UndoneBonds {
  private let file: LedgerFile
  /// Most imports take none back, and then need no look-ups.
  private var isEmpty = true

  init(_ file: LedgerFile) throws {
    self.file = file
    try file.run("CREATE TEMP TABLE undone(bond TEXT PRIMARY KEY, event TEXT, time INTEGER) WITHOUT ROWID")
  }

  /// Ends the bond that an event has begun. With that event's time, it undoes nothing that the user has done since.
  func add(_ action: Event.Action, by user: UserID, undoing id: EventID) throws {
    let event = Event.imported(id.opposite(at: id.milliseconds), user, action)
    guard let (bond, _) = Bond.of(event) else { return }
    isEmpty = false
    try file.run(
      "INSERT INTO undone VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET event = ?2, time = ?3 WHERE time < ?3",
      Self.key(bond), String(decoding: event.json, as: UTF8.self), number: event.id.milliseconds)
  }

  func noteLiving(_ event: Event) throws {
    guard !isEmpty, let (bond, begins) = Bond.of(event), begins else { return }
    try file.run("DELETE FROM undone WHERE bond = ?", Self.key(bond))
  }

  /// Call it after the last row, until it returns none.
  func next() throws -> [Event] {
    var events: [Event] = []
    while events.count < 2000,
      let text = try file.run("DELETE FROM undone WHERE bond = (SELECT bond FROM undone LIMIT 1) RETURNING event")
    {
      events.append(try Event(json: Array(text.utf8)))
    }
    return events
  }

  private static func key(_ bond: Bond) -> String {
    switch bond.target {
    case .post(let post): "\(bond.kind.rawValue)\t\(bond.user)\t\(post)"
    case .user(let user): "\(bond.kind.rawValue)\t\(bond.user)\t\(user)"
    }
  }
}
