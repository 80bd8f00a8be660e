import Database
import Social

/// A post, comment or share with its counts, for pages.
public struct ShownPost: Sendable, Equatable {
  public var post: PostID
  public var text: String
  /// The post that it comments on or shares.
  public var about: PostID?
  public var likes: Int64 = 0
  public var comments: Int64 = 0
  public var shares: Int64 = 0
  /// The followed user who shared it. Nil if its author is followed.
  public var sharedBy: Int64?

  public init(post: PostID, text: String, about: PostID? = nil) {
    self.post = post
    self.text = text
    self.about = about
  }
}

public struct TimelinePage: Sendable, Equatable {
  public var posts: [ShownPost]
  /// The value of `before` for the next page. Nil if there is none.
  public var next: EventID?
}

extension SocialReader {
  /// The posts and shares of a user and of followed users, the newest first. `limit` is at most 200.
  public func timeline(of user: Int64, limit: Int, before: EventID? = nil) throws(DatabaseError) -> TimelinePage {
    let limit = min(max(1, limit), 200)
    return try read(.timeline) { files throws(DatabaseError) in
      try TimelineQuery(files: files).timeline(of: user, limit: limit, before: before)
    } ?? TimelinePage(posts: [])
  }

  /// Followed users who are not muted and have not deleted their accounts, at most as many as a timeline considers.
  public func followed(by user: Int64) throws(DatabaseError) -> [Int64] {
    let followed: [Int64] =
      try read(.timeline) { files throws(DatabaseError) in try TimelineQuery(files: files).followed(by: user) } ?? []
    let lost = try gone(followed)
    return followed.filter { !lost.contains($0) }
  }

  /// These posts with their counts, in the same order. Posts that were deleted or have not arrived yet are missing.
  public func posts(_ ids: [PostID]) throws(DatabaseError) -> [ShownPost] {
    try read(.timeline) { files throws(DatabaseError) in
      var posts: [ShownPost] = []
      let query = TimelineQuery(files: files)
      for id in ids { if let post = try query.counted(query.post(id)) { posts.append(post) } }
      return posts
    } ?? []
  }

  /// Which of these posts, comments and shares were deleted. Each is given with its offset in the log, because those
  /// that have not arrived yet are missing, too.
  public func deleted(_ posts: [PostID: Int64]) throws(DatabaseError) -> Set<PostID> {
    try read(.timeline) { files throws(DatabaseError) in
      var deleted: Set<PostID> = []
      var next: [PartitionName: Int64] = [:]
      for file in files { next[file.partition] = try file.cursor()?.next }
      for (post, offset) in posts {
        guard let file = files.file(ofUser: post.author), offset < next[file.partition] ?? 0 else { continue }
        if try TimelineQuery(files: files).post(post) == nil { deleted.insert(post) }
      }
      return deleted
    } ?? []
  }

  /// Comments on a post, the newest first.
  public func comments(on post: PostID, limit: Int, before: EventID? = nil) throws(DatabaseError) -> TimelinePage {
    let limit = min(max(1, limit), 200)
    return try read(.timeline) { files throws(DatabaseError) in
      try TimelineQuery(files: files).comments(on: post, limit: limit, before: before)
    } ?? TimelinePage(posts: [])
  }
}

/// Queries on one consistent state of the timeline's files.
struct TimelineQuery {
  let files: [ResultFile]

  /// The largest number of followed users to consider. This limits the cost of a request.
  static let maximumFollowed = 5000

  private static let afterAll = EventID(milliseconds: .max, random: (.max, .max))

  /// The users that a user follows or has muted, at most `limit`.
  func targets(of user: Int64, _ kind: TimelineTables.BondKind, limit: Int64 = 20_000) throws(DatabaseError)
    -> [Int64]
  {
    guard let file = files.file(ofUser: user) else { return [] }
    let rows = try file.statement("SELECT target FROM bond WHERE user = ? AND kind = ? LIMIT ?")
    rows.bind(1, user)
    rows.bind(2, kind.rawValue)
    rows.bind(3, limit)
    var targets: [Int64] = []
    try rows.eachRow { () throws(DatabaseError) in targets.append(rows.integer(0)) }
    return targets
  }

  func timeline(of user: Int64, limit: Int, before: EventID?) throws(DatabaseError) -> TimelinePage {
    var page = try page([user] + followed(by: user), limit: limit, before: before)
    let muted = Set(try targets(of: user, .mute))
    // Others may share what a muted user wrote.
    page.posts.removeAll { muted.contains($0.post.author) }
    return page
  }

  func followed(by user: Int64) throws(DatabaseError) -> [Int64] {
    let muted = Set(try targets(of: user, .mute))
    return Array(try targets(of: user, .follow).filter { !muted.contains($0) }.prefix(Self.maximumFollowed))
  }

