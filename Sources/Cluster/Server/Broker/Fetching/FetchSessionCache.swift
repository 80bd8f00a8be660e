import Primitives

/// The fetch sessions that a broker keeps, up to a limit. Each has its own id (KIP-227).
///
/// A full cache evicts sessions as Kafka does. A session that was not used for two minutes makes room for any other.
/// Otherwise the least valuable session is evicted, if the new one is worth more. Followers' sessions (privileged) are
/// worth more than consumers', and many partitions more than few. In its first two minutes, a consumer's session can be
/// evicted only for a follower, and a follower's session not at all.
///
/// A second limit, which Kafka does not have, counts the partitions of all sessions, because a session uses some
/// hundred bytes for each. The same rules apply, but a consumer's session never evicts one that is in use.
///
/// To find a session to evict, all of them are compared. Only a full cache has to do that.
package struct FetchSessionCache<Session: AnyObject> {
  private struct Entry {
    var session: Session
    var isPrivileged: Bool
    var size: Int
    var created: Instant
    var lastUsed: Instant
  }

  /// Kafka's MIN_INCREMENTAL_FETCH_SESSION_EVICTION_MS.
  private static var protection: TimeSpan { .milliseconds(120_000) }

  private let slots: Int
  private let partitionLimit: Int
  private var random: RandomSource
  private var entries: [Int32: Entry] = [:]
  /// How many sessions were evicted since the start.
  package private(set) var evictions = 0

  package init(slots: Int, partitionLimit: Int = .max, random: RandomSource) {
    self.slots = slots
    self.partitionLimit = partitionLimit
    self.random = random
  }

  package var count: Int { entries.count }
  package var sessions: [Session] { entries.values.map(\.session) }
  package private(set) var partitionCount = 0
  package var isOverfull: Bool { partitionCount > partitionLimit }

  package subscript(id: Int32) -> Session? { entries[id]?.session }

  /// Adds a session of `size` partitions, if there is room or some can be made.
  ///
  /// - Returns: the session's new id, which is positive, and the evicted sessions. Nil if there is no room.
  package mutating func insert(
    _ session: Session, isPrivileged: Bool, size: Int, at now: Instant
  ) -> (id: Int32, evicted: [Session])? {
    var victims: [Int32] = []
    if entries.count >= slots {
      guard let victim = victim(isPrivileged: isPrivileged, size: size, at: now) else { return nil }
      victims.append(victim)
    }
    var room = partitionLimit - partitionCount + victims.reduce(0) { $0 + (entries[$1]?.size ?? 0) }
    if room < size {
      for (id, entry) in largestVictims(isPrivileged: isPrivileged, at: now) where room < size && id != victims.first {
        victims.append(id)
        room += entry.size
      }
    }
    guard room >= size else { return nil }
    let evicted = victims.compactMap { remove($0) }
    evictions += evicted.count
    partitionCount += size
    var id: Int32
    repeat { id = Int32.random(in: 1...Int32.max, using: &random) } while entries[id] != nil
    entries[id] = Entry(session: session, isPrivileged: isPrivileged, size: size, created: now, lastUsed: now)
    return (id, evicted)
  }

  /// The session was used, and now has `size` partitions.
  package mutating func touch(_ id: Int32, size: Int, at now: Instant) {
    guard var entry = entries[id] else { return }
    partitionCount += size - entry.size
    (entry.lastUsed, entry.size) = (now, size)
    entries[id] = entry
  }

  package mutating func remove(_ id: Int32) -> Session? {
    guard let entry = entries.removeValue(forKey: id) else { return nil }
    partitionCount -= entry.size
    return entry.session
  }

  /// The sessions that can be evicted to make room for partitions, largest first: those that were not used for two
  /// minutes and, for a follower, those of consumers.
  private func largestVictims(isPrivileged: Bool, at now: Instant) -> [(key: Int32, value: Entry)] {
    entries.filter { _, entry in
      now - entry.lastUsed > Self.protection || (isPrivileged && !entry.isPrivileged)
    }.sorted { ($0.value.size, $0.key) > ($1.value.size, $1.key) }
  }

  private func victim(isPrivileged: Bool, size: Int, at now: Instant) -> Int32? {
    func isOlder(_ a: (key: Int32, value: Entry), _ b: (key: Int32, value: Entry)) -> Bool {
      (a.value.lastUsed, a.key) < (b.value.lastUsed, b.key)
    }
    guard let oldest = entries.min(by: isOlder) else { return nil }
    if now - oldest.value.lastUsed > Self.protection { return oldest.key }
    let evictable = entries.filter { _, entry in
      // Kafka compares the session's age at its last use, not its age now.
      entry.lastUsed - entry.created > Self.protection || (isPrivileged && !entry.isPrivileged)
    }
    func worth(_ entry: Entry, _ id: Int32) -> (Int, Int, Int32) { (entry.isPrivileged ? 1 : 0, entry.size, id) }
    guard let least = evictable.min(by: { worth($0.value, $0.key) < worth($1.value, $1.key) }),
      (isPrivileged ? 1 : 0, size, 0) >= worth(least.value, least.key)
    else { return nil }
    return least.key
  }
}
