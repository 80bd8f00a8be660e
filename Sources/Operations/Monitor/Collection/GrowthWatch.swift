import KafkaClient
import Wire

/// Follows the nodes and the moves. It asks the controller for its reassignments and its `ClusterReport`, which costs the
/// controller a pass over all partitions. So it asks at once only when the nodes change.
actor GrowthWatch {
  /// The time between two questions while partitions change, and otherwise. Milliseconds.
  static let (busyInterval, quietInterval): (Int64, Int64) = (1_900, 4_900)
  /// Older moves count as unknown. Milliseconds.
  static let movesAge: Int64 = 10_000

  private var roster = Roster()
  private var memory = MoveMemory()
  private var report: ClusterReport?
  private var listed: (at: Int64, moves: [MovesView.Move])?
  private var asked: (at: Int64, nodes: [[Int32]], topics: [TopicDescription])?

  /// Call it with all metadata, in order.
  func note(_ metadata: ClusterState) { memory.note(metadata.topics) }

  /// Asks the controller through `probe`, if that is due. Returns whether the metadata should be read again, because a
  /// move may have ended since.
  func ask(
    after observation: ClusterObservation, through probe: BrokerProbe, by deadline: ContinuousClock.Instant
  ) async -> Bool {
    // Without a controller, the broker would delay its answer.
    guard let metadata = observation.metadata, let quorum = observation.quorum, quorum.id != nil else { return false }
    let nodes = [
      metadata.brokers.map(\.id), observation.answers.filter(\.answered).map(\.broker), quorum.voters.map(\.id),
      observation.fencedBrokers ?? [], observation.processes?.map(\.broker) ?? [],
    ]
    if let asked, asked.nodes == nodes {
      let isBusy = listed?.moves.isEmpty == false || report?.movesLeft ?? 0 > 0 || asked.topics != metadata.topics
      guard !(0..<(isBusy ? Self.busyInterval : Self.quietInterval)).contains(observation.at - asked.at) else {
        return false
      }
    }
    let answer = await probe.bounded(by: deadline) { probe in
      let request = ListPartitionReassignmentsRequest.forReport(listsMoves: true, timeoutMs: 1_000)
      return try? await probe.send(request, timeout: BrokerProbe.left(until: deadline))
    }
    guard let response = answer ?? nil else { return false }
    // The next controller is asked at once. Other errors, such as a missing right, would only repeat.
    guard response.errorCode != ErrorCode.notController.rawValue else { return false }
    asked = (observation.at, nodes, metadata.topics)
    guard response.errorCode == 0 else { return false }
    let moves = response.topics.flatMap { topic in
      topic.partitions.map {
        MovesView.Move(
          topic: topic.name, partition: $0.partitionIndex, from: $0.removingReplicas, to: $0.addingReplicas)
      }
    }
    let isFirst = listed == nil
    (listed, report) = ((observation.at, moves), response.report)
    memory.note(listed: moves)
    let left = (report?.nodes ?? []).filter { $0.isLeaving && $0.replicas == 0 }.map(\.id)
    return isFirst && memory.lacksReplicas || !left.isEmpty && !metadata.replicaHolders.isDisjoint(with: left)
  }

  /// Adds the nodes and the moves to an observation that has everything else.
  func complete(_ observation: ClusterObservation) -> ClusterObservation {
    var observation = observation
    (observation.report, observation.added) = (report, memory.added)
    if let listed, observation.at - listed.at <= Self.movesAge { observation.moves = listed.moves }
    roster.leaveOutsidersOut(of: &observation)
    return observation
  }
}
