import KafkaClient
import Primitives

/// Follows the consumer groups: their lag in events and time, its trend, and a verdict.
///
/// A group gets the worst verdict of its partitions (`PartitionProgress`). It is UNKNOWN if it has no measured
/// partition, or if its coordinator or a leader did not answer. A group that waits for its turn keeps its last view.
public struct GroupProgress: Sendable {
  /// If a coordinator is silent, its groups are shown as unknown, and removed after this time. Milliseconds.
  static let forgetAfter: Int64 = 300_000
  /// If all coordinators answer and none returns a group, it is removed after this time. Milliseconds.
  static let absentAfter: Int64 = 10_000
  /// An older end offset counts as unknown. Milliseconds.
  static let staleAfter: Int64 = 10_000

  private typealias Place = ClusterHealth.TopicPartition

  fileprivate struct Memory: Sendable {
    var view: GroupView
    var tracks: [ClusterHealth.TopicPartition: PartitionProgress] = [:]
    var seenAt: Int64
    var hasHadTurn = false
    var consumed: [(at: Int64, total: Int64)] = []
    var lastCount = 0
  }

  /// The limit of `GroupLagGrowing`, so that verdict and alert agree. Milliseconds.
  private let lagLimit: Double
  private var groups: [String: Memory] = [:]
  private var logs: [Place: (extent: ClusterObservation.Extent, at: Int64)] = [:]
  /// The events that all groups together consume per second. Nil before two rounds have seen them, and while a
  /// coordinator does not answer.
  private(set) var consumedPerSecond: Double?

  init(limits: AlertSettings = AlertSettings()) { lagLimit = limits.lagMilliseconds }

  /// Whether some groups still wait for their first turn.
  var awaitsGroups: Bool { groups.values.contains { !$0.hasHadTurn } }

