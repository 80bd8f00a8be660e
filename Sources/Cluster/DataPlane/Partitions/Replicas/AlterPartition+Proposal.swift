import Primitives
import Replication
import Wire

/// The partition's state after a proposal, or the controller's error.
typealias AlterPartitionResult = Result<
  (isr: [BrokerID], partitionEpoch: PartitionEpoch, leaderEpoch: LeaderEpoch), ErrorCode
>

extension AlterPartitionRequest {
  /// Creates a request with a leader's proposals for any number of partitions.
  init(
    _ proposals: [(id: TopicIDPartition, proposal: AlterPartitionProposal)], broker: BrokerID, brokerEpoch: BrokerEpoch
  ) {
    self.init()
    brokerId = broker.rawValue
    self.brokerEpoch = brokerEpoch.rawValue
    for (id, proposal) in proposals {
      if topics.last?.topicId != id.topic {
        var topic = TopicData()
        topic.topicId = id.topic
        topics.append(topic)
      }
      topics[topics.count - 1].partitions.append(PartitionData(proposal, for: id.partition))
    }
  }
}

extension AlterPartitionRequest.PartitionData {
  fileprivate init(_ proposal: AlterPartitionProposal, for partition: PartitionID) {
    self.init()
    partitionIndex = partition.rawValue
    leaderEpoch = proposal.leaderEpoch.rawValue
    partitionEpoch = proposal.partitionEpoch.rawValue
    leaderRecoveryState = proposal.leaderRecoveryState.rawValue
    newIsrWithEpochs = proposal.isr.map { member in
      var state = AlterPartitionRequest.BrokerState()
      state.brokerId = member.id.rawValue
      state.brokerEpoch = member.brokerEpoch.rawValue
      return state
    }
  }
}

extension AlterPartitionResponse.PartitionData {
  var result: AlterPartitionResult {
    guard errorCode == 0 else { return .failure(ErrorCode(rawValue: errorCode) ?? .unknownServerError) }
    return .success(
      (
        isr: isr.map { BrokerID($0) }, partitionEpoch: PartitionEpoch(partitionEpoch),
        leaderEpoch: LeaderEpoch(leaderEpoch)
      ))
  }
}
