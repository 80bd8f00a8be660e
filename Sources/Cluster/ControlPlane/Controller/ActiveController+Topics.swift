import Metadata
import Primitives
import Wire

/// What a DeleteTopics has deleted so far.
struct DeletedTopics {
  var ids: Set<TopicID> = []
  var names: Set<String> = []
}

extension ActiveController {
  // MARK: deletion

  /// Handles a part of a DeleteTopics.
  mutating func deleteTopics(
    _ request: DeleteTopicsRequest, _ deleted: inout DeletedTopics, _ response: inout DeleteTopicsResponse,
    at now: Instant, into effects: inout [ControllerEffect]
  ) {
    var records: [MetadataRecord] = []
    let named = request.topicNames.map { (name: Optional($0), id: UUID128.zero) }
    for (name, id) in request.topics.map({ (name: $0.name, id: $0.topicId) }) + named {
      var result = DeleteTopicsResponse.DeletableTopicResult()
      result.name = name
      result.topicId = id
      let topic = name.flatMap { image.topic(named: $0) } ?? (name == nil ? image.topic(id) : nil)
      var error = ErrorCode.none
      if !configuration.allowsTopicDeletion {
        error = .topicDeletionDisabled
      } else if name != nil, !id.isZero {
        error = .invalidRequest
      } else if let topic {
        result.name = topic.name
        result.topicId = topic.id
        if !deleted.ids.insert(topic.id).inserted {
          error = .invalidRequest
        } else if mutations.allow(topic.partitions.count) {
          deleted.names.insert(topic.name)
          var record = RemoveTopicRecord()
          record.topicId = topic.id
          records += recordsForMirror(losing: topic.name)
          records.append(.removeTopic(record))
        } else {
          error = .throttlingQuotaExceeded
        }
      } else if name.map({ deleted.names.contains($0) }) ?? deleted.ids.contains(id) {
        error = .invalidRequest
      } else {
        error = name == nil ? .unknownTopicId : .unknownTopicOrPartition
      }
      result.errorCode = error.rawValue
      result.errorMessage = error == .none ? nil : error.name
      response.responses.append(result)
    }
    let notes = recordsOfDeletedCopies(among: records) + recordsForBucket(deleting: records)
    append(notes + records, at: now, into: &effects)
  }

  // MARK: more partitions

  /// Handles a part of a CreatePartitions. Each topic gets all of its new partitions at once.
  mutating func createPartitions(
    _ request: CreatePartitionsRequest, _ repeated: inout RepeatedNames, _ response: inout CreatePartitionsResponse,
    at now: Instant, into effects: inout [ControllerEffect]
  ) {
    for topic in request.topics {
      let isRepeated = repeated.all.contains(topic.name)
      if isRepeated, !repeated.answer(topic.name) { continue }
      var result = CreatePartitionsResponse.CreatePartitionsTopicResult()
      result.name = topic.name
      var outcome =
        isRepeated
        ? .failure(Refusal(code: .invalidRequest, message: "Duplicate topic name.")) : growthRecords(topic)
      if case .success(let records) = outcome, let refusal = refusal(of: records) { outcome = .failure(refusal) }
      switch outcome {
      case .failure(let refusal):
        result.errorCode = refusal.code.rawValue
        result.errorMessage = refusal.message
      case .success(let records): if !request.validateOnly { append(records, at: now, into: &effects) }
      }
      response.results.append(result)
    }
  }

