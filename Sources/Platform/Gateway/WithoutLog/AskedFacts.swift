import EventLoop
import KafkaClient
import Machine
import Primitives
import Sinks
import Social
import Visibility

/// The facts of a gateway that does not read the log. It loads nothing at its start, and asks the timeline's results
/// for each group of writes. While they cannot tell, it puts off the events whose harm nothing could undo, and checks
/// the others against its own recent events. Other gateways use only its search for originals. It runs on the loop's
/// thread.
final class AskedFacts {
  /// Whether results with this progress have all that a partition had at a time, in milliseconds of the monotonic clock.
  typealias Completeness = (PartitionName, SocialReader.Progress?, _ time: Int64) -> Bool

  private struct Rules: Sendable {
    /// It was read first, so the facts are at least as new.
    var progress: [PartitionName: SocialReader.Progress]
    var gone: Set<UserID>
    var facts: WriteFacts
  }

  struct Timeouts {
    /// For one query.
    var lookUp = TimeSpan.milliseconds(1000)
    /// For results that are behind.
    var resultsMilliseconds: Int64 = 2000
  }

  private let loop: EventLoop
  private let reader: SocialReader
  private let counts: PartitionCounts
  private let isComplete: Completeness
  private let timeouts: Timeouts
  private var unapplied = UnappliedEvents()
  /// The next attempts of the requests that wait for the results.
  private var attempts: [() -> Void] = []
  /// The posts above some events that this gateway has written lately.
  var recentThreads: ([Event]) -> Threads = { _ in Threads() }
  /// Whether an id that the results lack is certainly not a share's.
  var rulesOutShare: (PostID, PartitionName, _ applied: Int64, _ areCurrent: Bool, _ since: Int64) -> Bool = {
    _, _, _, areCurrent, _ in areCurrent
  }

  static var now: Int64 { MonotonicClock.nanoseconds / 1_000_000 }

  private lazy var timer = loop.timer { [unowned self] in retryNow() }

  private lazy var posts = SharedLookUp<PostReference, SocialReader.Originals>(loop, timeout: timeouts.lookUp) {
    [reader] references in { try? reader.originals(forWriting: Set(references)) }
  }

  private lazy var rules = SharedLookUp<Event, Rules>(loop, timeout: timeouts.lookUp) { [unowned self] events in
    let moderators = events.compactMap(\.ruling?.moderator)
    let recent = recentThreads(events)
    return { [reader, partitions = unapplied.partitions.union(moderators.map(partition))] in
      try? Rules(
        progress: partitions.isEmpty ? [:] : reader.progress(of: .timeline, only: partitions),
        gone: reader.gone(Array(Set(events.map(\.initiator)))),
        facts: reader.facts(forWriting: events.filter { !$0.isImported }.map(\.ordered), recent: recent))
    }
  }

  init(
    _ loop: EventLoop, _ reader: SocialReader, _ counts: PartitionCounts, timeouts: Timeouts = Timeouts(),
    isComplete: @escaping Completeness
  ) {
    self.loop = loop
    self.reader = reader
    self.counts = counts
    self.timeouts = timeouts
    self.isComplete = isComplete
  }

  func close() {
    timer.close()
    posts.close()
    rules.close()
  }

  /// For an event that this gateway has written.
  func note(_ event: Event, arrival: Int64, at place: LogPlace) { unapplied.add(event, arrival: arrival, at: place) }

  /// The log has lost the records from this offset on.
  func truncated(_ partition: PartitionName, at offset: Int64) {
    unapplied.forget { $0.partition == partition && $0.offset >= offset }
  }

  /// A moderator's decision waits until the results have any suspension that came before it.
  func applyRules(to batch: Batch, since: Int64 = now, then done: @escaping (Batch) -> Void) {
    let events = batch.accepted
    guard !events.isEmpty else { return done(batch) }
    let moderators = Set(events.filter(batch.needsStoredFacts).map { partition(of: $0.initiator) })
    rules.ask(events) { [self] stored in
      unapplied.forget { stored?.progress[$0.partition]?.next ?? 0 > $0.offset }
      let knowsModerators = stored != nil && moderators.allSatisfy { isComplete($0, stored?.progress[$0], since) }
      if stored != nil, !knowsModerators, mayWait(since: since) {
        return soon { [self] in applyRules(to: batch, since: since, then: done) }
      }
      var batch = batch
      if !knowsModerators { batch.putOffDecisions() }
      unapplied.refuse(in: &batch, given: stored?.facts ?? WriteFacts(), gone: stored?.gone ?? [])
      done(batch)
    }
  }

  /// `done` also learns whether the references that have no original are known to have none.
  func finish(
    _ search: OriginalSearch, since: Int64 = now, then done: @escaping ([PostReference: PostID], Bool) -> Void
  ) {
    guard !search.open.isEmpty else { return done(search.originals, true) }
    posts.ask(search.open) { [self] found in
      var search = search
      search.learn(found?.posts) { id in
        let name = partition(of: id.author)
        let progress = found?.progress[id.author]
        return rulesOutShare(id, name, progress?.next ?? 0, isComplete(name, progress, since), since)
      }
      guard found != nil, !search.open.isEmpty, mayWait(since: since) else {
        return done(search.originals, search.open.isEmpty)
      }
      soon { [self, search] in finish(search, since: since, then: done) }
    }
  }

  private func partition(of user: UserID) -> PartitionName {
    PartitionName(.userActions, user.partition(of: counts[.userActions]))
  }

  private func mayWait(since: Int64) -> Bool { Self.now - since < timeouts.resultsMilliseconds }

  func retryNow() {
    let due = attempts
    attempts = []
    for attempt in due { attempt() }
  }

  func soon(_ attempt: @escaping () -> Void) {
    if attempts.isEmpty { timer.start(after: .milliseconds(40)) }
    attempts.append(attempt)
  }
}
