import Database
import Primitives
import Sinks
import Social
import Visibility

/// A post or an account as moderators see it.
public struct Moderated: Sendable, Equatable {
  public var target: Bond.Target
  /// Nil for an account, for a deleted post, and if it `isPrivate`.
  public var post: VisiblePost?
  /// Whether the post's content and evidence are left out, because it is private and no case is open.
  public var isPrivate = false
  var isPostDeleted = false
  public var isTakenDown = false
  /// Whether the account, or the post's author, is suspended.
  public var isSuspended = false
  /// Whether the account, or the post's author, is deleted.
  public var isAccountDeleted = false
  /// What it was when it was reported, the oldest version first.
  public var evidence: [ReportedVersion] = []

  public var isDeleted: Bool { target.post == nil ? isAccountDeleted : isPostDeleted }
}

/// The open reports about one post or account.
public struct Case: Sendable, Equatable {
  /// The most reports that an answer lists.
  package static let listedReports = 20

  public var subject: Moderated
  /// The last report of each reporter, the newest first. A reporter whose account is deleted is nobody.
  public var reports: [Report]
}

/// A decision with the post or account that it is about.
public struct PastDecision: Sendable, Equatable {
  public var decision: Decision
  /// The post or account as it is now.
  public var subject: Moderated
}

extension FeedReader {
  /// The most reporters and the most versions of one post or account that the queue has.
  private static let mostReporters = 1000
  private static let mostVersions = 20

  /// What waits for a moderator, by the newest report. `now` is the time by which evidence expires.
  public func queue(for moderator: Moderator, now: Int64, limit: Int, before: EventID? = nil) throws(DatabaseError)
    -> Page<Case, EventID>
  {
    try results.view { view throws(DatabaseError) in
      let list = Merge<Report>(count: limit + 5) { _, last, count throws(DatabaseError) in
        try view.reports(before: last?.id ?? before ?? .afterAll, count: count)
      }
      return try .filled(to: limit, from: list, position: \.id) { reports throws(DatabaseError) in
        let targets = try Self.open(among: reports, view).map(\.target)
        return try Self.cases(at: reports, about: Self.subjects(targets, for: moderator, now: now, view), view)
      }
    }
  }

  private static func open(among reports: [Report], _ view: TimelineView) throws(DatabaseError) -> [Report] {
    let closings = try view.closings(of: reports)
    let absences = try view.absences(among: Array(Set(reports.map(\.target.user))))
    return reports.filter { report in
      let isSuspended = absences[report.target.user] == .suspended
      return closings.isOpen(
        by: report.reporter, about: report.target, arrival: report.arrival, isSuspended: isSuspended)
    }
  }

  /// For each report its case, if it is the newest of that case.
  private static func cases(at reports: [Report], about subjects: [Bond.Target: Moderated], _ view: TimelineView)
    throws(DatabaseError) -> [Case?]
  {
    let all = try open(among: view.lastReports(about: Array(subjects.keys), count: mostReporters), view).sorted(by: >)
    let lists = Dictionary(grouping: all, by: \.target)
    let living = Set(try view.living(Array(Set(all.map(\.reporter)))))
    return reports.map { report -> Case? in
      guard let subject = subjects[report.target], var list = lists[report.target], list.first == report else {
        return nil
      }
      if flaw("a deletion closes the reports"), subject.isDeleted { return nil }
      for place in list.indices where !living.contains(list[place].reporter) { list[place].reporter = .nobody }
      return Case(subject: subject, reports: Array(list.prefix(mostReporters)))
    }
  }

