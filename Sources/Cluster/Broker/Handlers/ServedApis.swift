import Controller
import Security
import Wire

/// The table of all APIs that this broker serves, in the order of Kafka's keys. Dispatch, ApiVersions, the limits for
/// requests' sizes and `docs/reference/protocol-support.md` use it.
package enum ServedApis {
  package static let all: [ServedApi] = [
    // The data path. These two handlers decode the frame themselves, to avoid allocations.
    ServedApi(
      ProduceRequest.self, clients: { try $0.produce($1, $2, bodyStart: $3) }, .large, announcedFrom: 0,
      without: "transactions"),
    ServedApi(
      FetchRequest.self, clients: { $0.fetch($1, try $1.decode($2, $3)) },
      controllers: { $0.fetch($1, try $1.decode($2, $3)) }, without: "tiered storage"),
    .questions(ListOffsetsRequest.self, DataPlane.listOffsets, without: "tiered storage"),
    .questions(MetadataRequest.self, DataPlane.metadata, without: "REBOOTSTRAP_REQUIRED"),
    .clients(OffsetCommitRequest.self, DataPlane.offsetCommit),
    .questions(OffsetFetchRequest.self, DataPlane.offsetFetch),
    .questions(FindCoordinatorRequest.self, DataPlane.findCoordinator, without: "transactions, share groups"),
    .members(JoinGroupRequest.self, DataPlane.joinGroup, tooLarge: .groupMaxSizeReached),
    .clients(HeartbeatRequest.self, DataPlane.heartbeat, .small),
    .clients(LeaveGroupRequest.self, DataPlane.leaveGroup),
    .members(SyncGroupRequest.self, DataPlane.syncGroup, tooLarge: .unknownServerError),
    .questions(DescribeGroupsRequest.self, DataPlane.describeGroups),
    .questions(ListGroupsRequest.self, DataPlane.listGroups, .small),
    .both(SaslHandshakeRequest.self, DataPlane.saslHandshake, ControlPlane.saslHandshake, .small),
    .both(ApiVersionsRequest.self, DataPlane.apiVersions, ControlPlane.apiVersions, .small),
    .operators(CreateTopicsRequest.self),
    .operators(DeleteTopicsRequest.self),
    .clients(DeleteRecordsRequest.self, DataPlane.deleteRecords),
    .clients(InitProducerIdRequest.self, DataPlane.initProducerId, .small, versions: 0...5, without: "transactions"),
    .questions(OffsetForLeaderEpochRequest.self, DataPlane.offsetForLeaderEpoch),
    .both(DescribeAclsRequest.self, DataPlane.describeAcls, ControlPlane.describeAcls, .small),
    .operators(CreateAclsRequest.self),
    .operators(DeleteAclsRequest.self),
    .questions(DescribeConfigsRequest.self, DataPlane.describeConfigs, without: "documentation texts"),
    .operators(AlterConfigsRequest.self),
    .questions(DescribeLogDirsRequest.self, DataPlane.describeLogDirs),
    .both(SaslAuthenticateRequest.self, DataPlane.saslAuthenticate, ControlPlane.saslAuthenticate),
    .operators(CreatePartitionsRequest.self),
    .clients(DeleteGroupsRequest.self, DataPlane.deleteGroups),
    .operators(ElectLeadersRequest.self),
    .operators(IncrementalAlterConfigsRequest.self),
    .operators(AlterPartitionReassignmentsRequest.self),
    .operators(ListPartitionReassignmentsRequest.self),
    .clients(OffsetDeleteRequest.self, DataPlane.offsetDelete),
    .both(DescribeClientQuotasRequest.self, DataPlane.describeClientQuotas, ControlPlane.describeClientQuotas, .small),
    .operators(AlterClientQuotasRequest.self),
    .both(
      DescribeUserScramCredentialsRequest.self, DataPlane.describeScramCredentials,
      ControlPlane.describeScramCredentials),
    .operators(AlterUserScramCredentialsRequest.self),
    .controllers(VoteRequest.self, ControlPlane.vote, .small, without: "voters that join or leave"),
    .controllers(BeginQuorumEpochRequest.self, ControlPlane.beginQuorumEpoch, .small),
    .controllers(EndQuorumEpochRequest.self, ControlPlane.endQuorumEpoch, .small),
    .both(DescribeQuorumRequest.self, DataPlane.describeQuorum, ControlPlane.describeQuorum, .small),
    .nodes(AlterPartitionRequest.self),
    .controllers(EnvelopeRequest.self, ControlPlane.envelope),
    .controllers(FetchSnapshotRequest.self, ControlPlane.fetchSnapshot, .small),
    .both(DescribeClusterRequest.self, DataPlane.describeCluster, ControlPlane.describeCluster, .small),
    .questions(DescribeProducersRequest.self, DataPlane.describeProducers),
    .nodes(BrokerRegistrationRequest.self, .small),
    .nodes(BrokerHeartbeatRequest.self, .small),
    .operators(UnregisterBrokerRequest.self, .small),
    .questions(
      DescribeTransactionsRequest.self, DataPlane.describeTransactions, without: "transactions: every id is unknown"),
    .questions(
      ListTransactionsRequest.self, DataPlane.listTransactions, .small, without: "transactions: the list is empty"),
    .nodes(AllocateProducerIdsRequest.self, .small),
    .nodes(ControllerRegistrationRequest.self, .small),
    .questions(ListConfigResourcesRequest.self, DataPlane.listConfigResources, .small),
    .questions(DescribeTopicPartitionsRequest.self, DataPlane.describeTopicPartitions),
  ]
}

