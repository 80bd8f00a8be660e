import Sinks
import Social

/// One stream: its position in the ring, and the unsent rest of an event.
final class Listener {
  var filter: StreamFilter
  private let partitions: PartitionNumbers
  /// The next offset of every partition.
  private(set) var position: StreamPosition
  var id = StreamID()
  /// The number of the next entry in the ring. Nil while missing records are read from the log.
  private(set) var number: Int?
  /// The rest of an event that did not fit, or records from the log.
  private var waiting: [UInt8] = []
  private var sent = 0
  /// The number of events that were sent.
  private(set) var events = 0
  private var recent: (new: Set<PostID>, old: Set<PostID>) = ([], [])

  /// Nil if ids are the positions themselves.
  var shortID: ((StreamPosition) -> StreamMarks.Naming)?
  /// Starts a review. Nil if there are no results to ask.
  var settle: ((Doubt) -> Void)?
  /// The lines that wait for the id of the present position.
  private var unnamed: [UInt8]?
  /// The entry that waits for its review.
  private var doubted: StreamEntry?
  /// The entries that came while the stream was stalled.
  private var backlog: ArraySlice<StreamEntry> = []

  init(_ filter: StreamFilter, _ partitions: PartitionNumbers, at position: StreamPosition) {
    self.filter = filter
    self.partitions = partitions
    self.position = position
  }

  var waitingBytes: Int { waiting.count - sent }
  /// Whether it waits for an id or a review. Then call `resume` later.
  var isStalled: Bool { unnamed != nil || doubted != nil }

  /// Continues in the ring. False if the ring lacks records that this stream needs.
  func enter(_ ring: EventRing) -> Bool {
    id.time = max(id.time, ring.time)
    number = ring.number(after: position)
    return number != nil
  }

  /// Skips entries that do not match this stream. Returns true if there is something to send, or if the ring has lost
  /// the next entry.
  func hasNews(_ ring: inout EventRing) -> Bool {
    id.time = max(id.time, ring.time)
    if waitingBytes > 0 { return true }
    guard var number else { return false }
    while number < ring.end, !isStalled {
      guard number >= ring.first else { return true }
      self.number = number + 1
      if take(ring[number]) { return true }
      number += 1
    }
    return false
  }

  /// Processes the next entry, from the ring or the log. Returns whether to send it.
  func take(_ entry: StreamEntry) -> Bool {
    guard !isStalled else {
      backlog.append(entry)
      return false
    }
    // The stream has already seen it, perhaps at another gateway, where the order of partitions was different.
    guard entry.next > position.next[entry.partition] else { return false }
    position.next[entry.partition] = entry.next
    guard filter.takes(entry), isFirst(entry) else { return false }
    guard let doubt = entry.doubt, doubt.review == nil, let settle, filter.needsReview(doubt) else { return send(entry) }
    doubted = entry
    settle(doubt)
    return false
  }

  private func send(_ entry: StreamEntry) -> Bool {
    if let review = entry.doubt?.review, !filter.takes(entry, after: review) { return false }
    events += 1
    return send(entry.lines)
  }

  /// A client's retry may store an event again.
  private func isFirst(_ entry: StreamEntry) -> Bool {
    guard let id = entry.id.map({ PostID(author: entry.user, id: $0) }) else { return true }
    if recent.new.count == 500 { recent = (new: [], old: recent.new) }
    return !recent.old.contains(id) && recent.new.insert(id).inserted
  }

  func resume() {
    if let lines = unnamed { _ = send(lines) }
    if let entry = doubted, entry.doubt?.review != nil {
      doubted = nil
      _ = send(entry)
    }
    while !isStalled, let entry = backlog.popFirst() { _ = take(entry) }
    if backlog.isEmpty { backlog = [] }
  }

  /// Puts the id of the present position before the lines. False if there is none yet.
  private func send(_ lines: [UInt8]) -> Bool {
    let naming = shortID?(position)
    unnamed = naming == .pending ? lines : nil
    guard !isStalled else { return false }
    if naming != .done(nil) {
      waiting.append(contentsOf: "id: ".utf8)
      if case .done(let mark?)? = naming { id.write(mark: mark, to: &waiting) } else { id.write(position, partitions, to: &waiting) }
      waiting.append(0x0a)
    }
    waiting.append(contentsOf: lines)
    return true
  }

  /// Tells the client that it has missed events, and nobody knows which.
  func sayGap() { _ = send(Array("event: gap\ndata: {}\n\n".utf8)) }

  /// Sends the position to a stream without events, so that the browser can continue from there. Browsers store an id
  /// even without data.
  func sayPosition() {
    if !isStalled { _ = send([0x0a]) }
  }

  /// Writes as much as fits. Returns false if the ring has lost the next entry.
  func write(from ring: inout EventRing, to space: UnsafeMutableRawBufferPointer, _ filled: inout Int) -> Bool {
    while filled < space.count {
      if waitingBytes == 0, !hasNews(&ring) { return true }
      if waitingBytes == 0 { return false }
      let count = min(waitingBytes, space.count - filled)
      UnsafeMutableRawBufferPointer(rebasing: space[filled...]).copyBytes(from: waiting[sent..<(sent + count)])
      filled += count
      sent += count
      if sent == waiting.count {
        waiting.removeAll(keepingCapacity: waiting.count < 4096)
        sent = 0
      }
    }
    return true
  }

  /// The log was truncated there, so new records will reuse old offsets.
  func moveBack(_ partition: Int, to offset: Int64) {
    position.next[partition] = min(position.next[partition], offset)
  }

  /// The ring has lost the next entry, so read it from the log.
  func leaveRing() { number = nil }
}
