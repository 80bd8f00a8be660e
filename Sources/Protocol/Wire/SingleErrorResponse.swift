import Primitives

/// A response with one error for the whole request.
public protocol SingleErrorResponse: ResponseMessage {
  var errorCode: Int16 { get set }
}

extension SingleErrorResponse {
  public init(_ error: ErrorCode) {
    self.init()
    errorCode = error.rawValue
  }
}

extension AddOffsetsToTxnResponse: SingleErrorResponse {}
extension AddRaftVoterResponse: SingleErrorResponse {}
extension AlterShareGroupOffsetsResponse: SingleErrorResponse {}
extension BeginQuorumEpochResponse: SingleErrorResponse {}
extension ConsumerGroupHeartbeatResponse: SingleErrorResponse {}
extension DeleteShareGroupOffsetsResponse: SingleErrorResponse {}
extension DescribeAclsResponse: SingleErrorResponse {}
extension DescribeClientQuotasResponse: SingleErrorResponse {}
extension DescribeClusterResponse: SingleErrorResponse {}
extension DescribeLogDirsResponse: SingleErrorResponse {}
extension DescribeQuorumResponse: SingleErrorResponse {}
extension DescribeUserScramCredentialsResponse: SingleErrorResponse {}
extension EndQuorumEpochResponse: SingleErrorResponse {}
extension EndTxnResponse: SingleErrorResponse {}
extension EnvelopeResponse: SingleErrorResponse {}
extension FetchResponse: SingleErrorResponse {}
extension FetchSnapshotResponse: SingleErrorResponse {}
extension HeartbeatResponse: SingleErrorResponse {}
extension JoinGroupResponse: SingleErrorResponse {}
extension LeaveGroupResponse: SingleErrorResponse {}
extension ListConfigResourcesResponse: SingleErrorResponse {}
extension ListGroupsResponse: SingleErrorResponse {}
extension ListTransactionsResponse: SingleErrorResponse {}
extension OffsetDeleteResponse: SingleErrorResponse {}
extension RemoveRaftVoterResponse: SingleErrorResponse {}
extension ShareAcknowledgeResponse: SingleErrorResponse {}
extension ShareFetchResponse: SingleErrorResponse {}
extension ShareGroupHeartbeatResponse: SingleErrorResponse {}
extension SyncGroupResponse: SingleErrorResponse {}
extension VoteResponse: SingleErrorResponse {}
