import Social
import Visibility

/// Where the newest posts and comments stand. The results may lack them, and a reply to one would then pass the lock,
/// the limit and the blocks of its thread's owner.
struct RecentThreads {
  /// A post, or a comment with the post that it answers.
  struct Link: Sendable {
    let post: PostID
    let parent: PostID?

    /// Nil for other events.
    init?(_ event: Event) {
      guard event.type == .post || event.type == .comment else { return nil }
      post = event.postID
      parent = event.about
    }
  }

  private static let generationCount = 20_000

  private var newer: [PostID: Link] = [:]
  private var older: [PostID: Link] = [:]

  mutating func add(_ link: Link) {
    if newer.count >= Self.generationCount {
      swap(&older, &newer)
      newer.removeAll(keepingCapacity: true)
    }
    newer[link.post] = link
  }

  func contains(_ post: PostID) -> Bool { newer[post] != nil || older[post] != nil }

  /// The known posts above these events.
  func threads(above events: [Event]) -> Threads {
    var threads = Threads()
    for event in events where event.topic == .userActions {
      var next = event.about
      while let post = next, threads.parents[post] == nil, let link = newer[post] ?? older[post] {
        if link.parent == nil { threads.tops.insert(post) }
        threads.parents[post] = link.parent
        next = link.parent
      }
    }
    return threads
  }
}
