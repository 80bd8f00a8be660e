import Sinks
import Social

/// Finds the posts that a request's references stand for. An id that the results do not know may be a share that
/// another gateway has just written. A reaction that is stored with a share's id never reaches the post, so an id stays
/// open until the results can tell.
struct OriginalSearch {
  private(set) var open: Set<PostReference>
  /// A reference that is neither here nor open stands for no post.
  private(set) var originals: [PostReference: PostID] = [:]
  /// Posts of the request itself, for which it need not wait.
  private let own: Set<PostID>

  init(_ references: Set<PostReference>, own: Set<PostID>) { (open, self.own) = (references, own) }

  /// `posts` is nil if the look-up has failed. `isNoShare` judges an id that the results lack.
  mutating func learn(_ posts: [PostReference: PostID]?, isNoShare: (PostID) -> Bool) {
    for reference in open {
      if let original = posts?[reference] {
        originals[reference] = original
      } else if case .id(let id) = reference {
        guard own.contains(id) || posts != nil && isNoShare(id) else { continue }
        originals[reference] = id
      } else if posts == nil {
        continue
      }
      open.remove(reference)
    }
  }
}
