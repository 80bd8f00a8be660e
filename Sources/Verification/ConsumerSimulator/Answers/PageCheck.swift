import Checker
import Feeds
import Sinks
import Social
import Visibility

/// Reads every kind of list in small pages as one viewer, and compares it with the checker's answer.
struct PageCheck {
  let feeds: FeedReader
  /// After what the timeline has applied.
  let expected: ExpectedAnswers
  let viewer: UserID?
  let limit: Int

  /// `isCurrent`: all sinks have applied the same records.
  func run(about user: UserID, threads: [PostID], isCurrent: Bool) throws {
    let posts = try all { try feeds.posts(of: user, as: viewer, limit: limit, before: $0) }
    try compare("the posts of \(user)", posts.map(Self.line), expected.posts(of: "\(user)"))
    let followers = try all { try feeds.followers(of: user, as: viewer, limit: limit, before: $0) }
    try compare("the followers of \(user)", followers.map(\.description), expected.followers(of: "\(user)"))
    for user in Neighbours.users { try checkProfile(of: user) }
    for post in threads { try checkThread(post) }
    let found = try all { try feeds.search(Neighbours.word, as: viewer, limit: limit, before: $0) }
    try compare("hidden posts in a search", found.map(\.post).filter(isForbidden).map(\.description), [])
    if isCurrent { try compare("a search", found.map(Self.line), expected.search) }
    for word in ["name", "ad"] {
      let people = try feeds.people(matching: word, as: viewer, limit: 50).map(\.description).sorted()
      try compare(
        "the people like \(word)", people, expected.people(matching: word, among: Neighbours.users.map(\.description)))
    }
    if viewer == nil || viewer == 2 { try checkModeration(of: Set(Neighbours.users + [user]).sorted()) }
    guard let viewer else { return }
    try checkOwnLists(of: viewer)
    try checkInbox(of: viewer, isCurrent: isCurrent)
  }

  /// What only private accounts can get wrong. The search index may be anywhere in `wholeLog`.
  func checkPrivacy(wholeLog: ExpectedAnswers) throws {
    let found = try all { try feeds.search(Neighbours.word, as: viewer, limit: 50, before: $0) }.map(\.post.id.digits)
    let early = found.filter { wholeLog.wasNeverPublic($0) && expected.text(of: $0) == nil }
    try compare("private posts in a search", early, [])
    guard let viewer else { return }
    let requests = try all { try feeds.requests(to: viewer, limit: limit, before: $0) }
    try compare("the requests", requests.map(\.description), expected.requests)
    let followers = try all { try feeds.followers(of: viewer, as: viewer, limit: limit, before: $0) }
    try compare("the own followers", followers.map(\.description), expected.followers(of: "\(viewer)"))
  }

  private func checkProfile(of user: UserID) throws {
    let lines = try feeds.profile(of: user, as: viewer).map { profile -> [String] in
      let parts = profile.person.parts
      return [
        "\(parts[.name] ?? "")|\(parts[.handle] ?? "")|\(profile.posts)|\(profile.followers)|\(profile.following)"
      ]
    }
    try compare("the profile of \(user)", lines ?? [], expected.profile(of: "\(user)"))
  }

  private func checkThread(_ post: PostID) throws {
    var posts: [VisiblePost] = []
    if let first = try feeds.thread(.id(post), as: viewer, limit: limit) {
      let comments = try all { try feeds.thread(.id(post), as: viewer, limit: limit, before: $0)?.comments }
      posts = [first.post] + comments
    }
    try compare("the thread of \(post)", posts.map(Self.line), expected.thread(post.id.digits))
    let replies = try all { try feeds.wholeThread(.id(post), as: viewer, limit: limit, before: $0)?.replies }
    try compare(
      "the whole thread of \(post)", (posts.prefix(1) + replies).map(Self.line), expected.wholeThread(post.id.digits))
    let likers = try all { try feeds.likers(of: .id(post), as: viewer, limit: limit, before: $0) }
    try compare("the likers of \(post)", likers.map(\.description), expected.likers(of: post.id.digits))
  }

