/// A feature whose level the whole cluster agrees on (KIP-584). Level 0 means that it is off.
package struct Feature: Sendable {
  package let name: String
  /// The levels that this version supports. New clusters get the highest, except of `quorum`.
  package let levels: ClosedRange<Int16>

  package static let eligibleLeaders = Feature(name: "eligible.leader.replicas.version", levels: 0...1)
  /// 1: the consumer protocol of KIP-848.
  package static let groups = Feature(name: "group.version", levels: 0...1)
  /// 1: the voters are in the quorum's log, and can change (KIP-853). It stays off until they first do.
  package static let quorum = Feature(name: "kraft.version", levels: 0...1)
  package static let metadata = Feature(name: "metadata.version", levels: 7...30)
  /// 1: share groups (KIP-932).
  package static let shares = Feature(name: "share.version", levels: 0...1)
  /// 2: producers may use the flow of KIP-890. The older flow works at every level.
  package static let transactions = Feature(name: "transaction.version", levels: 0...2)

  package static let all = [eligibleLeaders, groups, quorum, metadata, shares, transactions]
  /// Stored metadata may lack these. The controller turns them on when every registered node has them.
  package static let following = [groups, shares, transactions]

  /// What a node's registration names. Share groups are a further level of `groups` there.
  package static let registered = [
    eligibleLeaders, Feature(name: groups.name, levels: 0...groupsWithShares), quorum, metadata, transactions,
  ]
  fileprivate static let groupsWithShares: Int16 = 2
}

extension MetadataImage {
  package func level(of feature: Feature) -> Int16 { features[feature.name] ?? 0 }

  /// Whether all registered brokers have the feature, also those that are down.
  package func isEverywhere(_ feature: Feature) -> Bool { brokers.values.allSatisfy { $0.has(feature) } }
}

extension BrokerRegistration {
  package func has(_ feature: Feature) -> Bool { features.has(feature) }
  package func supports(_ name: String, level: Int16) -> Bool { features.supports(name, level: level) }
}

extension [SupportedFeature] {
  package func has(_ feature: Feature) -> Bool { supports(feature.name, level: feature.levels.upperBound) }

  /// A node that does not name a feature supports only level 0.
  fileprivate func supports(_ name: String, level: Int16) -> Bool {
    if let named = first(where: { $0.name == name }) { return named.minLevel <= level && level <= named.maxLevel }
    guard name == Feature.shares.name, level == 1 else { return level == 0 }
    return supports(Feature.groups.name, level: Feature.groupsWithShares)
  }
}
