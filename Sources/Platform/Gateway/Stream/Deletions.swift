import Social

/// Deleted posts and accounts. Streams leave out older events about them.
struct Deletions: Sendable {
  /// Posts, comments and shares.
  var posts: Set<PostID> = []
  var users: Set<UserID> = []

  mutating func add(_ entry: StreamEntry) {
    if entry.type == .delete, let post = entry.post { posts.insert(post) }
    if entry.type == .accountDeleted { users.insert(entry.user) }
  }

  /// All events that this entry hides are older than it, so forget it when they are gone.
  mutating func remove(_ entry: StreamEntry) {
    if entry.type == .delete, let post = entry.post { posts.remove(post) }
    if entry.type == .accountDeleted { users.remove(entry.user) }
  }

  /// The entry, or one without an event if this was deleted. Clients still get the deletion itself.
  func visible(_ entry: StreamEntry) -> StreamEntry {
    var isHidden = entry.type != .accountDeleted && users.contains(entry.user)
    if entry.type != .delete, let post = entry.post, posts.contains(post) { isHidden = true }
    return isHidden ? StreamEntry(partition: entry.partition, next: entry.next) : entry
  }
}
