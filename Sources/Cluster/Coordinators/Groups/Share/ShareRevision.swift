import Primitives
import Wire

/// The next batch of records of a share group, and the group as it will be afterwards.
struct ShareRevision {
  private(set) var group: ShareGroup
  private(set) var changes: [StoredChange] = []
  /// The group's topics as they will be. ``finish(at:)`` writes them if they have changed.
  var topics: SharedTopics
  /// Whether the group needs a new epoch even if its partitions are the same.
  var needsNewEpoch: Bool
  private let facts: any ClusterFacts
  private let budget: GroupBudget

  init(of whole: Group, in shard: borrowing GroupShard) {
    let facts = shard.facts
    group = whole.share ?? ShareGroup()
    topics = group.topics
    // The share coordinators delete the states of deleted topics by themselves.
    for id in group.topics.keys where facts.name(of: id) == nil { topics[id] = nil }
    needsNewEpoch = whole.share == nil
    self.facts = facts
    var budget = shard.budget
    if !whole.isKnown { budget.room = budget.roomForNewGroups }
    self.budget = budget
  }

  private mutating func write(_ change: ShareChange) {
    group.apply(change)
    changes.append(.share(change))
  }

  /// Throws if the group has no room for this change.
  private func checkRoom(for change: ShareChange) throws(MemberRefusal) {
    let growth = change.heldBytes - group.replaced(by: change).heldBytes
    guard growth > 0 else { return }
    guard group.heldBytes + growth <= budget.group else {
      throw MemberRefusal(
        .groupMaxSizeReached, "The share group reads too many partitions. Raise streamsocial.groups.max.bytes.")
    }
    guard growth <= budget.room else {
      throw MemberRefusal(.coordinatorNotAvailable, "The broker's groups use all of streamsocial.groups.max.bytes.")
    }
  }

  /// Notes the topics that are new to the group. This comes before their states, so that a deletion finds all states.
  mutating func meet(_ names: some Sequence<String>) throws(MemberRefusal) {
    let known = topics.count
    for name in names {
      guard let topic = facts.topic(named: name), topics[topic.id] == nil else { continue }
      // If members have been waiting for it, all its records are new to the group, like those of an added partition.
      let isAwaited = group.members.values.contains { $0.topics.contains(name) }
      topics[topic.id] = SharedTopic(name: name, initializing: isAwaited ? [] : Set(0..<Int32(topic.partitionCount)))
    }
    if topics.count > known { try checkRoom(for: .topics(topics)) }
  }

  /// Checks a heartbeat against the group, and applies what it says about its member.
  mutating func admit(
    _ request: ShareGroupHeartbeatRequest, _ context: GroupRequestContext, mostMembers: Int
  ) throws(MemberRefusal) {
    let id = request.memberId
    let member = group.members[id]
    guard member != nil || request.memberEpoch == 0 else {
      throw MemberRefusal(.unknownMemberId, "The group has no member \(id).")
    }
    guard request.memberEpoch >= 0 else { return remove(id) }
    guard member != nil || group.members.count < mostMembers else {
      throw MemberRefusal(.groupMaxSizeReached, "The share group has reached its limit of \(mostMembers) members.")
    }
    // The previous epoch is accepted too, because the response with the current one may have been lost.
    guard [0, member?.progress?.epoch, member?.progress?.previousEpoch].contains(request.memberEpoch) else {
      throw MemberRefusal(.fencedMemberEpoch, "The member's epoch is not \(request.memberEpoch). It must join again.")
    }
    var subscription = member?.subscription ?? ShareGroupMemberMetadataValue()
    subscription.rackId = request.rackId ?? member?.subscription?.rackId
    subscription.clientId = context.clientID
    subscription.clientHost = context.clientHost
    if let names = request.subscribedTopicNames { subscription.subscribedTopicNames = Set(names).sorted() }
    try meet(subscription.subscribedTopicNames)
    if subscription != member?.subscription {
      let change = ShareChange.subscription(member: id, subscription)
      guard change.heldBytes <= budget.batchBytes / 2 else {
        throw MemberRefusal(.groupMaxSizeReached, "The subscription is too large. Subscribe to fewer topics.")
      }
      try checkRoom(for: change)
      write(change)
      if subscription.subscribedTopicNames != member?.topics { needsNewEpoch = true }
    }
  }

