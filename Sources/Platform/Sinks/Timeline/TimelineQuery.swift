import Database
import Social

public typealias TimelinePage = Page<ShownPost, EventID>

/// A post as a client names it.
public enum PostReference: Hashable, Sendable {
  case id(PostID)
  /// The id that it has in the app from which it was imported.
  case app(String)

  public init(_ text: String) { self = PostID(text).map(Self.id) ?? .app(text) }
}

extension SocialReader {
  /// The posts and shares of a user and of followed users. `limit` is at most 200.
  public func timeline(of user: UserID, limit: Int, before: EventID? = nil) throws(DatabaseError) -> TimelinePage {
    try view(as: user) { view throws(DatabaseError) in
      try view.page(of: [user] + view.followed(by: user), limit: limit, before: before)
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
      guard let id = try view.find(reference), let post = try view.shown(id) else { return nil }
      return (post, try view.comments(on: post.post, limit: limit, before: before))
    }
  }

  /// The posts that these references stand for; for a share it is the shared post. Unknown ones are missing.
  public func originals(_ references: Set<PostReference>) throws(DatabaseError) -> [PostReference: PostID] {
    try view { view throws(DatabaseError) in
      var originals: [PostReference: PostID] = [:]
      for reference in references {
        if let id = try view.find(reference) { originals[reference] = try view.original(id)?.post }
      }
      return originals
    }
  }

  /// Which of these posts, comments and shares were deleted. Each is given with its offset in the log, because those
  /// that have not arrived yet are missing, too.
  public func deleted(_ posts: [PostID: Int64]) throws(DatabaseError) -> Set<PostID> {
    try view { view throws(DatabaseError) in
      var deleted: Set<PostID> = []
      for (post, offset) in posts {
        if try view.stored(post) == nil, try view.hasPassed(offset, of: post.author) { deleted.insert(post) }
      }
      return deleted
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

  /// Whether the timeline has applied this offset of a user's partition.
  func hasPassed(_ offset: Int64, of user: UserID) throws(DatabaseError) -> Bool {
    try offset < files.file(ofUser: user)?.cursor()?.next ?? 0
  }

  fileprivate func find(_ reference: PostReference) throws(DatabaseError) -> PostID? {
    switch reference {
    case .id(let id): id
    case .app(let text): try post(withAppID: text)
    }
  }

  /// Posts and shares of these people. Each post stands once on all pages, at its newest position.
  fileprivate func page(of people: [UserID], limit: Int, before: EventID?) throws(DatabaseError) -> TimelinePage {
    // Most people have nothing on a page, so only their newest entry is read at first.
    var entries = try Merge<PostID>(lists: people.count) { list, last throws(DatabaseError) in
      let rows = try files.file(ofUser: people[list])?.statement(
        "SELECT id FROM post INDEXED BY post_shown WHERE user = ? AND id < ? AND kind <> 2 ORDER BY id DESC LIMIT ?")
      rows?.bind(1, people[list])
      rows?.bind(2, last?.id ?? before ?? .afterAll)
      rows?.bind(3, Int64(last == nil ? 1 : 4))
      return try rows?.all { $0.eventID(0).map { PostID(author: people[list], id: $0) } } ?? []
    }
    let members = before == nil ? [] : Set(people)
    var seen: Set<PostID> = []
    return try .filled(to: limit) { () throws(DatabaseError) in
      guard let entry = try entries.next() else { return nil }
      guard let found = try original(entry), !hides(found), seen.insert(found.post).inserted else {
        return (entry.id, nil)
      }
      let post = try counted(found)
      if let before, try wasShown(post, by: members, from: before) { return (entry.id, nil) }
      return (entry.id, post)
    }
  }

  /// Whether one of these people has written or shared the post at or after an id, so that an earlier page had it.
  private func wasShown(_ post: ShownPost, by people: Set<UserID>, from start: EventID) throws(DatabaseError) -> Bool {
    if post.post.id >= start, post.about == nil, people.contains(post.post.author) { return true }
    let shares = "SELECT user FROM post INDEXED BY post_share WHERE kind = 3 AND about = ?1 AND id >= ?2"
    // Go through the shorter list: the shares or the people.
    if post.shares > people.count {
      for person in people {
        guard let row = try files.file(ofUser: person)?.statement(shares + " AND user = ?3") else { continue }
        row.bind(1, post.post)
        row.bind(2, start)
        row.bind(3, person)
        if try row.hasRow() { return true }
      }
    } else if post.shares > 0 {
      for file in files {
        let rows = try file.statement(shares)
        rows.bind(1, post.post)
        rows.bind(2, start)
        if try !people.isDisjoint(with: rows.all { $0.user(0) }) { return true }
      }
    }
    return false
  }

  fileprivate func comments(on post: PostID, limit: Int, before: EventID?) throws(DatabaseError) -> TimelinePage {
    var entries = try Merge.rows(
      "SELECT user, id FROM post WHERE about = ?3 AND id < ?1 AND kind = 2 ORDER BY id DESC LIMIT ?2", in: files,
      before: before, count: limit + 1
    ) { $0.bind(3, post) }
    return try .filled(to: limit) { () throws(DatabaseError) in
      guard let entry = try entries.next() else { return nil }
      return (entry.id, try shown(entry))
    }
  }
}
