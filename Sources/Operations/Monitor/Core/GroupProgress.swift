import Primitives

/// Follows the consumer groups: their lag in events and time, its trend, and a verdict that depends on progress and not
/// on a limit.
///
/// Each partition gets a verdict for the last `window`, and a group gets the worst verdict of its partitions. The rules
/// are Burrow's, adapted because OffsetFetch returns no commit times:
///
/// | verdict | when |
/// |---|---|
/// | OK | no lag now, or commits move and the lag fell at some time within the window |
/// | WARN | commits move, but the lag never fell from one commit to the next within the window |
/// | STALLED | lag and members, but no commit moved for `stillness` and for longer than its last ten moves took |
/// | STOPPED | lag and no members, no commit moved for as long, and the group had worked steadily before |
/// | ENDED | the same, but it committed fewer than `steadyMoves` times: somebody read something and left |
/// | UNKNOWN | seen for less than `stillness`, nothing committed yet, or the coordinator or leader did not answer |
///
/// Burrow's window is the last ten commits of a partition. A group has stopped if it has not committed for longer than
/// these took. So a group that commits every minute does not count as stopped after 15 seconds.
///
/// A share group's start takes the place of a commit. One slow record holds it, so a falling lag is progress, too.
public struct GroupProgress: Sendable {
  static let window: Int64 = 60_000
  static let stillness: Int64 = 15_000
  /// The same for a share group: the longest time for which brokers allow a lock by default.
  static let shareStillness: Int64 = 60_000
  /// After this many commits, a group counts as working steadily.
  static let steadyMoves = 3
  /// How many commits show the usual pace of a partition, as in Burrow.
  static let movesMax = 10
  /// The longest allowed time without a commit, however slow the group was before. Milliseconds.
  static let stillnessMax: Int64 = 600_000
  /// If a coordinator is silent, its groups are shown as unknown, and removed after this time. Milliseconds.
  static let forgetAfter: Int64 = 300_000
  /// If all coordinators answer and none returns a group, it is removed after this time. Milliseconds.
  static let absentAfter: Int64 = 10_000

  private typealias Place = ClusterHealth.TopicPartition

  struct Sample: Sendable {
    var at: Int64
    var committed: Int64
    var lag: Int64
  }

  struct Track: Sendable {
    var samples: [Sample] = []
    var committedSince: Int64
    var committed: Int64
    var leastStillness = GroupProgress.stillness
    /// The times when its commits moved, the latest last, at most `movesMax`.
    var moves: [Int64] = []
  }

  fileprivate struct Memory: Sendable {
    var view: GroupView
    var tracks: [ClusterHealth.TopicPartition: Track] = [:]
    var seenAt: Int64
    var consumed: [(at: Int64, total: Int64)] = []
    var lastCount = 0
  }

  private var groups: [String: Memory] = [:]
  private var ends: [ClusterHealth.TopicPartition: EndHistory] = [:]
  /// The events that all groups together consume per second. Nil before two rounds have seen them, and while a
  /// coordinator does not answer.
  private(set) var consumedPerSecond: Double?

  /// Processes one round. Groups that `observed` lacks are shown as unknown. `isComplete`: `observed` has all groups.
  mutating func observe(
    _ observed: [ClusterObservation.Group], isComplete: Bool, extents: [ClusterObservation.Extent]?, at: Int64
  ) -> [GroupView] {
    for extent in extents ?? [] {
      ends[.init(topic: extent.topic, partition: extent.partition), default: EndHistory()].note(extent.end, at: at)
    }
    // Partitions that were deleted. The search takes time, so it waits until there may be many.
    if let extents, ends.count > 2 * extents.count + 100 {
      ends = ends.filter { at - $0.value.askedAt <= Self.forgetAfter }
    }
    let mayBeEmpty = observed.contains { !$0.partitionsWithoutStart.isEmpty } ? extents ?? [] : []
    let empty = Set(mayBeEmpty.filter { $0.start == $0.end }.map { Place(topic: $0.topic, partition: $0.partition) })
    for group in observed { observe(group, emptyLogs: empty, at: at) }
    let seen = Set(observed.map(\.name))
    for name in groups.keys.sorted() where !seen.contains(name) {
      guard var memory = groups[name] else { continue }
      if at - memory.seenAt > (isComplete ? Self.absentAfter : Self.forgetAfter) {
        groups[name] = nil
        continue
      }
      memory.becomeUnknown(at: at)
      groups[name] = memory
    }
    let rates = groups.values.compactMap(\.view.consumedPerSecond)
    consumedPerSecond = rates.isEmpty || groups.values.contains { $0.view.isSilent } ? nil : rates.reduce(0, +)
    return groups.sorted { $0.key < $1.key }.map { entry in
      var view = entry.value.view
      view.partitions = nil
      return view
    }
  }

