import Database
import Sinks

/// A part of a list, the newest first.
public struct Page<Item: Sendable & Equatable, Position: Sendable & Equatable>: Sendable, Equatable {
  public var items: [Item] = []
  /// The value of `before` for the next page. Nil if there is none.
  public var next: Position?

  /// The most items of a page.
  static var maximumCount: Int { 200 }
  /// About the most entries to look at for one page. If they are all hidden, the page is short, and has a `next`.
  static var maximumTries: Int { 20_000 }

  /// Fills a page. `items` gets some entries of the list at a time, and returns their items, or nil for hidden ones.
  static func filled<Entry>(
    to limit: Int, from list: Merge<Entry>, position: (Entry) -> Position,
    _ items: ([Entry]) throws(DatabaseError) -> [Item?]
  ) throws(DatabaseError) -> Page where Position: PagePosition {
    let limit = min(max(1, limit), maximumCount)
    var (list, page, tries) = (list, Page(), 0)
    var halfway: Position?
    var end: Position?
    while tries < maximumTries {
      // Some will be hidden, and looking at too many costs less than asking again.
      let entries = try list.next(max((limit - page.items.count) * 9 / 8 + 5, (tries - page.items.count) / 2))
      if entries.isEmpty { return Page(items: page.items) }
      tries += entries.count
      end = entries.last.map(position)
      if halfway == nil, tries >= maximumTries / 2 { halfway = end }
      for case (let entry, let item?) in zip(entries, try items(entries)) {
        if page.items.count == limit { return page }
        page.items.append(item)
        page.next = position(entry)
      }
    }
    if page.items.count < limit, let halfway, let cursor = end?.roundedUp(atMost: halfway) {
      page.next = min(cursor, page.next ?? cursor)
    }
    return page
  }
}
