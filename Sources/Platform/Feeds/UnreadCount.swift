import Database
import Sinks
import Social

/// How many entries of an inbox are unread.
public struct UnreadCount: Sendable, Equatable {
  public static let maximum = 100

  public var count = 0
  /// Whether counting has stopped early.
  public var hasMore = false
}

extension FeedReader {
  /// Counts on the inbox's own first page, so the two cannot differ.
  public func unread(of user: UserID) throws(DatabaseError) -> UnreadCount {
    let (mark, _) = try results.view { view throws(DatabaseError) in try view.inboxState(of: user) }
    var unread = UnreadCount()
    // A short page is enough for most users. The long one has room for read entries whose ids are from fast clocks.
    for limit in [10, UnreadCount.maximum + 20] {
      let page = try notifications(of: user, limit: limit)
      let count = page.items.count(where: \.isUnread)
      let reachesMark = page.next.map { $0.milliseconds <= mark } ?? true
      unread.count = min(count, UnreadCount.maximum)
      unread.hasMore = count > UnreadCount.maximum || !reachesMark
      if reachesMark { break }
    }
    return unread
  }
}