  func group(named name: String) -> GroupView? { groups[name]?.view }

  private mutating func observe(_ group: ClusterObservation.Group, emptyLogs: Set<Place>, at: Int64) {
    var memory =
      groups[group.name]
      ?? Memory(
        view: GroupView(name: group.name, progress: .unknown, since: at), seenAt: at)
    memory.seenAt = at
    guard let positions = group.positions else {
      memory.becomeUnknown(at: at)
      memory.view.type = group.type
      memory.view.state = group.state
      memory.view.coordinator = group.coordinator
      memory.view.members = group.members
      groups[group.name] = memory
      return
    }
    var view = GroupView(
      name: group.name, progress: .ok, since: memory.view.since)
    view.type = group.type
    view.state = group.state
    view.coordinator = group.coordinator
    view.members = group.members
    view.committedPartitions = positions.count
    var partitions: [GroupView.Partition] = []
    // Where a share group has no start, nobody knows which records wait for it.
    let isUnknown = positions.isEmpty || !emptyLogs.isSuperset(of: group.partitionsWithoutStart)
    if isUnknown { view.progress = .unknown }
    var lag: Int64? = isUnknown ? nil : 0
    var oldest: Double? = isUnknown ? nil : 0
    var trend: Double? = isUnknown ? nil : 0
    var clear: Double? = isUnknown ? nil : 0
    var tracks: [ClusterHealth.TopicPartition: Track] = [:]
    for position in positions {
      let key = ClusterHealth.TopicPartition(topic: position.topic, partition: position.partition)
      var partition = GroupView.Partition(topic: position.topic, partition: position.partition, progress: .unknown)
      partition.committed = position.committed
      partition.member = position.member
      partition.client = position.client
      var track = memory.tracks[key] ?? Track(committedSince: at, committed: position.committed)
      if group.isShareGroup { track.leastStillness = Self.shareStillness }
      if position.committed != track.committed || position.lag ?? .max < track.samples.last?.lag ?? 0 {
        track.committed = position.committed
        track.committedSince = at
        track.moves.append(at)
        if track.moves.count > Self.movesMax { track.moves.removeFirst() }
      }
      if let history = ends[key], let end = history.latest(at: at), position.lag != nil || !group.isShareGroup {
        partition.end = end
        let next = position.committed + position.hidden
        let behind = position.lag ?? max(0, end - next)
        partition.lag = behind
        partition.lagMilliseconds = behind == 0 ? 0 : history.age(of: next, at: at)
        track.note(Sample(at: at, committed: position.committed, lag: behind))
        partition.progress = track.progress(hasMembers: group.hasMembers, at: at)
        lag = lag.map { $0.adding(clamping: behind) }
        oldest = oldest.flatMap { old in partition.lagMilliseconds.map { max(old, $0) } }
        let slope = track.trend
        trend = trend.flatMap { sum in slope.map { sum + $0 } }
        if behind > 0 {
          clear = clear.flatMap { longest in
            slope.flatMap { $0 < 0 ? max(longest, Double(behind) / -$0 * 1000) : nil }
          }
        }
      } else {
        lag = nil
        oldest = nil
        trend = nil
        clear = nil
      }
      tracks[key] = track
      view.progress = view.progress.worse(of: partition.progress)
      partitions.append(partition)
    }
    memory.tracks = tracks
    memory.noteConsumed(positions, at: at)
    view.consumedPerSecond = memory.consumedPerSecond
    view.lag = lag
    view.lagMilliseconds = oldest
    view.lagTrendPerSecond = trend
    view.timeToClear = clear
    view.partitions = partitions.sorted { ($0.topic, $0.partition) < ($1.topic, $1.partition) }
    if view.progress != memory.view.progress { view.since = at }
    memory.view = view
    groups[group.name] = memory
  }
}

