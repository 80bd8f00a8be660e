import Social

/// Numbers for all partitions of the platform's topics, in order.
public struct PartitionNumbers: Equatable, Sendable {
  public let counts: PartitionCounts
  public let names: [PartitionName]
  private let first: [Int]

  public init(_ counts: PartitionCounts) {
    var names: [PartitionName] = []
    var first: [Int] = []
    for topic in SocialTopic.allCases {
      first.append(names.count)
      for number in 0..<counts[topic] { names.append(PartitionName(topic, number)) }
    }
    self.counts = counts
    self.names = names
    self.first = first
  }

  public var count: Int { names.count }
  public func number(of name: PartitionName) -> Int { first[name.topic.rawValue] + Int(name.partition) }
}

extension PartitionCounts {
  /// Whether requests that name every partition cost more than the records, so that clients should make fewer.
  public var areMany: Bool { self[.userActions] > 200 }
  /// Whether that is true of fetches already, which are far more frequent than other requests.
  public var makeFetchesCostly: Bool { self[.userActions] > 20 }
  /// librdkafka refreshes without waiting for the last response, and sends these requests first. So a broker that
  /// responds more slowly than this gets nothing else. `BrokerWatch` finds new leaders sooner, and backs off.
  package var metadataRefreshMilliseconds: Int { areMany ? 3000 : 1000 }
}
