import Primitives
import Testing

@testable import Controller

/// Brokers in the given racks, of which the first three hold all partitions.
private func crowded(racks: [Int], sizes: [Double], retiring: Int? = nil, isPinned: Bool = false) -> Placement {
  var placement = Placement(
    racks.enumerated().map { index, rack in
      Placement.Broker(
        id: BrokerID(Int32(index + 1)), rack: rack, isRetiring: index == retiring, takesReplicas: index != retiring,
        diskBytes: 0, usedBytes: 0)
    })
  placement.partitions = sizes.enumerated().map { index, bytes in
    let replicas = (0..<3).map { ($0 + index) % 3 }
    return Placement.Partition(
      id: TopicIDPartition(TopicID(high: 1, low: 2), PartitionID(Int32(index))), bytes: bytes,
      weight: Weight(1, bytes, 0), original: replicas, replicas: replicas, canMove: true, isPinned: isPinned,
      lot: UInt64(index))
  }
  return placement
}

private func planned(_ placement: Placement) -> BalancePlanner {
  var planner = BalancePlanner(placement, upTo: .leaders)
  while planner.step != .done { planner.advance() }
  return planner
}

private func copies(in placement: Placement) -> Int {
  placement.partitions.reduce(0) { $0 + Set($1.replicas).subtracting($1.original).count }
}

@Suite struct BalancePlannerTests {
  private let equal = [Double](repeating: 1e9, count: 24)

  @Test func threeNewBrokersGetHalfAndNothingElseMoves() {
    let result = planned(crowded(racks: Array(0..<6), sizes: equal)).placement
    #expect(result.brokers.map(\.partitions.count) == [12, 12, 12, 12, 12, 12])
    #expect((0..<6).map { broker in result.partitions.count { $0.replicas[0] == broker } } == [4, 4, 4, 4, 4, 4])
    #expect(copies(in: result) == 36)
  }

  @Test func replicasEndOnDifferentMachines() {
    var placement = crowded(racks: Array(0..<6), sizes: equal)
    for index in 0..<6 { placement.brokers[index].machine = index / 2 }
    let result = planned(placement).placement
    for partition in result.partitions { #expect(Set(partition.replicas.map { $0 / 2 }).count == 3) }
    #expect(result.brokers.map(\.partitions.count) == [12, 12, 12, 12, 12, 12])
  }

  @Test func newPartitionsBeginOnDifferentMachines() {
    var h = Harness.cluster(brokers: 0)
    for id in Int32(0)..<6 {
      h.register(id) { $0.listeners[0].host = "machine-\(id / 2)" }
      h.heartbeat(id)
    }
    h.create("t", partitions: 24)
    for index in 0..<24 {
      let replicas: [Int32] = h.partition("t", index)?.replicas.ids ?? []
      #expect(Set(replicas.map { $0 / 2 }).count == 3)
    }
  }

  @Test func unequalPartitionsEndWithinATenthOfTheMeanAndInAllRacks() {
    let sizes = (1...200).map { Double($0 * $0 % 97 + 1) * 1e8 }
    let racks = (0..<12).map { $0 % 3 }
    let result = planned(crowded(racks: racks, sizes: sizes)).placement
    let mean = sizes.reduce(0, +) * 3 / 12
    for broker in result.brokers {
      #expect(abs(broker.partitions.reduce(0) { $0 + result.partitions[$1].bytes } / mean - 1) < 0.1)
    }
    #expect(result.partitions.allSatisfy { Set($0.replicas.map { racks[$0] }).count == 3 })
  }

  /// Each broker gets only about four replicas.
  @Test(arguments: UInt64(1)...20) func fewLargePartitionsEndWithinATenthOfTheMean(seed: UInt64) {
    var random = RandomSource(seed: seed)
    let sizes = (0..<8).map { _ in Double(random.next() % 100 + 50) * 1e7 }
    let result = planned(crowded(racks: Array(0..<6), sizes: sizes)).placement
    let loads = result.brokers.map { broker in broker.partitions.reduce(0) { $0 + result.partitions[$1].bytes } }
    let mean = sizes.reduce(0, +) / 2
    #expect(loads.allSatisfy { abs($0 - mean) < mean / 10 })
  }

  @Test(arguments: [1, 3]) func newBrokersGetAPartOfEachTopic(count: Int) {
    var placement = crowded(racks: Array(0..<3 + count), sizes: [])
    for (topic, (partitions, bytes)) in [(6, 2e9), (36, 1e9)].enumerated() {
      placement.partitions += (0..<partitions).map { index in
        Placement.Partition(
          id: TopicIDPartition(TopicID(high: 1, low: UInt64(topic)), PartitionID(Int32(index))), bytes: bytes,
          weight: Weight(1, bytes, 0), original: [index % 3], replicas: [index % 3], canMove: true, isPinned: false,
          lot: UInt64(index))
      }
    }
    let result = planned(placement).placement
    for broker in result.brokers {
      let sizes = broker.partitions.map { result.partitions[$0].bytes }
      let (large, bytes): (Int, Double) = (sizes.count { $0 == 2e9 }, sizes.reduce(0, +))
      let mean = 48e9 / Double(3 + count)
      #expect((1...2).contains(large) && abs(bytes - mean) < mean / 10)
    }
  }

  @Test func aBurstCountsByItsShareOfTheLastMinutes() {
    var load = ClusterLoads.Load(at: .zero)
    load.note(bytes: 0, bytesPerSecond: 1000, at: .zero)
    #expect(load.usualRate(at: .zero) == 1000)
    // The new leader of a partition that has moved reports the same silence as the old one.
    for second in [Int64(10), 20] { load.note(bytes: 10_000, bytesPerSecond: 0, at: .zero + .seconds(second)) }
    #expect(load.usualRate(at: .zero + .seconds(40)) == 250)
    #expect(load.usualRate(at: .zero + .seconds(400)) == 0)
  }

  @Test func pinnedPartitionsMoveOnlyForADrain() {
    #expect(copies(in: planned(crowded(racks: Array(0..<6), sizes: equal, isPinned: true)).placement) == 0)
    let drained = planned(crowded(racks: Array(0..<6), sizes: equal, retiring: 1, isPinned: true)).placement
    #expect(drained.brokers[1].partitions.isEmpty && copies(in: drained) == 24)
  }

  @Test func aDrainWithoutATargetNamesThePartition() {
    let planner = planned(crowded(racks: [0, 1, 2], sizes: equal, retiring: 0))
    #expect(planner.stranded != nil && copies(in: planner.placement) == 0)
  }
}