  /// Processes one round. Groups that `observed` lacks are shown as unknown. `isComplete`: `observed` has all groups.
  mutating func observe(
    _ observed: [ClusterObservation.Group], isComplete: Bool, extents: [ClusterObservation.Extent]?, at: Int64
  ) -> [GroupView] {
    for extent in extents ?? [] { logs[extent.place] = (extent, at) }
    // Partitions that were deleted. The search takes time, so it waits until there may be many.
    if let extents, logs.count > 2 * extents.count + 100 { logs = logs.filter { at - $0.value.at <= Self.staleAfter } }
    for group in observed { observe(group, at: at) }
    for name in Set(groups.keys).subtracting(observed.map(\.name)) {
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
    return groups.keys.sorted().compactMap { name in
      var view = groups[name]?.view
      view?.partitions = nil
      return view
    }
  }

  func group(named name: String) -> GroupView? { groups[name]?.view }

  private func log(_ place: Place, at: Int64) -> ClusterObservation.Extent? {
    logs[place].flatMap { at - $0.at <= Self.staleAfter ? $0.extent : nil }
  }

  private mutating func observe(_ group: ClusterObservation.Group, at: Int64) {
    var memory =
      groups.removeValue(forKey: group.name)
      ?? Memory(view: GroupView(name: group.name, progress: .unknown, since: at), seenAt: at)
    defer { groups[group.name] = memory }
    memory.seenAt = at
    if group.awaitsTurn, memory.hasHadTurn { return }
    memory.hasHadTurn = !group.awaitsTurn
    if let positions = group.positions {
      let partitions = follow(positions, of: group, &memory.tracks, at: at)
      var view = summary(of: group, partitions, memory.tracks, at: at)
      if view.progress == memory.view.progress { view.since = memory.view.since }
      memory.noteConsumed(positions.filter(\.hasCommit), at: at)
      view.consumedPerSecond = memory.consumedPerSecond
      memory.view = view
    } else {
      memory.becomeUnknown(at: at)
    }
    memory.view.type = group.type
    memory.view.state = group.state
    memory.view.coordinator = group.coordinator
    memory.view.members = group.members
  }

  /// Updates `tracks`, and returns the partitions in order.
  private func follow(
    _ positions: [ClusterObservation.Group.Position], of group: ClusterObservation.Group,
    _ tracks: inout [Place: PartitionProgress], at: Int64
  ) -> [GroupView.Partition] {
    var followed: [Place: PartitionProgress] = [:]
    var partitions: [GroupView.Partition] = []
    for position in positions {
      var partition = GroupView.Partition(topic: position.topic, partition: position.partition, progress: .unknown)
      partition.committed = position.hasCommit ? position.committed : nil
      partition.member = position.member
      partition.client = position.client
      let extent = log(position.place, at: at)
      var backlog = extent.map {
        Backlog(
          committed: position.committed, start: $0.start, end: $0.end, unread: position.unread, unfinished: position.lag)
      }
      partition.missed = backlog?.missed
      if group.isShareGroup, position.lag == nil { backlog = nil }
      var track =
        tracks.removeValue(forKey: position.place)
        ?? PartitionProgress(committed: position.committed, isShareGroup: group.isShareGroup, at: at)
      track.note(position, backlog, at: at)
      if let backlog {
        partition.end = extent?.end
        partition.unreadOffset = backlog.lag > 0 && position.hasCommit ? backlog.next : nil
      }
      // Without a commit, nobody knows whether the older records were read.
      if let backlog, position.hasCommit || backlog.lag > 0 || extent?.end == extent?.start ?? 0 {
        partition.lag = backlog.lag
        partition.lagMilliseconds = track.age(of: backlog, at: at).map { Double($0) }
        partition.progress = track.verdict(hasMembers: group.hasMembers, at: at)
      }
      followed[position.place] = track
      partitions.append(partition)
    }
    tracks = followed
    return partitions.sorted { ($0.topic, $0.partition) < ($1.topic, $1.partition) }
  }

  private func summary(
    of group: ClusterObservation.Group, _ all: [GroupView.Partition], _ tracks: [Place: PartitionProgress], at: Int64
  ) -> GroupView {
    let partitions = all.filter { $0.committed != nil || $0.lag != nil }
    // Where a share group has no start, nobody knows which records wait for it.
    let isKnown =
      !partitions.isEmpty
      && group.partitionsWithoutStart.allSatisfy { place in log(place, at: at).map { $0.start == $0.end } ?? false }
    var view = GroupView(name: group.name, progress: isKnown ? .ok : .unknown, since: at)
    view.progress = partitions.reduce(view.progress) { $0.worse(of: $1.progress) }
    view.partitions = all
    view.committedPartitions = all.count { $0.committed != nil }
    view.unmeasuredPartitions = all.count > partitions.count ? all.count - partitions.count : nil
    view.missed = Self.missed(in: partitions)
    if group.isShareGroup, group.members != nil {
      // The brokers count such records themselves when a worker comes to them.
      view.overtaken = Self.missed(in: partitions.filter { !group.assignedTopics.contains($0.topic) })
    }
    let stuck = partitions.filter(\.progress.isStuck)
    view.stuck = stuck.min { tracks[$0.place]?.waitingSince ?? at < tracks[$1.place]?.waitingSince ?? at }
    view.stuckPartitions = stuck.isEmpty ? nil : stuck.count

    let lags = partitions.compactMap(\.lag)
    guard isKnown, lags.count == partitions.count else { return view }
    if view.unmeasuredPartitions != nil, lags.allSatisfy({ $0 == 0 }) { return view }
    view.lag = lags.reduce(Int64(0)) { $0.adding(clamping: $1) }
    let ages = partitions.compactMap(\.lagMilliseconds)
    view.lagMilliseconds = ages.count == partitions.count ? ages.max() : nil
    let trends = partitions.compactMap { tracks[$0.place]?.trend(at: at) }
    if view.lag == 0 { view.timeToClear = 0 }
    guard trends.count == partitions.count else { return view }
    let trend = trends.reduce(0, +)
    view.lagTrendPerSecond = trend
    if view.progress == .ok, trend > 0, view.lagMilliseconds ?? 0 > lagLimit { view.progress = .warn }
    let behind = zip(lags, trends).filter { $0.0 > 0 }
    if stuck.isEmpty, behind.allSatisfy({ $0.1 < 0 }) {
      view.timeToClear = behind.map { Double($0.0) / -$0.1 * 1000 }.max() ?? 0
    }
    return view
  }

  /// Nil if none are known, and some partitions are unknown.
  private static func missed(in partitions: [GroupView.Partition]) -> Int64? {
    let sum: Int64 = partitions.reduce(0) { $0.adding(clamping: $1.missed ?? 0) }
    return sum == 0 && partitions.contains { $0.missed == nil } ? nil : sum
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
    while consumed.count > 2, at - consumed[0].at > Self.pace { consumed.removeFirst() }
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
    let order: [Self] = [.ok, .unknown, .warn, .stalled, .stopped]
    return (order.firstIndex(of: self) ?? 0) >= (order.firstIndex(of: other) ?? 0) ? self : other
  }
}
