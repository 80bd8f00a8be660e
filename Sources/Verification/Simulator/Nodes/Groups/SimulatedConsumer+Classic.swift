import Primitives
import Wire

/// A classic member gives up all its partitions before it joins.
extension SimulatedConsumer {
  func joinClassic() {
    var subscription = ConsumerProtocolSubscription()
    subscription.topics = GroupWorkload.topics.keys.sorted()
    var request = JoinGroupRequest()
    (request.groupId, request.memberId, request.protocolType) = (GroupWorkload.group, id, "consumer")
    (request.sessionTimeoutMs, request.rebalanceTimeoutMs) = (Self.timeoutMs, Self.timeoutMs)
    request.protocols = [.init()]
    (request.protocols[0].name, request.protocols[0].metadata) = ("even", subscription.encodedWithPrefix(3, version: 3))
    send(request, version: 9) { [unowned self] response in
      if response.errorCode == 0 || response.errorCode == ErrorCode.memberIdRequired.rawValue {
        self.id = response.memberId
      }
      guard response.errorCode == 0 else { return response.errorCode }
      self.synchronise(response)
      return nil
    }
  }

  private func synchronise(_ joined: JoinGroupResponse) {
    var request = SyncGroupRequest()
    (request.groupId, request.memberId, request.generationId) = (GroupWorkload.group, id, joined.generationId)
    // Only the leader knows the members, and a consumer group has no leader.
    if joined.leader.isEmpty { clients.invariants.counters.classicJoinsOfConsumerGroups += 1 }
    let all = GroupWorkload.topics.sorted { $0.key < $1.key }.flatMap { topic, count in (0..<count).map { (topic, $0) }
    }
    request.assignments = joined.members.enumerated().map { place, member in
      var assignment = ConsumerProtocolAssignment()
      assignment.assignedPartitions = stride(from: place, to: all.count, by: joined.members.count).map { index in
        var row = ConsumerProtocolAssignment.TopicPartition()
        (row.topic, row.partitions) = (all[index].0, [all[index].1])
        return row
      }
      var row = SyncGroupRequest.SyncGroupRequestAssignment()
      (row.memberId, row.assignment) = (member.memberId, assignment.encodedWithPrefix(3, version: 3))
      return row
    }
    send(request, version: 5) { [unowned self] response in
      guard response.errorCode == 0 else { return response.errorCode }
      let rows =
        (try? ConsumerProtocolAssignment.decodeWithVersionPrefix(response.assignment))?.assignedPartitions ?? []
      self.epoch = joined.generationId
      self.owned = Set(rows.flatMap { row in row.partitions.map { TopicPartition(row.topic, PartitionID($0)) } })
      return 0
    }
  }

  func classicHeartbeat() {
    var request = HeartbeatRequest()
    (request.groupId, request.memberId, request.generationId) = (GroupWorkload.group, id, epoch)
    send(request, version: 4) { $0.errorCode }
  }
}
