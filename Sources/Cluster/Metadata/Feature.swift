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
  /// 2: producers may use the flow of KIP-890. The older flow works at every level.
  package static let transactions = Feature(name: "transaction.version", levels: 0...2)

  package static let all = [eligibleLeaders, groups, quorum, metadata, transactions]
  /// Released versions lack these. The controller turns them on when the last node has been upgraded.
  package static let following = [groups, transactions]
}

extension MetadataImage {
  package func level(of feature: Feature) -> Int16 { features[feature.name] ?? 0 }

  /// Whether all registered brokers have the feature, also those that are down.
  package func isEverywhere(_ feature: Feature) -> Bool { brokers.values.allSatisfy { $0.has(feature) } }
}

extension BrokerRegistration {
  package func has(_ feature: Feature) -> Bool { supports(feature.name, level: feature.levels.upperBound) }

  /// A broker that does not name a feature supports only level 0.
  package func supports(_ name: String, level: Int16) -> Bool {
    features.first { $0.name == name }.map { $0.minLevel <= level && level <= $0.maxLevel } ?? (level == 0)
  }
}
