import EventLoop
import Feeds
import Primitives
import Sinks
import Social

/// Keeps an event out if another one has its id, because consumers would drop it as a retry. It asks the results only
/// about ids that are older than its own memory. It runs on the loop's thread.
final class UsedIDs {
  var recent = RecentIDs()
  private let stored: SharedLookUp<Event, Set<EventDigest>>

  init(_ loop: EventLoop, _ reader: SocialReader) {
    stored = SharedLookUp(loop, patience: .milliseconds(1000)) { events in
      { try? reader.withUsedIDs(among: events) }
    }
  }

  func close() { stored.close() }

  /// Refuses the events whose ids the results have for other events. Writes go on while the results cannot be read.
  func check(_ batch: Batch, then done: @escaping (Batch) -> Void) {
    var doubtful: [Event] = []
    for entry in batch.entries {
      guard case .success(let accepted) = entry.result, accepted.event.id != entry.newID else { continue }
      if accepted.event.claimsItsID, recent.mayLack(accepted.event.id) { doubtful.append(accepted.event) }
    }
    guard !doubtful.isEmpty else { return done(batch) }
    stored.ask(doubtful) { used in
      var batch = batch
      batch.refuse { used?.contains($0) == true ? .idUsed : nil }
      done(batch)
    }
  }

  /// Reserves the ids of a request's events, and refuses those that are taken. Returns the uses by the events' places.
  func reserve(for batch: inout Batch) -> [Int: IDUse] {
    var uses: [Int: IDUse] = [:]
    for place in batch.entries.indices {
      guard case .success(let accepted) = batch.entries[place].result,
        let use = IDUse(accepted.event, partition: accepted.route.partition)
      else { continue }
      // An event that has the id of its own post needs no memory.
      if accepted.event.about != accepted.event.postID, recent.reserve(use) {
        uses[place] = use
      } else {
        batch.refuse(place, with: .idUsed)
      }
    }
    return uses
  }

  /// Learns from the log, and empties a record that has no effect, so that neither streams nor rules get it.
  func screen(_ event: LogTail.Event, _ partitions: PartitionNumbers) -> LogTail.Event {
    switch event {
    case .began(let number, let offset, _) where partitions.names[number].topic == .userActions:
      recent.forget(partition: partitions.names[number].partition, from: offset)
      recent.beginReading(now: EventLoop.wallClockMilliseconds)
    case .read(let entry, let use?):
      let hasEffect = recent.note(use, at: entry.next - 1)
      if !hasEffect { return .read(StreamEntry(partition: entry.partition, next: entry.next)) }
    case .began, .found, .read: break
    }
    return event
  }
}

extension Refusal {
  static let idUsed = Refusal(
    409, "id_used", "another event has this id, so this one has no effect; send it with a new id", field: "id")
}
