import Database
import Primitives
import Social

/// Reads several sorted lists as one, the largest entry first. Each list is read only as far as it is needed.
struct Merge<Entry: Comparable> {
  /// Returns the next entries of a list after this one, or its first ones, the largest first. Empty at its end.
  typealias Read = (_ list: Int, _ after: Entry?) throws(DatabaseError) -> [Entry]

  private struct Head: Comparable {
    var entry: Entry
    var list: Int
    var isLastRead: Bool

    static func < (a: Head, b: Head) -> Bool { a.entry > b.entry }
  }

  private let read: Read
  private var heads = Heap<Head>()

  init(lists: Int, _ read: @escaping Read) throws(DatabaseError) {
    self.read = read
    for list in 0..<lists { try refill(list, after: nil) }
  }

  mutating func next() throws(DatabaseError) -> Entry? {
    guard let head = heads.popFirst() else { return nil }
    if head.isLastRead { try refill(head.list, after: head.entry) }
    return head.entry
  }

  private mutating func refill(_ list: Int, after last: Entry?) throws(DatabaseError) {
    let entries = try read(list, last)
    for (place, entry) in entries.enumerated() {
      heads.insert(Head(entry: entry, list: list, isLastRead: place == entries.count - 1))
    }
  }
}

extension Merge<PostID> {
  /// Merges the rows of a query in all files. It selects a user and an id, below the id `?1` and at most `?2` of them,
  /// the newest first. `bind` sets its other parameters.
  static func rows(
    _ sql: String, in files: [ResultFile], before: EventID?, count: Int, bind: @escaping (Statement) -> Void
  ) throws(DatabaseError) -> Merge {
    try Merge(lists: files.count) { list, last throws(DatabaseError) in
      let rows = try files[list].statement(sql)
      rows.bind(1, last?.id ?? before ?? .afterAll)
      rows.bind(2, Int64(count))
      bind(rows)
      return try rows.all { row in row.eventID(1).map { PostID(author: row.user(0), id: $0) } }
    }
  }
}

extension EventID {
  static let afterAll = EventID(milliseconds: .max, random: (.max, .max))
}
