import Database
import Social

/// The user's own likes and shares of the posts on a page.
public struct OwnMarks: Sendable, Equatable {
  public var liked: Set<PostID> = []
  public var shared: Set<PostID> = []

  public init() {}
}

extension SocialReader {
  /// Finds which of these posts a user likes, and which the user has shared.
  public func marks(of user: Int64, on posts: [PostID]) throws(DatabaseError) -> OwnMarks {
    try read(.timeline) { files throws(DatabaseError) in
      try TimelineQuery(files: files).marks(of: user, on: posts)
    } ?? OwnMarks()
  }
}

extension TimelineQuery {
  /// The largest number of the user's own posts to search for shares. This limits the cost of a request.
  private static let maximumEntries: Int64 = 10_000

  fileprivate func marks(of user: Int64, on posts: [PostID]) throws(DatabaseError) -> OwnMarks {
    var marks = OwnMarks()
    guard let oldest = posts.map(\.id).min(), let file = files.file(ofUser: user) else { return marks }
    let like = try file.statement("SELECT 1 FROM bond WHERE user = ? AND kind = ? AND target = ?")
    for post in posts {
      like.bind(1, user)
      like.bind(2, TimelineTables.BondKind.like.rawValue)
      like.bind(3, post)
      try like.eachRow { () throws(DatabaseError) in marks.liked.insert(post) }
    }
    let shares = try file.statement(
      """
      SELECT about FROM (SELECT kind, about FROM post WHERE user = ? AND id > ? ORDER BY id DESC LIMIT ?) WHERE kind = ?
      """)
    shares.bind(1, user)
    // A share is newer than its post, apart from differences between clocks.
    shares.bind(2, EventID(atLeast: oldest.milliseconds - PartitionTables.clockTolerance))
    shares.bind(3, Self.maximumEntries)
    shares.bind(4, TimelineTables.PostKind.share.rawValue)
    let shown = Set(posts)
    try shares.eachRow { () throws(DatabaseError) in
      if let post = shares.postID(0), shown.contains(post) { marks.shared.insert(post) }
    }
    return marks
  }
}