extension GroupProgress.Track {
  mutating func note(_ sample: GroupProgress.Sample) {
    samples.append(sample)
    samples.removeAll { sample.at - $0.at > GroupProgress.window }
  }

  /// The change of the lag per second over the window. Nil with fewer than two samples.
  var trend: Double? {
    guard let first = samples.first, let last = samples.last, last.at > first.at else { return nil }
    return Double(last.lag - first.lag) * 1000 / Double(last.at - first.at)
  }

  /// The longest usual time without a commit for this partition. Milliseconds.
  private var stillness: Int64 {
    guard let first = moves.first, let last = moves.last else { return leastStillness }
    return min(max(leastStillness, last - first), GroupProgress.stillnessMax)
  }

  /// `hasMembers` is nil if unknown.
  func progress(hasMembers: Bool?, at: Int64) -> GroupView.Progress {
    guard let first = samples.first, let last = samples.last else { return .unknown }
    if last.lag == 0 { return .ok }
    guard at - first.at >= GroupProgress.stillness else { return .unknown }
    // A group that had read everything had nothing to commit.
    let dueSince = max(committedSince, samples.last { $0.lag == 0 }?.at ?? .min)
    if at - dueSince >= stillness {
      guard let hasMembers else { return .unknown }
      return hasMembers ? .stalled : moves.count >= GroupProgress.steadyMoves ? .stopped : .ended
    }
    // The lag grows between commits and falls with each commit. So compare only the values at commits.
    let commits = zip(samples, samples.dropFirst()).filter { $0.committed != $1.committed }.map(\.1.lag)
    let fell = zip(commits, commits.dropFirst()).contains { $1 < $0 }
    guard commits.count > 1, let oldest = commits.first, let newest = commits.last else { return .ok }
    return !fell && newest > oldest ? .warn : .ok
  }
}

extension GroupProgress.Memory {
  /// The period for the pace. It must cover several commits, which come every 5 s by default.
  static var pace: Int64 { 15_000 }

  /// Marks old values as unknown.
  mutating func becomeUnknown(at: Int64) {
    view = GroupView(name: view.name, progress: .unknown, since: view.progress == .unknown ? view.since : at)
  }

  mutating func noteConsumed(_ positions: [ClusterObservation.Group.Position], at: Int64) {
    let total = positions.reduce(Int64(0)) { $0 &+ $1.committed }
    // The partitions changed, or offsets were reset, so start again.
    if let last = consumed.last, total < last.total || positions.count != lastCount { consumed = [] }
    lastCount = positions.count
    consumed.append((at, total))
    consumed.removeAll { at - $0.at > Self.pace }
  }

  var consumedPerSecond: Double? {
    guard let first = consumed.first, let last = consumed.last, last.at > first.at else { return nil }
    return Double(last.total - first.total) * 1000 / Double(last.at - first.at)
  }
}

extension ClusterObservation.Group {
  /// Nil if unknown.
  fileprivate var hasMembers: Bool? { members.map { $0 > 0 } ?? state.map { $0 != "Empty" && $0 != "Dead" } }
}

extension GroupView.Progress {
  /// The worse of two verdicts. Unknown is worse than OK, and better than all others.
  func worse(of other: Self) -> Self {
    let order: [Self] = [.ok, .ended, .unknown, .warn, .stalled, .stopped]
    return (order.firstIndex(of: self) ?? 0) >= (order.firstIndex(of: other) ?? 0) ? self : other
  }
}
