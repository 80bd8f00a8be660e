import Primitives
import Wire

extension ActiveController {
  /// Handles a part of an AlterPartitionReassignments (KIP-455). A partition keeps its old replicas, in addition to the
  /// new ones, until every new one is in the ISR.
  mutating func alterReassignments(
    _ request: AlterPartitionReassignmentsRequest, _ seen: inout Set<TopicIDPartition>,
    _ response: inout AlterPartitionReassignmentsResponse, at now: Instant, into effects: inout [ControllerEffect]
  ) {
    response.errorMessage = nil
    response.allowReplicationFactorChange = request.allowReplicationFactorChange
    var records: [MetadataRecord] = []
    var settings: ElectionSettings?
    let mayLead = image.mayLead
    for topic in request.topics {
      var result = AlterPartitionReassignmentsResponse.ReassignableTopicResponse()
      result.name = topic.name
      for partition in topic.partitions {
        var outcome = AlterPartitionReassignmentsResponse.ReassignablePartitionResponse()
        outcome.partitionIndex = partition.partitionIndex
        let refusal = reassign(
          topic.name, partition, mayChangeFactor: request.allowReplicationFactorChange, mayLead, &settings, &seen,
          &records)
        outcome.errorCode = (refusal?.code ?? .none).rawValue
        outcome.errorMessage = refusal?.message
        result.partitions.append(outcome)
      }
      if response.responses.last?.name == topic.name {
        response.responses[response.responses.count - 1].partitions += result.partitions
      } else {
        response.responses.append(result)
      }
    }
    for id in seen where balancer.running[id] != nil { balancer.running[id] = nil }
    append(records, at: now, into: &effects)
    noteManualPlacement(at: now)
  }

  private func reassign(
    _ name: String, _ request: AlterPartitionReassignmentsRequest.ReassignablePartition, mayChangeFactor: Bool,
    _ mayLead: (BrokerID) -> Bool, _ settings: inout ElectionSettings?, _ seen: inout Set<TopicIDPartition>,
    _ records: inout [MetadataRecord]
  ) -> Refusal? {
    func refused(_ code: ErrorCode) -> Refusal { Refusal(code: code, message: code.name) }
    guard let topic = image.topicID(name) else { return refused(.unknownTopicOrPartition) }
    let id = TopicIDPartition(topic, PartitionID(request.partitionIndex))
    guard var builder = builder(id, &settings) else { return refused(.unknownTopicOrPartition) }
    guard seen.insert(id).inserted else { return refused(.invalidRequest) }
    let before = builder.before
    let original = before.replicas.filter { !before.addingReplicas.contains($0) }
    if let wanted = request.replicas {
      let target = wanted.map { BrokerID($0) }
      if let problem = assignmentProblem(target, factor: target.count, present: before.replicas) { return problem }
      if !mayChangeFactor, target.count != original.count { return refused(.invalidReplicationFactor) }
      builder.adding = target.filter { !original.contains($0) }
      builder.removing = original.filter { !target.contains($0) }
      builder.replicas = target + builder.removing
      builder.isr = before.isr.filter(builder.replicas.contains)
      if builder.isr.isEmpty, !before.isr.isEmpty { return refused(.invalidReplicaAssignment) }
    } else {
      guard before.isReassigning else { return refused(.noReassignmentInProgress) }
      guard builder.cancelReassignment() else { return refused(.invalidReplicaAssignment) }
    }
    guard builder.keepsEnough(of: builder.replicas) else {
      return Refusal(
        code: .invalidReplicaAssignment,
        message: "Too few of the remaining replicas are in sync (see min.insync.replicas). Try again later.")
    }
    if let record = builder.build(mayLead: mayLead) { records.append(record) }
    return nil
  }

  /// ListPartitionReassignments: the current reassignments of the named partitions, or of all.
  func listReassignments(_ request: ListPartitionReassignmentsRequest) -> ListPartitionReassignmentsResponse {
    var response = ListPartitionReassignmentsResponse()
    response.errorMessage = nil
    let named: [(String, [Int32])]
    if let wanted = request.topics {
      named = wanted.map { ($0.name, $0.partitionIndexes) }
    } else {
      let topics = image.sortedTopics { $0.isReassigning }
      named = topics.map { ($0.name, $0.partitions.indices.map { Int32(truncatingIfNeeded: $0) }) }
    }
    var seen: Set<TopicIDPartition> = []
    for (name, partitions) in named {
      guard let topic = image.topic(named: name) else { continue }
      var result = ListPartitionReassignmentsResponse.OngoingTopicReassignment()
      result.name = name
      for index in partitions {
        guard topic.partitions.indices.contains(Int(index)), topic.partitions[Int(index)].isReassigning,
          seen.insert(TopicIDPartition(topic.id, PartitionID(index))).inserted
        else { continue }
        let partition = topic.partitions[Int(index)]
        var ongoing = ListPartitionReassignmentsResponse.OngoingPartitionReassignment()
        ongoing.partitionIndex = index
        ongoing.replicas = partition.replicas.map(\.rawValue)
        ongoing.addingReplicas = partition.addingReplicas.map(\.rawValue)
        ongoing.removingReplicas = partition.removingReplicas.map(\.rawValue)
        result.partitions.append(ongoing)
      }
      if !result.partitions.isEmpty { response.topics.append(result) }
    }
    return response
  }
}

extension AlterPartitionReassignmentsRequest: ControllerRequest {
  public var itemCount: Int { topics.reduce(0) { $0 + $1.partitions.count } }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> AlterPartitionReassignmentsResponse {
    controller.answerInParts(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> AlterPartitionReassignmentsResponse {
    var response = AlterPartitionReassignmentsResponse()
    response.errorCode = code
    response.errorMessage = message
    // Java's client hides the error unless there is a row for each partition.
    response.responses = topics.map { topic in
      var row = AlterPartitionReassignmentsResponse.ReassignableTopicResponse()
      row.name = topic.name
      row.partitions = topic.partitions.map { partition in
        var entry = AlterPartitionReassignmentsResponse.ReassignablePartitionResponse()
        (entry.partitionIndex, entry.errorCode, entry.errorMessage) = (partition.partitionIndex, code, nil)
        return entry
      }
      return row
    }
    return response
  }
}

extension AlterPartitionReassignmentsRequest: DivisibleRequest {
  var memory: Set<TopicIDPartition> { [] }

  mutating func takeFirst(_ most: Int, for controller: ActiveController) -> Self {
    var part = self
    part.topics = topics.takeFirst(most, of: \.partitions)
    return part
  }

  func answerPart(
    by controller: inout ActiveController, _ memory: inout Set<TopicIDPartition>,
    _ response: inout AlterPartitionReassignmentsResponse, at now: Instant, into effects: inout [ControllerEffect]
  ) {
    controller.alterReassignments(self, &memory, &response, at: now, into: &effects)
  }
}

extension ListPartitionReassignmentsRequest: ControllerRequest {
  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> ListPartitionReassignmentsResponse {
    var response = controller.listReassignments(self)
    if wantsReport { response.report = controller.report(at: now) }
    return response
  }

  public func failed(_ code: Int16, _ message: String) -> ListPartitionReassignmentsResponse {
    var response = ListPartitionReassignmentsResponse()
    response.errorCode = code
    response.errorMessage = message
    return response
  }
}
