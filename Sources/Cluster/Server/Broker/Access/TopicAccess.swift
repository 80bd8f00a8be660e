import Primitives
import Redundancy
import Security
import Wire

// The rights that requests about topics require.

private let denial = ErrorCode.topicAuthorizationFailed.rawValue

extension Access {
  func allows(_ operation: AclOperation, topic: String, quietly: Bool = false) -> Bool {
    allows(operation, .topic, topic, quietly: quietly)
  }
}

extension ListOffsetsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<ListOffsetsResponse> {
    .without(topics.withdraw { access.allows(.describe, topic: $0.name) }) { response, denied in
      response.topics += denied.map { topic in
        var row = ListOffsetsResponse.ListOffsetsTopicResponse()
        row.name = topic.name
        row.partitions = topic.partitions.map { partition in
          var entry = ListOffsetsResponse.ListOffsetsPartitionResponse()
          entry.partitionIndex = partition.partitionIndex
          entry.errorCode = denial
          return entry
        }
        return row
      }
    }
  }
}

extension MetadataRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<MetadataResponse> {
    // For a request for all topics, the handler leaves out topics that the sender may not see.
    guard let named = topics, !named.isEmpty || context.version > 0 else { return .granted }
    let image = context.image
    let mayCreateAny = access.allowsOnCluster(.create, quietly: true)
    let mayCreate =
      (context.version < 4 || allowAutoTopicCreation) && context.setting(.autoCreateTopicsEnable)?.flag == true
    let denied = topics?.withdraw { wanted in
      // An unknown id reveals nothing.
      guard let name = wanted.wantedName ?? image.topic(wanted.topicId)?.name else { return true }
      guard access.allows(.describe, topic: name) else { return false }
      return !mayCreate || mayCreateAny || image.topicID(name) != nil || access.allows(.create, topic: name)
    }
    // In version 0, an empty list means all topics. If nothing is left of the list, the handler's response is not
    // wanted.
    let asksForAll = context.version == 0 && topics?.isEmpty == true
    return .without(denied ?? []) { response, denied in
      if asksForAll { response.topics = [] }
      response.topics += denied.map { wanted in
        var row = MetadataResponse.MetadataResponseTopic()
        row.errorCode = denial
        row.name = wanted.wantedName
        row.topicId = wanted.topicId
        return row
      }
    }
  }
}

extension DescribeTopicPartitionsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<DescribeTopicPartitionsResponse> {
    // For a request without names, the handler leaves out topics that the sender may not see.
    if topics.isEmpty { return .granted }
    let denied = topics.withdraw { access.allows(.describe, topic: $0.name) }
    func complete(_ response: inout DescribeTopicPartitionsResponse) {
      response.topics += denied.map { topic in
        var row = DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic()
        row.errorCode = denial
        row.name = topic.name
        return row
      }
    }
    // An empty list would mean all topics.
    guard topics.isEmpty else { return .without(denied) { response, _ in complete(&response) } }
    var response = DescribeTopicPartitionsResponse()
    complete(&response)
    return .refused(response)
  }
}

extension DeleteRecordsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<DeleteRecordsResponse> {
    .without(topics.withdraw { access.allows(.delete, topic: $0.name) }) { response, denied in
      response.topics += denied.map { topic in
        var row = DeleteRecordsResponse.DeleteRecordsTopicResult()
        row.name = topic.name
        row.partitions = topic.partitions.map { partition in
          var entry = DeleteRecordsResponse.DeleteRecordsPartitionResult()
          entry.partitionIndex = partition.partitionIndex
          entry.lowWatermark = -1
          entry.errorCode = denial
          return entry
        }
        return row
      }
    }
  }
}

extension OffsetForLeaderEpochRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<OffsetForLeaderEpochResponse> {
    // Followers ask for every topic, consumers only for those that they may see (KIP-320).
    if access.allowsOnCluster(.clusterAction, quietly: true) { return .granted }
    return .without(topics.withdraw { access.allows(.describe, topic: $0.topic) }) { response, denied in
      response.topics += denied.map { topic in
        var row = OffsetForLeaderEpochResponse.OffsetForLeaderTopicResult()
        row.topic = topic.topic
        row.partitions = topic.partitions.map { partition in
          var entry = OffsetForLeaderEpochResponse.EpochEndOffset()
          entry.partition = partition.partition
          entry.errorCode = denial
          return entry
        }
        return row
      }
    }
  }
}

extension DescribeProducersRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<DescribeProducersResponse> {
    .without(topics.withdraw { access.allows(.read, topic: $0.name) }) { response, denied in
      response.topics += denied.map { topic in
        var row = DescribeProducersResponse.TopicResponse()
        row.name = topic.name
        row.partitions = topic.partitionIndexes.map { index in
          var entry = DescribeProducersResponse.PartitionResponse()
          entry.partitionIndex = index
          entry.errorCode = denial
          return entry
        }
        return row
      }
    }
  }
}

// MARK: - Requests for the controller

extension CreateTopicsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<CreateTopicsResponse> {
    let mayCreateAny = access.allowsOnCluster(.create, quietly: true)
    let denied = topics.withdraw { mayCreateAny || access.allows(.create, topic: $0.name) }
    return .partly { response in
      // Only clients that may see a topic's settings get them.
      for index in response.topics.indices where response.topics[index].errorCode == 0 {
        if access.allows(.describeConfigs, topic: response.topics[index].name, quietly: true) { continue }
        response.topics[index].topicConfigErrorCode = denial
        response.topics[index].numPartitions = -1
        response.topics[index].replicationFactor = -1
        response.topics[index].configs = nil
      }
      response.topics += denied.map { topic in
        var row = CreateTopicsResponse.CreatableTopicResult()
        row.name = topic.name
        row.errorCode = denial
        row.errorMessage = "Authorization failed."
        return row
      }
    }
  }
}

extension DeleteTopicsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<DeleteTopicsResponse> {
    if access.allowsOnCluster(.delete, quietly: true) { return .granted }
    let image = context.image
    var denied: [(name: String?, id: TopicID)] = []
    // A client that may see a topic also learns that it does not exist.
    func mayAsk(_ name: String) -> Bool {
      access.allows(.describe, topic: name) && (image.topicID(name) == nil || access.allows(.delete, topic: name))
    }
    _ = topicNames.withdraw { name in
      if mayAsk(name) { return true }
      denied.append((name, .zero))
      return false
    }
    _ = topics.withdraw { topic in
      guard let name = topic.name ?? image.topic(topic.topicId)?.name else { return true }
      if topic.name == nil ? access.allows(.delete, topic: name) : mayAsk(name) { return true }
      // A client that may not see a topic must not learn its name from its id.
      let isVisible = topic.name != nil || access.allows(.describe, topic: name, quietly: true)
      denied.append((isVisible ? name : nil, topic.topicId))
      return false
    }
    return .without(denied) { response, denied in
      response.responses += denied.map { name, id in
        var row = DeleteTopicsResponse.DeletableTopicResult()
        row.name = name
        row.topicId = id
        row.errorCode = denial
        row.errorMessage = ErrorCode.topicAuthorizationFailed.name
        return row
      }
    }
  }
}

extension CreatePartitionsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<CreatePartitionsResponse> {
    .without(topics.withdraw { access.allows(.alter, topic: $0.name) }) { response, denied in
      response.results += denied.map { topic in
        var row = CreatePartitionsResponse.CreatePartitionsTopicResult()
        row.name = topic.name
        row.errorCode = denial
        row.errorMessage = nil
        return row
      }
    }
  }
}

extension DescribeLogDirsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<DescribeLogDirsResponse> {
    guard let topic = topicOfLossQuery else {
      return access.allowsOnCluster(.describe) ? .granted : .refused(Response(.clusterAuthorizationFailed))
    }
    return access.allows(.describe, topic: topic) ? .granted : .refused(Response(.topicAuthorizationFailed))
  }
}
