import Database
import Sinks
import Social
import Visibility

/// Loads the facts that the rules need for one viewer.
struct Feed {
  let view: TimelineView
  let loaded: LoadedViewer
  /// The viewer's first follows, if they were asked for.
  let follows: [Reaction]
  let cleared: ClearedChecks.Access?
  /// See `FeedReader.preloadedBlocks`.
  var preloadedBlocks = TimelineView.preloadedBlocks

  var viewer: Viewer { loaded.viewer }

  init(view: TimelineView, viewer: Viewer, follows: [Reaction], cleared: ClearedChecks.Access?) {
    self.view = view
    self.follows = follows
    self.cleared = cleared
    loaded = LoadedViewer(viewer)
  }

  /// The posts without counts; for a share it is the shared post. Nil for those that are missing or hidden.
  func visible(_ ids: [PostID]) throws(DatabaseError) -> [VisiblePost?] {
    let posts = try view.originals(ids)
    return try show(ids.map { posts[$0] })
  }

  /// `counting` are comments of which the caller has found out that they count. Their audience is still checked.
  func show(_ posts: [PostFacts?], counting: Set<PostID> = []) throws(DatabaseError) -> [VisiblePost?] {
    var shares = [Reaction]()
    var comments = [PostFacts]()
    for case let post? in posts {
      if let share = post.share { shares.append(share) }
      if post.about != nil { comments.append(post) }
    }
    var around = try relations(for: shares, comments: comments, counting: counting)
    let viewer = try informedViewer(of: posts, completing: &around)
    var shown = posts.map { post in post.flatMap { viewer.show($0, given: around) } }
    try applyReplyLimits(to: &shown, given: around)
    return shown
  }

  /// What decides whether these count. The shared posts are known not to be deleted.
  func relations(for shares: [Reaction], comments: [PostFacts] = [], counting: Set<PostID> = []) throws(DatabaseError)
    -> Relations
  {
    var open = comments.filter { !counting.contains($0.post) }
    // The others still need the first posts of their threads, whose authors may have locks.
    let parents = Array(Set(comments.compactMap(\.about)).subtracting(open.compactMap(\.about)))
    var remembered = view.rememberedFirstPosts(of: parents)
    if remembered.contains(nil) {
      open = comments
      remembered = []
    }
    var around = try view.relations(
      for: shares + open.compactMap(\.reaction), deletionsOf: open.compactMap(\.about), comments: open)
    for case (let parent, let top?) in zip(parents, remembered) {
      around.threads.shortcuts[parent] = top
      around.threads.tops.insert(top)
    }
    // A restriction that was loaded for one comment also judges the others of its thread.
    if !open.isEmpty, open.count < comments.count { try view.addTies(around: comments, to: &around) }
    return around
  }

  func counted<Position>(_ page: Page<VisiblePost, Position>) throws(DatabaseError) -> Page<VisiblePost, Position> {
    Page(items: try counted(page.items), next: page.next)
  }

  /// Adds the counts and the viewer's marks.
  func counted(_ posts: [VisiblePost]) throws(DatabaseError) -> [VisiblePost] {
    var posts = posts
    try loadBlocks(with: posts.map(\.post.author))
    let tallies = try view.tallies(of: posts.map(\.post), for: viewer.user)
    for (place, tally) in tallies.enumerated() {
      posts[place].likes = posts[place].isPlaceholder ? 0 : tally.likes
      posts[place].comments = tally.comments
      posts[place].shares = posts[place].isPlaceholder ? 0 : tally.shares
      guard viewer.user != nil else { continue }
      var marks = VisiblePost.Marks()
      marks.isLiked = tally.ownLikes.contains { viewer.relations.counts($0) }
      marks.isShared = tally.ownShares.contains { viewer.relations.counts($0) }
      posts[place].marks = marks
    }
    try subtractBlockedReactions(from: &posts)
    return posts
  }
}
