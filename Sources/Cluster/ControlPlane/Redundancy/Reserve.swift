import Primitives

/// How many more nodes can fail, whichever they are, before acks=all writes to a partition are refused or no controller
/// can be elected. `status` prints this number, and the simulation then kills so many nodes.
///
/// A failed node takes at most one in-sync replica from each partition, and one voter from the quorum. So the answer is
/// the smallest reserve of all.
package struct Reserve: Sendable {
  /// The topics that tolerate no failure even with all their replicas, such as those with only one.
  package private(set) var topicsWithoutSpare: [String] = []
  /// The topics whose `min.insync.replicas` is unknown.
  package private(set) var unknownTopics: [String] = []
  /// Of the other partitions, those with the smallest reserve.
  package private(set) var weakest: (reserve: Int, partitions: Int, inSync: Int, needed: Int)?
  /// Nil if the voters are unknown.
  package let ofQuorum: Int?
  private let layout: ClusterLayout
  private let needsQuorum: Bool

  /// `needsQuorum` is false for a cluster that has none.
  package init(_ layout: ClusterLayout, needsQuorum: Bool = true) {
    self.layout = layout
    self.needsQuorum = needsQuorum
    ofQuorum = layout.voters.map { $0.living.count - ($0.total / 2 + 1) }
    for topic in layout.topics {
      for partition in topic.partitions { count(partition, of: topic) }
    }
  }

  private mutating func count(_ partition: ClusterLayout.Partition, of topic: ClusterLayout.Topic) {
    guard let needed = topic.needed(by: partition) else {
      if unknownTopics.last != topic.name { unknownTopics.append(topic.name) }
      return
    }
    let reserve = partition.inSync.count - needed
    if partition.replicas.count <= needed, reserve >= 0 {
      if topicsWithoutSpare.last != topic.name { topicsWithoutSpare.append(topic.name) }
    } else if reserve < weakest?.reserve ?? .max {
      weakest = (reserve, 1, partition.inSync.count, needed)
    } else if reserve == weakest?.reserve {
      weakest?.partitions += 1
    }
  }

  /// Nil if something is unknown, unless the next failure stops writes anyway.
  package var failures: Int? {
    if flaw("topics without a spare replica are not counted") { return failuresOfTheRest }
    return topicsWithoutSpare.isEmpty ? failuresOfTheRest : 0
  }

  /// The same without `topicsWithoutSpare`.
  package var failuresOfTheRest: Int? {
    var reserves: [Int?] = [weakest?.reserve, ofQuorum]
    if flaw("the voters are not counted") { reserves = [weakest?.reserve, nil] }
    guard let smallest = reserves.compactMap(\.self).min() else { return nil }
    if smallest <= 0 { return 0 }
    return unknownTopics.isEmpty && (ofQuorum != nil || !needsQuorum) ? smallest : nil
  }

  /// How many whole racks or machines can fail. A node that is not in `domains` fails alone.
  package func failures(of domains: [Int32: String]) -> Int? {
    guard var smallest = failures, smallest > 0 else { return failures }
    /// The worst case takes the domains with the most nodes first.
    func count(_ nodes: [Int32], needed: Int) {
      let named = nodes.compactMap { domains[$0] }
      let sizes = Set(named).map { domain in named.count { $0 == domain } }.sorted(by: >)
      var left = nodes.count
      let reserve = (sizes + repeatElement(1, count: nodes.count - named.count)).count { size in
        left -= size
        return left >= needed
      }
      smallest = min(smallest, reserve)
    }
    if let voters = layout.voters { count(voters.living, needed: voters.total / 2 + 1) }
    for topic in layout.topics {
      for partition in topic.partitions { count(partition.inSync, needed: topic.needed(by: partition) ?? 1) }
    }
    return smallest
  }
}
