import Sinks
import Social

/// One event's use of an id. Consumers apply only the first event with an id in each partition.
struct IDUse: Sendable {
  struct Key: Hashable {
    var id: EventID
    var partition: Int32
  }

  let key: Key
  let digest: EventDigest
  /// The post or comment that has this id if the event is the first.
  let link: RecentThreads.Link?
  /// Whether this gateway has just made the id, so that no earlier record can have it.
  var isMadeHere = false
  /// Nil unless a `RivalWatch` has to ask the results about it.
  var doubtful: Event?

  /// Nil for an event whose id nobody guards.
  init?(_ event: Event, partition: Int32) {
    guard event.claimsItsID else { return nil }
    key = Key(id: event.id, partition: partition)
    digest = EventDigest(of: event)
    link = RecentThreads.Link(event)
  }
}

/// The ids of the newest actions in the log, and of those that this gateway is writing. The results may lack them.
struct RecentIDs {
  private struct Stored {
    var digest: EventDigest
    var offset: Int64
  }

  private struct UnderWay {
    var digest: EventDigest
    var copies = 0
  }

  private let generationCount: Int
  private var newer: [IDUse.Key: Stored] = [:]
  private var older: [IDUse.Key: Stored] = [:]
  private var underWay: [IDUse.Key: UnderWay] = [:]
  /// No id in the log with a later time than this is missing. Unix milliseconds.
  private var completeAfter = Int64.max

  init(generationCount: Int = 45_000) { self.generationCount = generationCount }

  /// Whether only the results can tell if the id was used.
  func mayLack(_ id: EventID) -> Bool { id.milliseconds <= completeAfter }

  /// From now on, `note` gets every record of the log. The ids of earlier records can be ahead of the clock.
  mutating func beginReading(now: Int64) { completeAfter = now + RecordCheck.clockTolerance }

  /// The log has lost its records from this offset on.
  mutating func forget(partition: Int32, from offset: Int64) {
    newer = newer.filter { $0.key.partition != partition || $0.value.offset < offset }
    older = older.filter { $0.key.partition != partition || $0.value.offset < offset }
  }

  /// Reserves the id until `release`. False if another event has it.
  mutating func reserve(_ use: IDUse) -> Bool {
    if let known = stored(use.key)?.digest ?? underWay[use.key]?.digest, known != use.digest { return false }
    underWay[use.key, default: UnderWay(digest: use.digest)].copies += 1
    return true
  }

  mutating func release(_ use: IDUse) {
    underWay[use.key]?.copies -= 1
    if underWay[use.key]?.copies == 0 { underWay[use.key] = nil }
  }

  /// Notes a record of the log, in any order. False if another event has its id at a lower offset.
  mutating func note(_ use: IDUse, at offset: Int64) -> Bool {
    if let first = stored(use.key), first.offset <= offset { return first.digest == use.digest }
    if newer.count >= generationCount { dropOlder() }
    newer[use.key] = Stored(digest: use.digest, offset: offset)
    return true
  }

  private func stored(_ key: IDUse.Key) -> Stored? { newer[key] ?? older[key] }

  private mutating func dropOlder() {
    for key in older.keys { completeAfter = max(completeAfter, key.id.milliseconds) }
    swap(&older, &newer)
    newer.removeAll(keepingCapacity: true)
  }
}
