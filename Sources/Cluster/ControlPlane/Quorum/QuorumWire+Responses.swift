import Consensus
import Primitives
import Wire

/// Converts the quorum's responses to Kafka's format and back.
extension QuorumWire {
  package static func wire(_ r: Consensus.VoteResponse) -> Wire.VoteResponse {
    var partition = Wire.VoteResponse.PartitionData()
    partition.errorCode = r.error.rawValue
    partition.leaderId = r.leaderID?.rawValue ?? -1
    partition.leaderEpoch = r.epoch.rawValue
    partition.voteGranted = r.isGranted
    var data = Wire.VoteResponse.TopicData()
    data.topicName = topic
    data.partitions = [partition]
    var response = Wire.VoteResponse()
    response.topics = [data]
    return response
  }

  package static func wireBegin(_ r: QuorumEpochResponse) -> Wire.BeginQuorumEpochResponse {
    var partition = Wire.BeginQuorumEpochResponse.PartitionData()
    partition.errorCode = r.error.rawValue
    partition.leaderId = r.leaderID?.rawValue ?? -1
    partition.leaderEpoch = r.epoch.rawValue
    var data = Wire.BeginQuorumEpochResponse.TopicData()
    data.topicName = topic
    data.partitions = [partition]
    var response = Wire.BeginQuorumEpochResponse()
    response.topics = [data]
    return response
  }

  package static func wireEnd(_ r: QuorumEpochResponse) -> Wire.EndQuorumEpochResponse {
    var partition = Wire.EndQuorumEpochResponse.PartitionData()
    partition.errorCode = r.error.rawValue
    partition.leaderId = r.leaderID?.rawValue ?? -1
    partition.leaderEpoch = r.epoch.rawValue
    var data = Wire.EndQuorumEpochResponse.TopicData()
    data.topicName = topic
    data.partitions = [partition]
    var response = Wire.EndQuorumEpochResponse()
    response.topics = [data]
    return response
  }

  package static func wire(_ r: Consensus.FetchResponse) -> Wire.FetchResponse {
    var partition = Wire.FetchResponse.PartitionData()
    partition.errorCode = r.error.rawValue
    partition.highWatermark = r.highWatermark.rawValue
    partition.logStartOffset = r.logStartOffset.rawValue
    partition.currentLeader.leaderId = r.leaderID?.rawValue ?? -1
    partition.currentLeader.leaderEpoch = r.epoch.rawValue
    // Kafka does not use this field if there is an error. Here it tells a voter that looks for a leader how long this
    // log is.
    if let diverging = r.error == .none ? r.divergingEpoch : r.logEnd {
      partition.divergingEpoch.epoch = diverging.epoch.rawValue
      partition.divergingEpoch.endOffset = diverging.offset.rawValue
    }
    if let snapshot = r.snapshotID {
      partition.snapshotId.endOffset = snapshot.offset.rawValue
      partition.snapshotId.epoch = snapshot.epoch.rawValue
    }
    partition.records = .owned(r.records)
    var data = Wire.FetchResponse.FetchableTopicResponse()
    data.topicId = .metadataTopic
    data.topic = topic
    data.partitions = [partition]
    var response = Wire.FetchResponse()
    response.responses = [data]
    // Kafka names only the leader here.
    response.nodeEndpoints = r.voters.map { voter in
      var node = Wire.FetchResponse.NodeEndpoint()
      node.nodeId = voter.id.rawValue
      node.host = voter.host
      node.port = Int32(voter.port)
      return node
    }
    return response
  }

  package static func wire(_ r: Consensus.FetchSnapshotResponse) -> Wire.FetchSnapshotResponse {
    var partition = Wire.FetchSnapshotResponse.PartitionSnapshot()
    partition.errorCode = r.error.rawValue
    partition.snapshotId.endOffset = r.snapshotID.offset.rawValue
    partition.snapshotId.epoch = r.snapshotID.epoch.rawValue
    partition.currentLeader.leaderId = r.leaderID?.rawValue ?? -1
    partition.currentLeader.leaderEpoch = r.epoch.rawValue
    partition.size = r.size
    partition.position = r.position
    partition.unalignedRecords = .owned(r.bytes)
    var data = Wire.FetchSnapshotResponse.TopicSnapshot()
    data.name = topic
    data.partitions = [partition]
    var response = Wire.FetchSnapshotResponse()
    response.topics = [data]
    return response
  }

