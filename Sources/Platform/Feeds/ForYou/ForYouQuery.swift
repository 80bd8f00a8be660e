import Database
import Primitives
import Sinks
import Social
import Visibility

public typealias ForYouPage = Page<VisiblePost, ForYouPosition>

extension FeedReader {
  /// Others' recent posts, the best for this viewer first. Without a viewer they are the popular ones. `now`: Unix
  /// milliseconds.
  public func postsForYou(as viewer: UserID?, now: Int64, limit: Int, before: ForYouPosition? = nil)
    throws(DatabaseError) -> ForYouPage
  {
    var position = before ?? ForYouPosition(time: now)
    if flaw("the posts for you forget their earlier pages") { position = ForYouPosition(time: now) }
    let popular = try popularPosts.posts(at: now) { () throws(DatabaseError) in
      try read(as: nil) { feed throws(DatabaseError) in try PopularPosts(feed, now: now) }
    }
    let tastes: [UserID] = if let viewer { try results.tastes(of: viewer) } else { [] }
    return try read(as: viewer, follows: Feed.maximumFollowed) { feed throws(DatabaseError) in
      var candidates = try feed.candidates(popular, tastes: tastes, until: position.time)
      candidates.removeAll { $0.post.id.milliseconds > position.time }
      let ranked = PostRanking.order(of: candidates, at: position.time).map { candidates[$0].post }
      return try feed.page(of: ranked, after: position, limit: limit)
    }
  }
}

extension Feed {
  private static let postsOfANearAuthor = 3
  private static let nearPostCount = 50
  /// The most support of a post whose reactions were only counted, and not judged.
  private static let unjudgedSupport = 2.0

  /// The popular posts and those of the nearest authors, with what ties them to the viewer.
  fileprivate func candidates(_ popular: PopularPosts, tastes: [UserID], until time: Int64) throws(DatabaseError)
    -> [PostCandidate]
  {
    var all = popular.candidates
    guard let reader = viewer.user, reader != .nobody else { return all }
    let nearness = try Nearness(to: reader, tastes: tastes, self)
    for place in popular.reactions[reader] ?? [] { all[place].hasReadersReaction = true }
    for user in nearness.nearest {
      let value = nearness.values[user] ?? 0
      for place in popular.reactions[user] ?? [] { all[place].reactorNearness += value }
    }
    all += try candidates(by: nearness.nearest, besides: popular, until: time)
    try loadBlocks(with: all.map(\.post.author))
    all.removeAll { nearness.unwanted.contains($0.post.author) || viewer.hides($0.post.author) }
    // In a large app, a friend's post needs a head start to stand beside the popular ones.
    let headStart = popular.candidates.prefix(10).map(\.support).min() ?? 0
    for place in all.indices {
      all[place].authorNearness = nearness.values[all[place].post.author] ?? 0
      all[place].support += all[place].authorNearness * headStart
      if all[place].authorNearness > 0 { all[place].isVouchedFor = true }
    }
    return all
  }

  private func candidates(by authors: [UserID], besides popular: PopularPosts, until time: Int64) throws(DatabaseError)
    -> [PostCandidate]
  {
    let period = min(popular.start, time)..<time + 1
    let found = try view.newestPosts(of: authors, in: period, count: Self.postsOfANearAuthor)
    let others = Set(found).subtracting(popular.candidates.lazy.map(\.post))
    let posts = Array(others.sorted(by: >).prefix(Self.nearPostCount))
    return try zip(posts, view.tallies(of: posts, for: nil)).map { post, tally in
      let crowd = Double(tally.crowd)
      return PostCandidate(post: post, support: Self.unjudgedSupport * crowd / (crowd + 2), isVouchedFor: true)
    }
  }

  fileprivate func page(of ranked: [PostID], after position: ForYouPosition, limit: Int) throws(DatabaseError)
    -> ForYouPage
  {
    let limit = min(max(1, limit), ForYouPage.maximumCount, position.room)
    var rest = ranked.filter { !position.hasPassed($0) }[...]
    var posts: [VisiblePost] = []
    // One more than the limit shows that there is a next page.
    while posts.count <= limit, !rest.isEmpty {
      let count = limit - posts.count + 5
      posts += try visible(Array(rest.prefix(count))).compactMap(\.self).filter { !$0.isThreadMuted }
      rest = rest.dropFirst(count)
    }
    var next = position
    var shown: [VisiblePost] = []
    var budget = PageBudget()
    for post in posts.prefix(limit) where !budget.isSpent {
      budget.charge(post)
      next.pass(post.post)
      shown.append(post)
    }
    let hasMore = posts.count > shown.count && next.room > 0
    return try counted(ForYouPage(items: shown, next: hasMore ? next : nil))
  }
}
