import Database
import Language
import Primitives
import Social

/// Counts events of all topics by their own time, so late events count in the right period.
final class AnalyticsTables: SinkTables {
  static let minute: Int64 = 60_000
  static let hour: Int64 = 60 * minute
  static let day: Int64 = 24 * hour
  /// How long single uses of tags are kept. Everything else is kept for 7 days.
  static let tagMemory = 2 * hour
  static let memory = 7 * day
  /// The most tags of a post that count, so that a single post cannot flood the trends.
  static let maximumTags = 10

  /// `tag` is the key that all spellings of a tag have. `post` is the id of the post with the tag, which is needed when
  /// the post is edited or deleted. `tag_hour` counts the tags of new posts. `crowd` counts the rows of `active`.
  static let schema = """
    CREATE TABLE amount(minute INTEGER, type TEXT, n INTEGER NOT NULL, PRIMARY KEY (minute, type)) WITHOUT ROWID;
    CREATE TABLE active(user, day INTEGER, PRIMARY KEY (user, day)) WITHOUT ROWID;
    CREATE TABLE crowd(day INTEGER PRIMARY KEY, n INTEGER NOT NULL);
    CREATE TABLE tag_use(
      minute INTEGER, tag TEXT, user, post BLOB, shown TEXT NOT NULL, PRIMARY KEY (minute, tag, user, post)
    ) WITHOUT ROWID;
    CREATE INDEX tag_use_user ON tag_use(user, post);
    CREATE TABLE tag_hour(hour INTEGER, tag TEXT, n INTEGER NOT NULL, PRIMARY KEY (hour, tag)) WITHOUT ROWID;
    CREATE TABLE views(hour INTEGER, post BLOB, n INTEGER NOT NULL, PRIMARY KEY (hour, post)) WITHOUT ROWID;
    CREATE TRIGGER active_insert AFTER INSERT ON active BEGIN
      INSERT INTO crowd VALUES (new.day, 1) ON CONFLICT DO UPDATE SET n = n + 1;
    END;
    CREATE TRIGGER active_delete AFTER DELETE ON active BEGIN
      UPDATE crowd SET n = n - 1 WHERE day = old.day;
      DELETE FROM crowd WHERE day = old.day AND n = 0;
    END;
    """

  private static let addToHour = "INSERT INTO tag_hour VALUES (?, ?, ?3) ON CONFLICT DO UPDATE SET n = n + ?3"

  private struct Amount: Hashable {
    var minute: Int64
    var type: EventType
  }

  private let count: Statement
  private let see: Statement
  private let view: Statement
  private let useTag: Statement
  private let countTag: Statement
  private let deleteTags: Statement
  private let expireTags: Statement
  private let expireHourly: [Statement]
  private let expireMinutes: Statement
  private let expireDays: Statement
  /// What `flush` must add to `amount`.
  private var amounts: [Amount: Int64] = [:]
  private var lastHour: Int64 = 0
  private var lastDay: Int64 = 0

  init(_ connection: Connection) throws(DatabaseError) {
    count = try connection.prepare("INSERT INTO amount VALUES (?, ?, ?3) ON CONFLICT DO UPDATE SET n = n + ?3")
    see = try connection.prepare("INSERT OR IGNORE INTO active VALUES (?, ?)")
    view = try connection.prepare("INSERT INTO views VALUES (?, ?, 1) ON CONFLICT DO UPDATE SET n = n + 1")
    useTag = try connection.prepare("INSERT INTO tag_use VALUES (?, ?, ?, ?, ?) ON CONFLICT DO NOTHING")
    countTag = try connection.prepare(Self.addToHour)
    deleteTags = try connection.prepare("DELETE FROM tag_use WHERE user = ? AND post = ?")
    expireTags = try connection.prepare("DELETE FROM tag_use WHERE minute < ?")
    expireMinutes = try connection.prepare("DELETE FROM amount WHERE minute < ?")
    expireHourly = [
      try connection.prepare("DELETE FROM tag_hour WHERE hour < ?"),
      try connection.prepare("DELETE FROM views WHERE hour < ?"),
    ]
    expireDays = try connection.prepare("DELETE FROM active WHERE day < ?")
  }

