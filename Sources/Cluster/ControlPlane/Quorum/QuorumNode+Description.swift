import Consensus
import Primitives
import Wire

/// DescribeQuorum, versions 0–2. As in Kafka, only the leader answers.
extension QuorumNode {
  package func describe(_ request: DescribeQuorumRequest, version: Int16) -> DescribeQuorumResponse {
    var response = DescribeQuorumResponse()
    guard request.topics.count == 1, request.topics[0].topicName == QuorumWire.topic,
      request.topics[0].partitions.count == 1, request.topics[0].partitions[0].partitionIndex == 0
    else {
      response.errorCode = ErrorCode.unknownTopicOrPartition.rawValue
      return response
    }
    var partition = DescribeQuorumResponse.PartitionData()
    partition.leaderId = raft.leaderID?.rawValue ?? -1
    partition.leaderEpoch = raft.epoch.rawValue
    if raft.role == .leader {
      partition.highWatermark = raft.highWatermark.rawValue
      let wall = loop.wallClock
      partition.currentVoters =
        [own(wall)]
        + raft.voterProgress.filter { $0.replica.id != members.nodeID }
        .map { state($0, wall) }
      partition.currentVoters.sort { $0.replicaId < $1.replicaId }
      partition.observers = raft.observerProgress.map { state($0, wall) }
    } else {
      partition.errorCode = ErrorCode.notLeaderOrFollower.rawValue
    }
    var topic = DescribeQuorumResponse.TopicData()
    topic.topicName = QuorumWire.topic
    topic.partitions = [partition]
    response.topics = [topic]
    if version >= 2 {
      response.nodes = raft.voterAddresses.map { voter in
        var node = DescribeQuorumResponse.Node()
        node.nodeId = voter.id.rawValue
        var listener = DescribeQuorumResponse.Listener()
        listener.name = members.listener
        listener.host = voter.host
        listener.port = voter.port
        node.listeners = [listener]
        return node
      }
    }
    return response
  }

  private func own(_ wall: Int64) -> DescribeQuorumResponse.ReplicaState {
    var state = DescribeQuorumResponse.ReplicaState()
    state.replicaId = members.nodeID.rawValue
    state.replicaDirectoryId = raft.identity.directoryID
    state.logEndOffset = metadataLog.endOffset.rawValue
    state.lastFetchTimestamp = wall
    state.lastCaughtUpTimestamp = wall
    return state
  }

  /// Converts times of the monotonic clock to wall-clock times.
  private func state(_ progress: ReplicaProgress, _ wall: Int64) -> DescribeQuorumResponse.ReplicaState {
    func time(_ moment: Instant?) -> Int64 { moment.map { wall - max(0, (loop.now - $0).milliseconds) } ?? -1 }
    var state = DescribeQuorumResponse.ReplicaState()
    state.replicaId = progress.replica.id.rawValue
    state.replicaDirectoryId = progress.replica.directoryID
    state.logEndOffset = progress.endOffset.rawValue
    state.lastFetchTimestamp = time(progress.lastFetch)
    state.lastCaughtUpTimestamp = time(progress.lastCaughtUp)
    return state
  }
}
