import Primitives
import Wire

extension ClassicGroup {
  /// Whether it has anything in the log or in memory.
  var isKnown: Bool { stored != nil || state != .empty || !members.isEmpty || !pendingMembers.isEmpty }

  /// Whether a member with these protocols has one in common with all current members.
  func supports(_ type: String, _ protocols: [SupportedProtocol]) -> Bool {
    if members.isEmpty { return !type.isEmpty && !protocols.isEmpty }
    guard type == protocolType else { return false }
    return protocols.contains { isCommon($0.name) }
  }

  /// Whether every member supports the protocol.
  private func isCommon(_ name: String) -> Bool { supporters[name] == members.count }

  /// The protocol that all members support and most prefer. Each member votes for the first common protocol in its
  /// list. If votes are equal, the alphabetically first one wins.
  var selectedProtocol: String? {
    let common = supporters.keys.filter { isCommon($0) }
    if common.count < 2 { return common.first }
    var votes: [String: Int] = [:]
    for member in members.values {
      if let vote = member.protocols.first(where: { isCommon($0.name) }) {
        votes[vote.name, default: 0] += 1
      }
    }
    return votes.min { ($1.value, $0.key) < ($0.value, $1.key) }?.key
  }

  /// Checks a member id and instance id by Kafka's rules. Nil if they are valid.
  func validate(_ memberID: String, instanceID: String?) -> ErrorCode? {
    if let instanceID {
      guard let current = staticMembers[instanceID] else { return .unknownMemberId }
      if current != memberID { return .fencedInstanceId }
    }
    return members[memberID] == nil ? .unknownMemberId : nil
  }

  /// The JoinGroup response for the current generation. Only the leader gets the list of members.
  func joinResponse(for memberID: String, withMembers: Bool) -> JoinGroupResponse {
    var response = JoinGroupResponse()
    response.generationId = generation
    response.protocolType = protocolType
    response.protocolName = protocolName
    response.leader = leader ?? ""
    response.memberId = memberID
    if withMembers { response.members = currentMembers }
    return response
  }

  var currentMembers: [JoinGroupResponse.JoinGroupResponseMember] {
    sortedMembers.map { member in
      var entry = JoinGroupResponse.JoinGroupResponseMember()
      entry.memberId = member.id
      entry.groupInstanceId = member.instanceID
      entry.metadata = member.metadata(for: protocolName)
      return entry
    }
  }

  /// The topics to which the members of a consumer group have subscribed. Nil if they are unknown: the group is not a
  /// consumer group, has no generation yet, or has a subscription that cannot be read.
  var subscribedTopics: Set<String>? {
    guard protocolType == ClassicGroup.consumerProtocolType else { return nil }
    if members.isEmpty { return [] }
    guard let protocolName else { return nil }
    var topics: Set<String> = []
    for member in members.values {
      guard let own = Self.topics(ofSubscription: member.metadata(for: protocolName)) else { return nil }
      topics.formUnion(own)
    }
    return topics
  }

  static let consumerProtocolType = "consumer"

  /// The topics of a `ConsumerProtocolSubscription`.
  static func topics(ofSubscription bytes: [UInt8]) -> Set<String>? {
    ConsumerProtocolSubscription(embedded: bytes).map { Set($0.topics) }
  }
}

extension Message {
  /// Reads a subscription or an assignment of the classic protocol. Versions newer than ours only add fields at the
  /// end, so they are readable.
  init?(embedded bytes: [UInt8]) {
    guard let version = leadingInt16(bytes), version >= 0,
      let value = try? Self.decode(Array(bytes[2...]), version: min(version, Self.validVersions.upperBound))
    else { return nil }
    self = value
  }
}