  func count(_ change: Change) throws(DatabaseError) {
    let event = change.event
    if event.isImported { return }
    let time = flaw("events are counted when they arrive") ? change.arrival : event.id.milliseconds
    amounts[Amount(minute: time / Self.minute, type: event.type), default: 0] += 1
    switch event.action {
    case .view(let post, _):
      view.bind(1, time / Self.hour)
      view.bind(2, post)
      try view.run()
    case .click, .save, .react, .system: break
    default:
      // These events are in their user's partition, so they are deleted together with the account.
      see.bind(1, event.user)
      see.bind(2, time / Self.day)
      try see.run()
    }
  }

  func apply(_ change: Change) throws(DatabaseError) {
    let type = change.event.type
    if type == .delete || type == .edit, let post = change.event.about {
      deleteTags.bind(keyOf: post)
      try deleteTags.run()
    }
    guard let (post, text) = change.event.writing else { return }
    for tag in Entity.tags(in: text).prefix(Self.maximumTags) {
      let key = tag.key
      useTag.bind(1, post.id.milliseconds / Self.minute)
      useTag.bind(2, key)
      useTag.bind(3, post.author)
      useTag.bind(4, post.id)
      useTag.bind(5, tag.shown)
      try useTag.run()
      guard type != .edit else { continue }
      countTag.bind(1, post.id.milliseconds / Self.hour)
      countTag.bind(2, key)
      countTag.bind(3, Int64(1))
      try countTag.run()
    }
  }

  /// For `Migration`. The old tables had tags in lower case, and not their keys.
  static func copyOldRows(_ connection: Connection) throws(DatabaseError) {
    for table in ["amount", "active", "views"] { try connection.execute("INSERT INTO \(table) SELECT * FROM old_\(table)") }
    let uses = try connection.prepare("SELECT minute, tag, user, post FROM old_tag_use")
    let use = try connection.prepare("INSERT OR IGNORE INTO tag_use VALUES (?, ?, ?, ?, ?)")
    try uses.eachRow { () throws(DatabaseError) in
      guard let tag = Entity.tags(in: "#" + uses.text(1)).first, let post = uses.eventID(3) else { return }
      use.bind(1, uses.integer(0))
      use.bind(2, tag.key)
      use.bind(3, uses.user(2))
      use.bind(4, post)
      use.bind(5, tag.shown)
      try use.run()
    }
    let hours = try connection.prepare("SELECT hour, tag, n FROM old_tag_hour")
    let add = try connection.prepare(addToHour)
    try hours.eachRow { () throws(DatabaseError) in
      add.bind(1, hours.integer(0))
      add.bind(2, Entity.key(of: hours.text(1)))
      add.bind(3, hours.integer(2))
      try add.run()
    }
  }

  func flush() throws(DatabaseError) {
    for (amount, number) in amounts {
      count.bind(1, amount.minute)
      count.bind(2, amount.type.rawValue)
      count.bind(3, number)
      try count.run()
    }
    discard()
  }

  func discard() { amounts.removeAll(keepingCapacity: true) }

  func expire(now: Int64) throws(DatabaseError) {
    expireTags.bind(1, (now - Self.tagMemory) / Self.minute)
    try expireTags.run()
    // The other tables are large and change slowly, so clean them less often.
    if now / Self.hour == lastHour { return }
    lastHour = now / Self.hour
    let oldest = now - Self.memory
    expireMinutes.bind(1, oldest / Self.minute)
    try expireMinutes.run()
    for statement in expireHourly {
      statement.bind(1, oldest / Self.hour)
      try statement.run()
    }
    // This reads the whole table.
    if now / Self.day == lastDay { return }
    lastDay = now / Self.day
    expireDays.bind(1, oldest / Self.day)
    try expireDays.run()
  }
}
