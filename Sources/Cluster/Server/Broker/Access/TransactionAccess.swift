import Primitives
import Security
import Wire

// The ACLs that requests about producers and transactions require.

extension Access {
  func allows(_ operation: AclOperation, transactionalID: String) -> Bool {
    allows(operation, .transactionalID, transactionalID)
  }
}

extension InitProducerIdRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<InitProducerIdResponse> {
    var response = InitProducerIdResponse()
    if let transactionalId {
      if access.allows(.write, transactionalID: transactionalId) { return .granted }
      response.errorCode = ErrorCode.transactionalIdAuthorizationFailed.rawValue
    } else {
      // A client that may write to any topic may do so idempotently (KIP-679).
      if access.allowsOnCluster(.idempotentWrite, quietly: true) || access.allowsSomewhere(.write, .topic) {
        return .granted
      }
      _ = access.allowsOnCluster(.idempotentWrite)
      response.errorCode = ErrorCode.clusterAuthorizationFailed.rawValue
    }
    response.producerId = -1
    return .refused(response)
  }
}

extension AddPartitionsToTxnRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    guard context.version < 4 else {
      var response = Response()
      response.errorCode = ErrorCode.clusterAuthorizationFailed.rawValue
      return access.allowsOnCluster(.clusterAction) ? .granted : .refused(response)
    }
    guard access.allows(.write, transactionalID: v3AndBelowTransactionalId) else {
      return .refused(producersResponse { _ in .transactionalIdAuthorizationFailed })
    }
    let denied = Set(v3AndBelowTopics.map(\.name).filter { !access.allows(.write, topic: $0) })
    if denied.isEmpty { return .granted }
    return .refused(
      producersResponse { denied.contains($0.topic) ? .topicAuthorizationFailed : .operationNotAttempted })
  }
}

extension AddOffsetsToTxnRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    guard access.allows(.write, transactionalID: transactionalId) else {
      return .refused(Response(.transactionalIdAuthorizationFailed))
    }
    return access.allows(.read, group: groupId) ? .granted : .refused(Response(.groupAuthorizationFailed))
  }
}

extension TxnOffsetCommitRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    func refuse(_ topics: [TxnOffsetCommitRequestTopic], _ code: ErrorCode) -> Response {
      var response = Response()
      response.topics = topics.map { .init($0.name, $0.partitions.map { ($0.partitionIndex, code.rawValue) }) }
      return response
    }
    guard access.allows(.write, transactionalID: transactionalId) else {
      return .refused(refuse(topics, .transactionalIdAuthorizationFailed))
    }
    guard access.allows(.read, group: groupId) else { return .refused(refuse(topics, .groupAuthorizationFailed)) }
    return .without(topics.withdraw { access.allows(.read, topic: $0.name) }) { response, denied in
      response.topics += refuse(denied, .topicAuthorizationFailed).topics
    }
  }
}

extension EndTxnRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    access.allows(.write, transactionalID: transactionalId)
      ? .granted : .refused(Response(.transactionalIdAuthorizationFailed))
  }
}

extension WriteTxnMarkersRequest: AuthorizedRequest {
  /// Operators need the first right, and brokers have the second.
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    if access.allowsOnCluster(.alter, quietly: true) || access.allowsOnCluster(.clusterAction) { return .granted }
    var response = Response()
    response.markers = markers.map { $0.outcome(.clusterAuthorizationFailed) }
    return .refused(response)
  }
}

extension DescribeTransactionsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    .without(transactionalIds.withdraw { access.allows(.describe, transactionalID: $0) }) { response, denied in
      response.transactionStates += denied.map { .init($0, failed: .transactionalIdAuthorizationFailed) }
    }
  }
}

extension ListTransactionsRequest: AuthorizedRequest {
  /// The handler leaves out ids that the sender may not see.
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> { .granted }
}
