import Database
import Sinks

/// A part of a list, the newest first.
public struct Page<Item: Sendable & Equatable, Position: Sendable & Equatable>: Sendable, Equatable {
  public var items: [Item] = []
  /// The value of `before` for the next page. Nil if there is none.
  public var next: Position?

  /// The most items of a page.
  static var maximumCount: Int { 200 }

  /// Fills a page, up to its limit or its `PageBudget`. `items` gets some entries of the list at a time, and returns
  /// their items, or nil for hidden ones.
  ///
  /// - Parameter maximumSkipped: after so many hidden entries the page is short, and has a `next`.
  static func filled<Entry>(
    to limit: Int, from list: Merge<Entry>, position: (Entry) -> Position,
    maximumSkipped: Int = SkipBudget.fixed, _ items: ([Entry]) throws(DatabaseError) -> [Item?]
  ) throws(DatabaseError) -> Page where Position: PagePosition, Item: PageItem {
    let limit = min(max(1, limit), maximumCount)
    var (list, page, tries, skipped) = (list, Page(), 0, 0)
    var halfway: Position?
    var budget = PageBudget()
    while true {
      // Some will be hidden, and looking at too many costs less than asking again.
      let entries = try list.next(max((limit - page.items.count) * 9 / 8 + 5, (tries - page.items.count) / 2))
      if entries.isEmpty { return Page(items: page.items) }
      tries += entries.count
      for (entry, item) in zip(entries, try items(entries)) {
        if let item {
          if page.items.count == limit || budget.isSpent { return page }
          budget.charge(item)
          page.items.append(item)
          page.next = position(entry)
        } else {
          skipped += 1
          if skipped == maximumSkipped / 2 { halfway = position(entry) }
          guard skipped == maximumSkipped, let halfway else { continue }
          let cursor = position(entry).roundedUp(atMost: halfway)
          if page.items.count < limit { page.next = min(cursor, page.next ?? cursor) }
          return page
        }
      }
    }
  }
}
