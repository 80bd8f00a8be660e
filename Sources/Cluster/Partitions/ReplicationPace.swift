import Primitives
import Records

/// Lets a stream of tiny batches share the followers' fetches.
///
/// With very many partitions, `linger.ms` gathers nothing: each record comes as a batch of its own, and its round of
/// fetches costs three brokers far more than the record. But such a record has already waited in its producer. So
/// followers hear of these batches about every two milliseconds. Any other batch is announced at once, and takes the
/// waiting ones along.
struct ReplicationPace {
  /// The least time between two rounds. Timers end at whole milliseconds, which adds half of one.
  static let interval = TimeSpan.microseconds(1500)
  /// Fewer batches than this in a `window` are no stream: they would seldom share a round.
  static let batchesOfAStream = 60
  static let window = TimeSpan.milliseconds(100)

  private var lastRound = Instant.zero
  private var windowEnd = Instant.zero
  private var batchesInWindow = 0
  private var isStream = false

  /// Whether the batch is tiny although its producer has waited for more records. `wallClock`: milliseconds since 1970.
  static func hasLingeredInVain(_ header: RecordBatchHeader, wallClock: Int64) -> Bool {
    // Much older records have timestamps that their application chose.
    header.recordCount <= 3 && header.totalSize <= 4096 && !header.isTransactional
      && (4...1000).contains(wallClock.subtracting(clamping: header.baseTimestamp))
  }

  /// When the batches that wait are due.
  var nextRound: Instant { lastRound + Self.interval }

  /// Counts a batch that has lingered in vain. Returns whether it may wait until `nextRound`.
  mutating func admit(at now: Instant) -> Bool {
    if now >= windowEnd {
      isStream = batchesInWindow >= Self.batchesOfAStream && now < windowEnd + Self.window
      (windowEnd, batchesInWindow) = (now + Self.window, 0)
    }
    batchesInWindow += 1
    return isStream
  }

  mutating func roundBegan(at now: Instant) { lastRound = now }
}
