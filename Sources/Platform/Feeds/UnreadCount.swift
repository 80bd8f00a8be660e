import Database
import Sinks
import Social

/// How many entries of an inbox are unread.
public struct UnreadCount: Sendable, Equatable {
  public static let maximum = 100
  fileprivate static let maximumPages = 26

  public var count = 0
  /// Whether counting has stopped early.
  public var hasMore = false
}

extension FeedReader {
  /// Counts with the inbox's own pages and rules, so the two cannot differ.
  public func unread(of user: UserID) throws(DatabaseError) -> UnreadCount {
    let unread = try readInbox(of: user) { inbox throws(DatabaseError) -> UnreadCount in
      var unread = UnreadCount()
      var position: EventID? = .afterAll
      var pages = 0
      var mentioning: Set<PostID?> = []
      func add(_ notices: [Notice]) {
        unread.count += notices.count { $0.isUnread && ($0.kind != .mention || mentioning.insert($0.post).inserted) }
      }
      while let before = position, unread.count <= UnreadCount.maximum, pages < UnreadCount.maximumPages {
        // A short page is enough for most users.
        let limit = pages == 0 ? 10 : Page<Notice, EventID>.maximumCount
        let page = try inbox.page(limit: limit, before: before)
        add(page.items)
        position = page.next.flatMap(inbox.mark.nextUnreadPosition)
        pages += 1
        // A short page with a successor has used up its budget on hidden entries.
        if page.items.count < limit { break }
      }
      unread.hasMore = position != nil || inbox.mark.lacksLateEvents
      if unread.count <= UnreadCount.maximum {
        let (late, isComplete) = try inbox.lateMentions(count: SkipBudget.random())
        let step = Page<Notice, EventID>.maximumCount
        for start in stride(from: 0, to: late.count, by: step) where unread.count <= UnreadCount.maximum {
          let notices = try inbox.visible(Array(late[start...].prefix(step)), keys: Array(inbox.mentionKeys.keys))
          add(notices.compactMap { $0 })
        }
        if !isComplete { unread.hasMore = true }
      }
      if unread.count > UnreadCount.maximum { unread.hasMore = true }
      unread.count = min(unread.count, UnreadCount.maximum)
      return unread
    }
    return unread ?? UnreadCount()
  }
}
