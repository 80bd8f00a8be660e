import Sinks
import Social
import Visibility

/// The blocks, deletions and the like that this gateway has written and the timeline's results lack. Once the results
/// have one, only they count, because another gateway may have undone it.
struct UnappliedEvents {
  private var events: [(event: Event, arrival: Int64, place: LogPlace)] = []
  private var writeGuard = WriteGuard()
  private var gone: Set<UserID> = []

  private static let mostEvents = 20_000

  var partitions: Set<PartitionName> { Set(events.lazy.map(\.place.partition)) }

  mutating func add(_ event: Event, arrival: Int64, at place: LogPlace) {
    // A register keeps its newest stamp, so its writes need not be forgotten.
    guard WriteFacts.learns(from: event) else { return writeGuard.note(event, arrival: arrival) }
    if events.count == Self.mostEvents { keep(Array(events.suffix(Self.mostEvents / 2))) }
    events.append((event, arrival, place))
    writeGuard.note(event, arrival: arrival)
    if event.type == .accountDeleted { gone.insert(event.user) }
  }

  mutating func forget(where isOver: (LogPlace) -> Bool) {
    if events.contains(where: { isOver($0.place) }) { keep(events.filter { !isOver($0.place) }) }
  }

  private mutating func keep(_ rest: [(event: Event, arrival: Int64, place: LogPlace)]) {
    events = []
    gone = []
    writeGuard.forgetRecent()
    for (event, arrival, place) in rest { add(event, arrival: arrival, at: place) }
  }

  /// Refuses what these events and the stored facts forbid.
  func refuse(in batch: inout Batch, given stored: WriteFacts, gone storedGone: Set<UserID>) {
    batch.refuse { event in
      event.type != .accountDeleted && (gone.contains(event.initiator) || storedGone.contains(event.initiator))
        ? .accountDeleted : nil
    }
    writeGuard.refuse(batch.accepted.filter { !$0.isImported }.map(\.ordered), in: &batch, given: stored)
  }
}
