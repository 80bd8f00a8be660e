import Primitives
import Wire

/// A batch that is being appended, and what to do when it is replicated.
struct PendingAppend: Sendable {
  var group: String
  var changes: [StoredChange]
  var purpose: Purpose
  /// Set if the batch belongs to this producer's transaction.
  var producer: ProducerID?
  /// The batch is in the log, but may not be replicated yet.
  var isInDoubt = false

  /// Estimated memory for the append. Bytes.
  var heldBytes: Int { changes.reduce(300) { $0 + $1.heldBytes } }
  var isOfShareGroup: Bool { if case .share = changes.first { true } else { false } }

  enum Purpose: Sendable {
    /// The group's first record.
    case creation
    /// Committed offsets, and the response if the append succeeds.
    case offsetCommit(RequestToken, OffsetCommitResponse)
    /// The leader's assignment for a generation.
    case assignment(generation: Int32)
    /// A static member that returned with a new member id during a generation, and the response if the append succeeds.
    case staticMember(RequestToken, memberID: String, instanceID: String, generation: Int32, JoinGroupResponse)
    /// The group became empty. Contains the responses to the LeaveGroup requests, if these were the reason.
    case emptied([Leave])
    /// The records of a `Revision`, and the responses if the append succeeds.
    case revision([GroupShard.Answer])
    /// The group's tombstone. The token is nil if the group expired.
    case deletion(RequestToken?)
    /// Tombstones for offsets. The token is nil if they expired or their topics were deleted.
    case offsetDeletion(RequestToken?, OffsetDeleteResponse)
  }

  struct Leave: Sendable {
    var token: RequestToken
    var response: LeaveGroupResponse
  }

  /// The error responses for the requests that wait for this append. `staticMember` has none here, because the member
  /// itself stores its waiting JoinGroup.
  func refusals(_ code: ErrorCode) -> [GroupEffect] {
    switch purpose {
    case .offsetCommit(let token, let response):
      return [.reply(token, .offsetCommit(response.failed(Self.commitError(code))))]
    case .emptied(let leaves):
      return leaves.map { .reply($0.token, .leaveGroup(.refusal(Self.groupError(code)))) }
    case .revision(let answers): return answers.map { $0.asked.refusal(Self.groupError(code)) }
    case .deletion(let token?):
      return [.reply(token, .deleteGroup(.result(Self.groupError(code), group: group)))]
    case .offsetDeletion(let token?, _):
      return [.reply(token, .offsetDelete(.refusal(Self.groupError(code))))]
    case .creation, .assignment, .staticMember, .deletion(nil), .offsetDeletion(nil, _):
      return []
    }
  }

  /// Called after the waiting requests have failed. The append itself continues.
  mutating func forgetWaiting() {
    switch purpose {
    case .emptied: purpose = .emptied([])
    case .revision: purpose = .revision([])
    case .deletion: purpose = .deletion(nil)
    case .offsetCommit, .offsetDeletion: purpose = .offsetDeletion(nil, OffsetDeleteResponse())
    case .creation, .assignment, .staticMember: break
    }
  }

  /// The error code for clients when the log rejects a batch. They expect only a coordinator's error codes.
  static func groupError(_ code: ErrorCode) -> ErrorCode {
    switch code {
    case .unknownTopicOrPartition, .notEnoughReplicas, .notEnoughReplicasAfterAppend, .requestTimedOut:
      .coordinatorNotAvailable
    case .notLeaderOrFollower, .kafkaStorageError: .notCoordinator
    case .messageTooLarge, .recordListTooLarge, .invalidFetchSize: .unknownServerError
    default: code
    }
  }

  /// Like `groupError`, but OffsetCommit has its own code for commits that are too large.
  static func commitError(_ code: ErrorCode) -> ErrorCode {
    switch code {
    case .messageTooLarge, .recordListTooLarge, .invalidFetchSize: .invalidCommitOffsetSize
    default: groupError(code)
    }
  }
}
