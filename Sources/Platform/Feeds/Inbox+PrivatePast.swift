import Database
import Sinks
import Social
import Visibility

/// Keeps an inbox from naming replies that have stayed private after an `unlock`, and are not for its user.
extension Inbox {
  /// The groups of replies in the threads of other users who were once private.
  func withPrivatePast(_ groups: [Group]) throws(DatabaseError) -> [Group] {
    let answered = groups.filter { $0.kind == .comment }.compactMap(\.post)
    let tops = feed.view.rememberedFirstPosts(of: answered)
    let foreign = zip(answered, tops).filter { $0.1?.author != user }.map { $0.0 }
    let threads = try feed.view.threads(above: foreign)
    let owners = Set(foreign.map { threads.top(of: $0).author }).subtracting([user])
    let pasts = try feed.view.lockHistories(of: Array(owners)).privatePasts
    let affected = Set(foreign.filter { pasts[threads.top(of: $0).author] != nil })
    return groups.filter { $0.kind == .comment && $0.post.map(affected.contains) == true }
  }

  /// Adds those of the newest replies of these groups that the user may not read.
  func barPrivateReplies(in groups: [Group], count: Int, _ barred: inout BarredReactions) throws(DatabaseError) {
    if groups.isEmpty { return }
    let ids = try rows.newest(in: groups, count: count).joined().map { PostID(author: $0.reaction.user, id: $0.id) }
    let replies: [PostFacts] = try Array(feed.view.stored(ids).values)
    for (reply, shown) in zip(replies, try feed.show(replies)) where shown == nil {
      if let post = reply.about { barred.ids[.post(post), default: []].insert(reply.post) }
    }
  }
}
