import Primitives

/// The beginning and the end of a history.
extension NodeStorm {
  /// P15: starts with empty directories. The initial voters must run, and the topics must exist.
  func found() {
    for index in present { start(index) }
    let runs = run(for: .seconds(20)) { present.allSatisfy { cluster.nodes[$0]?.isRunning == true } }
    if runs { createTopics() }
    let isReady = runs && run(for: .seconds(20)) { areTopicsThere && isWhole }
    if !isReady { invariants.broken("P15: the cluster did not start: \(unfinished ?? ""); \(state)") }
    startClients()
  }

  /// P16 to P20: without faults, the cluster becomes healthy, and every producer gets its responses and can continue.
  func recover() {
    heal()
    clients.slowness = 1
    // Replicas must agree even if nobody writes any more.
    guard run(for: .seconds(30), until: { producers.allSatisfy(\.isIdle) && isWhole }) else {
      return complain()
    }
    let answers = producers.map(\.answers)
    let goesOn = run(for: .seconds(30)) {
      // Every producer must be able to continue.
      let silent = zip(producers, answers).filter { $0.0.answers == $0.1 }.map(\.0)
      for producer in silent where producer.isIdle { producer.produce() }
      return silent.isEmpty && producers.allSatisfy(\.isIdle) && isWhole
    }
    if !goesOn { complain() }
  }

  /// G1: the group reads all records. Then the logs and the clients' responses are checked.
  func judge() {
    if world.disturbances.contains(where: { $0.kind == .reassign }) { completeReassignment() }
    guard invariants.violation == nil else { return }
    let hasRead = run(for: .seconds(20)) {
      let positions = members.reduce(into: [Int32: Int64]()) { all, member in
        all.merge(member.committedTo) { max($0, $1) }
      }
      return invariants.isReadToEnd(positions, partitions: NodeStorm.eventPartitions) && isWhole
    }
    guard invariants.violation == nil else { return }
    guard hasRead else {
      return invariants.broken("G1: the group did not read everything; \(unfinished ?? "whole"); \(state)")
    }
    invariants.judge(cluster.nodes.compactMap { $0 })
  }

  private func complain() {
    guard let unfinished else {
      return invariants.broken("P17: producers got no response; \(state)")
    }
    invariants.broken("P20: unhealthy: \(unfinished); \(state)")
  }

  /// P19: a reassignment that begins without faults must be completed. Then the replicas are where they should be, in
  /// sync, and nowhere else.
  private func completeReassignment() {
    let before = invariants.counters.reassignments
    for _ in 0..<50 where invariants.counters.reassignments == before && invariants.violation == nil {
      reassign()
      run(for: .milliseconds(100)) { invariants.counters.reassignments > before }
    }
    guard invariants.violation == nil else { return }
    guard invariants.counters.reassignments > before else {
      return invariants.broken("P19: no reassignment was accepted; \(state)")
    }
    run(for: .milliseconds(100))
    let isDone = run(for: .seconds(20)) { isWhole }
    guard invariants.violation == nil, !isDone else { return }
    invariants.broken("P19: \(unfinished ?? ""); \(state)")
  }
}
