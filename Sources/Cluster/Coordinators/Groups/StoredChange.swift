import Wire

/// How one record of `__consumer_offsets` changes a group. Nil is a tombstone.
enum StoredChange: Sendable, Equatable {
  case offset(topic: String, partition: Int32, CommittedOffset?)
  case metadata(GroupMetadataValue?)
  case consumer(ConsumerChange)
  case share(ShareChange)

  func record(group: String) -> GroupRecord {
    switch self {
    case .offset(let topic, let partition, let offset):
      var key = OffsetCommitKey()
      key.group = group
      key.topic = topic
      key.partition = partition
      return GroupRecord(key: key.encodedWithPrefix(OffsetCommitKey.type, version: 0), value: offset?.encoded)
    case .consumer(let change): return change.record(group: group)
    case .share(let change): return change.record(group: group)
    case .metadata(let value):
      var key = GroupMetadataKey()
      key.group = group
      return GroupRecord(
        key: key.encodedWithPrefix(GroupMetadataKey.type, version: 0),
        value: value?.encodedWithPrefix(3, version: 3))
    }
  }

  /// Reads a stored record. Nil for records of streams groups.
  static func decode(key: [UInt8], value: [UInt8]?) throws(DecodeError) -> (group: String, change: StoredChange)? {
    guard let type = leadingInt16(key) else { throw .truncated(at: 0) }
    switch type {
    case 0, OffsetCommitKey.type:
      let key = try OffsetCommitKey.decode(Array(key[2...]), version: 0)
      var offset: CommittedOffset?
      if let value { offset = CommittedOffset(try OffsetCommitValue.decodeWithVersionPrefix(value)) }
      return (key.group, .offset(topic: key.topic, partition: key.partition, offset))
    case GroupMetadataKey.type:
      let key = try GroupMetadataKey.decode(Array(key[2...]), version: 0)
      var metadata: GroupMetadataValue?
      if let value { metadata = try GroupMetadataValue.decodeWithVersionPrefix(value) }
      return (key.group, .metadata(metadata))
    default:
      let body = Array(key[2...])
      if let (group, change) = try ShareChange.decode(type: type, key: body, value: value) { return (group, .share(change)) }
      return try ConsumerChange.decode(type: type, key: body, value: value).map { ($0, .consumer($1)) }
    }
  }
}
