import Primitives

/// Flags that extend Kafka's requests for share groups. Each is an empty tagged field at the top level of a request.
/// Apache Kafka ignores them.
package enum ShareExtension: UInt32 {
  /// DescribeShareGroupOffsets: also return each group's ``ShareOffsetReset``.
  case includeOffsetReset = 10_030
  /// AlterShareGroupOffsets: only set start offsets that are missing. The group may have members.
  case onlyMissingOffsets = 10_031
  /// ShareAcknowledge: releases do not count as delivery attempts. ShareFetch: the response echoes it, to show support.
  case refundAttempts = 10_032
  /// OffsetForLeaderEpoch: also return each log's leader epochs.
  case includeEpochs = 10_033
  /// Produce: dead-letter records, which may exceed `max.message.bytes`. Needs ClusterAction.
  case oversizedDeadLetters = 10_034
  /// ShareGroupDescribe: also return each group's ``ShareGroupSetting`` list, even if the group does not exist.
  case includeSettings = 10_035

  package func isSet(in tags: UnknownTags) -> Bool { tags.fields.contains { $0.tag == rawValue } }

  package func set(in tags: inout UnknownTags) { tags.fields.append(.init(tag: rawValue, bytes: [])) }
}

/// A group's `share.auto.offset.reset`, for members that have Read on the group but not DescribeConfigs.
package struct ShareOffsetReset: WireStruct {
  /// Nil if the group does not set it.
  package var value: String?

  package static let tag = ShareExtension.includeOffsetReset.rawValue

  package init() {}

  package mutating func code(_ c: inout Coder) throws(DecodeError) { try c.nullableString(&value) }
}

/// One of the settings that a worker gives a new group, for members that have Read on it but not DescribeConfigs.
package struct ShareGroupSetting: WireStruct {
  package var name: String = ""
  /// Nil if the group does not set it.
  package var value: String?

  package static let tag = ShareExtension.includeSettings.rawValue

  package init() {}

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&name)
    try c.nullableString(&value)
  }
}
