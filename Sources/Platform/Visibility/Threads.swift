import Social

/// What some comments stand below. Deleted comments keep their places.
public struct Threads: Sendable, Equatable {
  /// The moderators' newest decision about a first post.
  package struct Takedown: Sendable, Equatable {
    package var stamp: Int64
    package var holds: Bool
    /// Whether the post was ever taken down while its account was private.
    package var wasPrivate: Bool

    package init(stamp: Int64, holds: Bool, wasPrivate: Bool) {
      self.stamp = stamp
      self.holds = holds
      self.wasPrivate = wasPrivate
    }
  }

  /// For comments, the posts or comments that they are about.
  public var parents: [PostID: PostID] = [:]
  /// For some comments, the first posts of their threads. The comments in between need not be known.
  public var shortcuts: [PostID: PostID] = [:]
  /// Posts that are known to begin a thread, also deleted ones.
  public var tops: Set<PostID> = []
  /// For deleted first posts, whether their account was private at the deletion.
  package var wasPrivateAtDeletion: [PostID: Bool] = [:]
  package var takedowns: [PostID: Takedown] = [:]

  public init() {}

  /// Whether the thread of a first post stays private after an `unlock`.
  package func staysPrivate(_ top: PostID) -> Bool {
    wasPrivateAtDeletion[top] == true || takedowns[top].map { $0.holds && $0.wasPrivate } == true
  }

  /// The owners of all such threads.
  package var privateOwners: [UserID] {
    (Array(wasPrivateAtDeletion.keys) + takedowns.keys).filter(staysPrivate).map(\.author)
  }

  /// The highest known post above this one, or else itself.
  public func top(of post: PostID) -> PostID {
    var top = post
    // Clients choose their ids, so comments can form a circle.
    for _ in 0...parents.count {
      if let first = shortcuts[top] { return first }
      guard let parent = parents[top] else { break }
      top = parent
    }
    return top
  }

  /// The post that begins the thread of this one. Nil if a post on the way up is missing.
  public func firstPost(of post: PostID) -> PostID? {
    let top = top(of: post)
    return tops.contains(top) ? top : nil
  }
}
