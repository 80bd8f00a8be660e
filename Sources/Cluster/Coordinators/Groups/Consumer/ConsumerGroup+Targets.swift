import Primitives
import Wire

extension ConsumerGroup {
  /// The assignor that most members ask for, or else the first of the broker's.
  func assignor(among offered: [Assignor]) -> Assignor {
    let votes = offered.map { one in members.values.count { $0.subscription.serverAssignor == one.rawValue } }
    return votes.max().flatMap { votes.firstIndex(of: $0) }.map { offered[$0] } ?? .uniform
  }

  /// Changes when a subscribed topic is created, deleted or enlarged. Kafka has another function, so the epoch rises
  /// once when a group moves between the two.
  func topicsHash(_ facts: any ClusterFacts) -> Int64 {
    var hashes: UInt64 = 0
    for name in topics.keys {
      guard let topic = facts.topic(named: name) else { continue }
      var hash = ContentHash()
      for word in [topic.id.high, topic.id.low, UInt64(topic.partitionCount)] { hash.add(word) }
      // The order of the topics must not matter.
      hashes ^= hash.value
    }
    return Int64(bitPattern: hashes)
  }

  /// Runs the assignor, and returns the targets that change.
  func newTargets(by assignor: Assignor, _ facts: any ClusterFacts) -> [ConsumerChange] {
    // Static members come first, by instance id. So their ranges stay when they restart.
    let order = members.map { id, member in
      (rank: member.subscription.instanceId.map { (0, $0, id) } ?? (1, id, id), id: id)
    }
    let ids = order.sorted { $0.rank < $1.rank }.map(\.id)
    let sorted = ids.compactMap { members[$0] }
    let targets = assignor.assign(pools(of: sorted, facts), previous: sorted.map(\.target))
    return ids.indices.filter { sorted[$0].storedTarget != targets[$0] }.map { .target(member: ids[$0], targets[$0]) }
  }

  private func pools(of members: [ConsumerMember], _ facts: any ClusterFacts) -> [Assignor.Pool] {
    struct Wish: Hashable {
      var names: [String]
      var expression: String?
    }
    // Usually all members want the same. So the topics are looked at once for each different wish.
    var numbers: [Wish: Int] = [:]
    var wishers: [[Int]] = []
    var wishesByTopic: [String: [Int]] = [:]
    for (place, member) in members.enumerated() {
      let wish = Wish(names: member.subscription.subscribedTopicNames, expression: member.subscription.expression)
      let number = numbers[wish] ?? wishers.count
      if number == wishers.count {
        numbers[wish] = number
        wishers.append([])
        let matched = wish.expression.flatMap { matches[$0]?.topics } ?? []
        for name in Set(wish.names + matched) { wishesByTopic[name, default: []].append(number) }
      }
      wishers[number].append(place)
    }
    var pools: [Assignor.Pool] = []
    var places: [[Int]: Int] = [:]
    for (name, wishes) in wishesByTopic.sorted(by: { $0.key < $1.key }) {
      guard let topic = facts.topic(named: name) else { continue }
      if let place = places[wishes] {
        pools[place].topics.append(topic)
      } else {
        places[wishes] = pools.count
        pools.append(Assignor.Pool(topics: [topic], members: wishes.flatMap { wishers[$0] }.sorted()))
      }
    }
    return pools
  }
}
