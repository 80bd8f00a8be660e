import Database
import Sinks
import Social
import Visibility

extension FeedReader {
  /// The posts and comments that a user has saved and may still see, the last saved first.
  public func saved(by user: UserID, limit: Int, before: EventID? = nil) throws(DatabaseError) -> TimelinePage {
    try read(as: user) { feed throws(DatabaseError) in
      let list = Merge<Bookmark>(count: limit + 5) { _, last, count throws(DatabaseError) in
        try feed.view.bookmarks(of: user, before: last?.id ?? before ?? .afterAll, count: count)
      }
      let page = try TimelinePage.filled(to: limit, from: list, position: \.id) { bookmarks throws(DatabaseError) in
        // Gateways put its post in the place of a share. So no `unsave` could remove the bookmark of a share.
        let posts = try feed.view.stored(bookmarks.map(\.post)).filter { !$0.value.isShare }
        return try feed.show(bookmarks.map { posts[$0.post] })
      }
      return try feed.counted(page)
    }
  }
}
