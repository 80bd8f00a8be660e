import Primitives

/// What a partition's leader knows of one share group's records, from the first unfinished one on. A pure core.
///
/// | a record that is | becomes                    | when                                                      |
/// |------------------|----------------------------|-----------------------------------------------------------|
/// | available        | locked                     | a response delivers it                                    |
/// | locked           | accepted                   | its holder accepts it                                     |
/// | locked           | resting, then available    | its holder releases it or leaves                          |
/// | locked           | available                  | its lock expires                                          |
/// | locked           | abandoned                  | its holder rejects it, or it is freed after its last turn |
/// | abandoned        | archived                   | its dead letter is written, or at once without letters    |
/// | not locked       | archived                   | it is a marker, aborted, compacted away or deleted        |
///
/// Changes apply at once, and ``takeChanges()`` collects them for the next write. Members hear of their
/// acknowledgements only when that write has succeeded.
package struct Window: Sendable {
  /// What one write tells the share coordinator.
  package struct Changes: Sendable {
    package let start: Offset
    package let ranges: [StoredRange]
    /// They count once the write has succeeded. Otherwise the next leader would count the same records again.
    package let counts: ShareCounts
  }

  /// Neighbouring records that wait for their dead letters.
  package struct Abandoned: Equatable, Sendable {
    package let offsets: Range<Offset>
    package let deliveries: Int16
    package let cause: Abandonment
  }

  package var rules: ShareRules
  /// No lock or rest ends before this.
  package private(set) var nextDeadline = Instant.distantFuture
  private var spans: Spans
  /// The start in the last write that was taken, and in the last one that has succeeded.
  private var writtenStart = Offset.none
  private var storedStart = Offset.none
  private var hasUnwrittenSpans = false
  private var counts = ShareCounts()

  /// How far the rest of a batch may reach beyond the window's length. This bounds the size of a stored state.
  private static let mostOvershoot: Int64 = 10_000

  /// It delivers nothing until its first write has succeeded, because `start` may be a choice that is not stored yet.
  package init(start: Offset, _ ranges: [StoredRange], rules: ShareRules) {
    self.rules = rules
    spans = Spans(start: start)
    for range in ranges {
      spans.extend(to: range.offsets.upperBound)
      spans.change(range.offsets) { span in
        span.deliveries = range.deliveries
        guard range.outcome != .available, !flaw("a new leader forgets finished records") else { return }
        span.state = range.outcome == .accepted ? .accepted : .archived
      }
    }
  }

  package var start: Offset { spans.start }
  /// No batch that begins here or later is delivered.
  private var reach: Offset { storedStart + rules.windowLength }
  /// Whether unfinished records keep it from reading on.
  package var isFull: Bool { spans.end >= start + rules.windowLength }
  /// Whether it has locks, rests or letters, which only memory knows of.
  package var isInUse: Bool { spans.all.contains { $0.state != .available && !$0.isFinished } }
  package var holderOfStart: Holder? { spans.all.first?.holder }
  package func hasLocks(of holder: Holder) -> Bool { spans.all.contains { $0.holder == holder } }

  // MARK: deliveries

  /// The offsets to read for a member that wants so many records. Nil if there is none to deliver below `end`.
  package func wanted(_ count: Int64, below end: Offset) -> Range<Offset>? {
    guard storedStart >= .zero else { return nil }
    var first: Offset?
    var last = spans.start
    var left = count
    for span in spans.all where span.state == .available {
      first = first ?? span.offsets.lowerBound
      last = min(span.offsets.upperBound, span.offsets.lowerBound + left)
      left -= span.offsets.length
      if left <= 0 { break }
    }
    if left > 0, spans.end < reach {
      first = first ?? spans.end
      last = min(spans.end + left, reach)
    }
    guard let first, first < end else { return nil }
    return first..<min(last, end)
  }

  /// Locks available records of a batch. Returns whether it has locked any, so that the response needs the batch.
  ///
  /// Batches come in order, beginning with the one that ``wanted(_:below:)`` has named. Offsets between them must be
  /// passed to ``skip(_:)``.
  package mutating func acquire(_ batch: Range<Offset>, for delivery: inout Delivery, at now: Instant) -> Bool {
    if batch.lowerBound <= spans.end, spans.end < reach {
      spans.extend(to: min(batch.upperBound, reach + (delivery.isExact ? 0 : Self.mostOvershoot)))
    }
    let wantedBefore = delivery.wanted
    var rest = batch
    while let span = spans.touching(rest).first(where: { $0.state == .available }), !rest.isEmpty {
      var offsets = span.offsets.clamped(to: rest)
      rest = offsets.upperBound..<rest.upperBound
      guard span.deliveries < rules.deliveryLimit else {
        // The last leader had not written its letter, or the limit was lowered.
        change(offsets) { window, span in window.abandon(&span, .exhausted) }
        continue
      }
      var most = delivery.isExact ? delivery.wanted : offsets.length
      if let portion = rules.portion(ofBatch: batch.length, after: span.deliveries) {
        delivery.isClosed = true
        most = delivery.ranges.isEmpty ? min(most, portion) : 0
      }
      offsets = offsets.lowerBound..<min(offsets.upperBound, offsets.lowerBound + most)
      if !offsets.isEmpty { lock(offsets, after: span.deliveries, for: &delivery, at: now) }
      if delivery.isClosed || delivery.isExact && delivery.isFull { break }
    }
    return delivery.wanted < wantedBefore
  }

  private mutating func lock(
    _ offsets: Range<Offset>, after deliveries: Int16, for delivery: inout Delivery, at now: Instant
  ) {
    let state = Span.State.locked(by: delivery.holder, until: now + rules.lockDuration)
    change(offsets) { _, span in
      if !flaw("a delivery locks nothing") { span.state = state }
      span.deliveries += 1
    }
    if deliveries > 0 { counts.redeliveries += offsets.length }
    delivery.add(offsets, deliveries: deliveries + 1)
  }

  /// These offsets have no record that the group may get.
  package mutating func skip(_ offsets: Range<Offset>) {
    guard !offsets.isEmpty, offsets.lowerBound <= spans.end else { return }
    spans.extend(to: offsets.upperBound)
    change(offsets) { window, span in
      if span.holder == nil, !span.isFinished { window.finish(&span, .archived) }
    }
  }

  /// Gives up the records below the log's start. Those that are locked stay until it is known what became of them.
  package mutating func follow(logStart: Offset) {
    guard logStart > start else { return }
    spans.extend(to: logStart)
    change(start..<logStart) { window, span in
      guard span.holder == nil, !span.isFinished else { return }
      window.counts.lost += span.offsets.length
      window.finish(&span, .archived)
    }
  }

  // MARK: the end of locks

  /// Applies all acknowledgements, or none if one is about a record that the holder does not have. Offsets below the
  /// start are passed over.
  package mutating func acknowledge(_ all: [Acknowledgement], by holder: Holder, at now: Instant) -> ErrorCode {
    for one in all {
      if one.verdict == .renew, !rules.allowsRenewal { return .invalidRecordState }
      guard one.offsets.upperBound <= spans.end, spans.touching(one.offsets).allSatisfy({ $0.holder == holder }) else {
        return .invalidRecordState
      }
    }
    for one in all {
      change(one.offsets) { window, span in
        switch one.verdict {
        case .accept:
          window.counts.accepted += span.offsets.length
          window.finish(&span, .accepted)
        case .gap: window.finish(&span, .archived)
        case .reject: window.abandon(&span, .rejected)
        case .release: window.free(&span, restingFrom: now)
        case .renew: span.state = .locked(by: holder, until: now + window.rules.lockDuration)
        }
      }
    }
    return .none
  }

  /// The member's session has ended.
  package mutating func release(_ holder: Holder, at now: Instant) {
    change(start..<spans.end) { window, span in
      if span.holder == holder { window.free(&span, restingFrom: now) }
    }
  }

  /// Because of a quota, the broker reads nothing from the member between `now` and `end`.
  ///
  /// Locks that have just begun do not run meanwhile. Older ones last a moment beyond the pause, but only once: the
  /// member may have forgotten them, and may always be waiting.
  package mutating func extendLocks(of holder: Holder, from now: Instant, to end: Instant) {
    let duration = rules.lockDuration
    let grace = duration / 10
    spans.changeAll { span in
      guard span.holder == holder, span.deadline > now + grace else { return }
      let isNew = span.deadline == now + duration
      span.state = .locked(by: holder, until: isNew ? end + duration : max(span.deadline, end + grace))
    }
  }

  /// The member has a new connection, which no quota holds back. So its locks last no longer than new ones.
  package mutating func limitLocks(of holder: Holder, at now: Instant) {
    let limit = now + rules.lockDuration
    change(start..<spans.end) { _, span in
      if span.holder == holder, span.deadline > limit { span.state = .locked(by: holder, until: limit) }
    }
  }

  /// Ends the locks and rests whose time is up.
  package mutating func expire(at now: Instant) {
    guard nextDeadline <= now else { return }
    nextDeadline = .distantFuture
    change(start..<spans.end) { window, span in
      guard span.deadline <= now else { return }
      guard span.holder != nil else {
        span.state = .available
        return
      }
      window.counts.expiredLocks += span.offsets.length
      window.free(&span, restingFrom: nil)
    }
  }

  // MARK: dead letters

  /// The records that wait for their letters, in order.
  package var abandoned: [Abandoned] {
    spans.all.compactMap { span in
      span.abandonment.map { Abandoned(offsets: span.offsets, deliveries: span.deliveries, cause: $0) }
    }
  }

  package func awaitsLetters(in offsets: Range<Offset>) -> Bool {
    spans.touching(offsets).contains { $0.abandonment != nil }
  }

  /// These records of ``abandoned`` need no letter any more. `written` of them have got one.
  package mutating func archive(_ offsets: [Range<Offset>], written: Int) {
    counts.deadLetters += Int64(written)
    for range in offsets {
      change(range) { window, span in
        if let cause = span.abandonment { window.archive(&span, cause) }
      }
    }
  }

  // MARK: writes

  package var hasChanges: Bool { hasUnwrittenSpans || start > writtenStart }

  /// The write must be repeated until it succeeds, or the window is given up.
  package mutating func takeChanges() -> Changes {
    var ranges: [StoredRange] = []
    if hasUnwrittenSpans {
      spans.changeAll { span in
        if !span.isWritten { ranges.append(span.stored) }
        span.isWritten = true
      }
    }
    defer { counts = ShareCounts() }
    hasUnwrittenSpans = false
    writtenStart = start
    return Changes(start: start, ranges: ranges, counts: counts)
  }

  package mutating func stored(_ changes: Changes) { storedStart = changes.start }

  // MARK: changes of spans

  /// `body` gets the window without its spans.
  private mutating func change(_ offsets: Range<Offset>, _ body: (inout Window, inout Span) -> Void) {
    var changed = Spans(start: spans.start)
    swap(&changed, &spans)
    changed.change(offsets) { span in
      body(&self, &span)
      nextDeadline = min(nextDeadline, span.deadline)
      if !span.isWritten { hasUnwrittenSpans = true }
    }
    spans = changed
  }

  /// An attempt has failed. With a time, the backoff begins then.
  private mutating func free(_ span: inout Span, restingFrom now: Instant?) {
    guard span.deliveries < rules.deliveryLimit else { return abandon(&span, .exhausted) }
    span.state = if let now, rules.backoff > .zero { .resting(until: now + rules.backoff) } else { .available }
    span.isWritten = false
  }

  private mutating func abandon(_ span: inout Span, _ cause: Abandonment) {
    guard rules.deadLetterTopic != nil, !flaw("a record is archived before its dead letter") else {
      return archive(&span, cause)
    }
    span.state = .awaitingLetter(cause)
    span.isWritten = false
  }

  private mutating func archive(_ span: inout Span, _ cause: Abandonment) {
    switch cause {
    case .rejected: counts.rejected += span.offsets.length
    case .exhausted: counts.givenUp += span.offsets.length
    }
    finish(&span, .archived)
  }

  private func finish(_ span: inout Span, _ state: Span.State) {
    span.state = state
    span.isWritten = false
  }
}
