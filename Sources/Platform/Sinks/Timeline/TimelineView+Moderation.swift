import Database
import Primitives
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
  /// When it reached the log.
  package var arrival: Int64

  public static func < (a: Decision, b: Decision) -> Bool { a.id < b.id }
}

/// A post or a profile as it was when somebody reported it.
public struct ReportedVersion: Sendable, Equatable {
  /// A JSON object with the text and the attachments, or with the parts of the profile.
  public var content: String
  /// When it was first reported, in Unix milliseconds.
  public var time: Int64
  /// When its last copy expires.
  public var until: Int64
  /// The fewest reports about this target that one of its reporters had sent with it. A flood has high numbers.
  fileprivate var rank: Int64
}

extension Report {
  static let columns = "user, id, kind, target, reason, arrival"

  init?(_ row: any ResultRow) {
    let isPost = row.integer(2) == ModerationTables.TargetKind.post.rawValue
    guard let id = row.eventID(1), let target = isPost ? row.postID(3).map(Bond.Target.post) : .user(row.user(3)) else {
      return nil
    }
    self.init(id: id, reporter: row.user(0), target: target, reason: row.text(4), arrival: row.integer(5))
  }
}

extension Decision {
  static let columns = "\(Report.columns), verb, moderator"

  /// A decision without the fields that are in the table `terms`.
  init?(_ row: any ResultRow) {
    let verb = Int(row.integer(6))
    guard let head = Report(row), CaseTables.verbs.indices.contains(verb) else { return nil }
    let ruling = Ruling(CaseTables.verbs[verb], head.target, by: row.user(7), reason: head.reason)
    self.init(id: head.id, ruling: ruling, arrival: head.arrival)
  }
}

// MARK: - Reports

extension TimelineView {
  /// At least the newest `count` reports, also closed ones.
  package func reports(before: EventID, count: Int) throws(DatabaseError) -> [Report] {
    let sql = "SELECT \(Report.columns) FROM report WHERE id < ?1 ORDER BY id DESC LIMIT ?2"
    return try rows.all(sql, before, count) { Report($0) }
  }

  /// Each reporter's last report about each of these, for at least `count` reporters.
  package func lastReports(about targets: [Bond.Target], count: Int) throws(DatabaseError) -> [Report] {
    let sql = """
      SELECT \(Report.columns)
      FROM (SELECT *, row_number() OVER (PARTITION BY user ORDER BY arrival DESC, id DESC) AS n
        FROM report WHERE target = ?1) r
      WHERE n = 1 ORDER BY arrival DESC, id DESC LIMIT ?2
      """
    return try rows.all(sql, each: targets, { [$0, count] }, read: { Report($1) })
  }

  /// At most `count` versions of each target whose evidence has not expired, the oldest first.
  package func reportedVersions(of targets: [Bond.Target], count: Int, now: Int64) throws(DatabaseError)
    -> [Bond.Target: [ReportedVersion]]
  {
    var expired = now - Evidence.lifeMilliseconds
    if flaw("moderators see expired evidence") { expired = 0 }
    let sql = """
      SELECT content, min(arrival), max(arrival), min(n)
      FROM (SELECT content, arrival, row_number() OVER (PARTITION BY user ORDER BY arrival, id) AS n
        FROM evidence WHERE target = ?1 AND arrival > ?2) e
      GROUP BY content ORDER BY 4, 3 DESC LIMIT ?3
      """
    var found: [Bond.Target: [String: ReportedVersion]] = [:]
    try rows.lookUp(sql, targets.map { [$0, expired, count] }, isOwn: false) { place, row in
      let until = row.integer(2) + Evidence.lifeMilliseconds
      var version = ReportedVersion(content: row.text(0), time: row.integer(1), until: until, rank: row.integer(3))
      if let ofOtherPartition = found[targets[place]]?[version.content] {
        version.time = min(version.time, ofOtherPartition.time)
        version.until = max(version.until, ofOtherPartition.until)
        version.rank = min(version.rank, ofOtherPartition.rank)
      }
      found[targets[place], default: [:]][version.content] = version
    }
    return found.mapValues { versions in
      let ranked = versions.values.sorted { $0.rank == $1.rank ? $0.until > $1.until : $0.rank < $1.rank }
      return ranked.prefix(count).sorted { $0.time < $1.time }
    }
  }
}

// MARK: - Decisions

extension TimelineView {
  /// The decisions that can close these reports.
  package func closings(of reports: [Report], ignoring ignored: Ruling.Kind? = nil) throws(DatabaseError) -> Closings {
    let targets: Set<Bond.Target> = Set(reports.flatMap { [$0.target, .user($0.target.user), .user($0.reporter)] })
    var closings = Closings()
    for decision in try allDecisions(about: targets) {
      if decision.ruling.kind != ignored { closings.add(decision.ruling, arrival: decision.arrival) }
    }
    return closings
  }

  /// Omits each `restore` and `unsuspend` that changed nothing: its target had no sanction, or kept one.
  package func withoutNoOpReversals(_ decisions: [Decision]) throws(DatabaseError) -> [Decision] {
    let targets: Set<Bond.Target> = Set(decisions.filter { $0.ruling.kind == .lift }.map(\.ruling.target))
    if targets.isEmpty { return decisions }
    let histories = Dictionary(grouping: try withTerms(allDecisions(about: targets)), by: \.ruling.target)
    let effective: Set<EventID> = Set(histories.values.flatMap(Self.effectiveReversals))
    return decisions.filter { $0.ruling.kind != .lift || effective.contains($0.id) }
  }