  private func checkOwnLists(of user: UserID) throws {
    let timeline = try all { try feeds.timeline(of: user, limit: limit, before: $0) }
    try compare("the timeline", timeline.map(Self.line), expected.timeline)
    try compare("the followed users", feeds.followed(by: user).map(\.description), expected.following)
    try compare("the mutes", feeds.targets(of: user, .mute).map(\.description), expected.targets("mute"))
    try compare("the blocks", feeds.targets(of: user, .block).map(\.description), expected.targets("block"))
    try SuggestionCheck(feeds: feeds, expected: expected, viewer: user).run()
  }

  private func checkInbox(of user: UserID, isCurrent: Bool) throws {
    let inbox = try all { try feeds.notifications(of: user, limit: limit, before: $0) }
    try checkSanctionNotices(inbox)
    let unread = min(inbox.count(where: \.isUnread), UnreadCount.maximum)
    try compare("the count of unread notifications", ["\(feeds.unread(of: user).count)"], ["\(unread)"])
    let notices = inbox.filter { $0.terms == nil }
    let names = notices.flatMap(\.names).map(\.description)
    try compare("hidden people in the inbox", names.filter { expected.hides(user: $0) }, [])
    let quoting = notices.filter { [.like, .comment, .share, .mention].contains($0.kind) }
    let texts = quoting.map { ($0.comment ?? $0.post).flatMap { expected.text(of: $0.id.digits) } ?? "" }
    try compare("the texts in the inbox", quoting.map { $0.text ?? "" }, texts)
    let mentions = notices.filter { $0.kind == .mention }.compactMap(\.post)
    try compare("hidden posts in the inbox", mentions.filter(isForbidden).map(\.description), [])
    guard isCurrent else { return }
    func lines(_ notices: [Notice]) -> [String] {
      notices.map { "\($0.group)|\($0.people)|\($0.names.map(\.description))" }.sorted()
    }
    try compare("the inbox", lines(notices), expected.notifications)
    try compare("the unread notifications", lines(notices.filter(\.isUnread)), expected.unreadNotifications)
  }

  private func isForbidden(_ post: PostID) -> Bool { expected.forbids(post: post.id.digits, by: "\(post.author)") }

  func all<Item, Position>(_ read: (Position?) throws -> Page<Item, Position>?) throws -> [Item] {
    var items: [Item] = []
    var before: Position?
    repeat {
      let page = try read(before)
      items += page?.items ?? []
      before = page?.next
    } while before != nil && items.count < 1000
    return items
  }

  func compare(_ what: String, _ found: [String], _ wanted: [String]) throws {
    if found == wanted { return }
    let (missing, foreign) = (wanted.filter { !found.contains($0) }, found.filter { !wanted.contains($0) })
    throw Broken(
      promise:
        "C6: \(what), for \(viewer?.description ?? "nobody"): missing \(missing.prefix(2)), unexpected \(foreign.prefix(2))"
    )
  }

  static func line(_ post: VisiblePost) -> String {
    if post.isPlaceholder { return "\(post.post.id.digits)|placeholder\(post.text)" }
    let marks = post.marks ?? VisiblePost.Marks()
    return "\(post.post.id.digits)|\(post.text)|\(post.attachments ?? "")|\(post.sharedBy?.description ?? "")|"
      + "\(post.likes)|\(post.comments)|\(post.shares)|\(marks.isLiked)|\(marks.isShared)"
  }
}

extension Notice {
  /// The checker's name for it.
  var group: String { "\(kind.rawValue)|\(kind == .followAccepted ? newest.digits : post?.id.digits ?? "")" }
}

extension EventID {
  /// As the checker writes it.
  var digits: String { description.uppercased().filter { $0 != "-" } }
}
