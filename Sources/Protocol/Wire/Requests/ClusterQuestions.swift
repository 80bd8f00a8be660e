// The requests about a whole cluster. Clients, commands, the monitor and mirrors send them over different connections.

extension MetadataRequest {
  /// Asks for the brokers and these topics, and never creates one. Nil means all topics.
  package init(describing names: [String]?) {
    self.init()
    allowAutoTopicCreation = false
    topics = names?.map { name in
      var topic = MetadataRequestTopic()
      topic.name = name
      return topic
    }
  }
}

extension DescribeConfigsRequest {
  /// Asks for the settings of topics. Without `keys`, it asks for all of them.
  package init(topics: [String], keys: [String]? = nil) { self.init(type: 2, names: topics, keys: keys) }

  /// Asks for the settings of one broker, or for those that all brokers share if it is nil.
  package init(broker: Int32?, keys: [String]? = nil) {
    self.init(type: 4, names: [broker.map { "\($0)" } ?? ""], keys: keys)
  }

  /// Asks for the settings of one group.
  package init(group: String) { self.init(type: 32, names: [group], keys: nil) }

  private init(type: Int8, names: [String], keys: [String]?) {
    self.init()
    resources = names.map { name in
      var resource = DescribeConfigsResource()
      resource.resourceType = type
      resource.resourceName = name
      resource.configurationKeys = keys
      return resource
    }
  }
}

extension DescribeQuorumRequest {
  /// Asks for the quorum of the cluster's metadata, which is the only one.
  package static var ofMetadata: DescribeQuorumRequest {
    var topic = TopicData()
    topic.topicName = "__cluster_metadata"
    topic.partitions = [PartitionData()]
    var request = DescribeQuorumRequest()
    request.topics = [topic]
    return request
  }
}

extension ListPartitionReassignmentsRequest {
  /// Asks for the controller's `ClusterReport`. With `listsMoves`, it also asks for all partitions that are moving.
  package static func forReport(listsMoves: Bool, timeoutMs: Int32 = 5000) -> ListPartitionReassignmentsRequest {
    var request = ListPartitionReassignmentsRequest()
    request.timeoutMs = timeoutMs
    request.topics = listsMoves ? nil : []
    request.wantsReport = true
    return request
  }
}
