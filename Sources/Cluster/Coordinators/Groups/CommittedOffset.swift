import Primitives
import Wire

/// A committed offset, as it is stored in the log.
struct CommittedOffset: Sendable, Equatable {
  var offset: Int64
  var leaderEpoch: Int32
  var metadata: String
  /// Milliseconds since 1970.
  var commitTimestamp: Int64
  /// When the offset expires, if the client asked for this (OffsetCommit before version 5). Milliseconds since 1970.
  var expireTimestamp: Int64?
  /// Zero if unknown.
  var topicID: TopicID

  init(_ value: OffsetCommitValue) {
    offset = value.offset
    leaderEpoch = value.leaderEpoch
    metadata = value.metadata
    commitTimestamp = value.commitTimestamp
    expireTimestamp = value.expireTimestamp < 0 ? nil : value.expireTimestamp
    topicID = value.topicId
  }

  init(
    _ partition: OffsetCommitRequest.OffsetCommitRequestPartition, topicID: TopicID, commitTimestamp: Int64,
    expireTimestamp: Int64?
  ) {
    offset = partition.committedOffset
    leaderEpoch = partition.committedLeaderEpoch
    metadata = partition.committedMetadata ?? ""
    self.commitTimestamp = commitTimestamp
    self.expireTimestamp = expireTimestamp
    self.topicID = topicID
  }

  /// The stored value: version 4 with the topic id. With an expiry time it is version 1, the only version with a field
  /// for it. Topic id and leader epoch are then lost, as in Kafka.
  var encoded: [UInt8] {
    var value = OffsetCommitValue()
    value.offset = offset
    value.leaderEpoch = leaderEpoch
    value.metadata = metadata
    value.commitTimestamp = commitTimestamp
    guard let expireTimestamp else {
      value.topicId = topicID
      return value.encodedWithPrefix(4, version: 4)
    }
    value.expireTimestamp = expireTimestamp
    return value.encodedWithPrefix(1, version: 1)
  }

  /// This offset as it is after a replay of `encoded`. Memory must not contain more than the log does.
  var asStored: CommittedOffset {
    guard expireTimestamp != nil else { return self }
    var stored = self
    stored.leaderEpoch = -1
    stored.topicID = .zero
    return stored
  }
}
