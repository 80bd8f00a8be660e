import Social

/// What some comments stand below. Deleted comments keep their places.
public struct Threads: Sendable, Equatable {
  /// The most comments between a reply and the post at the top.
  public static let deepest = 32

  /// For comments, the posts or comments that they are about.
  public var parents: [PostID: PostID] = [:]
  /// Posts that are known to be about nothing.
  public var tops: Set<PostID> = []

  public init() {}

  /// The highest known post above this one, or else itself.
  public func top(of post: PostID) -> PostID {
    var top = post
    for _ in 0..<Self.deepest {
      guard let parent = parents[top] else { break }
      top = parent
    }
    return top
  }
}
