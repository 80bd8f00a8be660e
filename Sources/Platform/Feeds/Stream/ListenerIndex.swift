/// An inverted index from `Interest` to streams, so that an event costs nothing for the streams that it does not concern.
///
/// A stream that has reached the end of the ring is *parked*: it stops reading the ring, and the index hands it the
/// entries that match its keys. It becomes *active* again when an entry stalls it, or when its client falls behind.
package final class ListenerIndex {
  /// A parked stream buffers about this much. Later events wait in the ring.
  private static let bufferBytes = 4096

  /// The streams that read the ring themselves. All that wait for a review are among them.
  package private(set) var active: Set<Listener> = []
  private var parked: Set<Listener> = []
  /// The parked streams whose heartbeat may wait for a mark.
  private var awaitingMark: Set<Listener> = []
  private var listeners: [Interest: Set<Listener>] = [:]
  /// Where all parked streams are: the number of the next entry, and the next offset of each partition.
  private var number = 0
  private var offsets: [Int64] = []

  package init() {}

  package func add(_ listener: Listener) { active.insert(listener) }

  package func remove(_ listener: Listener) {
    active.remove(listener)
    parked.remove(listener)
    awaitingMark.remove(listener)
    for key in listener.interests {
      listeners[key]?.remove(listener)
      if listeners[key]?.isEmpty == true { listeners[key] = nil }
    }
  }

  /// Does nothing unless the stream is active, and has sent all that the ring has for it.
  package func parkIfIdle(_ listener: Listener, _ ring: EventRing) {
    guard listener.number == ring.end, !listener.isStalled, listener.waitingBytes == 0, listener.filter.isSelective,
      parked.isEmpty || number == ring.end, active.remove(listener) != nil
    else { return }
    if parked.isEmpty {
      number = ring.end
      offsets = ring.next.map { $0 ?? 0 }
    }
    if listener.interests.isEmpty { listener.addInterests(listener.filter.interests) }
    indexNewInterests(of: listener)
    listener.isParked = true
    parked.insert(listener)
  }

  /// Call it before you use or change the position of a stream.
  package func activate(_ listener: Listener, _ ring: EventRing) {
    guard parked.remove(listener) != nil else { return }
    listener.skip(to: number, offsets, time: ring.time)
    listener.isParked = false
    active.insert(listener)
  }

  /// A parked stream stays parked. All streams get their heartbeats at once, and would each read the ring meanwhile.
  package func sendHeartbeat(to listener: Listener, _ ring: EventRing) {
    if listener.isParked { listener.skip(to: number, offsets, time: ring.time) }
    listener.sayPosition()
    if listener.isParked, listener.isStalled { awaitingMark.insert(listener) }
  }

  /// The streams that wait for `resume`.
  package func stalledListeners() -> Set<Listener> {
    awaitingMark = awaitingMark.filter(\.isStalled)
    return awaitingMark.union(active.filter(\.isStalled))
  }

  package func activateAll(_ ring: EventRing) {
    for listener in parked { activate(listener, ring) }
  }

  /// Hands the ring's new entries to the parked streams, and returns those that have examined any.
  package func dispatch(_ ring: inout EventRing) -> Set<Listener> {
    if number < ring.first { activateAll(ring) }
    var visited: Set<Listener> = []
    var matches: [Listener] = []
    while number < ring.end, !parked.isEmpty {
      let entry = ring[number]
      matches.removeAll(keepingCapacity: true)
      entry.eachInterest { key in
        if let some = listeners[key] { matches.append(contentsOf: some) }
      }
      matches.removeAll { !$0.isParked }
      number += 1
      // A stream that matches two keys ignores the entry the second time.
      for listener in matches where listener.number != number {
        listener.skip(to: number, offsets, time: ring.time)
        _ = listener.take(entry)
        indexNewInterests(of: listener)
        visited.insert(listener)
        if listener.isStalled || listener.waitingBytes >= Self.bufferBytes { activate(listener, ring) }
      }
      offsets[entry.partition] = entry.next
    }
    return visited
  }

  private func indexNewInterests(of listener: Listener) {
    while let key = listener.unindexedInterests.popLast() { listeners[key, default: []].insert(listener) }
  }
}

extension Listener: Hashable {
  package static func == (a: Listener, b: Listener) -> Bool { a === b }

  package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
