import Database
import Primitives
import Social
import Synchronization
import Visibility

/// The first posts of the threads that a reader has climbed lately. A comment never changes its thread, so a deep one
/// is climbed only once.
final class ThreadMemory: Sendable {
  private static let generationCount = 5000

  private let generations = Mutex<(new: [PostID: PostID], old: [PostID: PostID])>(([:], [:]))

  func firstPosts(of posts: [PostID]) -> [PostID?] {
    generations.withLock { known in posts.map { known.new[$0] ?? known.old[$0] } }
  }

  func note(_ firstPosts: [PostID: PostID]) {
    generations.withLock { known in
      if known.new.count >= Self.generationCount { known = ([:], known.new) }
      known.new.merge(firstPosts) { $1 }
    }
  }
}

extension TimelineView {
  private static let parentQuery = """
    SELECT about FROM post WHERE user = ?1 AND id = ?2 UNION ALL SELECT about FROM stub WHERE user = ?1 AND id = ?2
    """
  /// A deleted post that has left no trace was about nothing.
  private static let deletedParentQuery = """
    SELECT about FROM stub WHERE user = ?1 AND id = ?2
    UNION ALL SELECT about FROM unshared WHERE user = ?1 AND id = ?2
    UNION ALL SELECT NULL FROM amend WHERE user = ?1 AND id = ?2 AND text IS NULL
    UNION ALL SELECT NULL FROM gone WHERE user = ?1
    """

  /// The first posts of these posts' threads at any depth, and at least so many `levels` of the posts in between.
  package func threads(above posts: [PostID], levels: Int = 1) throws(DatabaseError) -> Threads {
    if posts.isEmpty { return Threads() }
    var threads = Threads()
    var met: Set<PostID> = []
    var level = posts.filter { met.insert($0).inserted }
    var height = 0
    while !level.isEmpty {
      if height == 1, flaw("the rules end at some depth") { break }
      try findParents(of: level, with: Self.parentQuery, in: &threads)
      let missing = level.filter { threads.parents[$0] == nil && !threads.tops.contains($0) }
      try findParents(of: missing, with: Self.deletedParentQuery, in: &threads)
      try findPrivateDeletions(among: missing.filter(threads.tops.contains), in: &threads)
      height += 1
      var next: [PostID] = []
      for (post, first) in zip(level, threadMemory.firstPosts(of: level)) {
        guard let parent = threads.parents[post] else { continue }
        if height >= levels, let first, first != post { threads.shortcuts[parent] = first }
        // A remembered first post is read again, because results that have lost it may have lost its lock, too.
        next.append(threads.shortcuts[parent] ?? parent)
      }
      level = next.filter { met.insert($0).inserted }
    }
    var firstPosts: [PostID: PostID] = [:]
    for post in posts where firstPosts[post] == nil { firstPosts[post] = threads.firstPost(of: post) }
    threadMemory.note(firstPosts)
    threads.shortcuts.merge(firstPosts) { $1 }
    return threads
  }

  /// The first posts of these posts' threads, as far as they are known without a look-up.
  package func rememberedFirstPosts(of posts: [PostID]) -> [PostID?] { threadMemory.firstPosts(of: posts) }

  private func findPrivateDeletions(among tops: [PostID], in threads: inout Threads) throws(DatabaseError) {
    if tops.isEmpty { return }
    let sql = "SELECT 1 FROM barrier WHERE user = ?1 AND kind = \(barrier: .privateDeletion) AND target = ?2"
    let found = Set(try rows.own(sql, each: tops, { [$0.author, $0] }, read: { top, _ in top }))
    for top in tops { threads.wasPrivateAtDeletion[top] = found.contains(top) }
  }

  private func findParents(of posts: [PostID], with sql: String, in threads: inout Threads) throws(DatabaseError) {
    var found: [PostID] = []
    try rows.lookUp(sql, posts.map { [$0.author, $0.id] }, isOwn: true) { place, row in
      found.append(posts[place])
      if let parent = row.postID(0) { threads.parents[posts[place]] = parent }
    }
    for post in found where threads.parents[post] == nil { threads.tops.insert(post) }
  }
}
