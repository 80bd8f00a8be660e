import Checker
import Feeds
import Sinks
import Social
import Visibility

/// What the viewer gets as a moderator, and is told of moderators' decisions.
extension PageCheck {
  /// A time at which some suspensions are over, and some reports are yet to come.
  private static let midway = Neighbours(seed: 0, hasPrivacy: false).now + 140_000

  func checkModeration(of users: [UserID]) throws {
    let moderator = Moderator(viewer)
    try checkQueue(for: moderator)
    try checkDecisions(for: moderator)
    for user in users where user != viewer && !expected.isAbsent(viewer?.description ?? "") {
      let reader = try feeds.reading(.user(user), as: moderator)
      let posts = try all { try reader.posts(of: user, as: viewer, limit: 200, before: $0) }
      let own = posts.filter { $0.post.author == user && $0.about == nil }
      let lines = own.map { "\($0.post.id.digits)|\($0.text)" }
      try compare("the posts of \(user) for a moderator", lines.sorted(), expected.moderatedPosts(of: "\(user)"))
    }
  }

  func checkSanctionNotices(_ notices: [Notice]) throws {
    let lines = notices.compactMap { notice in
      notice.terms.map { "\(notice.kind.rawValue)|\(notice.post?.id.digits ?? "")|\(Self.text(of: $0))" }
    }
    try compare("the notifications about decisions", lines, expected.sanctionNotices)
  }

  private func checkQueue(for moderator: Moderator) throws {
    let now = Self.midway + Evidence.lifeMilliseconds
    let cases = try all { try feeds.queue(for: moderator, now: now, limit: limit, before: $0) }
    let lines = cases.map { item in
      let name = item.subject.target.post?.id.digits ?? "\(item.subject.target.user)"
      let reporters = item.reports.map { $0.reporter == .nobody ? "left" : $0.reporter.description }
      return "\(name)|\(reporters)|\(item.subject.post?.text ?? "")|\(item.subject.evidence.map(\.content))"
    }
    try compare("the queue", lines, expected.queue(now: now))
  }

  private func checkDecisions(for moderator: Moderator) throws {
    let past = try all { try feeds.decisions(about: nil, for: moderator, now: 0, limit: limit, before: $0) }
    let lines = past.map(\.decision).map { decision in
      let ruling = decision.ruling
      return
        "\(decision.id.digits)|\(ruling.type.rawValue)|\(ruling.moderator)|\(ruling.reason)|\(Self.text(of: ruling.terms))"
    }
    try compare("the decisions", lines, expected.decisions)
    let due = try feeds.results.dueEndsOfSuspensions(now: Self.midway, count: 100).map(\.user.description)
    try compare("the suspensions that are over", due.sorted(), expected.dueEnds(now: Self.midway))
  }

  private static func text(of terms: Ruling.Terms) -> String {
    "\(terms.statement ?? "")|\(terms.until ?? 0)|\(terms.erases)"
  }
}
