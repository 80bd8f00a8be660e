import ClusterQueries
import Mirroring
import Primitives
import Settings
import Wire

/// The questions that fill each aspect.
extension ClusterFacts {
  /// Asks the cluster about one aspect.
  ///
  /// - Parameter names: the mirror's topics in this cluster.
  mutating func look(
    at aspect: Aspect, of cluster: ClusterAccess, _ mirror: MirrorDefinition, topics names: [String], now: Int64
  ) throws {
    switch aspect {
    case .statuses: statuses = try cluster.reports.mirrors(at: now)
    case .definitions:
      let settings = try QueryError.ifVisible { try cluster.catalog.settings(of: .cluster) }
      definitions = MirrorDefinition.all(in: settings ?? [:])
      endedMirrors = MirrorDefinition.ended(in: settings ?? [:])
      deletedOriginals = settings.map(MirrorDefinition.deletedOriginals)
    case .marks, .agreedMarks:
      let found = try cluster.catalog.marks(of: names, isAgreed: aspect == .agreedMarks)
      marks = found.marks
      compactedTopics = found.compacted
    case .rights, .agreedRights: rights = try cluster.catalog.rights(isAgreed: aspect == .agreedRights)
    case .hiddenTopics: hiddenTopics = try findHiddenTopics(of: mirror, in: cluster)
    case .users: users = try QueryError.ifVisible { try cluster.catalog.users() }
    case .starts: starts = try cluster.logs.starts(of: partitions(of: names))
    case .ends: ends = try cluster.logs.ends(of: partitions(of: names))
    case .copiedEnds: copiedEnds = try findCopiedEnds(in: cluster)
    case .producers: producers = try findOpenProducers(of: mirror.name, in: cluster)
    case .groups, .allGroups:
      let filter = aspect == .groups ? mirror : MirrorDefinition(name: mirror.name)
      groups = try QueryError.ifVisible {
        try cluster.coordinators.groups(requiresStable: true) { filter.copies(group: $0) }
      }
    case .servesShareGroups: servesShareGroups = try cluster.catalog.servesShareGroups()
    case .transactions: transactions = try QueryError.ifVisible { try cluster.coordinators.transactions() } ?? []
    }
  }

  /// Tries the names in the ACLs, and an example of each pattern. Returns those that the principal may not see.
  private func findHiddenTopics(of mirror: MirrorDefinition, in cluster: ClusterAccess) throws -> [String] {
    let named = (rights.all ?? []).filter { $0.pattern.type == .topic }.map(\.resourceName)
    var patterns: [String: String] = [:]
    for pattern in named + (mirror.topics.isEmpty ? ["*"] : mirror.topics) {
      let example = pattern.split(separator: "*", omittingEmptySubsequences: false).joined(separator: "0-any-topic")
      if mirror.copies(topic: example), topics[example] == nil { patterns[example] = pattern }
    }
    return try cluster.catalog.hiddenTopics(among: patterns.keys.sorted()).compactMap { patterns[$0] }.sorted()
  }

  /// Finds where the copied records end in former copies. Their batches have epochs below that of their topic's mark.
  private func findCopiedEnds(in cluster: ClusterAccess) throws -> [TopicPartition: Int64] {
    let formerCopies = topics { marks[$0].map { $0.role != .following && $0.epoch > .zero } ?? false }
    let places = partitions(of: formerCopies).filter { metadata.leader(of: $0) != nil }
    let found = try cluster.logs.epochEnds(of: places) { marks[$0.topic]?.epoch.rawValue.subtracting(clamping: 1) ?? 0 }
    return found.merging(try cluster.logs.ends(of: places.filter { found[$0] == nil })) { $1 }
  }

  private func findOpenProducers(of mirror: String, in cluster: ClusterAccess) throws -> [OpenProducer] {
    let rows = status(of: mirror)?.partitions.filter { !$0.openTransactions.isEmpty } ?? []
    let states = try QueryError.ifVisible { try cluster.logs.producers(of: rows.map(\.place)) }
    return rows.flatMap { row in
      row.openTransactions.map { id in
        let first = states?[row.place]?.first { $0.producerId == id }?.currentTxnStartOffset
        return OpenProducer(place: row.place, id: id, firstOffset: first)
      }
    }
  }
}
