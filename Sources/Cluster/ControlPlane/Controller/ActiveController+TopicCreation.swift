import Metadata
import Primitives
import Settings
import Wire

extension ActiveController {
  // MARK: creation

  mutating func createTopics(
    _ request: CreateTopicsRequest, at now: Instant, into effects: inout [ControllerEffect]
  ) -> CreateTopicsResponse {
    // Kafka's limit for a whole request. If it is exceeded, all topics are rejected.
    if request.topics.reduce(0, { $0 + partitionCount(of: $1) }) > configuration.maxRecordsPerBatch {
      var response = CreateTopicsResponse()
      response.topics = request.topics.map { topic in
        var result = CreateTopicsResponse.CreatableTopicResult()
        result.name = topic.name
        result.errorCode = ErrorCode.policyViolation.rawValue
        result.errorMessage = "Excessively large number of partitions per request."
        result.configs = nil
        return result
      }
      return response
    }
    return answerInParts(request, at: now, into: &effects)
  }

  /// Handles a part of a CreateTopics. Each topic is created as a whole.
  mutating func createTopics(
    _ request: CreateTopicsRequest, _ repeated: inout RepeatedNames, _ response: inout CreateTopicsResponse,
    at now: Instant, into effects: inout [ControllerEffect]
  ) {
    for topic in request.topics {
      let isRepeated = repeated.all.contains(topic.name)
      if isRepeated, !repeated.answer(topic.name) { continue }
      var result = CreateTopicsResponse.CreatableTopicResult()
      result.name = topic.name
      result.errorMessage = nil
      let outcome: Result<[MetadataRecord], Refusal>
      if isRepeated {
        outcome = .failure(Refusal(code: .invalidRequest, message: "Duplicate topic name."))
      } else {
        outcome = creationRecords(topic, id: UUID128.random(using: &random))
      }
      switch outcome {
      case .failure(let refusal):
        result.errorCode = refusal.code.rawValue
        result.errorMessage = refusal.message
        result.configs = nil
      case .success(let records):
        let partitions = records.compactMap { if case .partition(let p) = $0 { p } else { nil } }
        if !request.validateOnly { append(records, at: now, into: &effects) }
        result.topicId = request.validateOnly ? .zero : partitions.first?.topicId ?? .zero
        result.numPartitions = Int32(truncatingIfNeeded: partitions.count)
        result.replicationFactor = Int16(truncatingIfNeeded: partitions.first?.replicas.count ?? 0)
        result.configs = topic.configs.sorted { $0.name < $1.name }.map { config in
          var answer = CreateTopicsResponse.CreatableTopicConfigs()
          answer.name = config.name
          answer.value = config.value
          answer.configSource = 1  // set on the topic itself
          return answer
        }
      }
      response.topics.append(result)
    }
  }

  fileprivate func partitionCount(of topic: CreateTopicsRequest.CreatableTopic) -> Int {
    if !topic.assignments.isEmpty { return topic.assignments.count }
    return Int(topic.numPartitions == -1 ? configuration.defaultPartitions : max(0, topic.numPartitions))
  }