  // MARK: answers in

  private static func error(_ top: Int16, _ partition: Int16?) -> ErrorCode {
    ErrorCode(rawValue: top != 0 ? top : partition ?? ErrorCode.unknownServerError.rawValue) ?? .unknownServerError
  }

  private static let mostVoters = 100

  private static func leader(_ id: Int32?) -> BrokerID? { id.flatMap { $0 >= 0 ? BrokerID($0) : nil } }

  package static func core(_ r: Wire.VoteResponse) -> Consensus.VoteResponse {
    let p = r.topics.first?.partitions.first
    return Consensus.VoteResponse(
      error: error(r.errorCode, p?.errorCode), leaderID: leader(p?.leaderId), epoch: LeaderEpoch(p?.leaderEpoch ?? -1),
      isGranted: p?.voteGranted ?? false)
  }

  package static func core(_ r: Wire.BeginQuorumEpochResponse) -> QuorumEpochResponse {
    let p = r.topics.first?.partitions.first
    return QuorumEpochResponse(
      error: error(r.errorCode, p?.errorCode), leaderID: leader(p?.leaderId), epoch: LeaderEpoch(p?.leaderEpoch ?? -1))
  }

  package static func core(_ r: Wire.EndQuorumEpochResponse) -> QuorumEpochResponse {
    let p = r.topics.first?.partitions.first
    return QuorumEpochResponse(
      error: error(r.errorCode, p?.errorCode), leaderID: leader(p?.leaderId), epoch: LeaderEpoch(p?.leaderEpoch ?? -1))
  }

  package static func core(_ r: Wire.FetchResponse) -> Consensus.FetchResponse {
    guard let p = r.responses.first?.partitions.first else {
      return Consensus.FetchResponse(error: error(r.errorCode, nil), leaderID: nil, epoch: .none)
    }
    var response = Consensus.FetchResponse(
      error: error(r.errorCode, p.errorCode), leaderID: leader(p.currentLeader.leaderId),
      epoch: LeaderEpoch(p.currentLeader.leaderEpoch), highWatermark: Offset(p.highWatermark),
      logStartOffset: Offset(p.logStartOffset))
    if p.divergingEpoch.epoch >= 0 {
      let end = OffsetAndEpoch(
        offset: Offset(p.divergingEpoch.endOffset), epoch: LeaderEpoch(p.divergingEpoch.epoch))
      if response.error == .none { response.divergingEpoch = end } else { response.logEnd = end }
    }
    if p.snapshotId.endOffset >= 0 {
      response.snapshotID = SnapshotID(
        offset: Offset(p.snapshotId.endOffset), epoch: LeaderEpoch(p.snapshotId.epoch))
    }
    response.voters = r.nodeEndpoints.prefix(mostVoters).compactMap { node in
      guard node.nodeId >= 0, let port = UInt16(exactly: node.port) else { return nil }
      return QuorumVoter(id: BrokerID(node.nodeId), host: node.host, port: port)
    }
    if case .owned(let bytes) = p.records { response.records = bytes }
    return response
  }

  package static func core(_ r: Wire.FetchSnapshotResponse, asked: SnapshotID) -> Consensus.FetchSnapshotResponse {
    guard let p = r.topics.first?.partitions.first else {
      return Consensus.FetchSnapshotResponse(
        error: error(r.errorCode, nil), leaderID: nil, epoch: .none, snapshotID: asked)
    }
    var response = Consensus.FetchSnapshotResponse(
      error: error(r.errorCode, p.errorCode), leaderID: leader(p.currentLeader.leaderId),
      epoch: LeaderEpoch(p.currentLeader.leaderEpoch),
      snapshotID: SnapshotID(offset: Offset(p.snapshotId.endOffset), epoch: LeaderEpoch(p.snapshotId.epoch)),
      size: p.size, position: p.position)
    if case .owned(let bytes) = p.unalignedRecords { response.bytes = bytes }
    return response
  }
}
