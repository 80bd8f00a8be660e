import Database
import Social

/// A post or comment with its counts, for pages.
public struct ShownPost: Sendable, Equatable {
  public var post: PostID
  public var text: String
  /// The post that it comments on.
  public var about: PostID?
  public var likes: Int64 = 0
  public var comments: Int64 = 0
  /// The number of people who shared it.
  public var shares: Int64 = 0
  /// The user whose share brought it here.
  public var sharedBy: UserID?
  /// The time of the last edit in Unix milliseconds.
  public var edited: Int64?
  /// JSON, as it came.
  public var attachments: String?
  /// Its id in the app from which it was imported.
  public var appID: String?
  /// Whether the viewer likes it and has shared it. Nil without a viewer.
  public var marks: Marks?
  var isShare = false

  public struct Marks: Sendable, Equatable {
    public var isLiked: Bool
    public var isShared: Bool
  }
}

/// A part of a list, the newest first.
public struct Page<Item: Sendable & Equatable, Position: Sendable & Equatable>: Sendable, Equatable {
  public var items: [Item] = []
  /// The value of `before` for the next page. Nil if there is none.
  public var next: Position?

  /// The most items of a page.
  static var maximumCount: Int { 200 }
  /// The most entries to look at for one page. If they are all hidden, the page is short, and has a `next`.
  static var maximumTries: Int { 20_000 }

  /// Fills a page. `following` returns the next position of the list with its item, which is nil if it is hidden.
  static func filled(
    to limit: Int, _ following: () throws(DatabaseError) -> (Position, Item?)?
  ) throws(DatabaseError) -> Page {
    var page = Page()
    for _ in 0..<maximumTries {
      guard let (position, item) = try following() else { return Page(items: page.items) }
      if let item {
        if page.items.count == min(max(1, limit), maximumCount) { break }
        page.items.append(item)
      }
      page.next = position
    }
    return page
  }
}
