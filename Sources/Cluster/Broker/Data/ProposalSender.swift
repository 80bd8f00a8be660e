import BrokerCore
import Primitives
import Replication
import Wire

/// Proposes ISRs of partitions that this broker leads to the active controller (AlterPartition). `PendingProposals`
/// decides when.
final class ProposalSender {
  private unowned let plane: DataPlane
  private var pending = PendingProposals()
  private var isScheduled = false

  init(_ plane: DataPlane) { self.plane = plane }

  /// The partition has another ISR to propose. Proposals are sent together at the end of the turn.
  func propose(_ partition: HostedPartition) {
    pending.add(partition.id)
    guard !isScheduled else { return }
    isScheduled = true
    plane.endOfTurn.add { [weak self] in
      self?.isScheduled = false
      self?.send()
    }
  }

  private func send() {
    while true {
      let ids = pending.take(at: plane.now)
      if ids.isEmpty { return }
      // Newer metadata may have made a proposal unnecessary.
      let proposals = ids.compactMap { id in
        plane.partitions[id]?.proposalToSend.map { (id: id, proposal: $0) }
      }
      if !proposals.isEmpty { return ask(proposals) }
      pending.answered()
    }
  }

  private func ask(_ proposals: [(id: TopicIDPartition, proposal: AlterPartitionProposal)]) {
    let plane = self.plane
    let request = AlterPartitionRequest(proposals, broker: plane.nodeID, brokerEpoch: plane.cluster.brokerEpoch)
    plane.log.debug("proposes in-sync replicas", "partitions=\(proposals.count)")
    // The metadata may report the new ISR before the response arrives. So the size is noted before the request.
    let before = proposals.map { plane.partitions[$0.id]?.replica.isr.count ?? 0 }
    plane.callController(request, timeout: Self.timeout) { response in
      plane.proposals.answered(response, proposals, before)
    }
  }

  private func answered(
    _ response: AlterPartitionResponse?, _ proposals: [(id: TopicIDPartition, proposal: AlterPartitionProposal)],
    _ before: [Int]
  ) {
    guard !plane.isClosed else { return }
    guard let response, response.errorCode == 0 else { return failed(response?.errorCode) }
    pending.answered()
    take(response, proposals, before)
    send()
  }

  private static let timeout = TimeSpan.seconds(2)

  private func failed(_ code: Int16?) {
    plane.metrics.counts.failedISRUpdates += 1
    let reason = code.map { ErrorCode(rawValue: $0)?.name ?? "error \($0)" } ?? "no answer in time"
    plane.log.info("in-sync replicas not changed yet", "reason=\"\(reason)\"")
    plane.deadlines.add(pending.failed(at: plane.now)) { [weak self] in self?.send() }
  }

  private func take(
    _ response: AlterPartitionResponse, _ proposals: [(id: TopicIDPartition, proposal: AlterPartitionProposal)],
    _ before: [Int]
  ) {
    var results: [TopicIDPartition: AlterPartitionResult] = [:]
    for topic in response.topics {
      for row in topic.partitions {
        results[TopicIDPartition(topic.topicId, PartitionID(row.partitionIndex))] = row.result
      }
    }
    for (index, asked) in proposals.enumerated() {
      guard let partition = plane.partitions[asked.id] else { continue }
      let result = results[asked.id] ?? .failure(.unknownServerError)
      switch result {
      case .success(let state):
        if state.isr.count < before[index] { plane.metrics.counts.isrShrinks += 1 }
        if state.isr.count > before[index] { plane.metrics.counts.isrExpands += 1 }
      case .failure: plane.metrics.counts.failedISRUpdates += 1
      }
      partition.alterPartitionResult(result, to: asked.proposal, at: plane.now)
      plane.settle(partition)
    }
  }
}
