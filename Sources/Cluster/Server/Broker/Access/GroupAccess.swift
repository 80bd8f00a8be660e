import Primitives
import Security
import Wire

// The rights that requests about groups require.

private let denial = ErrorCode.groupAuthorizationFailed.rawValue
private let topicDenial = ErrorCode.topicAuthorizationFailed.rawValue

extension Access {
  func allows(_ operation: AclOperation, group: String, quietly: Bool = false) -> Bool {
    allows(operation, .group, group, quietly: quietly)
  }
}

/// A request that members of a group send.
protocol MemberRequest: AuthorizedRequest where Response: SingleErrorResponse {
  var groupId: String { get }
}

extension MemberRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    access.allows(.read, group: groupId) ? .granted : .refused(Response(.groupAuthorizationFailed))
  }
}

extension JoinGroupRequest: MemberRequest {}
extension SyncGroupRequest: MemberRequest {}
extension HeartbeatRequest: MemberRequest {}
extension LeaveGroupRequest: MemberRequest {}

extension FindCoordinatorRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<FindCoordinatorResponse> {
    func problem(_ key: String) -> ErrorCode? {
      switch keyType {
      case 0: access.allows(.describe, group: key) ? nil : .groupAuthorizationFailed
      case 1: access.allows(.describe, .transactionalID, key) ? nil : .transactionalIdAuthorizationFailed
      default: access.allowsOnCluster(.clusterAction) ? nil : .clusterAuthorizationFailed
      }
    }
    guard context.version >= 4 else {
      guard let code = problem(key) else { return .granted }
      var response = FindCoordinatorResponse()
      response.errorCode = code.rawValue
      response.errorMessage = code.name
      response.nodeId = -1
      response.port = -1
      return .refused(response)
    }
    var codes: [String: ErrorCode] = [:]
    let denied = coordinatorKeys.withdraw { key in
      codes[key] = problem(key)
      return codes[key] == nil
    }
    return .without(denied) { [codes] response, denied in
      response.coordinators += denied.map { key in
        var row = FindCoordinatorResponse.Coordinator()
        row.key = key
        row.errorCode = codes[key]?.rawValue ?? denial
        row.errorMessage = codes[key]?.name
        row.nodeId = -1
        row.port = -1
        return row
      }
    }
  }
}

extension DescribeGroupsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<DescribeGroupsResponse> {
    .without(groups.withdraw { access.allows(.describe, group: $0) }) { response, denied in
      response.groups += denied.map { group in
        var row = DescribeGroupsResponse.DescribedGroup()
        row.groupId = group
        row.errorCode = denial
        return row
      }
    }
  }
}

extension ListGroupsRequest: AuthorizedRequest {
  /// The handler leaves out groups that the sender may not see.
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<ListGroupsResponse> { .granted }
}

extension DeleteGroupsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<DeleteGroupsResponse> {
    .without(groupsNames.withdraw { access.allows(.delete, group: $0) }) { response, denied in
      response.results += denied.map { group in
        var row = DeleteGroupsResponse.DeletableGroupResult()
        row.groupId = group
        row.errorCode = denial
        return row
      }
    }
  }
}

extension OffsetCommitRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<OffsetCommitResponse> {
    func refuse(
      _ topics: [OffsetCommitRequestTopic], _ code: Int16
    ) -> [OffsetCommitResponse.OffsetCommitResponseTopic] {
      topics.map { topic in
        var row = OffsetCommitResponse.OffsetCommitResponseTopic()
        row.name = topic.name
        row.topicId = topic.topicId
        row.partitions = topic.partitions.map { partition in
          var entry = OffsetCommitResponse.OffsetCommitResponsePartition()
          entry.partitionIndex = partition.partitionIndex
          entry.errorCode = code
          return entry
        }
        return row
      }
    }
    guard access.allows(.read, group: groupId) else {
      var response = OffsetCommitResponse()
      response.topics = refuse(topics, denial)
      return .refused(response)
    }
    let image = context.image
    let denied = topics.withdraw { topic in
      let name = context.version >= 10 ? image.topic(topic.topicId)?.name : topic.name
      return name.map { access.allows(.read, topic: $0) } ?? true
    }
    return .without(denied) { response, denied in response.topics += refuse(denied, topicDenial) }
  }
}

