import Primitives
import Wire

/// A request about one share group.
public struct ShareRequest: Sendable, Equatable {
  public enum Action: Sendable, Equatable {
    case heartbeat(ShareGroupHeartbeatRequest)
    case describe
    /// Asks which partitions have a state.
    case partitions
    /// Resets the start offsets of existing partitions. The group must be empty, and is created if there is none.
    case reset([TopicIDPartition: Offset])
    /// Sets the start offsets of partitions that have none. The group may have members.
    case initialize([TopicIDPartition: Offset])
    /// Deletes the states of these topics. The group must be empty.
    case forget(Set<TopicID>)
    /// The shell has finished its requests to the share coordinators.
    case errandEnded(ShareErrand, failures: Set<TopicIDPartition>)
  }

  public var group: String
  public var action: Action

  public init(_ group: String, _ action: Action) {
    self.group = group
    self.action = action
  }

  public func refusal(_ code: ErrorCode, _ message: String? = nil) -> ShareResponse {
    switch action {
    case .heartbeat:
      var response = ShareGroupHeartbeatResponse(code)
      response.errorMessage = message
      return .heartbeat(response)
    case .describe:
      var row = ShareGroupDescribeResponse.DescribedGroup.refusal(code, group: group)
      row.errorMessage = message
      return .described(row)
    default: return .refused(code, message: message)
    }
  }

  var onlyReads: Bool { action == .describe || action == .partitions }
}

public enum ShareResponse: Sendable, Equatable {
  case heartbeat(ShareGroupHeartbeatResponse)
  case described(ShareGroupDescribeResponse.DescribedGroup)
  /// Those with a state, and those that will get one with start offset 0 when a member joins.
  case partitions(Set<TopicIDPartition>, added: Set<TopicIDPartition>)
  /// A reset or a deletion has ended. It had no effect on these partitions, or an unknown one.
  case changed(failures: Set<TopicIDPartition>, unknownTopics: Set<TopicID>)
  case refused(ErrorCode, message: String?)
  /// No request has asked for this. The shell must do it, and then report `errandEnded`.
  case errand(ShareErrand)
}

/// Work for the share coordinators, which store the share-partition state.
public struct ShareErrand: Sendable, Equatable {
  public enum Step: Sendable, Equatable {
    /// Creates the state with this start offset, unless there is one.
    case create(Offset)
    /// Replaces the state by one with this start offset.
    case reset(Offset)
    /// Like `reset`, unless the state already has a start offset.
    case initialize(Offset)
    case delete
  }

  public let group: String
  public internal(set) var steps: [TopicIDPartition: Step] = [:]
  /// Distinguishes it from earlier ones, including those of earlier leader epochs.
  let number: UInt64
}

extension ShareGroupDescribeResponse.DescribedGroup {
  public static func refusal(_ code: ErrorCode, group: String) -> Self {
    var row = Self()
    row.groupId = group
    row.errorCode = code.rawValue
    return row
  }
}
