import Database
import Social
import Visibility

/// The arrival times that an event's id does not tell. These tables are part of the timeline's results.
struct ArrivalTables {
  /// `mark_arrival` has each user's last `mark_read`. `arrival` has late events, acceptances, and imported follows;
  /// `recipient` is the user whom the event notifies, other than by a mention.
  ///
  /// An event with a shorter delay has `briefDelay` in `imported`, and no recipient. That keeps these frequent rows out
  /// of the secondary indexes.
  static let all = [
    ResultTable("mark_arrival", ["user": .user, "time": .number], key: "user"),
    ResultTable(
      "arrival", ["user": .user, "id": .id, "imported": .number, "recipient": .user, "time": .number],
      optional: ["recipient"], key: "user, id, imported"),
  ]

  private static let briefDelay: Int64 = 2

  static let indexes = """
    CREATE INDEX arrival_recipient ON arrival(recipient, time, id) WHERE recipient IS NOT NULL;
    CREATE INDEX arrival_time ON arrival(time) WHERE imported = 0;
    CREATE INDEX mark_arrival_time ON mark_arrival(time);
    """

  /// An SQL expression for the arrival of the bond `b`. It is NULL if the bond was on time.
  static let ofBond: String =
    "(SELECT min(a.time) FROM arrival a WHERE a.user = b.user AND a.id = b.id AND a.imported <> \(briefDelay))"

  private let insert: any RowWrite
  private let mark: any RowWrite

  init(_ prepare: Prepare) throws(DatabaseError) {
    insert = try prepare(
      WriteSQL(
        given: "user bytea, id uuid, imported bigint, recipient bytea, arrived bigint",
        "INSERT INTO arrival SELECT * FROM given WHERE TRUE ON CONFLICT DO NOTHING"))
    mark = try prepare(
      WriteSQL(
        given: "user bytea, arrived bigint",
        """
        INSERT INTO mark_arrival AS m SELECT user, max(arrived) FROM given GROUP BY user
        ON CONFLICT (user) DO UPDATE SET time = excluded.time WHERE m.time < excluded.time
        """))
  }

  func record(_ change: Change) throws(DatabaseError) {
    if case .markRead = change.event.action {
      mark.bind(1, change.event.user)
      mark.bind(2, change.arrival)
      try mark.run()
    }
    let event = change.event
    let isIndexed: Bool = event.isLate(arrival: change.arrival) || event.type == .acceptFollower
    guard isIndexed || !event.isImported && change.arrival > event.id.milliseconds else { return }
    guard event.user != .nobody, !event.isImported || event.type == .follow else { return }
    let notifies = Reaction(event, at: 0) != nil || event.type == .acceptFollower || event.sanction != nil
    insert.bind(keyOf: event.postID)
    insert.bind(3, isIndexed ? Int64(event.isImported ? 1 : 0) : Self.briefDelay)
    if isIndexed, notifies, !event.isImported, let recipient = event.other {
      insert.bind(4, recipient)
    } else {
      insert.bindNull(4)
    }
    insert.bind(5, change.arrival)
    try insert.run()
  }
}

extension SocialReader {
  /// The newest arrival time up to `limit`, from which a starting gateway continues its `ArrivalClock`.
  package func newestArrival(notAfter limit: Int64) throws(DatabaseError) -> Int64 {
    let queries = [
      "SELECT a.time FROM arrival a WHERE imported = 0 AND a.time <= ?1 ORDER BY a.time DESC LIMIT 1",
      "SELECT m.time FROM mark_arrival m WHERE m.time <= ?1 ORDER BY m.time DESC LIMIT 1",
      "SELECT arrival FROM report WHERE arrival <= ?1 ORDER BY id DESC LIMIT 1",
      "SELECT arrival FROM ruling WHERE arrival <= ?1 ORDER BY id DESC LIMIT 1",
    ]
    let lastRecords = try progress(of: .timeline).values.map(\.time).filter { $0 <= limit }
    return try view { view throws(DatabaseError) in
      var times = lastRecords
      for sql in queries { times += try view.rows.all(sql, limit) { $0.integer(0) } }
      return times.max() ?? 0
    }
  }
}

extension TimelineView {
  /// At least `count` of the late events that notify a user and arrived after `time`, by user and id.
  package func lateEvents(for user: UserID, datedUntil date: Int64, after time: Int64, count: Int)
    throws(DatabaseError) -> [PostID]
  {
    let sql = """
      SELECT user, id FROM arrival WHERE recipient = ?1 AND time > ?2 AND time <= ?3 AND id < ?4 ORDER BY time LIMIT ?5
      """
    // An event can be a week late, and a logical arrival time a week ahead.
    let latest: Int64 = date + 2 * CommonLimits.memory
    return try rows.all(sql, user, time, latest, EventID(atLeast: date + 1), count) { $0.entry(0) }
  }

  /// Those of these events that had any delay, and arrived after `time`.
  package func lateEvents(among events: [PostID], after time: Int64) throws(DatabaseError) -> Set<PostID> {
    let sql = "SELECT 1 FROM arrival WHERE user = ?1 AND id = ?2 AND time > ?3"
    return Set(try rows.own(sql, each: events, { [$0.author, $0.id, time] }, read: { event, _ in event }))
  }

  /// At least the newest `count` acceptances of a user, without imported ones.
  package func acceptances(of user: UserID, before: EventID, count: Int) throws(DatabaseError) -> [Notice] {
    let sql = """
      SELECT user, id, stamp FROM bond b INDEXED BY bond_accepted WHERE target = ?1 AND kind = \(bond: .acceptance)
      AND id < ?2 AND \(ArrivalTables.ofBond) IS NOT NULL ORDER BY id DESC LIMIT ?3
      """
    return try rows.all(sql, user, before, count) { row -> Notice? in
      guard let id = row.eventID(1) else { return nil }
      var notice = Notice(kind: .followAccepted, post: nil, people: 1, names: [row.user(0)], newest: id)
      notice.stamp = min(notice.stamp, row.integer(2))
      return notice
    }
  }
}
