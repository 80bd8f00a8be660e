import Redundancy
import Testing

/// One topic whose replicas are all in sync. Broker N is on `machines[N - 1]`, and the first three vote.
private func layout(_ replicas: [[Int32]], minInSync: Int, machines: [String] = ["a", "b", "c"]) -> ClusterLayout {
  var layout = ClusterLayout()
  layout.takers = machines.enumerated().map { ClusterLayout.Broker(id: Int32($0 + 1), rack: nil, machine: $1) }
  layout.voters = ([1, 2, 3], 3)
  let partitions = replicas.enumerated().map { ClusterLayout.Partition(index: Int32($0), replicas: $1, inSync: $1) }
  layout.topics = [ClusterLayout.Topic(name: "posts", minInSync: minInSync, partitions: partitions)]
  return layout
}

private func next(_ layout: ClusterLayout) -> ReplicationPlan.Step {
  ReplicationPlan(for: layout, factor: 3, names: ["posts"]).next(in: layout)
}

private func newMinimum(_ layout: ClusterLayout) -> Int? {
  if case .change(let changes) = next(layout) { changes.first?.value } else { nil }
}

@Test func aTopicWithoutASpareReplicaToleratesNoFailure() {
  #expect(Reserve(layout([[1, 2, 3]], minInSync: 2)).failures == 1)
  for bare in [layout([[1]], minInSync: 1), layout([[1, 2]], minInSync: 2), layout([[1, 2, 3]], minInSync: 3)] {
    #expect(Reserve(bare).failures == 0 && Reserve(bare).topicsWithoutSpare == ["posts"])
  }
}

@Test func noMachineMayFailIfOneHasTwoReplicasOrTwoVoters() {
  let reserve = Reserve(layout([[2, 3, 4]], minInSync: 2))
  #expect(reserve.failures(of: [1: "a", 2: "b", 3: "c", 4: "a"]) == 1)
  #expect(reserve.failures(of: [1: "a", 2: "b", 3: "c", 4: "c"]) == 0)
  #expect(reserve.failures(of: [1: "b", 2: "b", 3: "c", 4: "a"]) == 0)
}

@Test func newReplicasGoToOtherMachinesEvenly() {
  let crowded = layout(Array(repeating: [1], count: 6), minInSync: 1, machines: ["a", "a", "b", "b", "c", "c"])
  let added = ReplicationPlan(for: crowded).additions(in: crowded).map(\.added)
  #expect(added == [[3, 5], [4, 6], [3, 5], [4, 6], [3, 5], [4, 6]])
}

@Test func newReplicasAreRequiredOnlyWhenTheyAreInSync() {
  #expect(newMinimum(layout([[1]], minInSync: 2)) == 1)
  var copying = layout([[1]], minInSync: 1)
  copying.topics[0].partitions[0].target = [1, 2, 3]
  #expect(next(copying) == .wait(partitions: 1))
  #expect(newMinimum(layout([[1, 2, 3]], minInSync: 1)) == 2)
  #expect(next(layout([[1, 2, 3]], minInSync: 3)) == .done)
}

@Test func tooFewBrokersBlockThePlan() {
  let reason = "3 replicas need 3 running brokers, and the cluster has 2"
  #expect(next(layout([[1]], minInSync: 1, machines: ["a", "b"])) == .blocked(reason))
}
