import Primitives
import Redundancy

extension ClusterObservation {
  /// Adds what only share groups have: the leaders' figures, and the offsets that were deleted ahead of them.
  func completing(_ views: [GroupView]) -> [GroupView] {
    let observed = (groups ?? []).filter(\.isShareGroup)
    let all = (shares ?? [:]).sorted { $0.key < $1.key }.flatMap(\.value)
    let reports = Dictionary(grouping: all.filter { !$0.group.isEmpty }, by: \.group)
    let countedSince = all.compactMap(\.countedSince).max()
    guard !observed.isEmpty || !reports.isEmpty else { return views }
    let byName = Dictionary(observed.map { ($0.name, $0) }) { first, _ in first }
    let logs = Dictionary((extents ?? []).map { (Place(topic: $0.topic, partition: $0.partition), $0) }) { $1 }
    return views.map { view in
      let group = byName[view.name]
      // While its coordinator is silent, only the leaders tell that it is a share group.
      guard group != nil || view.type == nil && reports[view.name] != nil else { return view }
      var view = view
      view.overtaken = group?.overtaken(in: logs)
      guard shares != nil else { return view }
      view.share = (reports[view.name] ?? []).reduce(into: ShareView()) { $0.add($1, clients: group?.clients ?? [:]) }
      view.share?.countedSince = countedSince
      return view
    }
  }

  fileprivate typealias Place = ClusterHealth.TopicPartition
}

extension ClusterObservation.Group {
  /// Nil if none are known, and some partitions are unknown.
  fileprivate func overtaken(in logs: [ClusterObservation.Place: ClusterObservation.Extent]) -> Int64? {
    guard let positions, members != nil else { return nil }
    // The brokers count such records themselves when a worker comes to them.
    let counts = positions.filter { !assignedTopics.contains($0.topic) }.map { position -> Int64? in
      // A log's start is older than its end, and may be that of a deleted topic with the same name.
      guard let log = logs[.init(topic: position.topic, partition: position.partition)], let start = log.start,
        start <= log.end
      else { return nil }
      return min(max(0, start - position.committed), position.lag ?? .max)
    }
    let sum: Int64 = counts.reduce(0) { $0.adding(clamping: $1 ?? 0) }
    return sum == 0 && counts.contains(nil) ? nil : sum
  }
}
