import Primitives
import Wire

/// One partition, as one share group reads it.
package struct ShareKey: Hashable, Comparable, Sendable {
  package let group: String
  package let partition: TopicIDPartition

  package init(group: String, _ partition: TopicIDPartition) {
    self.group = group
    self.partition = partition
  }

  /// The key of FindCoordinator. Its hash chooses the partition of `__share_group_state`.
  package var text: String { "\(group):\(partition.topic):\(partition.partition)" }

  package static func < (a: ShareKey, b: ShareKey) -> Bool {
    a.group == b.group ? a.partition < b.partition : a.group < b.group
  }

  /// The key of a stored record. Snapshots and updates differ only in their type.
  func encoded(type: Int16) -> [UInt8] {
    var key = ShareUpdateKey()
    key.groupId = group
    key.topicId = partition.topic
    key.partition = partition.partition.rawValue
    return key.encodedWithPrefix(type, version: 0)
  }

  init(encoded bytes: [UInt8]) throws(DecodeError) {
    let key = try ShareUpdateKey.decode(Array(bytes.dropFirst(2)), version: 0)
    self.init(group: key.groupId, TopicIDPartition(key.topicId, PartitionID(key.partition)))
  }
}
