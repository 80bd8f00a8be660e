import Primitives
import Wire

/// An assignment strategy that a member supports, and its metadata for the leader that assigns partitions.
struct SupportedProtocol: Sendable, Equatable {
  var name: String
  /// A `ConsumerProtocolSubscription` if the group's protocol type is `consumer`.
  var metadata: [UInt8]
}

/// A member of a classic group.
struct GroupMember: Sendable, Equatable {
  var id: String
  /// `group.instance.id` of a static member (KIP-345).
  var instanceID: String?
  var clientID: String
  var clientHost: String
  var rebalanceTimeoutMs: Int32
  var sessionTimeoutMs: Int32
  /// The preferred one first.
  var protocols: [SupportedProtocol]
  var assignment: [UInt8] = []
  /// Increases with each new member, to sort members by the time at which they joined.
  var order: UInt64 = 0
  /// The JoinGroup request that waits for the next generation.
  var joinToken: RequestToken?
  /// The SyncGroup request that waits for the leader's assignment.
  var syncToken: RequestToken?
  /// True until the first JoinGroup response. Before that, the member cannot send heartbeats.
  var isNew = true
  var sessionDeadline = Instant.distantFuture

  /// A member that waits for a response needs no heartbeats. Only new members have a time limit.
  var isExemptFromSession: Bool { !isNew && (joinToken != nil || syncToken != nil) }
  var sessionTimeout: TimeSpan { .milliseconds(Int64(sessionTimeoutMs)) }

  func metadata(for protocolName: String?) -> [UInt8] {
    protocols.first { $0.name == protocolName }?.metadata ?? []
  }
}

extension GroupMember {
  /// A member as it is stored in the log, which contains only the chosen protocol.
  init(_ stored: GroupMetadataValue.MemberMetadata, protocolName: String?) {
    self.init(
      id: stored.memberId, instanceID: stored.groupInstanceId, clientID: stored.clientId,
      clientHost: stored.clientHost,
      rebalanceTimeoutMs: stored.rebalanceTimeout < 0 ? stored.sessionTimeout : stored.rebalanceTimeout,
      sessionTimeoutMs: stored.sessionTimeout,
      protocols: [SupportedProtocol(name: protocolName ?? "", metadata: stored.subscription)],
      assignment: stored.assignment, isNew: false)
  }

  init(_ id: String, _ join: GroupShard.Join) {
    self.init(
      id: id, instanceID: join.request.groupInstanceId, clientID: join.context.clientID,
      clientHost: join.context.clientHost, rebalanceTimeoutMs: join.rebalanceTimeoutMs,
      sessionTimeoutMs: join.request.sessionTimeoutMs, protocols: [SupportedProtocol](join.request))
  }

  func stored(protocolName: String?, assignment: [UInt8]) -> GroupMetadataValue.MemberMetadata {
    var value = GroupMetadataValue.MemberMetadata()
    value.memberId = id
    value.groupInstanceId = instanceID
    value.clientId = clientID
    value.clientHost = clientHost
    value.rebalanceTimeout = rebalanceTimeoutMs
    value.sessionTimeout = sessionTimeoutMs
    value.subscription = metadata(for: protocolName)
    value.assignment = assignment
    return value
  }
}

extension [SupportedProtocol] {
  init(_ request: JoinGroupRequest) {
    self = request.protocols.map { SupportedProtocol(name: $0.name, metadata: $0.metadata) }
  }
}
