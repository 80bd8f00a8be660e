/// The number of classic groups in each state, of consumer groups, and of the committed offsets of both.
public struct GroupCounts: Hashable, Sendable {
  public var empty = 0
  public var preparingRebalance = 0
  public var completingRebalance = 0
  public var stable = 0
  public var offsets = 0
  /// By the names of `consumerStates`.
  public var consumerGroups: [String: Int] = [:]
  /// How many epochs consumer groups have begun.
  public var rebalances = 0
  public var emptyShareGroups = 0
  public var stableShareGroups = 0

  public static let consumerStates = ConsumerGroup.State.allCases.map(\.rawValue)

  public init() {}

  public var groups: Int { empty + preparingRebalance + completingRebalance + stable }

  public static func + (a: GroupCounts, b: GroupCounts) -> GroupCounts {
    var sum = a
    sum.empty += b.empty
    sum.preparingRebalance += b.preparingRebalance
    sum.completingRebalance += b.completingRebalance
    sum.stable += b.stable
    sum.offsets += b.offsets
    sum.consumerGroups.merge(b.consumerGroups, uniquingKeysWith: +)
    sum.rebalances += b.rebalances
    sum.emptyShareGroups += b.emptyShareGroups
    sum.stableShareGroups += b.stableShareGroups
    return sum
  }
}

extension GroupShard {
  /// The current numbers. All are zero if the shard does not serve requests.
  public var counts: GroupCounts {
    var counts = GroupCounts()
    guard servingEpoch != nil else { return counts }
    counts.rebalances = rebalances
    // There may be very many groups, so they are not copied.
    for index in groups.indices {
      counts.offsets += groups.values[index].offsets.count
      if let state = groups.values[index].consumer?.state {
        counts.consumerGroups[state.rawValue, default: 0] += 1
        continue
      }
      if let isEmpty = groups.values[index].share?.members.isEmpty {
        if isEmpty { counts.emptyShareGroups += 1 } else { counts.stableShareGroups += 1 }
        continue
      }
      switch groups.values[index].classic.state {
      case .empty: counts.empty += 1
      case .preparingRebalance: counts.preparingRebalance += 1
      case .completingRebalance: counts.completingRebalance += 1
      case .stable: counts.stable += 1
      }
    }
    return counts
  }
}
