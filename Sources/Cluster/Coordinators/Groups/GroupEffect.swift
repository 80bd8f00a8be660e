import Primitives
import Wire

/// What the shell has to do for a group shard.
public enum GroupEffect: Sendable, Equatable {
  /// Write the records as one batch to the shard's partition with acks=all. Report the outcome with `appendResult`.
  /// With a `producer`, the records belong to its transaction.
  case append(AppendToken, [GroupRecord], producer: ProducerIdentity?)
  /// Send a response. Each request gets exactly one.
  case reply(RequestToken, GroupResponse)
  /// Have the share coordinators do this, and report the outcome with `ShareRequest.Action.errandEnded`.
  case errand(ShareErrand)
  /// A stored record could not be read and was skipped. Log the reason.
  case unreadableRecord(reason: String)
}

/// A record of `__consumer_offsets`. A nil value is a tombstone.
public struct GroupRecord: Sendable, Equatable {
  public var key: [UInt8]
  public var value: [UInt8]?

  public init(key: [UInt8], value: [UInt8]?) {
    self.key = key
    self.value = value
  }
}

/// The response to the `GroupRequest` of the same name.
///
/// The shell fills in `throttleTimeMs` and the authorized operations.
public enum GroupResponse: Sendable, Equatable {
  case joinGroup(JoinGroupResponse)
  case syncGroup(SyncGroupResponse)
  case heartbeat(HeartbeatResponse)
  case leaveGroup(LeaveGroupResponse)
  case consumerHeartbeat(ConsumerGroupHeartbeatResponse)
  case describeConsumerGroup(ConsumerGroupDescribeResponse.DescribedGroup)
  case share(ShareResponse)
  case offsetCommit(OffsetCommitResponse)
  case offsetFetch(OffsetFetchResponse)
  case describeGroup(DescribeGroupsResponse.DescribedGroup)
  case deleteGroup(DeleteGroupsResponse.DeletableGroupResult)
  case offsetDelete(OffsetDeleteResponse)
  case listGroups(ListGroupsResponse)
}
