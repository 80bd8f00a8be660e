import Database
import Sinks
import Social

/// The ids of the events that a file has applied, and in the timeline's files their digests.
///
/// An id begins with its time, so most are larger than all before them. Such an id is new without a look-up, and is
/// inserted together with others, which takes half the time.
struct SeenTable {
  private static let idsOfAStatement = 16

  private let connection: Connection
  private let insertOne: Statement
  private let insertMany: Statement
  /// No id in the table or in `held` is larger.
  private var newest = EventID.afterAll
  private var held: [(id: EventID, digest: EventDigest?)] = []

  init(_ connection: Connection) throws(DatabaseError) {
    self.connection = connection
    let rows = repeatElement("(?, ?)", count: Self.idsOfAStatement).joined(separator: ", ")
    insertOne = try connection.prepare("INSERT OR IGNORE INTO seen VALUES (?, ?)")
    insertMany = try connection.prepare("INSERT OR IGNORE INTO seen VALUES \(rows)")
  }

  /// Must be called at the start, and after a transaction was rolled back.
  mutating func load() throws(DatabaseError) {
    held = []
    let found = try connection.prepare("SELECT id FROM seen ORDER BY id DESC LIMIT 1").all {
      $0.eventID(0) ?? .afterAll
    }
    newest = found.first ?? EventID(atLeast: 0)
  }

  /// False if the id was already there.
  mutating func insert(_ id: EventID, _ digest: EventDigest?) throws(DatabaseError) -> Bool {
    guard id > newest else { return held.contains { $0.id == id } ? false : try store(id, digest) }
    newest = id
    held.append((id, digest))
    if held.count == Self.idsOfAStatement { try flush() }
    return true
  }

  /// Must be called before the transaction is committed, and before ids are deleted.
  mutating func flush() throws(DatabaseError) {
    defer { held.removeAll(keepingCapacity: true) }
    if held.count == Self.idsOfAStatement {
      for (row, entry) in held.enumerated() { bind(entry.id, entry.digest, row: Int32(row), of: insertMany) }
      try insertMany.run()
    } else {
      for (id, digest) in held { _ = try store(id, digest) }
    }
  }

  private func store(_ id: EventID, _ digest: EventDigest?) throws(DatabaseError) -> Bool {
    bind(id, digest, row: 0, of: insertOne)
    try insertOne.run()
    return connection.changes > 0
  }

  /// In a sink without digests, their parameters are never set, and so stay null.
  private func bind(_ id: EventID, _ digest: EventDigest?, row: Int32, of insert: Statement) {
    insert.bind(2 * row + 1, id)
    digest?.withStoredBytes { insert.bind(2 * row + 2, $0) }
  }
}

extension FileRows {
  func firstDigests(forIDsOf events: [Event]) throws(DatabaseError) -> [EventDigest?] {
    var digests = [EventDigest?](repeating: nil, count: events.count)
    try lookUp("SELECT digest FROM seen WHERE id = ?2", events.map { [$0.user, $0.id] }, isOwn: true) { place, row in
      if row.bytes(0).count == 16 { digests[place] = EventDigest(stored: row.bytes(0), at: 0) }
    }
    return digests
  }
}
