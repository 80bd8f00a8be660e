/// The newest records of all partitions, in the order in which they were read. Streams are sent from it. When it is
/// full, the oldest records are removed.
package struct EventRing {
  /// The memory of an entry without its lines.
  private static let entryBytes = MemoryLayout<StreamEntry>.stride
  private static let chunkCount = 256
  /// A timestamp that is further ahead of the gateway's clock says nothing about its record. Milliseconds.
  package static let clockTolerance: Int64 = 60_000

  private let capacity: Int
  /// One array would stop the loop for dozens of milliseconds whenever it grows or moves its entries.
  private var chunks: [[StreamEntry]] = []
  /// The numbers of the oldest entry and of the next one, counted from the start.
  private(set) var (first, end) = (0, 0)
  package private(set) var bytes = 0
  /// For each partition, the offset after the last record that was read. Nil before the first read.
  package private(set) var next: [Int64?]
  /// For each partition, the offset from which on the ring has all records.
  private var start: [Int64]
  /// No record that was read is newer than this, in Unix milliseconds.
  package private(set) var time: Int64 = 0
  /// The ring has all records that were read and are newer than this.
  package private(set) var wholeAfter: Int64 = 0
  /// For each partition, how far the results must be to have all records that the ring lacks. This is before `start` if
  /// only transactions' markers are in between.
  private(set) var needed: [Int64]
  let changes = RecentChanges()

  package init(partitions: Int, capacity: Int = 32 << 20) {
    self.capacity = capacity
    next = Array(repeating: nil, count: partitions)
    start = Array(repeating: 0, count: partitions)
    needed = start
  }

  private func place(of number: Int) -> (chunk: Int, index: Int) {
    (number / Self.chunkCount - first / Self.chunkCount, number % Self.chunkCount)
  }

  /// The decoded entry with this number, from `first` to `end`.
  subscript(number: Int) -> StreamEntry {
    mutating get {
      let (chunk, index) = place(of: number)
      if !chunks[chunk][index].isDecoded {
        bytes -= chunks[chunk][index].bytes
        chunks[chunk][index].decode()
        bytes += chunks[chunk][index].bytes
      }
      return chunks[chunk][index]
    }
  }

  /// The position after all entries. Nil until every partition has been read.
  package var position: StreamPosition? {
    let known = next.compactMap(\.self)
    return known.count == next.count ? StreamPosition(next: known) : nil
  }

  package mutating func began(_ partition: Int, at offset: Int64, unread: Int64? = nil, now: Int64 = 0) {
    time = max(time, now)
    wholeAfter = time
    needed[partition] = next[partition] == nil ? unread ?? offset : min(needed[partition], offset)
    if next[partition] == nil { start[partition] = offset }
    next[partition] = offset
  }

  /// A record that was in the log before the ring began.
  package mutating func found(_ partition: Int, at offset: Int64) { needed[partition] = max(needed[partition], offset + 1) }

  /// Whether results at this position and the ring have every record between them.
  package func continues(_ results: StreamPosition) -> Bool { zip(results.next, needed).allSatisfy { $0 >= $1 } }

  package mutating func append(_ entry: StreamEntry, now: Int64 = 0) {
    time = max(time, now, entry.arrival <= now + Self.clockTolerance ? entry.arrival : 0)
    next[entry.partition] = entry.next
    changes.add(entry)
    if end % Self.chunkCount == 0 {
      chunks.append([])
      chunks[chunks.count - 1].reserveCapacity(Self.chunkCount)
    }
    chunks[chunks.count - 1].append(entry)
    end += 1
    bytes += entry.bytes + Self.entryBytes
    while bytes > capacity, first < end - 1 { removeFirst() }
  }

  /// Removes the records before these offsets of their partitions, and all that were read earlier.
  package mutating func remove(below offsets: [Int64]) {
    let last = (first..<end).last { number in
      let (chunk, index) = place(of: number)
      return chunks[chunk][index].next <= offsets[chunks[chunk][index].partition]
    }
    guard let last else { return }
    while first <= last { removeFirst() }
  }

  private mutating func removeFirst() {
    let index = first % Self.chunkCount
    bytes -= chunks[0][index].bytes + Self.entryBytes
    start[chunks[0][index].partition] = chunks[0][index].next
    wholeAfter = max(wholeAfter, min(time, chunks[0][index].arrival))
    needed[chunks[0][index].partition] = chunks[0][index].next
    changes.remove(chunks[0][index])
    chunks[0][index] = StreamEntry(partition: 0, next: 0)
    first += 1
    if index == Self.chunkCount - 1 { chunks.removeFirst() }
  }

  /// The number of the first entry that a stream at this position has not seen. Nil if some of these entries were
  /// removed.
  func number(after position: StreamPosition) -> Int? {
    for (partition, offset) in position.next.enumerated() where offset < start[partition] { return nil }
    // Most streams begin at the present, and need not visit every entry.
    if zip(position.next, next).allSatisfy({ $0 >= $1 ?? 0 }) { return end }
    for number in first..<end where isNew(number, to: position) { return number }
    return end
  }

  /// Whether a record just before the position was written after a client had got this position.
  package func hasOtherRecords(before position: StreamPosition, givenAt given: Int64) -> Bool {
    chunks.joined().contains { $0.arrival > given && $0.arrival <= time && $0.next == position.next[$0.partition] }
  }

  /// Whether the entry is new for a stream at this position.
  func isNew(_ number: Int, to position: StreamPosition) -> Bool {
    let (chunk, index) = place(of: number)
    return chunks[chunk][index].next > position.next[chunks[chunk][index].partition]
  }
}