  /// The records for a new topic, all in one batch. Does not apply them yet.
  private mutating func creationRecords(
    _ topic: CreateTopicsRequest.CreatableTopic, id: TopicID
  ) -> Result<[MetadataRecord], Refusal> {
    if topic.name == TopicName.clusterMetadata {
      return .failure(
        Refusal(code: .invalidRequest, message: "Creation of internal topic \(topic.name) is prohibited."))
    }
    if let problem = TopicName.problem(topic.name) {
      return .failure(Refusal(code: .invalidTopicException, message: problem))
    }
    if image.topicID(topic.name) != nil {
      return .failure(Refusal(code: .topicAlreadyExists, message: "Topic '\(topic.name)' already exists."))
    }
    if let other = TopicName.collision(of: topic.name, with: image.foldedNames) {
      return .failure(
        Refusal(
          code: .invalidTopicException, message: "Topic '\(topic.name)' collides with existing topic: \(other)")
      )
    }
    if Set(topic.configs.map(\.name)).count != topic.configs.count {
      return .failure(Refusal(code: .invalidConfig, message: "A config is named more than once."))
    }
    for config in topic.configs {
      guard let value = config.value else {
        return .failure(Refusal(code: .invalidConfig, message: "Null value not supported for \(config.name)"))
      }
      if let problem = TopicSettings.table.problem(config.name, value, kind: "topic") {
        return .failure(Refusal(code: .invalidConfig, message: problem))
      }
    }
    let own = Dictionary(topic.configs.map { ($0.name, $0.value) }) { first, _ in first }
    if let conflict = conflict(in: own.compactMapValues { $0 }, of: .topic(topic.name)) {
      return .failure(Refusal(code: .invalidConfig, message: conflict))
    }
    let mark = own[MirrorMark.setting.name] ?? nil
    if let refusal = refusal(ofMark: mark, on: topic.name) { return .failure(refusal) }
    let assignments: [[BrokerID]]
    switch initialAssignments(topic) {
    case .failure(let refusal): return .failure(refusal)
    case .success(let lists): assignments = lists
    }
    var record = TopicRecord()
    record.name = topic.name
    record.topicId = id
    var records = [MetadataRecord.topic(record)]
    records += topic.configs.map { MetadataImage.config(.topic(topic.name), $0.name, $0.value) }
    records += recordsForTier(of: topic.name, own.compactMapValues { $0 })
    switch partitionRecords(topic: id, from: 0, assignments, mark: MirrorMark(mark)) {
    case .failure(let refusal): return .failure(refusal)
    case .success(let partitions): records += partitions
    }
    return refusal(of: records).map { .failure($0) } ?? .success(records)
  }

  static let tooLarge = Refusal(
    code: .policyViolation, message: "Unable to perform excessively large batch operation.")

  private mutating func initialAssignments(
    _ topic: CreateTopicsRequest.CreatableTopic
  ) -> Result<[[BrokerID]], Refusal> {
    if !topic.assignments.isEmpty {
      if topic.numPartitions != -1 || topic.replicationFactor != -1 {
        return .failure(
          Refusal(
            code: .invalidRequest,
            message: "A manual partition assignment was specified, but numPartitions or replicationFactor is not -1."))
      }
      let sorted = topic.assignments.sorted { $0.partitionIndex < $1.partitionIndex }
      guard sorted.enumerated().allSatisfy({ Int($1.partitionIndex) == $0 }) else {
        return .failure(
          Refusal(
            code: .invalidReplicaAssignment, message: "Partitions should be a consecutive 0-based integer sequence."))
      }
      let lists = sorted.map { $0.brokerIds.map { BrokerID($0) } }
      let factor = lists.first?.count ?? 0
      for list in lists {
        if let refusal = assignmentProblem(list, factor: factor) { return .failure(refusal) }
      }
      isPlacedManually = true
      return .success(lists)
    }
    let count = topic.numPartitions == -1 ? configuration.defaultPartitions : topic.numPartitions
    let factor = topic.replicationFactor == -1 ? defaultReplicationFactor : topic.replicationFactor
    guard count > 0 else {
      return .failure(
        Refusal(
          code: .invalidPartitions, message: "Number of partitions was set to an invalid non-positive value."))
    }
    guard factor > 0 else {
      return .failure(
        Refusal(
          code: .invalidReplicationFactor, message: "Replication factor must be larger than 0, or -1 for the default."))
    }
    guard Int(count) < configuration.maxRecordsPerBatch else { return .failure(Self.tooLarge) }
    return place(Int(count), from: 0, factor: Int(factor))
  }

  mutating func place(_ count: Int, from first: Int, factor: Int) -> Result<[[BrokerID]], Refusal> {
    // One request can create thousands of topics.
    let placer =
      placer
      ?? ReplicaPlacer(brokers: image.sortedBrokers.filter { !$0.inControlledShutdown && image.takesReplicas($0.id) }) {
        image.partitionsByBroker[$0]?.count ?? 0
      }
    self.placer = placer
    switch placer.place(partitions: count, startingAt: first, replicationFactor: factor, random: &random) {
    case .success(let lists): return .success(lists)
    case .failure(let failure):
      return .failure(
        Refusal(
          code: .invalidReplicationFactor,
          message: "Unable to replicate the partition \(factor) time(s): \(failure.message)"))
    }
  }

