import Primitives

/// A share-partition (KIP-932): the leader's state of one share group's in-flight records. A pure core.
///
/// | from         | to                          | when                                                  |
/// |--------------|-----------------------------|-------------------------------------------------------|
/// | available    | acquired                    | a ShareFetch response delivers the record             |
/// | acquired     | acknowledged                | its holder accepts it                                 |
/// | acquired     | backing off, then available | its holder releases it, or the share session ends     |
/// | acquired     | available                   | its lock expires, or its holder refunds the attempt   |
/// | acquired     | archiving                   | its holder rejects it, or its last attempt fails      |
/// | archiving    | archived                    | its dead-letter record is written, if it needs one    |
/// | not acquired | archived                    | it is a control record, aborted, compacted or deleted |
///
/// Changes apply at once, and ``takeChanges()`` collects them for the next write. Members hear of their
/// acknowledgements only when that write has succeeded.
package struct SharePartition: Sendable {
  /// What one write tells the share coordinator.
  package struct Changes: Sendable {
    package let start: Offset
    package let ranges: [StoredRange]
    /// They count once the write has succeeded. Otherwise the next leader would count the same records again.
    package let counts: ShareCounts
    /// Offsets that have reached the delivery limit and got no dead-letter record.
    package let dropped: [Range<Offset>]
    /// Offsets that were deleted from the log before the group had finished them.
    package let expired: [Range<Offset>]
  }

  /// Neighbouring records that wait for their dead letters.
  package struct Abandoned: Equatable, Sendable {
    package let offsets: Range<Offset>
    package let deliveries: Int16
    package let cause: Abandonment
  }

  package var rules: ShareRules
  /// No acquisition lock or backoff ends before this.
  package private(set) var nextDeadline = Instant.distantFuture
  private var inFlight: InFlightRanges
  /// The start in the last write that was taken, and in the last one that has succeeded.
  private var writtenStart = Offset.none
  private var storedStart = Offset.none
  private var hasUnwrittenRanges = false
  private var counts = ShareCounts()
  private var dropped: [Range<Offset>] = []
  private var expired: [Range<Offset>] = []

  /// How far the rest of a batch may reach beyond the window's length. This bounds the size of a stored state.
  private static let maxOvershoot: Int64 = 10_000

  /// It delivers nothing until its first write has succeeded, because `start` may be a choice that is not stored yet.
  package init(start: Offset, _ ranges: [StoredRange], rules: ShareRules) {
    self.rules = rules
    inFlight = InFlightRanges(start: start)
    for stored in ranges {
      inFlight.extend(to: stored.offsets.upperBound)
      inFlight.change(stored.offsets) { range in
        range.deliveries = stored.deliveries
        if flaw("a new leader forgets finished records") { return }
        guard stored.outcome != .available else { return }
        range.state = stored.outcome == .acknowledged ? .acknowledged : .archived
      }
    }
  }

  package var start: Offset { inFlight.start }
  /// No batch that begins here or later is delivered.
  private var reach: Offset { storedStart + rules.windowLength }
  /// Whether unfinished records keep it from reading on.
  package var isFull: Bool { inFlight.end >= start + rules.windowLength }
  /// Whether any record is acquired, backing off or archiving. These states are not persisted.
  package var isInUse: Bool { inFlight.all.contains { $0.state != .available && !$0.isFinished } }
  package var holderOfStart: Holder? { inFlight.all.first?.holder }
  package func hasLocks(of holder: Holder) -> Bool { inFlight.all.contains { $0.holder == holder } }

  // MARK: deliveries

  /// The offsets to read for a member that wants so many records. Nil if there is none to deliver below `end`.
  package func wanted(_ count: Int64, below end: Offset, excluding excluded: Range<Offset>? = nil) -> Range<Offset>? {
    guard storedStart >= .zero else { return nil }
    var first: Offset?
    var last = inFlight.start
    var left = count
    for range in inFlight.all where range.isAvailable(excluding: excluded) {
      first = first ?? range.offsets.lowerBound
      last = min(range.offsets.upperBound, range.offsets.lowerBound + left)
      left -= range.offsets.length
      if left <= 0 { break }
    }
    if left > 0, inFlight.end < reach {
      first = first ?? inFlight.end
      last = min(inFlight.end + left, reach)
    }
    guard let first, first < end else { return nil }
    return first..<min(last, end)
  }

  /// Locks available records of a batch. Returns whether it has locked any, so that the response needs the batch.
  ///
  /// Batches come in order, beginning with the one that ``wanted(_:below:)`` has named. Offsets between them must be
  /// passed to ``skip(_:)``.
  package mutating func acquire(_ batch: Range<Offset>, for delivery: inout Delivery, at now: Instant) -> Bool {
    if batch.lowerBound <= inFlight.end, inFlight.end < reach {
      inFlight.extend(to: min(batch.upperBound, reach + (delivery.isExact ? 0 : Self.maxOvershoot)))
    }
    let wantedBefore = delivery.wanted
    var rest = batch
    let excluded = delivery.excluded
    while let range = inFlight.touching(rest).first(where: { $0.isAvailable(excluding: excluded) }), !rest.isEmpty {
      var offsets = range.offsets.clamped(to: rest)
      rest = offsets.upperBound..<rest.upperBound
      guard range.deliveries < rules.deliveryLimit else {
        // The last leader had not written its letter, or the limit was lowered.
        change(offsets) { partition, range in partition.abandon(&range, .exhausted) }
        continue
      }
      var most = delivery.isExact ? delivery.wanted : offsets.length
      if let throttledCount = rules.throttledCount(ofBatch: batch.length, after: range.deliveries) {
        delivery.isClosed = true
        most = delivery.isFirstInResponse && delivery.ranges.isEmpty ? min(most, throttledCount) : 0
      }
      offsets = offsets.lowerBound..<min(offsets.upperBound, offsets.lowerBound + most)
      if !offsets.isEmpty { lock(offsets, after: range.deliveries, for: &delivery, at: now) }
      if delivery.isClosed || delivery.isExact && delivery.isFull { break }
    }
    return delivery.wanted < wantedBefore
  }

  private mutating func lock(
    _ offsets: Range<Offset>, after deliveries: Int16, for delivery: inout Delivery, at now: Instant
  ) {
    let state = InFlightRange.State.acquired(by: delivery.holder, until: now + rules.lockDuration)
    change(offsets) { _, range in
      range.deliveries += 1
      if flaw("a delivery locks nothing") { return }
      range.state = state
    }
    if deliveries > 0 { counts.redeliveries += offsets.length }
    delivery.add(offsets, deliveries: deliveries + 1)
  }

  /// These offsets have no record that the group may get.
  package mutating func skip(_ offsets: Range<Offset>) {
    guard !offsets.isEmpty, offsets.lowerBound <= inFlight.end else { return }
    inFlight.extend(to: offsets.upperBound)
    change(offsets) { partition, range in
      if range.holder == nil, !range.isFinished { partition.finish(&range, .archived) }
    }
  }

  /// Gives up the records below the log's start. Those that are locked stay until it is known what became of them.
  package mutating func follow(logStart: Offset) {
    guard logStart > start else { return }
    inFlight.extend(to: logStart)
    change(start..<logStart) { partition, range in
      guard range.holder == nil, !range.isFinished else { return }
      partition.counts.lost += range.offsets.length
      partition.expired.append(range.offsets)
      partition.finish(&range, .archived)
    }
  }

  // MARK: the end of locks

  /// Applies all acknowledgements, or none if one is about a record that the holder does not have. Offsets below the
  /// start are passed over.
  package mutating func acknowledge(_ all: [Acknowledgement], by holder: Holder, at now: Instant) -> ErrorCode {
    for one in all {
      if one.verdict == .renew, !rules.allowsRenewal { return .invalidRecordState }
      guard one.offsets.upperBound <= inFlight.end, inFlight.touching(one.offsets).allSatisfy({ $0.holder == holder })
      else {
        return .invalidRecordState
      }
    }
    for one in all {
      change(one.offsets) { partition, range in
        switch one.verdict {
        case .accept:
          partition.counts.accepted += range.offsets.length
          partition.finish(&range, .acknowledged)
        case .gap: partition.finish(&range, .archived)
        case .reject: partition.abandon(&range, .rejected)
        case .release where one.isRefund:
          range.deliveries -= 1
          range.state = .available
        case .release: partition.free(&range, backoffFrom: now)
        case .renew: range.state = .acquired(by: holder, until: now + partition.rules.lockDuration)
        }
      }
    }
    return .none
  }

  /// The member's session has ended.
  package mutating func release(_ holder: Holder, at now: Instant) {
    change(start..<inFlight.end) { partition, range in
      if range.holder == holder { partition.free(&range, backoffFrom: now) }
    }
  }

  /// Because of a quota, the broker reads nothing from the member between `now` and `end`.
  ///
  /// Locks that have just begun do not run meanwhile. Older ones last a moment beyond the pause, but only once: the
  /// member may have forgotten them, and may always be waiting.
  package mutating func extendLocks(of holder: Holder, from now: Instant, to end: Instant) {
    let duration = rules.lockDuration
    let grace = duration / 10
    inFlight.changeAll { range in
      guard range.holder == holder, range.deadline > now + grace else { return }
      let isNew = range.deadline == now + duration
      range.state = .acquired(by: holder, until: isNew ? end + duration : max(range.deadline, end + grace))
    }
  }

  /// The member has a new connection, which no quota holds back. So its locks last no longer than new ones.
  package mutating func limitLocks(of holder: Holder, at now: Instant) {
    let limit = now + rules.lockDuration
    change(start..<inFlight.end) { _, range in
      if range.holder == holder, range.deadline > limit { range.state = .acquired(by: holder, until: limit) }
    }
  }

  /// Ends the acquisition locks and backoffs that have expired.
  package mutating func expire(at now: Instant) {
    guard nextDeadline <= now else { return }
    nextDeadline = .distantFuture
    change(start..<inFlight.end) { partition, range in
      guard range.deadline <= now else { return }
      guard range.holder != nil else {
        range.state = .available
        return
      }
      partition.counts.expiredLocks += range.offsets.length
      partition.free(&range, backoffFrom: nil)
    }
  }

  // MARK: dead letters

  /// The records that wait for their letters, in order.
  package var abandoned: [Abandoned] {
    inFlight.all.compactMap { range in
      range.abandonment.map { Abandoned(offsets: range.offsets, deliveries: range.deliveries, cause: $0) }
    }
  }

  package func awaitsLetters(in offsets: Range<Offset>) -> Bool {
    inFlight.touching(offsets).contains { $0.abandonment != nil }
  }

  /// These records of ``abandoned`` need no letter any more. `written` of them have got one.
  package mutating func archive(_ offsets: [Range<Offset>], written: Int) {
    counts.deadLetters += Int64(written)
    for finished in offsets {
      change(finished) { partition, range in
        if let cause = range.abandonment { partition.archive(&range, cause, hasDeadLetter: written > 0) }
      }
    }
  }

  // MARK: writes

  package var hasChanges: Bool { hasUnwrittenRanges || start > writtenStart }

  /// The write must be repeated until it succeeds, or the share-partition is unloaded.
  package mutating func takeChanges() -> Changes {
    var ranges: [StoredRange] = []
    if hasUnwrittenRanges {
      inFlight.changeAll { range in
        if !range.isWritten { ranges.append(range.stored) }
        range.isWritten = true
      }
    }
    defer {
      counts = ShareCounts()
      dropped = []
      expired = []
    }
    hasUnwrittenRanges = false
    writtenStart = start
    return Changes(start: start, ranges: ranges, counts: counts, dropped: dropped, expired: expired)
  }

  package mutating func stored(_ changes: Changes) {
    invariant(
      storedStart <= changes.start && changes.start <= writtenStart && writtenStart <= start,
      "start offsets are out of order: \([storedStart, changes.start, writtenStart, start])")
    storedStart = changes.start
  }

  // MARK: changes of ranges

  /// `body` gets the share-partition without its ranges.
  private mutating func change(_ offsets: Range<Offset>, _ body: (inout SharePartition, inout InFlightRange) -> Void) {
    var changed = InFlightRanges(start: inFlight.start)
    swap(&changed, &inFlight)
    changed.change(offsets) { range in
      body(&self, &range)
      nextDeadline = min(nextDeadline, range.deadline)
      if !range.isWritten { hasUnwrittenRanges = true }
    }
    inFlight = changed
  }

  /// An attempt has failed. With a time, the backoff begins then.
  private mutating func free(_ range: inout InFlightRange, backoffFrom now: Instant?) {
    guard range.deliveries < rules.deliveryLimit else { return abandon(&range, .exhausted) }
    let backoff = rules.backoff(after: range.deliveries)
    range.state = if let now, backoff > .zero { .backingOff(until: now + backoff) } else { .available }
    range.isWritten = false
  }

  private mutating func abandon(_ range: inout InFlightRange, _ cause: Abandonment) {
    if flaw("a record is archived before its dead letter") { return archive(&range, cause) }
    guard rules.deadLetterTopic != nil else { return archive(&range, cause) }
    range.state = .archiving(cause)
    range.isWritten = false
  }

  private mutating func archive(_ range: inout InFlightRange, _ cause: Abandonment, hasDeadLetter: Bool = false) {
    // A rejection is no loss, because a worker has decided it.
    if cause == .exhausted, !hasDeadLetter { dropped.append(range.offsets) }
    switch cause {
    case .rejected: counts.rejected += range.offsets.length
    case .exhausted: counts.givenUp += range.offsets.length
    }
    finish(&range, .archived)
  }

  private func finish(_ range: inout InFlightRange, _ state: InFlightRange.State) {
    range.state = state
    range.isWritten = false
  }
}
