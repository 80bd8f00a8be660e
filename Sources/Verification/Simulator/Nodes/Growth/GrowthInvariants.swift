import Metadata
import Primitives

/// Checks the metadata of a cluster that grows and shrinks. `GrowthWorkload` checks the rest.
///
/// - N1: no move lowers the number of a partition's replicas. Only a drain may lower the number of its racks.
/// - N2: a removed node holds no replica, and does not register again unless it is readmitted.
/// - N3: without faults, drains finish, a new broker gets replicas, and then nothing moves any more.
/// - N4: a broker copies no faster than the throttle allows, apart from one transfer for each leader.
/// - N5: no id is admitted twice.
/// - N6: a node is told to restart only if each of its partitions keeps `min.insync.replicas`.
/// - N7: without faults, all nodes agree on the voters, and no removed node is among them.
/// - N8: if the product says that N failures are tolerated, any N nodes can be killed (`ToleranceTrial`).
/// - N9: `ReplicationPlan` ends however often it is interrupted, stops no writes, and leaves three replicas of everything.
/// - N10: a single initial voter that loses its disk returns to its cluster.
/// - N11: a node that has restarted says at some time that it is in sync, and then it is in all its ISRs.
/// - N12: a removed node whose id is readmitted joins again, and stays.
struct GrowthInvariants {
  /// The replicas of each partition when it last was not being reassigned, and in how many racks they were.
  private var settled: [TopicIDPartition: (replicas: [BrokerID], racks: Int)] = [:]
  private var everDrained: Set<BrokerID> = []
  private(set) var moves = 0
  /// Counts every change of replicas, also of their order.
  private(set) var changes = 0

  /// Returns a broken invariant.
  mutating func look(from before: MetadataImage, to image: MetadataImage) -> String? {
    everDrained.formUnion(image.standings.keys.filter(image.isRetiring))
    for id in image.standings.keys.sorted() where image.standings[id] == .removed {
      if image.broker(id) != nil { return "N2: node \(id) is removed, and registered" }
      if let partition = image.partitions(on: id).first { return "N2: node \(id) is removed, and holds \(partition)" }
    }
    let restarted = before.restarting == image.restarting ? nil : image.restarting
    let stopping = image.sortedBrokers.first { $0.incarnation == restarted }?.id
    for topic in image.sortedTopics {
      for (number, partition) in topic.partitions.enumerated() {
        let (id, name) = (TopicIDPartition(topic.id, PartitionID(Int32(number))), "\(topic.name)-\(number)")
        if before.partition(id)?.replicas != partition.replicas { changes += 1 }
        // The order may be committed together with changes before or after it.
        if let stopping,
          [partition, before.partition(id)].allSatisfy({ $0?.isr.contains(stopping) == true && $0?.isr.count == 2 })
        {
          return "N6: node \(stopping) restarts, although \(name) has the ISR \(partition.isr)"
        }
        if !partition.isReassigning, let broken = look(at: partition.replicas, of: id, image) {
          return "N1: \(name) \(broken)"
        }
      }
    }
    return nil
  }

  private mutating func look(at replicas: [BrokerID], of id: TopicIDPartition, _ image: MetadataImage) -> String? {
    let racks = Set(replicas.map { image.broker($0)?.rack }).count
    guard let last = settled.updateValue((replicas, racks), forKey: id), Set(last.replicas) != Set(replicas) else {
      return nil
    }
    moves += 1
    if replicas.count < last.replicas.count { return "went from the replicas \(last.replicas) to \(replicas)" }
    guard racks < last.racks, everDrained.isDisjoint(with: last.replicas) else { return nil }
    return "went from \(last.racks) racks to \(racks), with \(replicas) instead of \(last.replicas)"
  }
}