  func assignmentProblem(_ list: [BrokerID], factor: Int, present: [BrokerID] = []) -> Refusal? {
    let message: String
    // The list may be very long. If it has more entries than there are brokers, this prefix already has a wrong one.
    let checked = list.prefix(image.brokers.count + 1)
    if list.isEmpty {
      message = "The manual partition assignment includes an empty replica list."
    } else if Set(checked).count != checked.count {
      message = "The manual partition assignment includes a broker more than once."
    } else if list.count != factor {
      message =
        "The manual partition assignment includes a partition with \(list.count) replica(s), but this is not "
        + "consistent with previous partitions, which have \(factor) replica(s)."
    } else if let unknown = checked.first(where: { image.broker($0) == nil }) {
      message = "The manual partition assignment includes broker \(unknown), but no such broker is registered."
    } else if let closed = checked.first(where: { !present.contains($0) && !image.takesReplicas($0) }) {
      message = "The manual partition assignment includes broker \(closed), but it is draining or cordoned."
    } else {
      return nil
    }
    return Refusal(code: .invalidReplicaAssignment, message: message)
  }

  func partitionRecords(
    topic: TopicID, from first: Int, _ assignments: [[BrokerID]], mark: MirrorMark? = nil
  ) -> Result<[MetadataRecord], Refusal> {
    var records: [MetadataRecord] = []
    records.reserveCapacity(assignments.count)
    let mark = mark ?? image.topic(topic).flatMap { image.mark(ofTopic: $0.name) }
    let mayLead = image.mayLead
    let directories = image.brokers.mapValues { $0.logDirs.count == 1 ? $0.logDirs[0] : .zero }
    for (index, replicas) in assignments.enumerated() {
      let isr = replicas.filter(mayLead)
      guard let leader = isr.first else {
        return .failure(
          Refusal(
            code: .invalidReplicaAssignment,
            message: "All brokers specified in the manual partition assignment for partition \(first + index) are "
              + "fenced or in controlled shutdown."))
      }
      var record = PartitionRecord()
      record.partitionId = Int32(truncatingIfNeeded: first + index)
      record.topicId = topic
      record.replicas = replicas.map(\.rawValue)
      record.isr = isr.map(\.rawValue)
      record.leader = leader.rawValue
      record.leaderEpoch = mark?.epoch.rawValue ?? 0
      record.partitionEpoch = 0
      record.directories = replicas.map { directories[$0] ?? .zero }
      records.append(.partition(record))
    }
    return .success(records)
  }
}

extension CreateTopicsRequest: ControllerRequest {
  public static var firstVersionWithQuotaError: Int16 { 6 }
  public var itemCount: Int { topics.reduce(0) { $0 + 1 + $1.assignments.count + $1.configs.count } }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> CreateTopicsResponse {
    controller.createTopics(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> CreateTopicsResponse {
    var response = CreateTopicsResponse()
    response.topics = topics.map { topic in
      var result = CreateTopicsResponse.CreatableTopicResult()
      result.name = topic.name
      result.errorCode = code
      result.errorMessage = message
      return result
    }
    return response
  }
}

extension CreateTopicsRequest: DivisibleRequest {
  var memory: RepeatedNames { RepeatedNames(topics.lazy.map(\.name)) }

  mutating func takeFirst(_ most: Int, for controller: ActiveController) -> Self {
    var part = self
    // A rejected topic takes time, too.
    part.topics = topics.takeFirst(most) { 2 + $0.configs.count + controller.partitionCount(of: $0) }
    return part
  }

  func answerPart(
    by controller: inout ActiveController, _ memory: inout RepeatedNames, _ response: inout CreateTopicsResponse,
    at now: Instant, into effects: inout [ControllerEffect]
  ) {
    controller.createTopics(self, &memory, &response, at: now, into: &effects)
  }
}
