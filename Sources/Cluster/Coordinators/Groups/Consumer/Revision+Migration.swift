import Primitives
import Wire

/// A group changes its protocol while it runs. It is a consumer group from its first member of that protocol to its
/// last one. In between, the coordinator also assigns the partitions of its classic members.
extension Revision {
  /// Turns a classic group into a consumer group, in which each member keeps its partitions.
  mutating func upgrade(_ classic: ClassicGroup) throws(MemberRefusal) {
    func refusal(_ reason: String) -> MemberRefusal {
      MemberRefusal(.groupIdNotFound, "The classic group \(id) cannot become a consumer group: \(reason).")
    }
    if classic.stored != nil { write(.metadata(nil)) }
    if classic.members.isEmpty { return }
    guard configuration.consumer.allowsUpgrade else { throw refusal("group.consumer.migration.policy forbids it") }
    guard classic.protocolType == ClassicGroup.consumerProtocolType else {
      throw refusal("its members are not consumers")
    }
    guard classic.members.count <= mostMembers, classic.memberBytes <= budget.batchBytes * 2 else {
      throw refusal("it is too large")
    }
    var epoch = ConsumerGroupMetadataValue()
    epoch.epoch = max(1, classic.generation)
    write(.epoch(epoch))
    // During a rebalance, the members still have what the log says.
    let stored = Dictionary((classic.stored?.members ?? []).map { ($0.groupInstanceId ?? $0.memberId, $0.assignment) })
    { $1 }
    var claims: [(member: String, partitions: Set<TopicIDPartition>)] = []
    var lateClaims = claims
    for member in classic.sortedMembers {
      let bytes = stored[member.instanceID ?? member.id] ?? []
      guard let wish = ConsumerProtocolSubscription(embedded: member.protocols.first?.metadata ?? []),
        let assignment = bytes.isEmpty ? ConsumerProtocolAssignment() : ConsumerProtocolAssignment(embedded: bytes)
      else { throw refusal("a member's subscription or assignment cannot be read") }
      guard assignment.userData?.isEmpty != false else { throw refusal("its assignor has data of its own") }
      write(.subscription(member: member.id, .init(member, wish)))
      claims.append((member.id, partitions(assignment.assignedPartitions)))
      // A cooperative member may not have given up yet what the last assignment took from it.
      lateClaims.append((member.id, partitions(wish.ownedPartitions)))
    }
    var taken: Set<TopicIDPartition> = []
    var shares: [String: Set<TopicIDPartition>] = [:]
    for (member, partitions) in claims + lateClaims {
      shares[member, default: []].formUnion(partitions.filter { taken.insert($0).inserted })
    }
    for (member, _) in claims {
      var share = shares[member] ?? []
      if flaw("an upgrade forgets what classic members own") { share = [] }
      let assigned = Dictionary(uniqueKeysWithValues: share.map { ($0, classic.generation) })
      write(.target(member: member, share))
      write(
        .progress(
          member: member, .init(epoch: classic.generation, previousEpoch: classic.generation, assigned: assigned)))
    }
    writeTargetEpoch()
  }

  /// Turns the group into a classic one if only classic members are left.
  mutating func downgradeIfPossible() {
    guard !changes.isEmpty, configuration.consumer.allowsDowngrade, !group.members.isEmpty,
      group.members.values.allSatisfy({ $0.classic != nil }), group.members.count <= configuration.groupMaxSize,
      group.heldBytes + bytes <= budget.batchBytes * 2, let name = group.commonProtocols()?.min()
    else { return }
    // It has no leader. That tells each coordinator which reads this record to rebalance the group.
    var value = GroupMetadataValue.newGroup(at: time)
    value.protocolType = ClassicGroup.consumerProtocolType
    value.protocol = name
    // The members do not know the group's newest epoch. With their own, they can commit before they join again.
    value.generation = group.members.values.reduce(0) { max($0, $1.progress.epoch) }
    value.members = group.members.sorted { $0.key < $1.key }.map { id, member in
      let subscription = member.subscription
      return GroupMember(
        id: id, instanceID: subscription.instanceId, clientID: subscription.clientId,
        clientHost: subscription.clientHost,
        rebalanceTimeoutMs: subscription.rebalanceTimeoutMs, sessionTimeoutMs: member.classic?.sessionTimeoutMs ?? 0,
        protocols: [SupportedProtocol](member.classic?.supportedProtocols ?? [])
      ).stored(protocolName: name, assignment: member.classicAssignment(facts))
    }
    replaceGroup(by: value)
  }

