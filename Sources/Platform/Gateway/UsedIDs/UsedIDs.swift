import EventLoop
import Feeds
import KafkaClient
import Primitives
import Sinks
import Social

/// Keeps an event out if another one has its id, because consumers would drop it as a retry. It asks the results only
/// about ids that its own memory may lack. It runs on the loop's thread.
final class UsedIDs {
  var recent = RecentIDs()
  /// Nil if the gateway reads the log.
  var rivals: RivalWatch?
  private let stored: SharedLookUp<Event, Set<EventDigest>>
  /// For each partition of `user-actions` that the gateway reads.
  private var held: [Int32: HeldAnswers<DeliveryReport>] = [:]

  init(_ loop: EventLoop, _ reader: SocialReader) {
    stored = SharedLookUp(loop, timeout: .milliseconds(1000)) { events in
      { try? reader.withUsedIDs(among: events) }
    }
  }

  func close() {
    stored.close()
    rivals?.close()
  }

  /// Refuses the events whose ids the results have for other events. Writes go on while the results cannot be read.
  func check(_ batch: Batch, then done: @escaping (Batch) -> Void) {
    var doubtful: [Event] = []
    for entry in batch.entries {
      guard case .success(let accepted) = entry.result, accepted.event.id != entry.newID else { continue }
      if isDoubtful(accepted.event, at: batch.timestamp) { doubtful.append(accepted.event) }
    }
    guard !doubtful.isEmpty else { return done(batch) }
    stored.ask(doubtful) { used in
      guard let used, !used.isEmpty else { return done(batch) }
      var batch = batch
      batch.refuse { used.contains($0) ? .idUsed : nil }
      done(batch)
    }
  }

  /// An id from the past may also be that of an imported post, which the memory never has.
  private func isDoubtful(_ event: Event, at now: Int64) -> Bool {
    guard event.claimsItsID else { return false }
    return recent.mayLack(event.id) || event.makesPost && event.id.milliseconds + 1000 < now
  }

  /// Reserves the ids of a request's events, and refuses those that are taken. Returns the uses by the events' places.
  func reserve(for batch: inout Batch) -> [Int: IDUse] {
    var uses = [Int: IDUse](minimumCapacity: batch.entries.count)
    for place in batch.entries.indices {
      guard case .success(let accepted) = batch.entries[place].result,
        var use = IDUse(accepted.event, partition: accepted.route.partition)
      else { continue }
      use.isMadeHere = accepted.event.id == batch.entries[place].newID
      if rivals != nil, !use.isMadeHere { use.doubtful = accepted.event }
      // An event that has the id of its own post needs no memory.
      if accepted.event.about != accepted.event.postID, recent.reserve(use) {
        uses[place] = use
      } else {
        batch.refuse(place, with: .idUsed)
      }
    }
    return uses
  }

  /// Keeps the report of a stored event until `release`. False if it is known already whether the event was the first.
  func hold(_ report: DeliveryReport, of use: IDUse?) -> Bool {
    if let rivals { return rivals.hold(report, of: use?.doubtful) }
    return held[report.partition]?.hold(report, at: report.offset, mayHaveRival: use?.isMadeHere == false) ?? false
  }

  /// Removes the reports that wait no longer.
  func release() -> [DeliveryReport] {
    var due: [DeliveryReport] = []
    var place = held.startIndex
    while place != held.endIndex {
      due += held.values[place].release()
      held.formIndex(after: &place)
    }
    return due
  }

  /// Call it every second.
  func tick() {
    for partition in Array(held.keys) { held[partition]?.tick() }
  }

  /// Learns from the log, and empties a record that has no effect, so that neither streams nor rules get it.
  func screen(_ event: LogTail.Event, _ partitions: PartitionNumbers) -> LogTail.Event {
    switch event {
    case .began(let number, let offset, _) where partitions.names[number].topic == .userActions:
      let partition = partitions.names[number].partition
      held[partition, default: HeldAnswers(readingFrom: offset)].restart(at: offset)
      recent.forget(partition: partition, from: offset)
      recent.beginReading(now: EventLoop.wallClockMilliseconds)
    case .read(let entry, let use) where partitions.names[entry.partition].topic == .userActions:
      held[partitions.names[entry.partition].partition]?.noteRead(upTo: entry.next)
      let hasEffect = use.map { recent.note($0, at: entry.next - 1) } ?? true
      if !hasEffect { return .read(StreamEntry(partition: entry.partition, next: entry.next)) }
    case .skipped(let number, _) where partitions.names[number].topic == .userActions:
      // The log may have lost any of these events, and their retries must count.
      recent.forget(partition: partitions.names[number].partition, from: 0)
    case .began, .found, .skipped, .read: break
    }
    return event
  }
}

extension Refusal {
  static let idUsed = Refusal(
    409, "id_used", "another event has this id, so this one has no effect; send it with a new id", field: "id")
}
