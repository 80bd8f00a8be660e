import Database
import Sinks
import Social
import Visibility

/// A post or an account as moderators see it.
public struct Moderated: Sendable, Equatable {
  public var target: Bond.Target
  /// Nil for an account, and for a deleted post.
  public var post: VisiblePost?
  public var isTakenDown = false
  /// Whether the account or the post's author is.
  public var isSuspended = false
}

/// The open reports about one post or account.
public struct Case: Sendable, Equatable {
  public var subject: Moderated
  /// The newest of each reporter, the newest first.
  public var reports: [Report]
}

public struct PastDecision: Sendable, Equatable {
  public var decision: Decision
  /// As it is now.
  public var subject: Moderated
}

extension FeedReader {
  /// The most reports about one thing that the queue reads.
  private static let mostReports = 1000

  /// What waits for a moderator, by the newest report. Nothing that is deleted, taken down or suspended does.
  public func queue(limit: Int, before: EventID? = nil) throws(DatabaseError) -> Page<Case, EventID> {
    try results.view { view throws(DatabaseError) in
      let list = Merge<Report>(count: limit + 5) { _, last, count throws(DatabaseError) in
        try view.reports(before: last?.id ?? before ?? .afterAll, count: count)
      }
      return try .filled(to: limit, from: list, position: \.id) { reports throws(DatabaseError) in
        try Self.cases(for: reports, view)
      }
    }
  }

  /// Each case stands at its newest open report.
  private static func cases(for reports: [Report], _ view: TimelineView) throws(DatabaseError) -> [Case?] {
    let decided = try view.lastDecisions(about: Set(reports.map(\.target)))
    func isOpen(_ report: Report) -> Bool {
      PostFacts.isOpen(reportedAt: report.arrival, decided: decided[report.target])
    }
    let subjects = try subjects(reports.filter(isOpen).map(\.target), view).filter { target, subject in
      !subject.isTakenDown && !subject.isSuspended && (target.post == nil || subject.post != nil)
    }
    let all = try view.reports(about: Array(subjects.keys), count: mostReports).filter(isOpen).sorted(by: >)
    let open = Dictionary(grouping: all, by: \.target)
    return reports.map { report in
      guard let subject = subjects[report.target], let list = open[report.target], list.first == report else {
        return nil
      }
      var reporters: Set<UserID> = []
      return Case(subject: subject, reports: list.prefix(mostReports).filter { reporters.insert($0.reporter).inserted })
    }
  }

  /// Deleted accounts are missing.
  private static func subjects(_ all: [Bond.Target], _ view: TimelineView) throws(DatabaseError) -> [Bond.Target:
    Moderated]
  {
    let targets = Set(all)
    let posts = try view.stored(targets.compactMap(\.post))
    let absences = try view.absences(among: targets.map(\.user))
    var subjects: [Bond.Target: Moderated] = [:]
    for target in targets where absences[target.user] != .deleted {
      let post = target.post.flatMap { posts[$0] }
      subjects[target] = Moderated(
        target: target, post: post?.forModerators, isTakenDown: post?.isTakenDown ?? false,
        isSuspended: absences[target.user] == .suspended)
    }
    return subjects
  }

  /// The moderators' decisions about everybody, or about one user and the user's posts, the newest first.
  public func decisions(about user: UserID?, limit: Int, before: EventID? = nil) throws(DatabaseError)
    -> Page<PastDecision, EventID>
  {
    try results.view { view throws(DatabaseError) in
      let list = Merge<Decision>(count: limit + 5) { _, last, count throws(DatabaseError) in
        try view.decisions(about: user, before: last?.id ?? before ?? .afterAll, count: count)
      }
      return try .filled(to: limit, from: list, position: \.id) { decisions throws(DatabaseError) in
        let subjects = try Self.subjects(decisions.map(\.ruling.target), view)
        return decisions.map { decision in
          subjects[decision.ruling.target].map { PastDecision(decision: decision, subject: $0) }
        }
      }
    }
  }

  /// The profiles that moderators need, also those of suspended users.
  public func peopleForModerators(_ users: Set<UserID>) throws(DatabaseError) -> [VisiblePerson] {
    try results.view { view throws(DatabaseError) in
      try view.people(users.sorted(), withBio: true).filter { !$0.parts.isEmpty }.map(\.forModerators)
    }
  }

  /// Whether a user is suspended or has deleted the account.
  public func isAbsent(_ user: UserID) throws(DatabaseError) -> Bool {
    try results.view { view throws(DatabaseError) in try !view.absences(among: [user]).isEmpty }
  }

  /// Trends without the posts and comments that a stranger may not see.
  public func trends(minutes: Int, now: Int64, limit: Int) throws(DatabaseError) -> [Trend] {
    try results.trends(minutes: minutes, now: now, limit: limit) { ids throws(DatabaseError) in
      try read(as: nil) { feed throws(DatabaseError) in
        Set(ids).subtracting(try feed.visible(ids).compactMap { $0?.post })
      }
    }
  }
}