  /// Replays the decisions about one target.
  private static func effectiveReversals(in decisions: [Decision]) -> [EventID] {
    let history = decisions.sorted { ($0.arrival, $0.id) < ($1.arrival, $1.id) }
    var imposed: [Sanction: Decision] = [:]
    var effective: [EventID] = []
    for decision in history {
      let ruling = decision.ruling
      let wasSanctioned = !imposed.isEmpty
      for sanction in ruling.sanctions {
        let isDue = (imposed[sanction]?.ruling.until ?? .max) <= max(decision.arrival, decision.id.milliseconds)
        if ruling.kind == .impose {
          imposed[sanction] = decision
        } else if ruling.moderator != Ruling.timekeeper || isDue {
          imposed[sanction] = nil
        }
      }
      if wasSanctioned, imposed.isEmpty { effective.append(decision.id) }
    }
    // If a gateway's clock was behind, a reversal seems to have arrived before its sanction.
    guard let newest = imposed.values.max()?.id.milliseconds else { return effective }
    let misplaced = history.first { $0.ruling.kind == .lift && !$0.ruling.isAutomatic && $0.id.milliseconds >= newest }
    if let misplaced { effective.append(misplaced.id) }
    return effective
  }

  private func allDecisions(about targets: Set<Bond.Target>) throws(DatabaseError) -> [Decision] {
    let sql = "SELECT \(Decision.columns) FROM ruling WHERE user = ?1 AND target = ?2"
    return try rows.own(sql, each: targets, { [$0.user, $0] }, read: { Decision($1) })
  }

  /// The private content of a user that a moderator may read: all of it while a report is open or a suspension holds,
  /// and a post while it is taken down. The reader's own reports and decisions do not count, or a moderator could open
  /// any private account.
  package func openCases(about user: UserID, for reader: Moderator) throws(DatabaseError)
    -> (account: Bool, posts: Set<PostID>)
  {
    let decisions = try rows.own("SELECT \(Decision.columns) FROM ruling WHERE user = ?1", user) { Decision($0) }
    var imposers: [Bond.Target: UserID] = [:]
    for decision in decisions.sorted(by: { ($0.arrival, $0.id) < ($1.arrival, $1.id) }) {
      let ruling = decision.ruling
      if ruling.kind == .impose, !ruling.isAutomatic { imposers[ruling.target] = ruling.moderator }
    }
    let reports = try allReports(about: user).filter { $0.reporter != reader.user }
    let rejections = try self.closings(of: reports, ignoring: .impose)
    let upheld = reports.filter {
      rejections.isOpen(by: $0.reporter, about: $0.target, arrival: $0.arrival, isSuspended: false)
    }
    let reportedPosts = Set(upheld.map(\.target).filter { $0.post != nil })
    let targets = imposers.filter { $0.value != reader.user || reportedPosts.contains($0.key) }.map(\.key)
    let sanctions = try relations(for: [], deletionsOf: [], sanctionsOf: targets).sanctions
    let sanctioned = targets.filter { sanctions[Sanction($0, by: .moderators)]?.holds == true }
    let closings = try closings(of: reports)
    let isSuspended = try absences(among: [user])[user] == .suspended
    let isReported = reports.contains {
      closings.isOpen(by: $0.reporter, about: $0.target, arrival: $0.arrival, isSuspended: isSuspended)
    }
    return (isReported || sanctioned.contains(.user(user)), Set(sanctioned.compactMap(\.post)))
  }

  /// The reports about a user and about the user's posts.
  private func allReports(about user: UserID) throws(DatabaseError) -> [Report] {
    // These ids begin with a control character, so no longer name falls between them.
    let first = PostID(author: user, id: EventID(atLeast: 0))
    let last = PostID(author: user, id: EventID(atLeast: 1 << 44))
    let sql = """
      SELECT \(Report.columns) FROM report WHERE target = ?1
      UNION ALL SELECT \(Report.columns) FROM report WHERE target BETWEEN ?2 AND ?3
      """
    return try rows.all(sql, user, first, last) { Report($0) }
  }

  /// Those of these posts that a moderator has taken down permanently.
  package func erasedByModerators(among posts: [PostID]) throws(DatabaseError) -> Set<PostID> {
    let sql = "SELECT 1 FROM terms WHERE user = ?1 AND target = ?2 AND erases = 1"
    return Set(try rows.own(sql, each: posts, { [$0.author, $0] }, read: { post, _ in post }))
  }

  private static let decisionsAboutAll =
    "SELECT \(Decision.columns) FROM ruling WHERE id < ?1 ORDER BY id DESC LIMIT ?2"
  private static let decisionsAboutOne =
    "SELECT \(Decision.columns) FROM ruling WHERE user = ?1 AND id < ?2 ORDER BY id DESC LIMIT ?3"

  /// At least the newest `count` decisions about everybody, or about one user and the user's posts.
  package func decisions(about user: UserID?, before: EventID, count: Int) throws(DatabaseError) -> [Decision] {
    guard let user else { return try withTerms(rows.all(Self.decisionsAboutAll, before, count) { Decision($0) }) }
    return try withTerms(rows.own(Self.decisionsAboutOne, user, before, count) { Decision($0) })
  }

  private func withTerms(_ decisions: [Decision]) throws(DatabaseError) -> [Decision] {
    if decisions.isEmpty { return [] }
    var whole = decisions
    try rows.lookUp(
      "SELECT statement, until, erases FROM terms WHERE user = ?1 AND target = ?2 AND id = ?3",
      decisions.map { [$0.ruling.target.user, $0.ruling.target, $0.id] }, isOwn: true
    ) { place, row in
      whole[place].ruling.statement = row.optionalText(0)
      whole[place].ruling.until = row.optionalInteger(1)
      whole[place].ruling.erases = row.integer(2) == 1
    }
    return whole
  }
}