  mutating func replaceGroup(by classic: GroupMetadataValue) {
    for tombstone in group.removal { write(tombstone) }
    write(.metadata(classic))
  }

  /// JoinGroup is a classic member's heartbeat: it brings the subscription and the owned partitions.
  mutating func join(_ member: GroupMember, isNew: Bool, protocolType: String) throws(MemberRefusal)
    -> JoinGroupResponse
  {
    let common = group.commonProtocols(without: member.id)
    guard protocolType == ClassicGroup.consumerProtocolType, let preferred = member.protocols.first,
      member.protocols.contains(where: { common?.contains($0.name) ?? true }),
      let wish = ConsumerProtocolSubscription(embedded: preferred.metadata)
    else { throw MemberRefusal(.inconsistentGroupProtocol) }
    if !isNew, member.instanceID != nil { _ = try group.member(member.id, instanceID: member.instanceID) }
    let previous = isNew ? member.instanceID.flatMap { group.staticMembers[$0] } : nil
    try subscribe(member.id, to: .init(member, wish), replacing: previous)
    retarget(checksTopics: true)
    reconcile(member.id, owned: partitions(wish.ownedPartitions))
    // There is no leader, so no member assigns partitions.
    var response = JoinGroupResponse()
    response.memberId = member.id
    response.generationId = group.members[member.id]?.progress.epoch ?? 0
    response.protocolType = protocolType
    response.protocolName = preferred.name
    return response
  }

  /// Operators remove members of both protocols with LeaveGroup, and name static ones by their instance ids only.
  mutating func leave(_ leaver: LeaveGroupRequest.MemberIdentity) -> ErrorCode {
    let id =
      leaver.memberId.isEmpty ? leaver.groupInstanceId.flatMap { group.staticMembers[$0] } ?? "" : leaver.memberId
    do { _ = try group.member(id, instanceID: leaver.groupInstanceId) } catch { return error.code }
    remove(id)
    return .none
  }

  /// Leaves out partitions that do not exist.
  private func partitions(_ topics: [ConsumerProtocolAssignment.TopicPartition]) -> Set<TopicIDPartition> {
    Set(
      topics: topics.compactMap { row in
        facts.topic(named: row.topic).map { topic in
          (topic.id, row.partitions.filter { $0 >= 0 && $0 < topic.partitionCount })
        }
      })
  }
}

extension ConsumerGroup {
  /// The protocols that all classic members support. Nil if there are no such members.
  fileprivate func commonProtocols(without exempt: String? = nil) -> Set<String>? {
    var common: Set<String>?
    for (id, member) in members where id != exempt {
      guard let names = member.classic?.supportedProtocols.map(\.name) else { continue }
      common = common?.intersection(names) ?? Set(names)
    }
    return common
  }
}

extension ConsumerMember {
  /// Its partitions as a classic member reads them, in the version of its subscription.
  func classicAssignment(_ facts: any ClusterFacts) -> [UInt8] {
    var value = ConsumerProtocolAssignment()
    value.assignedPartitions = progress.assigned.keys.byTopicID { id, indexes in
      var row = ConsumerProtocolAssignment.TopicPartition()
      row.topic = facts.name(of: id) ?? ""
      row.partitions = indexes
      return row
    }.filter { !$0.topic.isEmpty }
    let wanted = leadingInt16(classic?.supportedProtocols.first?.metadata ?? []) ?? 0
    let version = min(max(0, wanted), ConsumerProtocolAssignment.validVersions.upperBound)
    return value.encodedWithPrefix(version, version: version)
  }
}

extension ConsumerGroupMemberMetadataValue {
  fileprivate init(_ member: GroupMember, _ wish: ConsumerProtocolSubscription) {
    self = .blank
    instanceId = member.instanceID
    clientId = member.clientID
    clientHost = member.clientHost
    rackId = wish.rackId
    rebalanceTimeoutMs = member.rebalanceTimeoutMs
    subscribedTopicNames = Set(wish.topics).sorted()
    var classic = ClassicMemberMetadata()
    classic.sessionTimeoutMs = member.sessionTimeoutMs
    classic.supportedProtocols = member.protocols.map { own in
      var entry = ClassicProtocol()
      entry.name = own.name
      entry.metadata = own.metadata
      return entry
    }
    classicMemberMetadata = classic
  }
}
