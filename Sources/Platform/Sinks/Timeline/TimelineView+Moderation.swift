import Database
import Social
import Visibility

/// A user's report about a post or another user.
public struct Report: Sendable, Comparable {
  public var id: EventID
  public var reporter: UserID
  public var target: Bond.Target
  public var reason: String
  /// When it reached the log.
  package var arrival: Int64

  public static func < (a: Report, b: Report) -> Bool { a.id < b.id }
}

/// A moderator's decision with the id of its event.
public struct Decision: Sendable, Comparable {
  public var id: EventID
  public var ruling: Ruling

  public static func < (a: Decision, b: Decision) -> Bool { a.id < b.id }
}

extension TimelineView {
  private static let columns = "user, id, kind, target, reason, arrival"

  private static func report(_ row: any ResultRow) -> Report? {
    let isPost = row.integer(2) == ModerationTables.TargetKind.post.rawValue
    guard let id = row.eventID(1), let target = isPost ? row.postID(3).map(Bond.Target.post) : .user(row.user(3)) else {
      return nil
    }
    return Report(id: id, reporter: row.user(0), target: target, reason: row.text(4), arrival: row.integer(5))
  }

  /// At least the newest `count` reports, also closed ones.
  package func reports(before: EventID, count: Int) throws(DatabaseError) -> [Report] {
    try rows.all(
      "SELECT \(Self.columns) FROM report WHERE id < ?1 ORDER BY id DESC LIMIT ?2", before, count, read: Self.report)
  }

  /// At least the newest `count` reports about each of these.
  package func reports(about targets: [Bond.Target], count: Int) throws(DatabaseError) -> [Report] {
    try rows.all(
      "SELECT \(Self.columns) FROM report WHERE target = ?1 ORDER BY id DESC LIMIT ?2", each: targets, { [$0, count] },
      read: { Self.report($1) })
  }

  /// When the last decisions about these reached the log.
  package func lastDecisions(about targets: Set<Bond.Target>) throws(DatabaseError) -> [Bond.Target: Int64] {
    let times = try rows.own(
      "SELECT arrival FROM ruling WHERE user = ?1 AND target = ?2", each: targets, { [$0.user, $0] },
      read: { ($0, $1.integer(0)) })
    return Dictionary(times, uniquingKeysWith: max)
  }

  /// At least the newest `count` decisions about everybody, or about one user and the user's posts.
  package func decisions(about user: UserID?, before: EventID, count: Int) throws(DatabaseError) -> [Decision] {
    func read(_ row: any ResultRow) -> Decision? {
      guard let head = Self.report(row), let kind = ModerationTables.verbs.dropFirst(max(0, Int(row.integer(6)))).first
      else { return nil }
      return Decision(id: head.id, ruling: Ruling(kind, head.target, by: row.user(7), reason: head.reason))
    }
    let sql = "SELECT \(Self.columns), verb, moderator FROM ruling WHERE"
    guard let user else { return try rows.all("\(sql) id < ?1 ORDER BY id DESC LIMIT ?2", before, count, read: read) }
    return try rows.own("\(sql) user = ?1 AND id < ?2 ORDER BY id DESC LIMIT ?3", user, before, count, read: read)
  }
}

extension SocialReader {
  /// Adds every user who has ever had a sanction, or whose post has, to a summary.
  public func reduceSanctioned<Summary: Sendable>(into initial: Summary, _ add: (inout Summary, UserID) -> Void)
    throws(DatabaseError) -> Summary
  {
    try view { view throws(DatabaseError) in
      var summary = initial
      try view.rows.scan("SELECT user FROM sanction") { add(&summary, $0.user(0)) }
      return summary
    }
  }
}
