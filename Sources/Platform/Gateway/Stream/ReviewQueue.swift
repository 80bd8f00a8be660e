import EventLoop
import Feeds
import Results
import Sinks
import Social

/// Asks the results about the entries for which streams wait: one batch at a time, for all streams together. It runs on
/// the loop's thread.
final class ReviewQueue: @unchecked Sendable {
  /// How long after an event's arrival streams wait for the results. They must go on without consumers.
  private static let timeoutMilliseconds: Int64 = 2000

  let reviews: Reviews
  /// The entries for which streams wait.
  var doubts: () -> [StreamEntry] = { [] }
  var ring: () -> EventRing? = { nil }
  /// Called when there are new reviews.
  var answered: () -> Void = {}

  private let loop: EventLoop
  private let reader: SocialReader
  private var isAsking = false
  /// For the entries of the last batch, when streams stop waiting.
  private var deadlines: [Reviews.Key: Int64] = [:]

  init(_ loop: EventLoop, _ results: ResultPlace, _ counts: PartitionCounts) {
    self.loop = loop
    reader = SocialReader(results)
    reviews = Reviews(counts)
  }

  func wake() {
    guard !isAsking else { return }
    isAsking = true
    loop.submit { [self] in ask() }
  }

  private func ask() {
    let now = EventLoop.wallClockMilliseconds
    let before = deadlines
    deadlines = [:]
    let entries = doubts().filter { entry in
      let key = Reviews.Key(entry)
      return deadlines.updateValue(before[key] ?? min(entry.arrival, now) + Self.timeoutMilliseconds, forKey: key)
        == nil
    }
    isAsking = !entries.isEmpty
    guard isAsking else { return }
    loop.offload { [reader] in
      try? reader.review(entries: entries)
    } then: { [self] found in
      guard take(found, of: entries, askedAt: now) else { return askLater() }
      answered()
      ask()
    }
  }

  /// False if none of them is settled.
  private func take(_ found: [Review]?, of entries: [StreamEntry], askedAt time: Int64) -> Bool {
    guard let ring = ring() else { return false }
    var isAnySettled = false
    for (place, entry) in entries.enumerated() {
      let isLastTry = time >= deadlines[Reviews.Key(entry)] ?? 0
      if reviews.take(found?[place], of: entry, ring, isLastTry: isLastTry) { isAnySettled = true }
    }
    return isAnySettled
  }

  private func askLater() {
    Task.detached { [self] in
      try? await Task.sleep(for: .milliseconds(30))
      loop.submit { [self] in ask() }
    }
  }
}
