import Database
import Primitives
import Sinks
import Social
import Visibility

/// Subtracts the reactions that count for nobody from the stored counts.
extension Feed {
  func subtractBlockedReactions(from posts: inout [VisiblePost]) throws(DatabaseError) {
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
    var loaded = try view.defences(below: posts, answered: inThreads, in: threads) { _ in preloadedBlocks }
    func lacksBlocks(_ post: PostID) -> Bool {
      !loaded.truncated.isDisjoint(with: loaded.relations.keepers(below: post))
    }
    if !loaded.truncated.isEmpty {
      // Start from the shorter list: a keeper's blocks, or the reactions.
      let open = posts.filter(lacksBlocks)
      var reactions: [UserID: Int64] = [:]
      for (post, tally) in zip(open, try view.tallies(of: open, for: nil)) {
        for keeper in Set(loaded.relations.keepers(below: post)) {
          reactions[keeper, default: 0] += tally.likes + tally.comments + tally.shares
        }
      }
      if reactions.values.contains(where: { blockLimit(insteadOf: $0) > preloadedBlocks }) {
        loaded = try view.defences(below: posts, answered: inThreads, in: threads) {
          blockLimit(insteadOf: reactions[$0] ?? 0)
        }
      }
    }
    let fromBlocks = try barredSuspects(
      below: posts.filter { !lacksBlocks($0) }, inThreads: inThreads.filter { !lacksBlocks($0) }, loaded.relations)
    return try barredAmongAllReactions(to: posts.filter(lacksBlocks), in: threads).merging(fromBlocks) { $1 }
  }

  /// From this number of blocks on, it is cheaper to check so many reactions one by one.
  func blockLimit(insteadOf reactions: Int64) -> Int { max(preloadedBlocks, Int(reactions)) }

  private func barredAmongAllReactions(to posts: [PostID], in threads: Threads) throws(DatabaseError)
    -> [PostID: Barred]
  {
    if posts.isEmpty { return [:] }
    let found = try view.allReactions(to: posts)
    let around = try view.relations(
      for: found.likes + found.posts.compactMap(\.reaction), deletionsOf: [],
      comments: found.posts.filter { !$0.isShare }, in: threads)
    var barred = Self.barred(among: found, given: around)
    for post in posts { barred[post, default: Barred()].work += preloadedBlocks }
    for case let post? in found.likes.map(\.post) { barred[post]?.work += 1 }
    return barred
  }

  /// Checks only the people whom the keepers' `defences` name, and the replies since a restriction.
  private func barredSuspects(below posts: [PostID], inThreads: [PostID], _ defences: Relations) throws(DatabaseError)
    -> [PostID: Barred]
  {
    if posts.isEmpty { return [:] }
    var around = defences
    var restricted: [PostID: Int64] = [:]
    for post in inThreads { restricted[post] = around.startOfRestrictions(below: around.threads.top(of: post)) }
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
    var barred = Self.barred(among: found, given: around)
    for post in posts { barred[post, default: Barred()].work += people[post.author]?.count ?? 0 }
    return barred
  }

  private static func barred(among found: (likes: [Reaction], posts: [PostFacts]), given around: Relations)
    -> [PostID: Barred]
  {
    var barred: [PostID: Barred] = [:]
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
