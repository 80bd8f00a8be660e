import Database
import Sinks
import Social
import Visibility

/// Loads the facts that the rules need for one viewer.
struct Feed {
  let view: TimelineView
  let viewer: Viewer
  /// The viewer's first follows, if they were asked for.
  let follows: [Reaction]
  let cleared: ClearedChecks.Access?

  /// The posts without counts; for a share it is the shared post. Nil for those that are missing or hidden.
  func visible(_ ids: [PostID]) throws(DatabaseError) -> [VisiblePost?] {
    let posts = try view.originals(ids)
    return try show(ids.map { posts[$0] })
  }

  func show(_ posts: [PostFacts?]) throws(DatabaseError) -> [VisiblePost?] {
    var reactions: [Reaction] = []
    var existing: Set<PostID> = []
    for case let post? in posts {
      reactions += post.reactions
      if post.share != nil { existing.insert(post.post) }
    }
    let around = try relations(for: reactions, existing: existing)
    return posts.map { post in post.flatMap { viewer.show($0, given: around) } }
  }

  /// What decides whether these reactions count. The `existing` posts are known not to be deleted.
  func relations(for reactions: [Reaction], existing: Set<PostID>) throws(DatabaseError) -> Relations {
    let open = cleared?.open(reactions) { .reaction($0) } ?? reactions
    let around = try view.relations(for: open, deletionsOf: open.compactMap(\.post).filter { !existing.contains($0) })
    for reaction in open { cleared?.note(.reaction(reaction), isClear: around.counts(reaction)) }
    return around
  }

  func counted<Position>(_ page: Page<VisiblePost, Position>) throws(DatabaseError) -> Page<VisiblePost, Position> {
    Page(items: try counted(page.items), next: page.next)
  }

  /// Adds the counts and the viewer's marks.
  func counted(_ posts: [VisiblePost]) throws(DatabaseError) -> [VisiblePost] {
    var posts = posts
    let tallies = try view.tallies(of: posts.map(\.post), for: viewer.user)
    for (place, tally) in tallies.enumerated() {
      posts[place].likes = tally.likes
      posts[place].comments = tally.comments
      posts[place].shares = tally.shares
      guard viewer.user != nil else { continue }
      var marks = VisiblePost.Marks()
      marks.isLiked = tally.ownLikes.contains { viewer.relations.counts($0) }
      marks.isShared = tally.ownShares.contains { viewer.relations.counts($0) }
      posts[place].marks = marks
    }
    try subtractBlockedReactions(from: &posts)
    return posts
  }

  /// A reaction and the block in its way are in different partitions, so the stored counts include it.
  private func subtractBlockedReactions(from posts: inout [VisiblePost]) throws(DatabaseError) {
    let totals: [Int64] = posts.map { $0.likes + $0.comments + $0.shares }
    let ids = posts.map(\.post)
    // A busy post has other counts for each request, and its check costs the most.
    func check(_ place: Int) -> ClearedChecks.Check { .tally(ids[place], min(totals[place], 20)) }
    let reacted = ids.indices.filter { totals[$0] > 0 }
    let open = cleared?.open(reacted, check) ?? reacted
    let blocks = try view.blocks(around: Array(Set(open.map { ids[$0].author })))
    let found = try view.reactions(to: open.map { ids[$0] }, by: blocks.estranged)
    for place in open {
      let written = found.posts.filter { $0.about == ids[place] }
      let likes = found.likes.count { $0.post == ids[place] && !blocks.counts($0) }
      let comments = written.filter { !$0.isShare }.compactMap(\.reaction).count { !blocks.counts($0) }
      let shares = written.filter(\.isShare).compactMap(\.reaction).people(withNoneThat: blocks.counts)
      posts[place].likes = max(0, posts[place].likes - Int64(likes))
      posts[place].comments = max(0, posts[place].comments - Int64(comments))
      posts[place].shares = max(0, posts[place].shares - Int64(shares))
      cleared?.note(check(place), isClear: likes + comments + shares == 0)
    }
  }
}

extension [Reaction] {
  /// The number of people whose reactions all fail a test.
  func people(withNoneThat passes: (Reaction) -> Bool) -> Int {
    Set(map(\.user)).subtracting(filter(passes).map(\.user)).count
  }
}
