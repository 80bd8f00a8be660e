import Database
import Social

public typealias TimelinePage = Page<ShownPost, EventID>

/// A post as a client names it.
public enum PostReference: Hashable, Sendable {
  case id(PostID)
  /// The id that it has in the app from which it was imported. If several have it, that of `author` comes first.
  case app(String, author: UserID? = nil)

  public init(_ text: String) { self = PostID(text).map(Self.id) ?? .app(text) }
}

extension SocialReader {
  /// The posts and shares of a user and of followed users. `limit` is at most 200.
  public func timeline(of user: UserID, limit: Int, before: EventID? = nil) throws(DatabaseError) -> TimelinePage {
    try store.read(.timeline) { rows throws(DatabaseError) in
      var first: [UserID] = []
      let key: [any QueryValue] = [user, Bond.Kind.follow.rawValue, TimelineView.maximumFollowed]
      try rows.lookUpWithNext(TimelineView.targets, [key], isOwn: true) { first.append($1.user(0)) }
      let view = try TimelineView(rows, viewer: user)
      let areAll = first.count < TimelineView.maximumFollowed
      let followed = areAll ? first.filter { !view.hidden.contains($0) } : try view.followed(by: user)
      return try view.page(of: [user] + followed, limit: limit, before: before)
    }
  }

  /// The posts and shares of one user.
  public func posts(of user: UserID, as viewer: UserID? = nil, limit: Int, before: EventID? = nil)
    throws(DatabaseError) -> TimelinePage
  {
    try view(as: viewer) { view throws(DatabaseError) in
      try view.page(of: view.hidden.contains(user) ? [] : [user], limit: limit, before: before)
    }
  }

  /// A post with a page of its comments. Nil if it is missing or hidden.
  public func thread(_ reference: PostReference, as viewer: UserID? = nil, limit: Int, before: EventID? = nil)
    throws(DatabaseError) -> (post: ShownPost, comments: TimelinePage)?
  {
    try view(as: viewer) { view throws(DatabaseError) in
      guard let id = try view.find([reference])[reference], let post = try view.visible([id])[0] else { return nil }
      let comments = try view.comments(on: post.post, limit: limit, before: before)
      let all = try view.counted([post] + comments.items)
      return (all[0], Page(items: Array(all.dropFirst()), next: comments.next))
    }
  }

  /// The posts that these references stand for; for a share it is the shared post. Unknown ids of the app are missing.
  public func originals(_ references: Set<PostReference>) throws(DatabaseError) -> [PostReference: PostID] {
    try view { view throws(DatabaseError) in
      let ids = try view.find(references)
      let originals = try view.originals(ids.values)
      return ids.mapValues { originals[$0]?.post ?? $0 }
    }
  }

  /// Which of these posts, comments and shares were deleted. Each is given with its offset in the log, because those
  /// that have not arrived yet are missing, too.
  public func deleted(_ posts: [PostID: Int64]) throws(DatabaseError) -> Set<PostID> {
    try view { view throws(DatabaseError) in
      let (stored, progress) = try view.storedWithProgress(Array(posts.keys))
      return Set(posts.filter { stored[$0.key] == nil && $0.value < progress[$0.key.author]?.next ?? 0 }.keys)
    }
  }
}

extension TimelineView {
  /// The largest number of followed users to consider. This limits the cost of a request.
  static let maximumFollowed = 5000

  func followed(by user: UserID) throws(DatabaseError) -> [UserID] {
    let all = try targets(of: user, .follow, limit: Self.maximumFollowed + hidden.count)
    return Array(all.filter { !hidden.contains($0) }.prefix(Self.maximumFollowed))
  }

