import KafkaClient

/// Follows one group in one partition, and gives a verdict that depends on progress and not on a limit.
///
/// The rules are Burrow's, adapted because OffsetFetch returns no commit times:
///
/// | verdict | when |
/// |---|---|
/// | OK | no lag now, or commits move and the lag fell at some time within the `window` |
/// | WARN | commits move, but the lag never fell from one commit to the next within the window |
/// | STALLED | lag and members, but no commit moved for `stillness` and for longer than its last ten moves took |
/// | STOPPED | the same without members |
/// | UNKNOWN | lag, and seen for less than `stillness` |
///
/// Burrow's window is the last ten commits of a partition. A group has stopped if it has not committed for longer than
/// these took. So a group that commits every minute does not count as stopped after 15 seconds.
///
/// A share group's start takes the place of a commit. One slow record holds it, so a falling lag is progress, too.
struct PartitionProgress: Sendable {
  /// Milliseconds, as all times here.
  static let window: Int64 = 60_000
  static let stillness: Int64 = 15_000
  /// The same for a share group: the longest time for which brokers allow a lock by default.
  static let shareStillness: Int64 = 60_000
  /// How many commits show the usual pace of a partition, as in Burrow.
  static let movesMax = 10
  /// The longest allowed time without a commit, however slow the group was before.
  static let stillnessMax: Int64 = 600_000
  /// A group that waits long for its turn keeps this many samples, even beyond the window.
  static let samplesMin = 3

  private struct Sample {
    var at: Int64
    var committed: Int64
    var lag: Int64
  }

  private let leastStillness: Int64
  private let firstSeenAt: Int64
  private var committed: Int64
  private var unfinished: Int64?
  private var samples: [Sample] = []
  /// The times when its commits moved, the latest last, at most `movesMax`.
  private var moves: [Int64] = []
  private var measuredAge: (milliseconds: Int64, at: Int64)?
  /// Since when records have waited and no commit has moved. Nil if none wait.
  private(set) var waitingSince: Int64?

  init(committed: Int64, isShareGroup: Bool, at: Int64) {
    self.committed = committed
    leastStillness = Self.stillness(isShareGroup: isShareGroup)
    firstSeenAt = at
  }

  static func stillness(isShareGroup: Bool) -> Int64 { isShareGroup ? shareStillness : stillness }

  /// `backlog` is nil if it is unknown.
  mutating func note(_ position: ClusterObservation.Group.Position, _ backlog: Backlog?, at: Int64) {
    if position.committed != committed || position.lag ?? .max < unfinished ?? 0 {
      waitingSince = nil
      moves = moves.suffix(Self.movesMax - 1) + [at]
    }
    committed = position.committed
    unfinished = position.lag ?? unfinished
    guard let backlog else { return }
    waitingSince = backlog.lag == 0 ? nil : waitingSince ?? at
    samples.append(Sample(at: at, committed: committed, lag: backlog.lag))
    while samples.count > Self.samplesMin, at - samples[0].at > Self.window { samples.removeFirst() }
    if backlog.lag == 0 {
      measuredAge?.milliseconds = 0
    } else if let age = backlog.age(at: at) {
      measuredAge = (age, at)
    }
  }

  /// The time lag. While the record at a new offset waits to be fetched, the last measurement within the window.
  func age(of backlog: Backlog, at: Int64) -> Int64? {
    backlog.age(at: at) ?? measuredAge.flatMap { at - $0.at <= Self.window ? $0.milliseconds : nil }
  }

  /// The change of the lag per second over the window. Progress before the partition caught up or got stuck is over,
  /// and does not count. Nil with fewer than two samples.
  func trend(at: Int64) -> Double? {
    let since = isStuck(at: at) ? waitingSince ?? .min : .min
    guard let first = samples.first(where: { $0.at >= since }), let last = samples.last, last.at > first.at else {
      return nil
    }
    if samples.suffix(2).allSatisfy({ $0.lag == 0 }) { return 0 }
    return Double(last.lag - first.lag) * 1000 / Double(last.at - first.at)
  }

  /// `hasMembers` is nil if unknown.
  func verdict(hasMembers: Bool?, at: Int64) -> GroupView.Progress {
    guard let last = samples.last else { return .unknown }
    if last.lag == 0 { return .ok }
    guard at - firstSeenAt >= Self.stillness else { return .unknown }
    if isStuck(at: at) { return hasMembers.map { $0 ? .stalled : .stopped } ?? .unknown }
    // The lag grows between commits and falls with each commit. So compare only the values at commits.
    let commits = zip(samples, samples.dropFirst()).filter { $0.committed != $1.committed }.map(\.1.lag)
    let fell = zip(commits, commits.dropFirst()).contains { $1 < $0 }
    guard commits.count > 1, let oldest = commits.first, let newest = commits.last else { return .ok }
    return !fell && newest > oldest ? .warn : .ok
  }

  private func isStuck(at: Int64) -> Bool {
    let usual = (moves.last ?? 0) - (moves.first ?? 0)
    return at - (waitingSince ?? at) >= min(max(leastStillness, usual), Self.stillnessMax)
  }
}
