import Primitives
import Wire

/// How one record of `__consumer_offsets` changes a share group. Nil is a tombstone.
enum ShareChange: Sendable, Equatable {
  case epoch(ShareGroupMetadataValue?)
  case targetEpoch(ShareGroupTargetAssignmentMetadataValue?)
  case subscription(member: String, ShareGroupMemberMetadataValue?)
  case target(member: String, Set<TopicIDPartition>?)
  case progress(member: String, ShareGroup.Progress?)
  case topics(SharedTopics?)

  func record(group: String) -> GroupRecord {
    // All keys with a member have the same form, and so do all without.
    func record(_ type: Int16, _ member: String? = nil, _ value: (some Message)?) -> GroupRecord {
      let stored = value?.encodedWithPrefix(0, version: 0)
      guard let member else {
        var key = ShareGroupMetadataKey()
        key.groupId = group
        return GroupRecord(key: key.encodedWithPrefix(type, version: 0), value: stored)
      }
      var key = ShareGroupMemberMetadataKey()
      key.groupId = group
      key.memberId = member
      return GroupRecord(key: key.encodedWithPrefix(type, version: 0), value: stored)
    }
    return switch self {
    case .epoch(let value): record(ShareGroupMetadataKey.type, nil, value)
    case .targetEpoch(let value): record(ShareGroupTargetAssignmentMetadataKey.type, nil, value)
    case .topics(let topics): record(ShareGroupStatePartitionMetadataKey.type, nil, topics?.stored)
    case .subscription(let member, let value): record(ShareGroupMemberMetadataKey.type, member, value)
    case .target(let member, let target): record(ShareGroupTargetAssignmentMemberKey.type, member, target?.storedTarget)
    case .progress(let member, let value): record(ShareGroupCurrentMemberAssignmentKey.type, member, value?.stored)
    }
  }

  /// Nil for records of other types. `key` is without its type.
  static func decode(type: Int16, key: [UInt8], value: [UInt8]?) throws(DecodeError) -> (group: String, change: Self)? {
    func read<Value: Message>(_: Value.Type = Value.self) throws(DecodeError) -> Value? {
      guard let value else { return nil }
      return try Value.decodeWithVersionPrefix(value)
    }
    func group() throws(DecodeError) -> String { try ShareGroupMetadataKey.decode(key, version: 0).groupId }
    func member() throws(DecodeError) -> ShareGroupMemberMetadataKey {
      try ShareGroupMemberMetadataKey.decode(key, version: 0)
    }
    switch type {
    case ShareGroupMetadataKey.type: return (try group(), .epoch(try read()))
    case ShareGroupTargetAssignmentMetadataKey.type: return (try group(), .targetEpoch(try read()))
    case ShareGroupStatePartitionMetadataKey.type:
      return (try group(), .topics(try read(ShareGroupStatePartitionMetadataValue.self).map(SharedTopics.init)))
    case ShareGroupMemberMetadataKey.type:
      let key = try member()
      return (key.groupId, .subscription(member: key.memberId, try read()))
    case ShareGroupTargetAssignmentMemberKey.type:
      let key = try member()
      let rows = try read(ShareGroupTargetAssignmentMemberValue.self)?.topicPartitions
      let target = rows.map { Set(topics: $0.map { ($0.topicId, $0.partitions) }) }
      return (key.groupId, .target(member: key.memberId, target))
    case ShareGroupCurrentMemberAssignmentKey.type:
      let key = try member()
      let progress = try read(ShareGroupCurrentMemberAssignmentValue.self).map(ShareGroup.Progress.init)
      return (key.groupId, .progress(member: key.memberId, progress))
    default: return nil
    }
  }

  /// Estimated memory for what it stores. Bytes.
  var heldBytes: Int {
    switch self {
    case .subscription(let member, let value?):
      let texts = [member, value.clientId, value.clientHost, value.rackId ?? ""] + value.subscribedTopicNames
      return texts.reduce(400) { $0 + 20 + $1.utf8.count }
    case .target(_, let partitions?): return 100 + 40 * partitions.count
    case .progress(_, let progress?): return 100 + 40 * progress.assigned.count
    case .topics(let topics?):
      return topics.values.reduce(0) { $0 + 400 + 200 * ($1.initializing.count + $1.initialized.count) }
    default: return 0
    }
  }
}

extension Set<TopicIDPartition> {
  fileprivate var storedTarget: ShareGroupTargetAssignmentMemberValue {
    var value = ShareGroupTargetAssignmentMemberValue()
    value.topicPartitions = byTopicID { id, indexes in
      var row = ShareGroupTargetAssignmentMemberValue.TopicPartition()
      row.topicId = id
      row.partitions = indexes
      return row
    }
    return value
  }

  /// The form that a heartbeat's response has.
  var assignedRows: [ShareGroupHeartbeatResponse.TopicPartitions] {
    byTopicID { id, indexes in
      var row = ShareGroupHeartbeatResponse.TopicPartitions()
      row.topicId = id
      row.partitions = indexes
      return row
    }
  }
}

extension ShareGroup.Progress {
  fileprivate init(_ value: ShareGroupCurrentMemberAssignmentValue) {
    self.init(
      epoch: value.memberEpoch, previousEpoch: value.previousMemberEpoch,
      assigned: Set(topics: value.assignedPartitions.map { ($0.topicId, $0.partitions) }))
  }

  fileprivate var stored: ShareGroupCurrentMemberAssignmentValue {
    var value = ShareGroupCurrentMemberAssignmentValue()
    value.memberEpoch = epoch
    value.previousMemberEpoch = previousEpoch
    value.assignedPartitions = assigned.assignedRows
    return value
  }
}

extension SharedTopics {
  fileprivate init(_ value: ShareGroupStatePartitionMetadataValue) {
    self.init()
    for row in value.initializingTopics {
      self[row.topicId, default: SharedTopic(name: row.topicName)].initializing = Set(row.partitions)
    }
    for row in value.initializedTopics {
      self[row.topicId, default: SharedTopic(name: row.topicName)].initialized = Set(row.partitions)
    }
    for row in value.deletingTopics { self[row.topicId] = SharedTopic(name: row.topicName, isDeleting: true) }
  }

  fileprivate var stored: ShareGroupStatePartitionMetadataValue {
    var value = ShareGroupStatePartitionMetadataValue()
    for (id, topic) in sorted(by: { $0.key < $1.key }) {
      var row = ShareGroupStatePartitionMetadataValue.TopicPartitionsInfo()
      row.topicId = id
      row.topicName = topic.name
      row.partitions = topic.initializing.sorted()
      if !row.partitions.isEmpty || topic.initialized.isEmpty && !topic.isDeleting {
        value.initializingTopics.append(row)
      }
      row.partitions = topic.initialized.sorted()
      if !row.partitions.isEmpty { value.initializedTopics.append(row) }
      guard topic.isDeleting else { continue }
      var deleted = ShareGroupStatePartitionMetadataValue.TopicInfo()
      deleted.topicId = id
      deleted.topicName = topic.name
      value.deletingTopics.append(deleted)
    }
    return value
  }
}