// MARK: - Rights on the cluster

// With an authorizer, these requests need one right on the cluster. Other requests name topics, groups or settings, and
// need rights on each of them; see `AuthorizedRequest`.

// Operators' queries
extension DescribeQuorumRequest: ClusterRequest { static let right = AclOperation.describe }
extension DescribeLogDirsRequest: ClusterRequest { static let right = AclOperation.describe }
extension ListPartitionReassignmentsRequest: ControllersClusterRequest { static let right = AclOperation.describe }
extension DescribeAclsRequest: ClusterRequest { static let right = AclOperation.describe }
extension DescribeClientQuotasRequest: ClusterRequest { static let right = AclOperation.describeConfigs }
extension ListConfigResourcesRequest: ClusterRequest { static let right = AclOperation.describeConfigs }

// Operators' changes
extension UnregisterBrokerRequest: ControllersClusterRequest { static let right = AclOperation.alter }
extension ElectLeadersRequest: ControllersClusterRequest { static let right = AclOperation.alter }
extension AlterPartitionReassignmentsRequest: ControllersClusterRequest { static let right = AclOperation.alter }
extension CreateAclsRequest: ControllersClusterRequest { static let right = AclOperation.alter }
extension DeleteAclsRequest: ControllersClusterRequest { static let right = AclOperation.alter }
extension AlterUserScramCredentialsRequest: ControllersClusterRequest { static let right = AclOperation.alter }
extension AlterClientQuotasRequest: ControllersClusterRequest { static let right = AclOperation.alterConfigs }

// Requests between nodes
extension VoteRequest: ClusterRequest { static let right = AclOperation.clusterAction }
extension BeginQuorumEpochRequest: ClusterRequest { static let right = AclOperation.clusterAction }
extension EndQuorumEpochRequest: ClusterRequest { static let right = AclOperation.clusterAction }
extension FetchSnapshotRequest: ClusterRequest { static let right = AclOperation.clusterAction }
extension AlterPartitionRequest: ControllersClusterRequest { static let right = AclOperation.clusterAction }
extension BrokerRegistrationRequest: ControllersClusterRequest { static let right = AclOperation.clusterAction }
extension BrokerHeartbeatRequest: ControllersClusterRequest { static let right = AclOperation.clusterAction }
extension AllocateProducerIdsRequest: ControllersClusterRequest { static let right = AclOperation.clusterAction }
extension ControllerRegistrationRequest: ControllersClusterRequest { static let right = AclOperation.clusterAction }
