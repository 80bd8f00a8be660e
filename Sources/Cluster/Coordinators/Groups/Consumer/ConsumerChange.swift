import Primitives
import Wire

/// How one record of `__consumer_offsets` changes a consumer group. Nil is a tombstone.
enum ConsumerChange: Sendable, Equatable {
  case epoch(ConsumerGroupMetadataValue?)
  case targetEpoch(ConsumerGroupTargetAssignmentMetadataValue?)
  case subscription(member: String, ConsumerMember.Subscription?)
  case target(member: String, Set<TopicIDPartition>?)
  case progress(member: String, ConsumerMember.Progress?)
  case matches(expression: String, ConsumerGroupRegularExpressionValue?)
  /// The tombstone of a record that Kafka 4.0 wrote. Later versions, and we, keep a hash in `epoch` instead.
  case noTopicList

  func record(group: String) -> GroupRecord {
    switch self {
    case .epoch(let value): Self.record(ConsumerGroupMetadataKey(), value) { $0.groupId = group }
    case .targetEpoch(let value): Self.record(ConsumerGroupTargetAssignmentMetadataKey(), value) { $0.groupId = group }
    case .subscription(let member, let value):
      Self.record(ConsumerGroupMemberMetadataKey(), value) { ($0.groupId, $0.memberId) = (group, member) }
    case .target(let member, let partitions):
      Self.record(
        ConsumerGroupTargetAssignmentMemberKey(), partitions.map(ConsumerGroupTargetAssignmentMemberValue.init)
      ) {
        ($0.groupId, $0.memberId) = (group, member)
      }
    case .progress(let member, let progress):
      Self.record(ConsumerGroupCurrentMemberAssignmentKey(), progress?.stored) {
        ($0.groupId, $0.memberId) = (group, member)
      }
    case .matches(let expression, let value):
      Self.record(ConsumerGroupRegularExpressionKey(), value) {
        ($0.groupId, $0.regularExpression) = (group, expression)
      }
    case .noTopicList:
      Self.record(ConsumerGroupPartitionMetadataKey(), ConsumerGroupPartitionMetadataValue?.none) { $0.groupId = group }
    }
  }

  private static func record<Key: GroupRecordKey>(_ key: Key, _ value: (some Message)?, _ fill: (inout Key) -> Void)
    -> GroupRecord
  {
    var key = key
    fill(&key)
    return GroupRecord(key: key.encodedWithPrefix(Key.type, version: 0), value: value?.encodedWithPrefix(0, version: 0))
  }

  /// Nil for records of other types. `key` is without its type.
  static func decode(type: Int16, key: [UInt8], value: [UInt8]?) throws(DecodeError) -> (group: String, change: Self)? {
    func read<Value: Message>(_: Value.Type = Value.self) throws(DecodeError) -> Value? {
      guard let value else { return nil }
      return try Value.decodeWithVersionPrefix(value)
    }
    switch type {
    case ConsumerGroupMetadataKey.type:
      return (try ConsumerGroupMetadataKey.decode(key, version: 0).groupId, .epoch(try read()))
    case ConsumerGroupTargetAssignmentMetadataKey.type:
      return (try ConsumerGroupTargetAssignmentMetadataKey.decode(key, version: 0).groupId, .targetEpoch(try read()))
    case ConsumerGroupMemberMetadataKey.type:
      let key = try ConsumerGroupMemberMetadataKey.decode(key, version: 0)
      var subscription = try read(ConsumerMember.Subscription.self)
      // This is what a record without the field reads as.
      if subscription?.classicMemberMetadata?.supportedProtocols.isEmpty == true {
        subscription?.classicMemberMetadata = nil
      }
      return (key.groupId, .subscription(member: key.memberId, subscription))
    case ConsumerGroupTargetAssignmentMemberKey.type:
      let key = try ConsumerGroupTargetAssignmentMemberKey.decode(key, version: 0)
      let topics = try read(ConsumerGroupTargetAssignmentMemberValue.self)?.topicPartitions.map {
        ($0.topicId, $0.partitions)
      }
      return (key.groupId, .target(member: key.memberId, topics.map { Set(topics: $0) }))
    case ConsumerGroupCurrentMemberAssignmentKey.type:
      let key = try ConsumerGroupCurrentMemberAssignmentKey.decode(key, version: 0)
      return (key.groupId, .progress(member: key.memberId, try read(StoredProgress.self).map { .init($0) }))
    case ConsumerGroupRegularExpressionKey.type:
      let key = try ConsumerGroupRegularExpressionKey.decode(key, version: 0)
      return (key.groupId, .matches(expression: key.regularExpression, try read()))
    default: return nil
    }
  }

