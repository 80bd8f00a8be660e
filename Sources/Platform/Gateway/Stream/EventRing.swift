/// The newest records of all partitions, in the order in which they were read. Streams are sent from it. When it is
/// full, the oldest records are removed.
struct EventRing {
  /// The memory of an entry without its lines.
  private static let entryBytes = 160

  private let capacity: Int
  private var entries: [StreamEntry] = []
  /// Entries before this index were removed.
  private var head = 0
  /// The number of the entry at `head`, counted from the start.
  private(set) var first = 0
  private(set) var bytes = 0
  /// For each partition, the offset after the last record that was read. Nil before the first read.
  private(set) var next: [Int64?]
  /// For each partition, the offset from which on the ring has all records.
  private var start: [Int64]
  /// What the entries delete.
  private(set) var deletions = Deletions()

  init(partitions: Int, capacity: Int = 32 << 20) {
    self.capacity = capacity
    next = Array(repeating: nil, count: partitions)
    start = Array(repeating: 0, count: partitions)
  }

  /// The number of the next entry.
  var end: Int { first + entries.count - head }

  /// The decoded entry with this number, from `first` to `end`. If its event was deleted since, the entry has no event.
  subscript(number: Int) -> StreamEntry {
    mutating get {
      let place = head + number - first
      if !entries[place].isDecoded {
        bytes -= entries[place].bytes
        entries[place].decode()
        bytes += entries[place].bytes
      }
      return deletions.visible(entries[place])
    }
  }

  /// The position after all entries. Nil until every partition has been read.
  var position: StreamPosition? {
    let known = next.compactMap(\.self)
    return known.count == next.count ? StreamPosition(next: known) : nil
  }

  mutating func began(_ partition: Int, at offset: Int64) {
    if next[partition] == nil { start[partition] = offset }
    next[partition] = offset
  }

  mutating func append(_ entry: StreamEntry) {
    next[entry.partition] = entry.next
    deletions.add(entry)
    entries.append(entry)
    bytes += entry.bytes + Self.entryBytes
    while bytes > capacity, head < entries.count - 1 { removeFirst() }
    if head > 1024, head > entries.count / 2 {
      entries.removeFirst(head)
      head = 0
    }
  }

  private mutating func removeFirst() {
    bytes -= entries[head].bytes + Self.entryBytes
    start[entries[head].partition] = entries[head].next
    deletions.remove(entries[head])
    entries[head] = StreamEntry(partition: entries[head].partition, next: entries[head].next)
    head += 1
    first += 1
  }

  /// The number of the first entry that a stream at this position has not seen. Nil if some of these entries were
  /// removed.
  func number(after position: StreamPosition) -> Int? {
    for (partition, offset) in position.next.enumerated() where offset < start[partition] { return nil }
    for number in first..<end where isNew(number, to: position) { return number }
    return end
  }

  /// Whether the entry is new for a stream at this position.
  func isNew(_ number: Int, to position: StreamPosition) -> Bool {
    let place = head + number - first
    return entries[place].next > position.next[entries[place].partition]
  }
}
