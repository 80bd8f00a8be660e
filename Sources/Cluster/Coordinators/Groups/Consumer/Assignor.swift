import Primitives

/// Decides which member of a consumer group should read which partition. The result depends only on the input.
enum Assignor: String, Sendable {
  /// Balances the partitions of all topics together, and moves as few as it can.
  case uniform
  /// Gives each member one range of each topic. So topics of the same size stay together, as joins need it.
  case range

  /// Topics that have the same subscribers.
  struct Pool {
    var topics: [TopicFacts]
    /// The places of the subscribers among the members, in order. Not empty.
    var members: [Int]
  }

  /// Returns each member's new target. `previous` has their current ones.
  func assign(_ pools: [Pool], previous: [Set<TopicIDPartition>]) -> [Set<TopicIDPartition>] {
    var targets = [Set<TopicIDPartition>](repeating: [], count: previous.count)
    switch self {
    case .uniform:
      var balance = UniformBalance(pools, previous: previous)
      balance.level()
      for (pool, shares) in zip(balance.pools, balance.shares) {
        for (member, share) in zip(pool.members, shares) { targets[member].formUnion(share) }
      }
    case .range:
      for pool in pools {
        for topic in pool.topics {
          let (share, extra) = topic.partitionCount.quotientAndRemainder(dividingBy: pool.members.count)
          for (place, member) in pool.members.prefix(topic.partitionCount).enumerated() {
            let first = place * share + min(place, extra)
            for index in first..<first + share + (place < extra ? 1 : 0) {
              targets[member].insert(TopicIDPartition(topic.id, PartitionID(Int32(index))))
            }
          }
        }
      }
    }
    return targets
  }
}

/// The work of the uniform assignor. Members keep what they have, free partitions go to those with the fewest, and then
/// partitions move until no member has two more than another that could take one of them.
private struct UniformBalance {
  let pools: [Assignor.Pool]
  /// The partitions of each subscriber of each pool.
  private(set) var shares: [[[TopicIDPartition]]] = []
  /// The number of each member's partitions, in all pools.
  private var loads: [Int]

  /// A subscriber of a pool, in the order of `rank`.
  private struct Candidate: Comparable {
    var rank: Int
    var place: Int

    static func < (a: Candidate, b: Candidate) -> Bool { (a.rank, a.place) < (b.rank, b.place) }
  }

  /// Unusual subscriptions could need many rounds, each of which improves little. The next epoch goes on from there.
  private static let mostRounds = 20

  init(_ unsorted: [Assignor.Pool], previous: [Set<TopicIDPartition>]) {
    // Partitions with few possible owners are placed first.
    pools = unsorted.sorted { $0.members.count < $1.members.count }
    loads = previous.map { _ in 0 }
    var owners: [TopicIDPartition: Int] = [:]
    for (member, partitions) in previous.enumerated() { for partition in partitions { owners[partition] = member } }
    let free = pools.map { keepShares(of: $0, owners) }
    for (pool, partitions) in free.enumerated() where !partitions.isEmpty {
      var takers = candidates(pool) { $0 }
      for partition in partitions {
        guard let taker = takers.popFirst() else { break }
        takers.insert(give(partition, to: taker.place, in: pool))
      }
    }
  }

  /// Returns the partitions that have no owner among the subscribers.
  private mutating func keepShares(of pool: Assignor.Pool, _ owners: [TopicIDPartition: Int]) -> [TopicIDPartition] {
    let places = Dictionary(uniqueKeysWithValues: zip(pool.members, 0...))
    var kept = [[TopicIDPartition]](repeating: [], count: pool.members.count)
    var free: [TopicIDPartition] = []
    for topic in pool.topics {
      for index in 0..<topic.partitionCount {
        let partition = TopicIDPartition(topic.id, PartitionID(Int32(index)))
        if let place = owners[partition].flatMap({ places[$0] }) {
          kept[place].append(partition)
        } else {
          free.append(partition)
        }
      }
    }
    for (member, share) in zip(pool.members, kept) { loads[member] += share.count }
    // Members give away their last partitions. In this order, these are of different topics.
    shares.append(kept.map { $0.sorted { ($0.partition, $0.topic) < ($1.partition, $1.topic) } })
    return free
  }

  mutating func level() {
    for _ in 0..<Self.mostRounds {
      var hasMoved = false
      for pool in pools.indices where level(pool) { hasMoved = true }
      if !hasMoved { return }
    }
  }

  /// Moves partitions from the subscribers with the most to those with the fewest. Returns whether it moved any.
  private mutating func level(_ pool: Int) -> Bool {
    var takers = candidates(pool) { $0 }
    var givers = candidates(pool) { -$0 }
    var hasMoved = false
    // Loads only approach each other. So a member is first in at most one of the queues before the difference is gone.
    while let giver = givers.popFirst(), let taker = takers.first, -giver.rank > taker.rank + 1 {
      guard let partition = shares[pool][giver.place].popLast() else { continue }
      loads[pools[pool].members[giver.place]] -= 1
      givers.insert(Candidate(rank: giver.rank + 1, place: giver.place))
      _ = takers.popFirst()
      takers.insert(give(partition, to: taker.place, in: pool))
      hasMoved = true
    }
    return hasMoved
  }

  private func candidates(_ pool: Int, rank: (_ load: Int) -> Int) -> Heap<Candidate> {
    Heap(pools[pool].members.enumerated().map { Candidate(rank: rank(loads[$1]), place: $0) })
  }

  private mutating func give(_ partition: TopicIDPartition, to place: Int, in pool: Int) -> Candidate {
    let member = pools[pool].members[place]
    shares[pool][place].append(partition)
    loads[member] += 1
    return Candidate(rank: loads[member], place: place)
  }
}
