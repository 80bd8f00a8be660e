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
  /// Counts on the inbox's own pages, so the two cannot differ.
  public func unread(of user: UserID) throws(DatabaseError) -> UnreadCount {
    let unread = try readInbox(of: user) { inbox throws(DatabaseError) -> UnreadCount in
      var unread = UnreadCount()
      // A short page is enough for most users. The long one has room for the read entries above late ones.
      for limit in [10, Page<Notice, EventID>.maximumCount] {
        let page = try inbox.page(limit: limit, before: .afterAll)
        let count = page.items.count(where: \.isUnread)
        unread.count = min(count, UnreadCount.maximum)
        unread.hasMore = count > UnreadCount.maximum
        guard let next = page.next else { break }
        if next.milliseconds > inbox.mark.time {
          unread.hasMore = true
        } else if inbox.mark.late.keys.allSatisfy({ $0 >= next }) {
          break
        }
      }
      return unread
    }
    return unread ?? UnreadCount()
  }
}
