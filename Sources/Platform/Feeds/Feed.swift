import Database
import Primitives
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
  let audiences = KnownAudiences()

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

  private func subtractBlockedReactions(from posts: inout [VisiblePost]) throws(DatabaseError) {
    let totals: [Int64] = posts.map { $0.likes + $0.comments + $0.shares }
    let ids = posts.map(\.post)
    // A busy post has other counts for each request, and its check costs the most.
    func check(_ place: Int) -> ClearedChecks.Check { .tally(ids[place], min(totals[place], 20)) }
    let reacted = ids.indices.filter { totals[$0] > 0 }
    var open: [Int] = []
    for place in cleared?.open(reacted, check) ?? reacted {
      if let cached = cleared?.corrections.value(for: ids[place]) {
        cached.subtract(from: &posts[place])
      } else {
        open.append(place)
      }
    }
    if open.isEmpty { return }
    let inThreads = open.filter { posts[$0].about != nil && posts[$0].comments > 0 }.map { ids[$0] }
    let guarded = open.filter { posts[$0].isPrivate || posts[$0].repliers != .everybody || posts[$0].isPlaceholder }
    let found = try barredReactions(to: open.map { ids[$0] }, inThreads: inThreads + guarded.map { ids[$0] })
    for place in open {
      let barred = found[ids[place]] ?? Barred()
      let correction = Correction(likes: barred.likes, comments: barred.comments.count, shares: barred.sharers)
      correction.subtract(from: &posts[place])
      cleared?.corrections.store(correction, for: ids[place], work: barred.work)
      cleared?.note(check(place), isClear: correction == Correction())
    }
  }

  /// By how much the stored counts of a post are too high. New reactions still count at once while it is cached.
  struct Correction: Equatable, Sendable {
    var likes = 0
    var comments = 0
    var shares = 0

    func subtract(from post: inout VisiblePost) {
      post.likes = max(0, post.likes - Int64(likes))
      post.comments = max(0, post.comments - Int64(comments))
      post.shares = max(0, post.shares - Int64(shares))
    }
  }

  /// The stored reactions to a post that are across a block, or that a keeper has hidden or not invited.
  struct Barred {
    var likes = 0
    var comments: [PostID] = []
    var sharers = 0
    /// How many users and replies were checked.
    var work = 0
  }

  /// A reaction and the block in its way are in different partitions, so the stored counts include it. `inThreads` are
  /// those of the posts that may be comments with replies, or may begin a restricted thread.
  func barredReactions(to posts: [PostID], inThreads: [PostID]) throws(DatabaseError) -> [PostID: Barred] {
    if posts.isEmpty { return [:] }
    let threads = try view.threads(above: inThreads)
    var around = try view.defences(below: posts, answered: inThreads, in: threads)
    var restricted: [PostID: Int64] = [:]
    for post in inThreads { restricted[post] = around.startOfRestrictions(below: threads.top(of: post)) }
    if flaw("counts include uninvited replies") { restricted = [:] }
    if around.bonds.isEmpty, restricted.isEmpty { return [:] }
    let suspects = around.estranged.merging(around.hiddenAuthors) { $0.union($1) }
    var people: [UserID: Set<UserID>] = [:]
    for post in posts {
      for case let some? in around.keepers(below: post).map({ suspects[$0] }) {
        people[post.author, default: []].formUnion(some)
      }
    }
    let found = try view.reactions(to: posts, by: people, restricted: restricted)
    try view.addTies(around: found.posts, to: &around)
    var barred: [PostID: Barred] = [:]
    for post in posts { barred[post] = Barred(work: people[post.author]?.count ?? 0) }
    for like in found.likes where !around.counts(like) {
      if let post = like.post { barred[post, default: Barred()].likes += 1 }
    }
    for case (let post?, let written) in Dictionary(grouping: found.posts, by: \.about) {
      barred[post, default: Barred()].comments = written.filter { !$0.isShare && !around.admits($0) }.map(\.post)
      barred[post]?.sharers = written.filter(\.isShare).compactMap(\.reaction).people(withNoneThat: around.counts)
      barred[post]?.work += written.count
    }
    return barred
  }
}

extension Relations {
  /// A time before which no reply in this thread was uninvited. Nil if none was.
  fileprivate func startOfRestrictions(below top: PostID) -> Int64? {
    var starts: [Int64] = []
    if let lock = locks[top.author], lock.holds { starts.append(lock.stamp) }
    if let limit = limits[top], limit.repliers != .everybody { starts.append(limit.stamp) }
    return starts.min()
  }
}

extension [Reaction] {
  /// The number of people whose reactions all fail a test.
  func people(withNoneThat passes: (Reaction) -> Bool) -> Int {
    Set(map(\.user)).subtracting(filter(passes).map(\.user)).count
  }
}