  /// Posts and shares of these people. The newest post of each person shows who can have posts among the first `limit`.
  func page(_ people: [Int64], limit: Int, before: EventID?) throws(DatabaseError) -> TimelinePage {
    var newest: [(id: EventID, file: ResultFile, user: Int64)] = []
    for user in people {
      guard let file = files.file(ofUser: user) else { continue }
      let row = try Self.shown("id", file)
      row.bind(1, user)
      row.bind(2, before ?? Self.afterAll)
      row.bind(3, Int64(1))
      try row.eachRow { () throws(DatabaseError) in if let id = row.eventID(0) { newest.append((id, file, user)) } }
    }
    newest.sort { $0.id > $1.id }
    var found: [ShownPost] = []
    for person in newest.prefix(limit) {
      // When there are enough posts, older ones are not needed.
      if found.count >= limit, let last = found.last, last.post.id > person.id { break }
      found += try posts(of: person.user, person.file, limit: limit, before: before)
      found.sort { $0.post > $1.post }
      found = Array(found.prefix(limit))
    }
    return TimelinePage(posts: try resolved(found), next: found.count == limit ? found.last?.post.id : nil)
  }

  /// Selects a user's posts and shares before an id, the newest first.
  private static func shown(_ columns: String, _ file: ResultFile) throws(DatabaseError) -> Statement {
    let condition = "WHERE user = ? AND id < ? AND kind <> 2 ORDER BY id DESC LIMIT ?"
    // SQLite does not choose this index by itself. Files of an older version lack it until they are rebuilt.
    if let rows = try? file.statement("SELECT \(columns) FROM post INDEXED BY post_shown \(condition)") { return rows }
    return try file.statement("SELECT \(columns) FROM post \(condition)")
  }

  private func posts(of user: Int64, _ file: ResultFile, limit: Int, before: EventID?) throws(DatabaseError)
    -> [ShownPost]
  {
    let rows = try Self.shown("id, text, about", file)
    rows.bind(1, user)
    rows.bind(2, before ?? Self.afterAll)
    rows.bind(3, Int64(limit))
    return try Self.posts(rows) { _ in user }
  }

  private static func posts(_ rows: Statement, author: (Statement) -> Int64) throws(DatabaseError) -> [ShownPost] {
    var posts: [ShownPost] = []
    try rows.eachRow { () throws(DatabaseError) in
      guard let id = rows.eventID(0) else { return }
      posts.append(ShownPost(post: PostID(author: author(rows), id: id), text: rows.text(1), about: rows.postID(2)))
    }
    return posts
  }

  /// Replaces each share by the shared post. Each post appears once, at its newest position. Deleted posts are removed.
  private func resolved(_ found: [ShownPost]) throws(DatabaseError) -> [ShownPost] {
    var shown: Set<PostID> = []
    var posts: [ShownPost] = []
    for entry in found {
      guard shown.insert(entry.about ?? entry.post).inserted else { continue }
      var post: ShownPost? = entry
      if let about = entry.about {
        post = try self.post(about)
        post?.sharedBy = entry.post.author
      }
      if let post = try counted(post) { posts.append(post) }
    }
    return posts
  }

  /// Nil if the post was deleted or has not arrived yet.
  func post(_ id: PostID) throws(DatabaseError) -> ShownPost? {
    guard let file = files.file(ofUser: id.author) else { return nil }
    let rows = try file.statement("SELECT id, text, about FROM post WHERE user = ? AND id = ?")
    rows.bind(1, id.author)
    rows.bind(2, id.id)
    return try Self.posts(rows) { _ in id.author }.first
  }

  func comments(on post: PostID, limit: Int, before: EventID?) throws(DatabaseError) -> TimelinePage {
    var found: [ShownPost] = []
    for file in files {
      let rows = try file.statement(
        "SELECT id, text, about, user FROM post WHERE about = ? AND id < ? AND kind = 2 ORDER BY id DESC LIMIT ?")
      rows.bind(1, post)
      rows.bind(2, before ?? Self.afterAll)
      rows.bind(3, Int64(limit))
      found += try Self.posts(rows) { $0.integer(3) }
    }
    found = Array(found.sorted { $0.post > $1.post }.prefix(limit))
    var posts: [ShownPost] = []
    for comment in found { if let comment = try counted(comment) { posts.append(comment) } }
    return TimelinePage(posts: posts, next: found.count == limit ? found.last?.post.id : nil)
  }

  /// Adds the counts from all files, because likes, comments and shares are in the partitions of the users who made
  /// them.
  func counted(_ post: ShownPost?) throws(DatabaseError) -> ShownPost? {
    guard var post else { return nil }
    for file in files {
      let rows = try file.statement("SELECT kind, n FROM tally WHERE target = ?")
      rows.bind(1, post.post)
      try rows.eachRow { () throws(DatabaseError) in
        switch TimelineTables.TallyKind(rawValue: rows.integer(0)) {
        case .likes: post.likes += rows.integer(1)
        case .comments: post.comments += rows.integer(1)
        case .shares: post.shares += rows.integer(1)
        default: break
        }
      }
    }
    return post
  }
}
