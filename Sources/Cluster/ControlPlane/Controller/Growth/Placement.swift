import Primitives

/// Replicas, bytes and bytes a second. In a `Placement`, 1 is what the mean broker has of each.
typealias Weight = SIMD3<Double>

/// A model of where the replicas are, in which `BalancePlanner` tries its moves. Brokers and partitions are named by
/// their indexes.
struct Placement: Sendable {
  struct Broker {
    let id: BrokerID
    /// Brokers without a rack each have one of their own.
    let rack: Int
    let isRetiring: Bool
    let takesReplicas: Bool
    /// 0 if unknown.
    let diskBytes: Double
    var usedBytes: Double
    /// Equal for brokers on one machine.
    var machine = 0
    var load = Weight.zero
    /// Of the partitions that prefer it as their leader. Only their number and their traffic count.
    var leaderLoad = Weight.zero
    /// Ascending, which is the heaviest first.
    var partitions: [Int] = []
    /// How many of them each topic has.
    var topics: [TopicID: Int] = [:]

    func fullness(with bytes: Double = 0) -> Double { diskBytes > 0 ? (usedBytes + bytes) / diskBytes : 0 }
  }

  struct Partition {
    let id: TopicIDPartition
    let bytes: Double
    var weight: Weight
    var leaderWeight = Weight.zero
    let original: [Int]
    /// The preferred leader first.
    var replicas: [Int]
    /// False while it is being reassigned, or has no leader.
    let canMove: Bool
    /// Only a drain moves it.
    let isPinned: Bool
    /// Decides between equal weights, so that the moves of a broker are spread over the topics.
    let lot: UInt64
  }

  /// Above this, a disk gives replicas away.
  static let crowdedDisk = 0.8
  /// Loads below these count as if the mean were so high. Differences between tiny loads are not worth a move.
  private static let smallestMean = Weight(0.001, 1_000_000, 50_000)

  var brokers: [Broker]
  var partitions: [Partition] = []
  private(set) var mean = Weight.zero
  private(set) var leaderMean = Weight.zero

  init(_ brokers: [Broker]) { self.brokers = brokers }

  /// Call it once, after all partitions were added with their plain numbers as weights.
  mutating func weigh() {
    let count = Double(max(1, brokers.count { !$0.isRetiring }))
    let all = partitions.reduce(Weight.zero) { $0 + $1.weight * Double($1.replicas.count) } / count
    let led = partitions.reduce(Weight.zero) { $0 + $1.weight } * Weight(1, 0, 1) / count
    let unit = pointwiseMax(all, Self.smallestMean)
    let leaderUnit = pointwiseMax(led, Self.smallestMean)
    mean = all / unit
    leaderMean = led / leaderUnit
    for index in partitions.indices {
      partitions[index].leaderWeight = partitions[index].weight * Weight(1, 0, 1) / leaderUnit
      partitions[index].weight /= unit
    }
    let keys = partitions.map { (-$0.weight.sum(), $0.lot) }
    partitions = keys.indices.sorted { keys[$0] < keys[$1] }.map { partitions[$0] }
    for (index, partition) in partitions.enumerated() {
      brokers[partition.replicas[0]].leaderLoad += partition.leaderWeight
      for broker in partition.replicas {
        brokers[broker].load += partition.weight
        brokers[broker].partitions.append(index)
        brokers[broker].topics[partition.id.topic, default: 0] += 1
      }
    }
  }

  /// Whether the partition has a replica in the rack of `broker`, apart from the one on `other`.
  func sharesRack(_ partition: Int, with broker: Int, besides other: Int) -> Bool {
    partitions[partition].replicas.contains { $0 != other && brokers[$0].rack == brokers[broker].rack }
  }

  /// Whether the move would leave the partition in fewer racks.
  func losesRack(_ partition: Int, from source: Int, to target: Int) -> Bool {
    sharesRack(partition, with: target, besides: source) && !sharesRack(partition, with: source, besides: source)
  }

  /// How many replicas the partition has on the machine of `broker`, apart from the one on `other`.
  func neighbours(_ partition: Int, of broker: Int, besides other: Int) -> Int {
    partitions[partition].replicas.count { $0 != other && brokers[$0].machine == brokers[broker].machine }
  }

  /// How near a replica on `broker` is to those apart from the one on `other`. Less is safer, and racks come first.
  func nearness(_ partition: Int, on broker: Int, besides other: Int) -> (inRack: Int, onMachine: Int) {
    var isInRack = sharesRack(partition, with: broker, besides: other)
    if flaw("moves ignore racks") { isInRack = false }
    return (isInRack ? 1 : 0, neighbours(partition, of: broker, besides: other))
  }

  /// Whether the target could hold a replica of the partition at all.
  func fits(_ partition: Int, on target: Int) -> Bool {
    brokers[target].takesReplicas && !partitions[partition].replicas.contains(target)
      && brokers[target].fullness(with: partitions[partition].bytes) < ClusterLoads.fullDisk
  }

  /// Whether the move does no harm: it brings no replicas together, and crowds no disk more than the source's.
  func allows(_ partition: Int, from source: Int, to target: Int) -> Bool {
    guard fits(partition, on: target) else { return false }
    guard nearness(partition, on: target, besides: source) <= nearness(partition, on: source, besides: source) else {
      return false
    }
    // Brokers on one machine may share a disk, and measure it at slightly different times.
    let limit = max(Self.crowdedDisk, brokers[source].fullness() + 0.02)
    return brokers[target].fullness(with: partitions[partition].bytes) <= limit
  }

  /// 1 if the move leaves the topic as evenly spread as it is, or better. The more it gathers the topic, the less.
  func evenness(ofMoving index: Int, from source: Int, to target: Int) -> Double {
    let topic = partitions[index].id.topic
    let ratio = Double(brokers[source].topics[topic] ?? 1) / Double((brokers[target].topics[topic] ?? 0) + 1)
    return min(1, ratio * ratio)
  }

  mutating func move(_ index: Int, from source: Int, to target: Int) {
    let partition = partitions[index]
    guard let place = partition.replicas.firstIndex(of: source) else { return }
    partitions[index].replicas[place] = target
    if place == 0 { handOver(partition.leaderWeight, from: source, to: target) }
    brokers[source].load -= partition.weight
    brokers[target].load += partition.weight
    brokers[source].topics[partition.id.topic, default: 1] -= 1
    brokers[target].topics[partition.id.topic, default: 0] += 1
    brokers[source].usedBytes -= partition.bytes
    brokers[target].usedBytes += partition.bytes
    brokers[source].partitions.remove(at: brokers[source].partitions.binarySearch { $0 >= index })
    brokers[target].partitions.insert(index, at: brokers[target].partitions.binarySearch { $0 >= index })
  }

  /// Makes another of the partition's replicas the preferred leader.
  mutating func prefer(_ target: Int, in index: Int) {
    guard let place = partitions[index].replicas.firstIndex(of: target) else { return }
    handOver(partitions[index].leaderWeight, from: partitions[index].replicas[0], to: target)
    partitions[index].replicas.swapAt(0, place)
  }

  private mutating func handOver(_ weight: Weight, from source: Int, to target: Int) {
    brokers[source].leaderLoad -= weight
    brokers[target].leaderLoad += weight
  }
}