  /// Posts and shares of these people. Each post stands once on all pages, at its newest position.
  fileprivate func page(of people: [UserID], limit: Int, before: EventID?) throws(DatabaseError) -> TimelinePage {
    let list = Merge<PostID>(count: limit + limit / 2 + 5) { _, last, count throws(DatabaseError) in
      try entries(of: people, before: last?.id ?? before ?? .afterAll, count: count)
    }
    var seen: Set<PostID> = []
    let page = try TimelinePage.filled(to: limit, from: list, position: \.id) { entries throws(DatabaseError) in
      let posts = try visible(entries).map { post in post.flatMap { seen.insert($0.post).inserted ? $0 : nil } }
      guard let before else { return posts }
      let earlier = try shown(posts.compactMap(\.self), by: Set(people), from: before)
      return posts.map { post in post.flatMap { earlier.contains($0.post) ? nil : $0 } }
    }
    return try counted(page)
  }

  /// At least the newest `count` posts and shares of these people.
  private func entries(of people: [UserID], before: EventID, count: Int) throws(DatabaseError) -> [PostID] {
    func read(_ starts: [PostID], from floor: EventID, count: Int) throws(DatabaseError) -> [PostID] {
      try rows.own(
        """
        SELECT id FROM post INDEXED BY post_shown WHERE user = ?1 AND id < ?2 AND id >= ?3 AND kind <> 2
        ORDER BY id DESC LIMIT ?4
        """, each: starts, { [$0.author, $0.id, floor, count] }
      ) { start, row in row.eventID(0).map { PostID(author: start.author, id: $0) } }
    }
    // Most people have nothing on a page, so only a few entries of each are read at first. These show how far back
    // the page can reach, and who may have more on it.
    let (few, beginning) = (count / max(1, people.count) + 1, EventID(atLeast: 0))
    let first = try read(people.map { PostID(author: $0, id: before) }, from: beginning, count: few).sorted(by: >)
    let newest = first.prefix(count)
    let floor = newest.count == count ? first[count - 1].id : beginning
    let unfinished = Dictionary(grouping: newest, by: \.author).values.filter { $0.count == few }.compactMap(\.last)
    return try newest + read(unfinished, from: floor, count: count)
  }

  /// The posts that one of these people has written or shared at or after an id, so that an earlier page had them.
  private func shown(_ posts: [ShownPost], by people: Set<UserID>, from start: EventID) throws(DatabaseError)
    -> Set<PostID>
  {
    let written = posts.filter { $0.post.id >= start && $0.about == nil && people.contains($0.post.author) }
    let sharers = try rows.all(
      "SELECT n FROM tally WHERE target = ?1 AND kind = 5", each: posts.map(\.post), { [$0] }
    ) { ($0, $1.integer(0)) }
    let counts = Dictionary(sharers, uniquingKeysWith: +)
    // Go through the shorter list: the shares or the people.
    let rarely = try rows.all(
      "SELECT user FROM post INDEXED BY post_share WHERE kind = 3 AND about = ?1 AND id >= ?2",
      each: counts.filter { $0.value <= people.count }.keys, { [$0, start] }
    ) { people.contains($1.user(0)) ? $0 : nil }
    let often = try rows.own(
      "SELECT 1 FROM post INDEXED BY post_share WHERE user = ?1 AND kind = 3 AND about = ?2 AND id >= ?3 LIMIT 1",
      each: counts.filter { $0.value > people.count }.keys.flatMap { post in people.map { ($0, post) } },
      { [$0.0, $0.1, start] }
    ) { pair, _ in pair.1 }
    return Set(written.map(\.post) + rarely + often)
  }

  /// Without counts.
  fileprivate func comments(on post: PostID, limit: Int, before: EventID?) throws(DatabaseError) -> TimelinePage {
    let list = Merge<PostID>(count: limit + 5) { _, last, count throws(DatabaseError) in
      try rows.all(
        "SELECT user, id FROM post WHERE about = ?1 AND id < ?2 AND kind = 2 ORDER BY id DESC LIMIT ?3", post,
        last?.id ?? before ?? .afterAll, count
      ) { $0.entry(0) }
    }
    return try .filled(to: limit, from: list, position: \.id, visible)
  }
}
