import Database
import Social

/// One notification: "7, 12 and 40 others liked your post".
public struct Notice: Sendable, Equatable {
  public enum Kind: String, Sendable { case like, comment, share, follow }

  public var kind: Kind
  /// The post that it is about. Nil for `follow`.
  public var post: PostID?
  /// The number of different people in this half day.
  public var people: Int64
  /// The three newest of these people.
  public var names: [Int64]
  /// The newest event. Its time is the time of the notification.
  public var newest: EventID
}

public struct NoticePage: Sendable, Equatable {
  public var notices: [Notice]
  /// The value of `before` for the next page. Nil if there is none.
  public var next: EventID?
}

extension SocialReader {
  /// The notifications of a user, the newest first, without those about deleted posts. `limit` is at most 200.
  public func notifications(of user: Int64, limit: Int, before: EventID? = nil) throws(DatabaseError) -> NoticePage {
    let limit = min(max(1, limit), 200)
    return try read(.notifications) { files throws(DatabaseError) in
      let query = NotificationQuery(files: files)
      if try query.isGone(user) { return NoticePage(notices: []) }
      var page = try query.page(user, limit: limit, before: before)
      page.notices = try query.withoutErased(page.notices, of: user)
      return page
    } ?? NoticePage(notices: [])
  }
}

private struct NotificationQuery {
  let files: [ResultFile]

  private struct Group: Hashable {
    var slot: Int64
    var kind: Int64
    /// Nil for `follow`.
    var post: PostID?
  }

  /// Whether the account was deleted. Others' follows are in their own files, so they are still there.
  func isGone(_ user: Int64) throws(DatabaseError) -> Bool {
    guard let row = try files.file(ofUser: user)?.statement("SELECT 1 FROM gone WHERE user = ?") else { return false }
    row.bind(1, user)
    return try Self.exists(row)
  }

  /// Removes notices about posts that the user has deleted. All posts in notices are the user's own.
  func withoutErased(_ notices: [Notice], of user: Int64) throws(DatabaseError) -> [Notice] {
    // Files of an older version lack the table until they are rebuilt.
    guard let row = try? files.file(ofUser: user)?.statement("SELECT 1 FROM erased WHERE user = ? AND id = ?") else {
      return notices
    }
    var rest: [Notice] = []
    for notice in notices {
      if let post = notice.post {
        row.bind(1, post.author)
        row.bind(2, post.id)
        if try Self.exists(row) { continue }
      }
      rest.append(notice)
    }
    return rest
  }

  private static func exists(_ row: Statement) throws(DatabaseError) -> Bool {
    defer { row.reset() }
    return try row.step()
  }

  /// Each file only has the actions of its own users. So we merge the newest groups of all files, and then count each
  /// group over all files.
  func page(_ user: Int64, limit: Int, before: EventID?) throws(DatabaseError) -> NoticePage {
    var groups: Set<Group> = []
    for file in files {
      let rows = try file.statement(
        """
        SELECT slot, kind, about FROM notice WHERE recipient = ?1 AND slot <= ?2 AND (?3 IS NULL OR newest < ?3)
        ORDER BY slot DESC, newest DESC LIMIT ?4
        """)
      rows.bind(1, user)
      rows.bind(2, before.map(NotificationTables.slot) ?? .max)
      if let before { rows.bind(3, before) } else { rows.bindNull(3) }
      rows.bind(4, Int64(limit))
      try rows.eachRow { () throws(DatabaseError) in
        groups.insert(Group(slot: rows.integer(0), kind: rows.integer(1), post: rows.postID(2)))
      }
    }
    var notices: [Notice] = []
    for group in groups {
      // If another file has a newer event of this group, the group was on an earlier page.
      guard let notice = try notice(group, user), before.map({ notice.newest < $0 }) ?? true else { continue }
      notices.append(notice)
    }
    notices.sort { $0.newest > $1.newest }
    notices = Array(notices.prefix(limit))
    return NoticePage(notices: notices, next: notices.count == limit ? notices.last?.newest : nil)
  }

  private func notice(_ group: Group, _ user: Int64) throws(DatabaseError) -> Notice? {
    let kind: Notice.Kind
    switch NotificationTables.Kind(rawValue: group.kind) {
    case .like: kind = .like
    case .comment: kind = .comment
    case .share: kind = .share
    case .follow: kind = .follow
    case nil: return nil
    }
    var people: Int64 = 0
    var newest: [(id: EventID, user: Int64)] = []
    for file in files {
      let count = try file.statement(
        "SELECT people FROM notice WHERE recipient = ? AND slot = ? AND kind = ? AND about = ?")
      count.bind(1, user)
      count.bind(2, group.slot)
      count.bind(3, group.kind)
      if let post = group.post { count.bind(4, post) } else { count.bind(4, user) }
      try count.eachRow { () throws(DatabaseError) in people += count.integer(0) }
      let names = try file.statement(
        """
        SELECT id, user FROM told WHERE about = ? AND kind = ? AND id >= ? AND id < ? ORDER BY id DESC LIMIT 10
        """)
      if let post = group.post { names.bind(1, post) } else { names.bind(1, user) }
      names.bind(2, group.kind)
      names.bind(3, EventID(atLeast: group.slot * NotificationTables.slotMilliseconds))
      names.bind(4, EventID(atLeast: (group.slot + 1) * NotificationTables.slotMilliseconds))
      try names.eachRow { () throws(DatabaseError) in
        if let id = names.eventID(0) { newest.append((id, names.integer(1))) }
      }
    }
    newest.sort { $0.id > $1.id }
    guard let last = newest.first else { return nil }
    var names: [Int64] = []
    for entry in newest where names.count < 3 && !names.contains(entry.user) { names.append(entry.user) }
    return Notice(kind: kind, post: group.post, people: people, names: names, newest: last.id)
  }
}