  private mutating func growthRecords(
    _ request: CreatePartitionsRequest.CreatePartitionsTopic
  ) -> Result<[MetadataRecord], Refusal> {
    guard let topic = image.topic(named: request.name) else {
      return .failure(Refusal(code: .unknownTopicOrPartition, message: "The topic does not exist."))
    }
    let current = topic.partitions.count
    let added = Int(request.count) - current
    guard added > 0 else {
      return .failure(
        Refusal(
          code: .invalidPartitions,
          message: added == 0
            ? "Topic already has \(current) partition(s)."
            : "The topic \(request.name) currently has \(current) partition(s); "
              + "\(request.count) would not be an increase."
        ))
    }
    // Coordinators find their state by a hash modulo the partition count.
    guard !InternalTopics.contains(request.name) else {
      let state = request.name == InternalTopics.offsets ? "the groups' committed offsets" : "its coordinators' state"
      return .failure(
        Refusal(code: .invalidPartitions, message: "With more partitions, \(request.name) would lose \(state)."))
    }
    guard added <= configuration.maxRecordsPerBatch else { return .failure(Self.tooLarge) }
    guard TopicName.hasRoom(request.name, partitions: request.count) else {
      return .failure(
        Refusal(
          code: .invalidPartitions,
          message: "The name \(request.name) is too long for so many partitions."))
    }
    let factor = topic.partitions.first?.replicas.count ?? 1
    guard let manual = request.assignments, !manual.isEmpty else {
      switch place(added, from: current, factor: factor) {
      case .failure(let refusal): return .failure(refusal)
      case .success(let lists): return partitionRecords(topic: topic.id, from: current, lists)
      }
    }
    guard manual.count == added else {
      return .failure(
        Refusal(
          code: .invalidReplicaAssignment,
          message: "Attempted to add \(added) additional partition(s), but only \(manual.count) assignment(s) given."))
    }
    let lists = manual.map { $0.brokerIds.map { BrokerID($0) } }
    for list in lists {
      if let refusal = assignmentProblem(list, factor: factor) { return .failure(refusal) }
    }
    isPlacedManually = true
    return partitionRecords(topic: topic.id, from: current, lists)
  }
}

extension DeleteTopicsRequest: ControllerRequest {
  public static var firstVersionWithQuotaError: Int16 { 5 }
  public var itemCount: Int { topics.count + topicNames.count }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> DeleteTopicsResponse {
    controller.answerInParts(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> DeleteTopicsResponse {
    var response = DeleteTopicsResponse()
    let named = topicNames.map { (name: Optional($0), id: UUID128.zero) }
    response.responses = (topics.map { (name: $0.name, id: $0.topicId) } + named).map { name, id in
      var result = DeleteTopicsResponse.DeletableTopicResult()
      result.name = name
      result.topicId = id
      result.errorCode = code
      result.errorMessage = message
      return result
    }
    return response
  }
}

extension DeleteTopicsRequest: DivisibleRequest {
  var memory: DeletedTopics { DeletedTopics() }

  mutating func takeFirst(_ most: Int, for controller: ActiveController) -> Self {
    var part = self
    let image = controller.image
    part.topics = topics.takeFirst(most) { topic in
      let known = topic.name.flatMap { image.topic(named: $0) } ?? image.topic(topic.topicId)
      return 1 + (known?.partitions.count ?? 0)
    }
    part.topicNames = topicNames.takeFirst(most) { 1 + (image.topic(named: $0)?.partitions.count ?? 0) }
    return part
  }

  func answerPart(
    by controller: inout ActiveController, _ memory: inout DeletedTopics, _ response: inout DeleteTopicsResponse,
    at now: Instant, into effects: inout [ControllerEffect]
  ) {
    controller.deleteTopics(self, &memory, &response, at: now, into: &effects)
  }
}

extension CreatePartitionsRequest: ControllerRequest {
  public static var firstVersionWithQuotaError: Int16 { 3 }
  public var itemCount: Int { topics.reduce(0) { $0 + 1 + ($1.assignments?.count ?? 0) } }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> CreatePartitionsResponse {
    controller.answerInParts(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> CreatePartitionsResponse {
    var response = CreatePartitionsResponse()
    response.results = topics.map { topic in
      var result = CreatePartitionsResponse.CreatePartitionsTopicResult()
      result.name = topic.name
      result.errorCode = code
      result.errorMessage = message
      return result
    }
    return response
  }
}

extension CreatePartitionsRequest: DivisibleRequest {
  var memory: RepeatedNames { RepeatedNames(topics.lazy.map(\.name)) }

  mutating func takeFirst(_ most: Int, for controller: ActiveController) -> Self {
    var part = self
    part.topics = topics.takeFirst(most) { topic in
      let current = controller.image.topic(named: topic.name)?.partitions.count ?? 0
      return 1 + max(0, Int(topic.count) - current)
    }
    return part
  }

  func answerPart(
    by controller: inout ActiveController, _ memory: inout RepeatedNames, _ response: inout CreatePartitionsResponse,
    at now: Instant, into effects: inout [ControllerEffect]
  ) {
    controller.createPartitions(self, &memory, &response, at: now, into: &effects)
  }
}
