/// The number of groups in each state, and of their committed offsets.
public struct GroupCounts: Hashable, Sendable {
  public var empty = 0
  public var preparingRebalance = 0
  public var completingRebalance = 0
  public var stable = 0
  public var offsets = 0

  public init() {}

  public var groups: Int { empty + preparingRebalance + completingRebalance + stable }

  public static func + (a: GroupCounts, b: GroupCounts) -> GroupCounts {
    var sum = a
    sum.empty += b.empty
    sum.preparingRebalance += b.preparingRebalance
    sum.completingRebalance += b.completingRebalance
    sum.stable += b.stable
    sum.offsets += b.offsets
    return sum
  }
}

extension GroupShard {
  /// The current numbers. All are zero if the shard does not serve requests.
  public var counts: GroupCounts {
    var counts = GroupCounts()
    guard servingEpoch != nil else { return counts }
    // There may be very many groups, so they are not copied.
    for index in groups.indices {
      switch groups.values[index].classic.state {
      case .empty: counts.empty += 1
      case .preparingRebalance: counts.preparingRebalance += 1
      case .completingRebalance: counts.completingRebalance += 1
      case .stable: counts.stable += 1
      }
      counts.offsets += groups.values[index].offsets.count
    }
    return counts
  }
}
