import Database
import Sinks
import Social

/// The ids of the events that a file has applied.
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
  private var held: [EventID] = []

  init(_ connection: Connection) throws(DatabaseError) {
    self.connection = connection
    let rows = repeatElement("(?)", count: Self.idsOfAStatement).joined(separator: ", ")
    insertOne = try connection.prepare("INSERT OR IGNORE INTO seen VALUES (?)")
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
  mutating func insert(_ id: EventID) throws(DatabaseError) -> Bool {
    guard id > newest else { return held.contains(id) ? false : try store(id) }
    newest = id
    held.append(id)
    if held.count == Self.idsOfAStatement { try flush() }
    return true
  }

  /// Must be called before the transaction is committed, and before ids are deleted.
  mutating func flush() throws(DatabaseError) {
    defer { held.removeAll(keepingCapacity: true) }
    if held.count == Self.idsOfAStatement {
      for (index, id) in held.enumerated() { insertMany.bind(Int32(index) + 1, id) }
      try insertMany.run()
    } else {
      for id in held { _ = try store(id) }
    }
  }

  private func store(_ id: EventID) throws(DatabaseError) -> Bool {
    insertOne.bind(1, id)
    try insertOne.run()
    return connection.changes > 0
  }
}
