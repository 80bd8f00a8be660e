import Sinks
import Social
import Visibility

/// One stream: its position in the ring, and the unsent rest of an event.
package final class Listener {
  package enum Naming: Equatable {
    /// Nil if the position cannot get an id.
    case done(String?)
    /// The position needs a new mark.
    case pending
  }

  package var filter: StreamFilter
  private let partitions: PartitionNumbers
  /// The next offset of every partition.
  package private(set) var position: StreamPosition
  /// See `StreamID.time`.
  package var time: Int64 = 0
  /// While the viewer's blocks are not known, the stream waits.
  package var isInformed = true
  /// The number of the next entry in the ring. Nil while missing records are read from the log.
  package private(set) var number: Int?
  /// The rest of an event that did not fit, or records from the log.
  private var waiting: [UInt8] = []
  private var sent = 0
  /// The number of events that were sent.
  package private(set) var events = 0
  private var recent: (new: Set<PostID>, old: Set<PostID>) = ([], [])

  /// Nil if ids are the positions themselves.
  package var shortID: ((StreamPosition) -> Naming)?
  /// Nil if there are no results to ask.
  package var reviews: Reviews?
  /// Called when the stream begins to wait for a review. See `doubts`.
  package var onDoubt: (() -> Void)?
  private var changes: RecentChanges?
  /// The lines that wait for the id of the present position.
  private var unnamed: [UInt8]?
  /// The entry that waits for its review.
  private var doubted: StreamEntry?
  /// The entries that came while the stream was stalled.
  private var backlog: ArraySlice<StreamEntry> = []

  /// Whether the `ListenerIndex` reads the ring for it. Its `position` and `number` are out of date meanwhile.
  var isParked = false
  /// Empty until it is parked for the first time.
  private(set) var interests: Set<Interest> = []
  var unindexedInterests: [Interest] = []

  package init(_ filter: StreamFilter, _ partitions: PartitionNumbers, at position: StreamPosition, after id: StreamID? = nil) {
    self.filter = filter
    self.partitions = partitions
    self.position = position
    guard let id else { return }
    time = id.time
    self.filter.subscriber.resume(authorBits: id.authors, time: id.time)
  }

  package var waitingBytes: Int { waiting.count - sent }
  /// Whether it waits for an id, a review or its viewer. Then call `resume` later.
  package var isStalled: Bool { unnamed != nil || doubted != nil || !isInformed }

  /// Continues in the ring. False if the ring lacks records that this stream needs.
  package func enter(_ ring: EventRing) -> Bool {
    time = max(time, ring.time)
    changes = ring.changes
    number = ring.number(after: position)
    return number != nil
  }

  /// Skips entries that do not match this stream. Returns true if there is something to send, or if the ring has lost
  /// the next entry.
  package func hasNews(_ ring: inout EventRing) -> Bool {
    time = max(time, ring.time)
    if waitingBytes > 0 { return true }
    guard !isParked, var number else { return false }
    while number < ring.end, !isStalled {
      guard number >= ring.first else { return true }
      self.number = number + 1
      if take(ring[number]) { return true }
      number += 1
    }
    return false
  }

  /// Processes the next entry, from the ring or the log. Returns whether to send it.
  package func take(_ entry: StreamEntry) -> Bool {
    guard !isStalled else {
      backlog.append(entry)
      return false
    }
    // The stream has already seen it, perhaps at another gateway, where the order of partitions was different.
    guard entry.next > position.next[entry.partition] else { return false }
    position.next[entry.partition] = entry.next
    guard changes?.haveDeleted(entry) != true else { return false }
    let isWanted = filter.takes(entry)
    if !interests.isEmpty, let event = entry.event { addInterests(filter.interests(addedBy: event)) }
    return isWanted && isFirst(entry) && send(entry)
  }

  func addInterests(_ keys: [Interest]) {
    for key in keys where interests.insert(key).inserted { unindexedInterests.append(key) }
  }

  /// Passes over entries that match none of its interests.
  func skip(to number: Int, _ offsets: [Int64], time: Int64) {
    self.number = number
    self.time = max(self.time, time)
    for partition in offsets.indices { position.next[partition] = max(position.next[partition], offsets[partition]) }
  }

  private func send(_ entry: StreamEntry) -> Bool {
    guard let event = entry.event else { return send(event: entry.lines) }
    var facts = EventFacts()
    facts.isComplete = true
    // An event that a lock can concern needs a review.
    facts.relations.hasNoLocks = true
    let isMentioned = filter.isMentioned(in: entry)
    var informed: Subscriber?
    if let reviews, let request = filter.reviewRequest(for: entry, reviews) {
      guard let known = reviews[request] else {
        doubted = request
        onDoubt?()
        return false
      }
      if request.blockCheck?.isOnlyReason != true {
        facts = known
        facts.relations.hasNoLocks = !reviews.mayHaveRestrictions()
      }
      if let check = request.blockCheck {
        informed = subscriber(with: known.possibleBlocks(of: event, for: check.viewer), stored: known.relations)
        if informed?.wants(event, at: entry.stamp, isMentioned: isMentioned) == false { return false }
        facts.isComplete = known.isComplete
      }
    }
    if filter.subscriber.viewer.user != nil { changes?.update(&facts, for: event) }
    let verdict = (informed.take() ?? filter.subscriber).verdict(
      on: event, at: entry.stamp, isMentioned: isMentioned, given: facts)
    switch verdict {
    case .hide: return false
    case .unknown: return sayGap()
    case .show:
      filter.subscriber.noteDelivery(of: event, now: time)
      if !interests.isEmpty, filter.subscriber.authorBits != 0 { addInterests([.revisions]) }
      return send(event: filter.subscriber.getsRawRecord(of: event) ? entry.lines : entry.lines(after: facts.revision))
    }
  }

  /// A copy that knows these blocks. The stream does not keep them, so its memory does not grow with them.
  private func subscriber(with blocks: Set<Bond>, stored: Relations) -> Subscriber {
    var relations = stored
    changes?.update(blocks, in: &relations)
    var subscriber = filter.subscriber
    subscriber.viewer.learn(blocks: blocks, from: relations)
    return subscriber
  }

  private func send(event lines: [UInt8]) -> Bool {
    events += 1
    return send(lines)
  }

  /// The entry that waits for its review, and those of the next ones that will need one.
  package func doubts(_ ring: inout EventRing) -> [StreamEntry] {
    guard let doubted else { return [] }
    var next = Array(backlog.prefix(200))
    if let number, number >= ring.first { for later in number..<min(ring.end, number + 200) { next.append(ring[later]) } }
    var trial = filter
    let requests = next.compactMap { filter.reviewRequest(for: $0, reviews) }
    return [doubted] + requests.filter { reviews?[$0] == nil && trial.takes($0) }
  }

  /// A client's retry may store an event again.
  private func isFirst(_ entry: StreamEntry) -> Bool {
    guard let id = entry.event?.postID else { return true }
    if recent.new.count == 500 { recent = (new: [], old: recent.new) }
    return !recent.old.contains(id) && recent.new.insert(id).inserted
  }

  package func resume() {
    if let lines = unnamed { _ = send(lines) }
    if let entry = doubted, reviews?[entry] != nil {
      doubted = nil
      if changes?.haveDeleted(entry) != true { _ = send(entry) }
    }
    while !isStalled, let entry = backlog.popFirst() { _ = take(entry) }
    if backlog.isEmpty { backlog = [] }
  }

  /// Puts the id of the present position before the lines. False if there is none yet.
  private func send(_ lines: [UInt8]) -> Bool {
    let naming = shortID?(position)
    unnamed = naming == .pending ? lines : nil
    guard unnamed == nil else { return false }
    if naming != .done(nil) {
      let id = StreamID(time: time, authors: filter.subscriber.authorBits)
      waiting.append(contentsOf: "id: ".utf8)
      if case .done(let mark?)? = naming { id.write(mark: mark, to: &waiting) } else { id.write(position, partitions, to: &waiting) }
      waiting.append(0x0a)
    }
    waiting.append(contentsOf: lines)
    return true
  }

  /// Tells the client that it has missed events, and nobody knows which.
  @discardableResult
  package func sayGap() -> Bool { send(Array("event: gap\ndata: {}\n\n".utf8)) }

  /// Sends the position to a stream without events, so that the browser can continue from there. Browsers store an id
  /// even without data.
  package func sayPosition() {
    if unnamed == nil, doubted == nil { _ = send([0x0a]) }
  }

  /// Writes as much as fits. Returns false if the ring has lost the next entry.
  package func write(from ring: inout EventRing, to space: UnsafeMutableRawBufferPointer, _ filled: inout Int) -> Bool {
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
  package func moveBack(_ partition: Int, to offset: Int64) {
    position.next[partition] = min(position.next[partition], offset)
  }

  /// The ring has lost the next entry, so read it from the log.
  package func leaveRing() { number = nil }
}
