import Security
import Wire

/// The table of all APIs that this broker serves, in the order of Kafka's keys. Dispatch, ApiVersions, the limits for
/// requests' sizes and `docs/reference/protocol-support.md` use it.
package enum ServedApis {
  package static let all: [ServedApi] = [
    // The data path. These two handlers decode the frame themselves, to avoid allocations.
    ServedApi(
      ProduceRequest.self, clients: { $0.produce.produce }, .large, announcedFrom: 0),
    ServedApi(FetchRequest.self, clients: { $0.fetch.fetch }, controllers: { $0.quorum.fetch }),
    .questions(ListOffsetsRequest.self, { $0.listOffsets.listOffsets }),
    .questions(MetadataRequest.self, { $0.metadata.metadata }, without: "REBOOTSTRAP_REQUIRED"),
    .clients(OffsetCommitRequest.self, { $0.offsets.offsetCommit }),
    .questions(OffsetFetchRequest.self, { $0.offsets.offsetFetch }),
    .questions(FindCoordinatorRequest.self, { $0.findCoordinator.findCoordinator }),
    .members(JoinGroupRequest.self, { $0.groups.joinGroup }, tooLarge: .groupMaxSizeReached),
    .clients(HeartbeatRequest.self, { $0.groups.heartbeat }, .small),
    .clients(LeaveGroupRequest.self, { $0.groups.leaveGroup }),
    .members(SyncGroupRequest.self, { $0.groups.syncGroup }, tooLarge: .unknownServerError),
    .questions(DescribeGroupsRequest.self, { $0.groups.describeGroups }),
    .questions(ListGroupsRequest.self, { $0.groups.listGroups }, .small),
    .both(SaslHandshakeRequest.self, LoginHandler.saslHandshake, .small),
    .both(ApiVersionsRequest.self, ApiVersionsHandler.apiVersions, .small),
    .operators(CreateTopicsRequest.self),
    .operators(DeleteTopicsRequest.self),
    .clients(DeleteRecordsRequest.self, { $0.deleteRecords.deleteRecords }),
    .clients(
      InitProducerIdRequest.self, { $0.transactions.initProducerId }, .small, versions: 0...5),
    .questions(OffsetForLeaderEpochRequest.self, { $0.leaderEpochs.offsetForLeaderEpoch }),
    .clients(AddPartitionsToTxnRequest.self, { $0.addPartitions.addPartitionsToTxn }),
    .clients(AddOffsetsToTxnRequest.self, { $0.addPartitions.addOffsetsToTxn }),
    .clients(EndTxnRequest.self, { $0.transactions.endTxn }, .small),
    .clients(WriteTxnMarkersRequest.self, { $0.markers.writeTxnMarkers }),
    .clients(TxnOffsetCommitRequest.self, { $0.offsets.txnOffsetCommit }),
    .both(DescribeAclsRequest.self, AclsHandler.describeAcls, .small),
    .operators(CreateAclsRequest.self),
    .operators(DeleteAclsRequest.self),
    .questions(DescribeConfigsRequest.self, { $0.configs.describeConfigs }),
    .operators(AlterConfigsRequest.self),
    .questions(DescribeLogDirsRequest.self, { $0.logs.describeLogDirs }),
    .both(SaslAuthenticateRequest.self, LoginHandler.saslAuthenticate),
    .operators(CreatePartitionsRequest.self),
    .clients(DeleteGroupsRequest.self, { $0.groups.deleteGroups }),
    .operators(ElectLeadersRequest.self),
    .operators(IncrementalAlterConfigsRequest.self),
    .operators(AlterPartitionReassignmentsRequest.self),
    .operators(ListPartitionReassignmentsRequest.self),
    .clients(OffsetDeleteRequest.self, { $0.groups.offsetDelete }),
    .both(DescribeClientQuotasRequest.self, QuotasHandler.describeClientQuotas, .small),
    .operators(AlterClientQuotasRequest.self),
    .both(DescribeUserScramCredentialsRequest.self, CredentialsHandler.describeScramCredentials),
    .operators(AlterUserScramCredentialsRequest.self),
    .controllers(VoteRequest.self, { $0.quorum.vote }, .small),
    .controllers(BeginQuorumEpochRequest.self, { $0.quorum.beginQuorumEpoch }, .small),
    .controllers(EndQuorumEpochRequest.self, { $0.quorum.endQuorumEpoch }, .small),
    .both(DescribeQuorumRequest.self, { $0.forwarding.describeQuorum }, { $0.quorum.describeQuorum }, .small),
    .nodes(AlterPartitionRequest.self),
    .operators(UpdateFeaturesRequest.self, .small),
    .controllers(EnvelopeRequest.self, { _ in EnvelopeHandler.envelope }),
    .controllers(FetchSnapshotRequest.self, { $0.quorum.fetchSnapshot }, .small),
    .both(DescribeClusterRequest.self, { $0.cluster.describeCluster }, { $0.quorum.describeCluster }, .small),
    .questions(DescribeProducersRequest.self, { $0.logs.describeProducers }),
    .nodes(BrokerRegistrationRequest.self, .small),
    .nodes(BrokerHeartbeatRequest.self, .small),
    .operators(UnregisterBrokerRequest.self, .small),
    .questions(DescribeTransactionsRequest.self, { $0.transactions.describeTransactions }),
    .questions(ListTransactionsRequest.self, { $0.transactions.listTransactions }, .small),
    .nodes(AllocateProducerIdsRequest.self, .small),
    .clients(ConsumerGroupHeartbeatRequest.self, { $0.consumerGroups.consumerGroupHeartbeat }),
    .questions(ConsumerGroupDescribeRequest.self, { $0.consumerGroups.consumerGroupDescribe }),
    .nodes(ControllerRegistrationRequest.self, .small),
    .questions(ListConfigResourcesRequest.self, { $0.configs.listConfigResources }, .small),
    .questions(DescribeTopicPartitionsRequest.self, { $0.topicPartitions.describeTopicPartitions }),
    .clients(ShareGroupHeartbeatRequest.self, { $0.shareGroups.shareGroupHeartbeat }),
    .questions(ShareGroupDescribeRequest.self, { $0.shareGroups.shareGroupDescribe }),
    .questions(ShareFetchRequest.self, { $0.shareFetch.shareFetch }),
    .questions(ShareAcknowledgeRequest.self, { $0.shareFetch.shareAcknowledge }),
    .operators(AddRaftVoterRequest.self, .small),
    .operators(RemoveRaftVoterRequest.self, .small),
    .clients(InitializeShareGroupStateRequest.self, { $0.shareStates.serve }),
    .clients(ReadShareGroupStateRequest.self, { $0.shareStates.serve }),
    .clients(WriteShareGroupStateRequest.self, { $0.shareStates.serve }),
    .clients(DeleteShareGroupStateRequest.self, { $0.shareStates.serve }),
    .clients(ReadShareGroupStateSummaryRequest.self, { $0.shareStates.serve }),
    .questions(DescribeShareGroupOffsetsRequest.self, { $0.shareGroups.describeShareGroupOffsets }),
    .clients(AlterShareGroupOffsetsRequest.self, { $0.shareGroups.alterShareGroupOffsets }),
    .clients(DeleteShareGroupOffsetsRequest.self, { $0.shareGroups.deleteShareGroupOffsets }),
  ]
}

// MARK: - Rights on the cluster

// With an authorizer, these requests need one right on the cluster. Other requests name topics, groups or settings, and
// need rights on each of them; see `AuthorizedRequest`.

// Operators' queries
extension DescribeQuorumRequest: ClusterRequest { static let right = AclOperation.describe }
extension ListPartitionReassignmentsRequest: ControllersClusterRequest { static let right = AclOperation.describe }
extension DescribeAclsRequest: ClusterRequest { static let right = AclOperation.describe }
extension DescribeClientQuotasRequest: ClusterRequest { static let right = AclOperation.describeConfigs }
extension ListConfigResourcesRequest: ClusterRequest { static let right = AclOperation.describeConfigs }

// Operators' changes
extension UnregisterBrokerRequest: ControllersClusterRequest { static let right = AclOperation.alter }
extension UpdateFeaturesRequest: ControllersClusterRequest { static let right = AclOperation.alter }
extension AddRaftVoterRequest: ControllersClusterRequest { static let right = AclOperation.alter }
extension RemoveRaftVoterRequest: ControllersClusterRequest { static let right = AclOperation.alter }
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
