import Primitives
import Social

/// The events whose notifications the webhook has not accepted yet. It decides what is tried when, and where a new
/// sender must begin to read.
///
/// An event is *fresh* until it is taken, and then *under way*. If one of its requests fails, it is *resting* until its
/// next try. Only events are kept, so each try asks the rules again. `now` is in milliseconds of a monotonic clock.
package struct Outbox {
  /// Names one try of one event.
  package typealias Ticket = Int

  package enum Outcome: Sendable, Equatable {
    case accepted, failed
    /// The receiver's proxy has failed or timed out, which is a sign of too much load.
    case overloaded
    /// The receiver asks for a pause, and may have said how long.
    case throttled(milliseconds: Int64?)
    /// The request was not made, because it had waited too long for a connection, or a pause has begun.
    case postponed
  }

  /// With so many events, or bytes of their texts, the rest waits in the log.
  package static let capacity = 20_000
  private static let capacityBytes = 32 << 20
  private static let longestRest: Int64 = 30_000
  /// After so many failures in a row the receiver counts as away, and gets only one event in each `awayInterval`.
  package static let failuresUntilAway = 32
  package static let awayInterval: Int64 = 200
  /// See `shouldLinger`.
  private static let busyCount = 32
  private static let batchCount = 256
  private static let longestLinger: Int64 = 250

  private struct Entry {
    var event: Event
    var partition: Int32
    var offset: Int64
    /// The record's timestamp.
    var arrival: Int64
    /// The results must have the whole log up to a later time.
    var dueAt: Int64
    var rest: Int64 = 500
    var unanswered: Set<UserID> = []
    var served: Set<UserID> = []
    var needsAnotherTry = false

    var bytes: Int { event.writing?.text.utf8.count ?? 0 }
  }

  /// The offset after the last record that was read from each partition.
  package private(set) var positions: [Int32: Int64] = [:]
  private var fresh: ArraySlice<Entry> = []
  private var underWay: [Ticket: Entry] = [:]
  /// Ordered by `dueAt`.
  private var resting: ArraySlice<Entry> = []
  private var bytes = 0
  private var lastTicket = 0
  private var failuresInARow = 0
  private var takenAt: Int64 = 0
  private var window = SendWindow()
  private var jitter: RandomSource?

  /// With `jitter`, each wait is up to a quarter longer, so that retries and gateways do not return all at once.
  package init(jitter: RandomSource? = nil) { self.jitter = jitter }

  package var count: Int { fresh.count + underWay.count + resting.count }
  package var isFull: Bool { count >= Self.capacity || bytes >= Self.capacityBytes }
  package var isHalfEmpty: Bool { count <= Self.capacity / 2 && bytes <= Self.capacityBytes / 2 }
  package var oldestArrival: Int64? { entries.map(\.arrival).min() }

  private var entries: some Sequence<Entry> { [fresh, resting, ArraySlice(underWay.values)].joined() }

  /// The offsets below which nothing is left to send.
  package var finished: [Int32: Int64] {
    if flaw("the webhook's position passes unsent events") { return positions }
    var offsets = positions
    for entry in entries { offsets[entry.partition] = offsets[entry.partition].map { min($0, entry.offset) } }
    return offsets
  }

  // MARK: - Reading

  /// Forgets all events. Late answers to their requests are ignored.
  package mutating func begin(at offsets: [Int32: Int64]) {
    positions = offsets
    fresh = []
    underWay = [:]
    resting = []
    bytes = 0
  }

  /// Takes the next record of a partition. `event` is nil if it has none.
  package mutating func read(_ event: Event?, partition: Int32, offset: Int64, arrival: Int64, now: Int64) {
    guard let position = positions[partition], offset >= position else { return }
    positions[partition] = offset + 1
    guard var event, event.mayNotify else { return }
    event.attachments = nil
    let entry = Entry(event: event, partition: partition, offset: offset, arrival: arrival, dueAt: now)
    bytes += entry.bytes
    fresh.append(entry)
  }

  /// Gives up the waiting events that have arrived before this time, and returns their number.
  package mutating func expire(before arrival: Int64) -> Int {
    let before = count
    fresh.removeAll { $0.arrival < arrival }
    resting.removeAll { $0.arrival < arrival }
    if count < before { bytes = entries.reduce(0) { $0 + $1.bytes } }
    return before - count
  }

  // MARK: - Sending

  /// Whether `take` would return events if the results were current.
  package func hasWork(now: Int64) -> Bool {
    room(now: now) > 0 && (!fresh.isEmpty || resting.first?.dueAt ?? now < now)
  }

  /// Whether to wait for a larger batch, which needs no more statements than a small one. Only a busy outbox waits.
  package func shouldLinger(horizon: Int64, now: Int64) -> Bool {
    guard fresh.count + underWay.count >= Self.busyCount, now - takenAt < Self.longestLinger,
      window.limit(now: now) >= Self.batchCount, failuresInARow == 0
    else { return false }
    guard room(now: now) >= Self.batchCount, let last = fresh.dropFirst(Self.batchCount - 1).first else { return true }
    return last.dueAt >= horizon
  }

  private func room(now: Int64) -> Int {
    let free = window.limit(now: now) - underWay.count
    guard failuresInARow >= Self.failuresUntilAway else { return free }
    return now - takenAt >= Self.awayInterval ? min(1, free) : 0
  }

  /// The events to try now, if the results have the whole log up to `horizon`. Answer each with `address` or `putBack`.
  /// Fresh events go first, so that those which the receiver always refuses hold up no others.
  package mutating func take(horizon: Int64, now: Int64) -> [(ticket: Ticket, event: Event)] {
    var taken: [(ticket: Ticket, event: Event)] = []
    while room(now: now) > 0, let entry = removeEntry(dueBefore: horizon) {
      lastTicket += 1
      underWay[lastTicket] = entry
      takenAt = now
      taken.append((lastTicket, entry.event))
    }
    return taken
  }

  private mutating func removeEntry(dueBefore time: Int64) -> Entry? {
    if let first = fresh.first, first.dueAt < time { return fresh.popFirst() }
    if let first = resting.first, first.dueAt < time { return resting.popFirst() }
    return nil
  }

  /// Notes whom an event notifies. Returns those who need a request, because no earlier try has served them.
  package mutating func address(_ ticket: Ticket, to recipients: [UserID], now: Int64) -> Set<UserID> {
    guard let served = underWay[ticket]?.served else { return [] }
    let open = Set(recipients).subtracting(served)
    underWay[ticket]?.unanswered = open
    if open.isEmpty { endTry(ticket, now: now) }
    return open
  }

  /// Ends a try for which the results could not be read.
  package mutating func putBack(_ ticket: Ticket, now: Int64) {
    underWay[ticket]?.needsAnotherTry = true
    endTry(ticket, now: now)
  }

  package mutating func note(_ outcome: Outcome, of ticket: Ticket, for recipient: UserID, now: Int64) {
    adjustWindow(to: outcome, now: now)
    guard underWay[ticket]?.unanswered.remove(recipient) != nil else { return }
    switch outcome {
    case .accepted:
      failuresInARow = 0
      underWay[ticket]?.served.insert(recipient)
    case .failed, .overloaded:
      failuresInARow += 1
      underWay[ticket]?.needsAnotherTry = true
    case .postponed, .throttled: underWay[ticket]?.needsAnotherTry = true
    }
    if underWay[ticket]?.unanswered.isEmpty == true { endTry(ticket, now: now) }
  }

  private mutating func adjustWindow(to outcome: Outcome, now: Int64) {
    switch outcome {
    case .accepted: window.grow()
    case .overloaded: window.halve()
    case .throttled(let milliseconds):
      let isPaused = window.limit(now: now) == 0
      let pause = jittered(milliseconds ?? (isPaused ? 0 : window.backoff))
      window.pause(for: pause, now: now)
    case .failed, .postponed: break
    }
  }

  private mutating func jittered(_ milliseconds: Int64) -> Int64 {
    let random: UInt64 = jitter?.next() ?? 0
    return milliseconds + Int64(random % UInt64(milliseconds / 4 + 1))
  }

  private mutating func endTry(_ ticket: Ticket, now: Int64) {
    guard var entry = underWay.removeValue(forKey: ticket) else { return }
    invariant(entry.unanswered.isEmpty, "a try ends only after all its answers")
    guard entry.needsAnotherTry else {
      bytes -= entry.bytes
      return
    }
    entry.needsAnotherTry = false
    entry.dueAt = now + jittered(entry.rest)
    entry.rest = min(2 * entry.rest, Self.longestRest)
    let place = resting.lastIndex { $0.dueAt <= entry.dueAt }.map { $0 + 1 } ?? resting.startIndex
    resting.insert(entry, at: place)
  }
}