  /// Estimated memory for what it stores, which is more than its size in the log. Bytes.
  var heldBytes: Int {
    func size(_ names: [String]) -> Int { names.reduce(0) { $0 + 20 + $1.utf8.count } }
    switch self {
    case .subscription(let member, let value?):
      let texts = [
        member, value.clientId, value.clientHost, value.instanceId, value.rackId, value.subscribedTopicRegex,
      ]
      let protocols = value.classicMemberMetadata?.supportedProtocols ?? []
      return 400 + size(texts.compactMap { $0 }) + size(value.subscribedTopicNames)
        + [SupportedProtocol](protocols).heldBytes
    case .target(_, let partitions?): return 100 + 40 * partitions.count
    case .progress(_, let progress?): return 200 + 100 * (progress.assigned.count + progress.revoking.count)
    case .matches(let expression, let value?): return 200 + expression.utf8.count + size(value.topics)
    default: return 0
    }
  }
}

private typealias StoredProgress = ConsumerGroupCurrentMemberAssignmentValue

extension ConsumerGroupTargetAssignmentMemberValue {
  fileprivate init(_ partitions: Set<TopicIDPartition>) {
    self.init()
    topicPartitions = partitions.byTopicID { id, indexes in
      var row = TopicPartition()
      row.topicId = id
      row.partitions = indexes
      return row
    }
  }
}

extension ConsumerMember.Progress {
  fileprivate init(_ value: StoredProgress) {
    func partitions(_ rows: [StoredProgress.TopicPartitions]) -> [TopicIDPartition: Int32] {
      var epochs: [TopicIDPartition: Int32] = [:]
      for row in rows {
        // Kafka's older versions store no epochs.
        let stored = row.assignmentEpochs.flatMap { $0.count == row.partitions.count ? $0 : nil }
        for (place, index) in row.partitions.enumerated() {
          epochs[TopicIDPartition(row.topicId, PartitionID(index))] = stored?[place] ?? max(0, value.memberEpoch)
        }
      }
      return epochs
    }
    self.init(
      epoch: value.memberEpoch, previousEpoch: value.previousMemberEpoch,
      state: State(rawValue: value.state) ?? .unreleased,
      assigned: partitions(value.assignedPartitions), revoking: partitions(value.partitionsPendingRevocation))
  }

  fileprivate var stored: StoredProgress {
    func rows(_ epochs: [TopicIDPartition: Int32]) -> [StoredProgress.TopicPartitions] {
      epochs.keys.byTopicID { id, indexes in
        var row = StoredProgress.TopicPartitions()
        row.topicId = id
        row.partitions = indexes
        row.assignmentEpochs = indexes.map { epochs[TopicIDPartition(id, PartitionID($0))] ?? 0 }
        return row
      }
    }
    var value = StoredProgress()
    value.memberEpoch = epoch
    value.previousMemberEpoch = previousEpoch
    value.state = state.rawValue
    value.assignedPartitions = rows(assigned)
    if flaw("partitions that are being revoked are not stored") { return value }
    value.partitionsPendingRevocation = rows(revoking)
    return value
  }
}

extension [SupportedProtocol] {
  init(_ stored: [ConsumerMember.Subscription.ClassicProtocol]) {
    self = stored.map { SupportedProtocol(name: $0.name, metadata: $0.metadata) }
  }
}