extension OffsetDeleteRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<OffsetDeleteResponse> {
    guard access.allows(.delete, group: groupId) else {
      return .refused(OffsetDeleteResponse(.groupAuthorizationFailed))
    }
    return .without(topics.withdraw { access.allows(.read, topic: $0.name) }) { response, denied in
      response.topics += denied.map { .init($0.name, $0.partitions, failed: topicDenial) }
    }
  }
}

extension OffsetDeleteResponse.OffsetDeleteResponseTopic {
  init(_ name: String, _ partitions: [OffsetDeleteRequest.OffsetDeleteRequestPartition], failed code: Int16) {
    self.init()
    self.name = name
    self.partitions = partitions.map { partition in
      var entry = OffsetDeleteResponse.OffsetDeleteResponsePartition()
      entry.partitionIndex = partition.partitionIndex
      entry.errorCode = code
      return entry
    }
  }
}

// MARK: - OffsetFetch

extension OffsetFetchRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<OffsetFetchResponse> {
    context.version >= 8 ? authorizeGroups(access, context) : authorizeGroup(access, context.version)
  }

  /// Before version 8, a request has one group and names its topics.
  private mutating func authorizeGroup(_ access: Access, _ version: Int16) -> Permission<OffsetFetchResponse> {
    func refuse(_ topics: [OffsetFetchRequestTopic], _ code: Int16) -> [OffsetFetchResponse.OffsetFetchResponseTopic] {
      topics.map { topic in
        var row = OffsetFetchResponse.OffsetFetchResponseTopic()
        row.name = topic.name
        row.partitions = topic.partitionIndexes.map { index in
          var entry = OffsetFetchResponse.OffsetFetchResponsePartition()
          entry.partitionIndex = index
          entry.committedOffset = -1
          entry.errorCode = code
          return entry
        }
        return row
      }
    }
    guard access.allows(.describe, group: groupId) else {
      var response = OffsetFetchResponse()
      response.errorCode = denial
      if version < 2 { response.topics = refuse(topics ?? [], denial) }
      return .refused(response)
    }
    guard topics != nil else {
      return .partly { $0.topics.removeAll { !access.allows(.describe, topic: $0.name, quietly: true) } }
    }
    let denied = topics?.withdraw { access.allows(.describe, topic: $0.name) } ?? []
    return .without(denied) { response, denied in response.topics += refuse(denied, topicDenial) }
  }

  private mutating func authorizeGroups(_ access: Access, _ context: RequestContext) -> Permission<OffsetFetchResponse>
  {
    let image = context.image
    let deniedGroups = groups.withdraw { access.allows(.describe, group: $0.groupId) }
    var deniedTopics: [String: [OffsetFetchRequestTopics]] = [:]
    var isAllTopics: Set<String> = []
    for index in groups.indices {
      let group = groups[index].groupId
      guard groups[index].topics != nil else {
        isAllTopics.insert(group)
        continue
      }
      deniedTopics[group] = groups[index].topics?.withdraw { topic in
        let name = context.version >= 10 ? image.topic(topic.topicId)?.name : topic.name
        return name.map { access.allows(.describe, topic: $0) } ?? true
      }
    }
    return .partly { [deniedTopics, isAllTopics] response in
      for index in response.groups.indices {
        let group = response.groups[index].groupId
        if isAllTopics.contains(group) {
          response.groups[index].topics.removeAll { !access.allows(.describe, topic: $0.name, quietly: true) }
        }
        guard response.groups[index].errorCode == 0 else { continue }
        response.groups[index].topics += (deniedTopics[group] ?? []).map { topic in
          var row = OffsetFetchResponse.OffsetFetchResponseTopics()
          row.name = topic.name
          row.topicId = topic.topicId
          row.partitions = topic.partitionIndexes.map { index in
            var entry = OffsetFetchResponse.OffsetFetchResponsePartitions()
            entry.partitionIndex = index
            entry.committedOffset = -1
            entry.errorCode = topicDenial
            return entry
          }
          return row
        }
      }
      response.groups += deniedGroups.map { group in
        var row = OffsetFetchResponse.OffsetFetchResponseGroup()
        row.groupId = group.groupId
        row.errorCode = denial
        return row
      }
    }
  }
}
