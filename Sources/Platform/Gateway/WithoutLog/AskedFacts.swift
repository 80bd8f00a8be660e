import EventLoop
import KafkaClient
import Machine
import Primitives
import Sinks
import Social
import Visibility

/// The facts of a gateway that does not read the log. It loads nothing at its start, and asks the timeline's results
/// for each group of writes. While they cannot be read, it knows only its own recent events, and writes go on. It runs
/// on the loop's thread.
final class AskedFacts {
  /// Whether results with this progress have all that a partition had at a time, in milliseconds of the monotonic clock.
  typealias Completeness = (PartitionName, SocialReader.Progress?, _ time: Int64) -> Bool

  private struct Rules: Sendable {
    /// It was read first, so the facts are at least as new.
    var progress: [PartitionName: SocialReader.Progress]
    var gone: Set<UserID>
    var facts: WriteFacts
  }

  /// A request that names a post which the results do not know. Another gateway may just have written it as a share.
  private struct Search {
    var open: Set<PostReference>
    var originals: [PostReference: PostID] = [:]
    /// Posts of the request itself, for which it need not wait.
    var own: Set<PostID>
    var since = MonotonicClock.nanoseconds / 1_000_000
    var done: ([PostReference: PostID], Bool) -> Void
  }

  private let loop: EventLoop
  private let reader: SocialReader
  private let counts: PartitionCounts
  private let isComplete: Completeness
  private var unapplied = UnappliedEvents()
  private var searches: [Search] = []

  private static let patienceMilliseconds: Int64 = 2000

  private lazy var timer = loop.timer { [unowned self] in
    let due = searches
    searches = []
    for search in due { look(search) }
  }

  private lazy var posts = SharedLookUp<PostReference, SocialReader.Originals>(loop) { [reader] references in
    { try? reader.originals(forWriting: Set(references)) }
  }

  private lazy var rules = SharedLookUp<Event, Rules>(loop) { [unowned self] events in
    { [reader, partitions = unapplied.partitions] in
      try? Rules(
        progress: partitions.isEmpty ? [:] : reader.progress(of: .timeline, only: partitions),
        gone: reader.gone(Array(Set(events.map(\.initiator)))),
        facts: reader.facts(forWriting: events.filter { !$0.isImported }))
    }
  }

  init(_ loop: EventLoop, _ reader: SocialReader, _ counts: PartitionCounts, isComplete: @escaping Completeness) {
    (self.loop, self.reader, self.counts, self.isComplete) = (loop, reader, counts, isComplete)
  }

  func close() { timer.close() }

  /// For an event that this gateway has written.
  func note(_ event: Event, arrival: Int64, at place: LogPlace) { unapplied.add(event, arrival: arrival, at: place) }

  /// The log has lost the records from this offset on.
  func truncated(_ partition: PartitionName, at offset: Int64) {
    unapplied.forget { $0.partition == partition && $0.offset >= offset }
  }

  func applyRules(to batch: Batch, then done: @escaping (Batch) -> Void) {
    rules.ask(batch.accepted) { [self] stored in
      unapplied.forget { stored?.progress[$0.partition]?.next ?? 0 > $0.offset }
      var batch = batch
      if stored == nil { batch.putOffDecisions() }
      unapplied.refuse(in: &batch, given: stored?.facts ?? WriteFacts(), gone: stored?.gone ?? [])
      done(batch)
    }
  }

  /// `done` also learns whether the references that have no original are known to have none.
  func findOriginals(
    _ references: Set<PostReference>, own: Set<PostID>, then done: @escaping ([PostReference: PostID], Bool) -> Void
  ) {
    look(Search(open: references, own: own, done: done))
  }

  private func look(_ search: Search) {
    posts.ask(search.open) { [self] found in
      var search = search
      for reference in search.open {
        if case .id(let id) = reference {
          if let found, found.posts[reference] == nil, !search.own.contains(id) {
            let partition = PartitionName(.userActions, id.author.partition(of: counts[.userActions]))
            guard isComplete(partition, found.progress[id.author], search.since) else { continue }
          }
          search.originals[reference] = found?.posts[reference] ?? id
        } else {
          search.originals[reference] = found?.posts[reference]
        }
        search.open.remove(reference)
      }
      guard !search.open.isEmpty, MonotonicClock.nanoseconds / 1_000_000 - search.since < Self.patienceMilliseconds
      else {
        return search.done(search.originals, found != nil && search.open.isEmpty)
      }
      if searches.isEmpty { timer.start(after: .milliseconds(40)) }
      searches.append(search)
    }
  }
}
