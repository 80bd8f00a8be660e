import Database
import Sinks
import Social
import Visibility

public typealias TimelinePage = Page<VisiblePost, EventID>

extension FeedReader {
  /// The posts and shares of a user and of followed users. `limit` is at most 200.
  public func timeline(of user: UserID, limit: Int, before: EventID? = nil) throws(DatabaseError) -> TimelinePage {
    try read(as: user, follows: Feed.maximumFollowed) { feed throws(DatabaseError) in
      try feed.page(of: [user] + feed.followed(), limit: limit, before: before)
    }
  }

  /// The posts and shares of one user.
  public func posts(of user: UserID, as viewer: UserID? = nil, limit: Int, before: EventID? = nil)
    throws(DatabaseError) -> TimelinePage
  {
    try read(as: viewer) { feed throws(DatabaseError) in
      try feed.loadBlocks(with: [user])
      return try feed.page(of: feed.viewer.hides(user) ? [] : [user], limit: limit, before: before)
    }
  }
}

extension Feed {
  /// The most follows that a request loads. Users can have more rows than their limit: follows of deleted accounts and
  /// declined requests do not count for it, and concurrent requests can pass it.
  static let maximumFollowed = 2 * Bond.maximumFollows

  /// The viewer must have been read with `maximumFollowed` follows.
  func followed() throws(DatabaseError) -> [UserID] {
    try loadBlocks(with: follows.map(\.recipient))
    return follows.filter(viewer.heeds).map(\.recipient)
  }

  /// Posts and shares of these people. Each post stands once on all pages, at its newest position.
  fileprivate func page(of people: [UserID], limit: Int, before: EventID?) throws(DatabaseError) -> TimelinePage {
    var people = people
    let list = Merge<PostID>(count: limit + limit / 2 + 5) { _, last, count throws(DatabaseError) in
      try view.entries(of: people, before: last?.id ?? before ?? .afterAll, count: count)
    }
    var seen: Set<PostID> = []
    let page = try TimelinePage.filled(to: limit, from: list, position: \.id) { entries throws(DatabaseError) in
      let posts = try visible(entries).map { post in post.flatMap { seen.insert($0.post).inserted ? $0 : nil } }
      // A suspended or private account may have thousands of posts, which need not all be tried.
      if posts.count(where: { $0 == nil }) > max(20, posts.count / 2), viewer.sight == nil {
        let authors = Array(Set(entries.map(\.author)))
        let hidden = try closed(among: authors).union(view.absences(among: authors).keys)
        people.removeAll(where: hidden.contains)
      }
      guard let before else { return posts }
      let earlier = try shown(posts.compactMap(\.self), by: Set(people), from: before)
      return posts.map { post in post.flatMap { earlier.contains($0.post) ? nil : $0 } }
    }
    return try counted(page)
  }

  /// The posts that one of these people has written or shared at or after an id, so that an earlier page had them.
  private func shown(_ posts: [VisiblePost], by people: Set<UserID>, from start: EventID) throws(DatabaseError)
    -> Set<PostID>
  {
    let written = posts.filter { $0.post.id >= start && $0.about == nil && people.contains($0.post.author) }
    let shares = try view.shares(of: posts.map(\.post), by: people, from: start)
    let around = try relations(for: shares)
    let hidden = try closed(among: shares.map(\.user))
    return Set(written.map(\.post)).union(
      shares.filter { around.counts($0) && !hidden.contains($0.user) }.compactMap(\.post))
  }
}
