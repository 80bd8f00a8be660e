import Database
import Synchronization

/// Keeps the popular posts between requests: the longer, the more work they were. So a small app sees changes at once,
/// and a large one spends a fixed share of its time on them. What a viewer may see never depends on it.
public final class PopularPostMemory: Sendable {
  private struct Kept {
    var posts: PopularPosts
    var since: Int64
  }

  private let kept = Mutex<Kept?>(nil)
  private let lifetimeMilliseconds: @Sendable (_ work: Int64) -> Int64

  public convenience init() {
    self.init { work in work < 100 ? 0 : min(30_000, 3 * work) }
  }

  package init(lifetimeMilliseconds: @escaping @Sendable (_ work: Int64) -> Int64) {
    self.lifetimeMilliseconds = lifetimeMilliseconds
  }

  /// `now`: Unix milliseconds.
  func posts(at now: Int64, find: () throws(DatabaseError) -> PopularPosts) throws(DatabaseError) -> PopularPosts {
    let current = kept.withLock { kept -> PopularPosts? in
      if let kept, abs(now - kept.since) < lifetimeMilliseconds(Int64(kept.posts.work)) { return kept.posts }
      // Other requests go on with the old posts while this one finds the new.
      kept?.since = now
      return nil
    }
    if let current { return current }
    let posts = try find()
    kept.withLock { $0 = Kept(posts: posts, since: now) }
    return posts
  }
}
