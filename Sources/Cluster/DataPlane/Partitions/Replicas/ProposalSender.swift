import Metadata
import Primitives
import Replication
import Wire

/// Proposes ISRs of partitions that this broker leads to the active controller (AlterPartition). `PendingProposals`
/// decides when.
final class ProposalSender {
  private typealias Asked = (partition: HostedPartition, proposal: AlterPartitionProposal, sizeBefore: Int)

  /// Log ends of partitions without in-sync replicas, which the controller has not been told yet.
  var logEnds: [ReplicaLogEnd] = []
  private let data: DataLoop
  private let controller: any ControllerLink
  private var pending = PendingProposals()
  /// The partitions whose proposals wait for a request.
  private var partitions: [TopicIDPartition: HostedPartition] = [:]
  private var isScheduled = false

  init(_ data: DataLoop, _ controller: any ControllerLink) {
    self.data = data
    self.controller = controller
  }

  /// The partition has another ISR to propose. Proposals are sent together at the end of the turn.
  func propose(_ partition: HostedPartition) {
    pending.add(partition.id)
    partitions[partition.id] = partition
    guard !isScheduled else { return }
    isScheduled = true
    data.endOfTurn.add { [weak self] in
      self?.isScheduled = false
      self?.send()
    }
  }

  func release() { partitions = [:] }

  private func send() {
    while true {
      let ids = pending.take(at: data.now)
      if ids.isEmpty { return }
      // Newer metadata may have made a proposal unnecessary. It may also report the new ISR before the response
      // arrives, so the size is noted now.
      let asked = ids.compactMap { id -> Asked? in
        guard let partition = partitions.removeValue(forKey: id), partition.isHosted else { return nil }
        return partition.replica.proposalToSend.map { (partition, $0, partition.isr.count) }
      }
      if !asked.isEmpty { return ask(asked) }
      pending.answered()
    }
  }

  private func ask(_ asked: [Asked]) {
    let request = AlterPartitionRequest(
      asked.map { ($0.partition.id, $0.proposal) }, broker: data.cluster.nodeID, brokerEpoch: data.cluster.brokerEpoch)
    data.log.debug("proposes in-sync replicas", "partitions=\(asked.count)")
    controller.alterPartition(request, timeout: .seconds(2)) { [weak self] response in
      guard let self, !self.data.isClosed else { return }
      guard let response, response.errorCode == 0 else { return self.failed(response?.errorCode, asked) }
      self.pending.answered()
      self.take(response, asked)
      self.send()
    }
  }

  private func failed(_ code: Int16?, _ asked: [Asked]) {
    data.metrics.counts.failedISRUpdates += 1
    let reason = code.map { ErrorCode(rawValue: $0)?.name ?? "error \($0)" } ?? "no answer in time"
    data.log.info("in-sync replicas not changed yet", "reason=\"\(reason)\"")
    for (partition, _, _) in asked where partition.isHosted { partitions[partition.id] = partition }
    data.deadlines.add(pending.failed(at: data.now)) { [weak self] in self?.send() }
  }

  private func take(_ response: AlterPartitionResponse, _ asked: [Asked]) {
    var results: [TopicIDPartition: AlterPartitionResult] = [:]
    for topic in response.topics {
      for row in topic.partitions {
        results[TopicIDPartition(topic.topicId, PartitionID(row.partitionIndex))] = row.result
      }
    }
    for (partition, proposal, sizeBefore) in asked where partition.isHosted {
      let result = results[partition.id] ?? .failure(.unknownServerError)
      switch result {
      case .success(let state):
        if state.isr.count < sizeBefore { data.metrics.counts.isrShrinks += 1 }
        if state.isr.count > sizeBefore { data.metrics.counts.isrExpands += 1 }
      case .failure: data.metrics.counts.failedISRUpdates += 1
      }
      partition.alterPartitionResult(result, to: proposal)
    }
  }
}
