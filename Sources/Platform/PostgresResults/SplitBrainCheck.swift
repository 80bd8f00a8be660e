import Sinks

/// Detects a primary that keeps running after another server was promoted.
///
/// Consumers commit an offset to the brokers only after the database has it. So a primary whose cursors are below the
/// committed offsets is not the only one. A stopped consumer commits nothing, and raises no suspicion.
struct SplitBrainCheck {
  /// The consumer group of the timeline's current generation.
  var group: String? { didSet { if group != oldValue { committed = [:] } } }
  private(set) var committed: FailoverFloor.Offsets = [:]
  private(set) var hasFetched: Bool = false
  private var fetchedAt: ContinuousClock.Instant = .now

  /// Longer than a failover of the group's coordinator.
  private static let maximumSilence: Duration = .seconds(10)

  /// Missing offsets stay, because a rebuild on the other primary deletes the group.
  mutating func note(_ offsets: FailoverFloor.Offsets, of group: String) {
    guard group == self.group else { return }
    committed.merge(offsets) { $1 }
    hasFetched = true
    fetchedAt = .now
  }

  /// `cursors` must have been read after this value was copied. Without the brokers, a primary is trusted only while
  /// all other servers are known to be standbys.
  func suspects(_ cursors: CursorCache, othersAreStandbys: Bool) -> Bool {
    !cursors.reaches(committed) || !othersAreStandbys && .now - fetchedAt > Self.maximumSilence
  }
}
