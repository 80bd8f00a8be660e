import Redundancy

extension ClusterObservation {
  /// Adds the leaders' figures to the share groups.
  func completing(_ views: [GroupView]) -> [GroupView] {
    guard let shares else { return views }
    let observed = (groups ?? []).filter(\.isShareGroup)
    let all = shares.sorted { $0.key < $1.key }.flatMap(\.value)
    let reports = Dictionary(grouping: all.filter { !$0.group.isEmpty }, by: \.group)
    let countedSince = all.compactMap(\.countedSince).max()
    guard !observed.isEmpty || !reports.isEmpty else { return views }
    let byName = Dictionary(observed.map { ($0.name, $0) }) { first, _ in first }
    return views.map { view in
      let group = byName[view.name]
      // While its coordinator is silent, only the leaders tell that it is a share group.
      guard group != nil || view.type == nil && reports[view.name] != nil else { return view }
      var view = view
      view.share = (reports[view.name] ?? []).reduce(into: ShareView()) { $0.add($1, clients: group?.clients ?? [:]) }
      view.share?.countedSince = countedSince
      return view
    }
  }
}
