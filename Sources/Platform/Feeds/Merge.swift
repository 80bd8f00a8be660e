import Database
import Primitives

/// Reads several sorted lists as one, the largest entry first. Each list is read only as far as it is needed.
struct Merge<Entry: Comparable> {
  /// Returns at least the next `count` entries of a list after this one, in any order. Fewer mean the list's end.
  typealias Read = (_ list: Int, _ after: Entry?, _ count: Int) throws(DatabaseError) -> [Entry]

  private struct Head: Comparable {
    var entry: Entry
    /// The list that must be read on after this entry.
    var list: Int?

    static func < (a: Head, b: Head) -> Bool { a.entry > b.entry }
  }

  private let read: Read
  private var heads = Heap<Head>()
  private var due: [(list: Int, after: Entry?)]
  private var count: Int
  private let maximumCount: Int

  /// `count`: how many entries to read at first. It doubles up to `maximumCount`.
  init(lists: Int = 1, count: Int, maximumCount: Int = 1000, _ read: @escaping Read) {
    self.maximumCount = maximumCount
    self.read = read
    self.count = count
    due = (0..<lists).map { ($0, nil) }
  }

  /// The next entries, at most `most`. It reads only if it has none. Empty at the end.
  mutating func next(_ most: Int) throws(DatabaseError) -> [Entry] {
    while let (list, last) = due.popLast() {
      if last != nil { count = min(2 * count, maximumCount) }
      let entries = try read(list, last, count).sorted(by: >).prefix(count)
      for (place, entry) in entries.enumerated() {
        heads.insert(Head(entry: entry, list: place == count - 1 ? list : nil))
      }
    }
    var entries: [Entry] = []
    while entries.count < most, due.isEmpty, let head = heads.popFirst() {
      entries.append(head.entry)
      if let list = head.list { due.append((list, head.entry)) }
    }
    return entries
  }
}