  mutating func remove(_ memberID: String) {
    for tombstone in ShareGroup.removal(of: memberID) { write(tombstone) }
    needsNewEpoch = true
  }

  /// Writes the tombstones of the whole group. It must have neither members nor states.
  mutating func removeGroup() { for tombstone in ShareGroup.removal { write(tombstone) } }

  /// Writes the topics, and starts a new epoch if members or partitions have changed.
  mutating func finish(at time: Moment) {
    if topics != group.topics { write(.topics(topics)) }
    var next = ShareGroupMetadataValue()
    next.metadataHash = group.topicsHash
    guard needsNewEpoch || next.metadataHash != group.metadata?.metadataHash || group.epoch != group.targetEpoch else {
      return
    }
    next.epoch = group.epoch == .max ? 1 : group.epoch + 1
    write(.epoch(next))
    for (id, target) in group.targets().sorted(by: { $0.key < $1.key }) where group.members[id]?.target != target {
      write(.target(member: id, target))
    }
    var targetEpoch = ShareGroupTargetAssignmentMetadataValue()
    targetEpoch.assignmentEpoch = next.epoch
    targetEpoch.assignmentTimestamp = time.wallClockMs
    write(.targetEpoch(targetEpoch))
  }

  /// Gives the member its target, and tells it so. Call it after ``finish(at:)``.
  mutating func respond(to request: ShareGroupHeartbeatRequest, pace: HeartbeatPace) -> ShareGroupHeartbeatResponse {
    var response = ShareGroupHeartbeatResponse()
    response.memberId = request.memberId
    response.memberEpoch = request.memberEpoch
    guard let member = group.members[request.memberId] else { return response }
    let target = member.target ?? []
    let previousEpoch = member.progress?.epoch ?? 0
    if previousEpoch != group.targetEpoch {
      let progress = ShareGroup.Progress(epoch: group.targetEpoch, previousEpoch: previousEpoch, assigned: target)
      write(.progress(member: request.memberId, progress))
    }
    response.memberEpoch = group.targetEpoch
    let isWaiting = target.isEmpty && topics.values.contains { member.topics.contains($0.name) }
    response.heartbeatIntervalMs = isWaiting ? pace.waitingMs : pace.usualMs
    if request.subscribedTopicNames != nil || request.memberEpoch != group.targetEpoch {
      response.assignment = ShareGroupHeartbeatResponse.Assignment()
      response.assignment?.topicPartitions = target.assignedRows
    }
    return response
  }
}

extension ShareGroupHeartbeatRequest {
  /// Throws if the request is wrong whatever its group's state is.
  func check() throws(MemberRefusal) {
    func require(_ isRight: Bool, _ message: String) throws(MemberRefusal) {
      if !isRight { throw MemberRefusal(.invalidRequest, message) }
    }
    for (field, text) in [("MemberId", memberId), ("GroupId", groupId), ("RackId", rackId)] {
      try require(text?.utf8.contains { $0 > 32 } != false, "\(field) can't be empty.")
    }
    try require(memberId.utf8.count <= 36, "MemberId has more than 36 bytes.")
    try require(([rackId ?? ""] + (subscribedTopicNames ?? [])).allSatisfy(isStorable), "A name is too long.")
    try require(memberEpoch >= -1, "MemberEpoch is invalid.")
    try require(
      memberEpoch != 0 || subscribedTopicNames?.isEmpty == false, "SubscribedTopicNames must be set in first request.")
  }
}