  /// These posts and accounts, without the moderator's own.
  private static func subjects(_ all: [Bond.Target], for moderator: Moderator, now: Int64, _ view: TimelineView)
    throws(DatabaseError) -> [Bond.Target: Moderated]
  {
    let targets = Array(Set(all)).filter { !$0.isOwnCase(of: moderator.user) }
    let ids = targets.compactMap(\.post)
    let posts = try view.stored(ids)
    let erased = Set(try view.erasedByModerators(among: ids.filter { posts[$0] == nil }).map(Bond.Target.post))
    let versions = try view.reportedVersions(of: targets.filter { !erased.contains($0) }, count: mostVersions, now: now)
    let absences = try view.absences(among: targets.map(\.user))
    let unreadable = try unreadable(among: ids, stored: posts, for: moderator, view)
    var subjects: [Bond.Target: Moderated] = [:]
    for target in targets {
      let post = target.post.flatMap { posts[$0] }
      var subject = Moderated(target: target)
      subject.isPrivate = target.post.map(unreadable.contains) ?? false
      subject.isPostDeleted = post == nil
      subject.isTakenDown = post?.isTakenDown ?? erased.contains(target)
      subject.isSuspended = absences[target.user] == .suspended
      subject.isAccountDeleted = absences[target.user] == .deleted
      if !subject.isPrivate {
        subject.post = post.map { moderator.show($0) }
        subject.evidence = versions[target] ?? []
      }
      subjects[target] = subject
    }
    return subjects
  }

  /// The private posts and replies that the moderator may read neither as a follower nor for an open case.
  private static func unreadable(
    among posts: [PostID], stored: [PostID: PostFacts], for moderator: Moderator, _ view: TimelineView
  ) throws(DatabaseError) -> Set<PostID> {
    let around = try view.audiences(of: posts)
    func owner(_ post: PostID) -> UserID { around.threads.top(of: post).author }
    let restricted = posts.filter { around.threads.firstPost(of: $0).map(around.isPrivate) ?? true }
    let past = Set(posts).subtracting(restricted).filter { id in
      // Of a deleted reply, only the id tells the time.
      let deleted = PostFacts(id, text: "", about: around.threads.parents[id], stamp: id.id.milliseconds)
      return around.isFromPrivatePast(stored[id] ?? deleted)
    }
    let feed = Feed(view: view, viewer: Viewer(moderator.user), follows: [], cleared: nil)
    let viewer = try feed.informedViewer(visiting: Set(restricted.map(owner) + past.map(owner)))
    var foreign = restricted.filter { around.threads.firstPost(of: $0).map { viewer.readsPrivate($0.author) } != true }
    foreign += past.filter { !viewer.isAdmitted(toPastOf: owner($0), given: around) }
    var unreadable: Set<PostID> = []
    for (author, own) in Dictionary(grouping: foreign, by: \.author) {
      let cases = try view.openCases(about: author, for: moderator)
      if !cases.account { unreadable.formUnion(Set(own).subtracting(cases.posts)) }
    }
    return unreadable
  }

  /// The decisions about everybody, or about one user and the user's posts, the newest first. Those about deleted
  /// accounts are left out.
  public func decisions(about user: UserID?, for moderator: Moderator, now: Int64, limit: Int, before: EventID? = nil)
    throws(DatabaseError) -> Page<PastDecision, EventID>
  {
    try results.view { view throws(DatabaseError) in
      let list = Merge<Decision>(count: limit + 5) { _, last, count throws(DatabaseError) in
        try view.decisions(about: user, before: last?.id ?? before ?? .afterAll, count: count)
      }
      return try .filled(to: limit, from: list, position: \.id) { decisions throws(DatabaseError) in
        let subjects = try Self.subjects(decisions.map(\.ruling.target), for: moderator, now: now, view)
        return decisions.map { decision -> PastDecision? in
          guard let subject = subjects[decision.ruling.target], !subject.isAccountDeleted else { return nil }
          return PastDecision(decision: decision, subject: subject)
        }
      }
    }
  }

  /// The profiles that moderators need, also those of suspended users.
  public func people(_ users: Set<UserID>, for moderator: Moderator) throws(DatabaseError) -> [VisiblePerson] {
    try results.view { view throws(DatabaseError) in
      try view.people(users.sorted(), withBio: true).filter { !$0.parts.isEmpty }.map(moderator.show(person:))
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
