// Written by scripts/generate-messages. Change that script, not this file.

/// Kafka's API keys.
public enum ApiKey: Int16, Sendable, CaseIterable {
  case produce = 0
  case fetch = 1
  case listOffsets = 2
  case metadata = 3
  case offsetCommit = 8
  case offsetFetch = 9
  case findCoordinator = 10
  case joinGroup = 11
  case heartbeat = 12
  case leaveGroup = 13
  case syncGroup = 14
  case describeGroups = 15
  case listGroups = 16
  case saslHandshake = 17
  case apiVersions = 18
  case createTopics = 19
  case deleteTopics = 20
  case deleteRecords = 21
  case initProducerId = 22
  case offsetForLeaderEpoch = 23
  case addPartitionsToTxn = 24
  case addOffsetsToTxn = 25
  case endTxn = 26
  case writeTxnMarkers = 27
  case txnOffsetCommit = 28
  case describeAcls = 29
  case createAcls = 30
  case deleteAcls = 31
  case describeConfigs = 32
  case alterConfigs = 33
  case alterReplicaLogDirs = 34
  case describeLogDirs = 35
  case saslAuthenticate = 36
  case createPartitions = 37
  case createDelegationToken = 38
  case renewDelegationToken = 39
  case expireDelegationToken = 40
  case describeDelegationToken = 41
  case deleteGroups = 42
  case electLeaders = 43
  case incrementalAlterConfigs = 44
  case alterPartitionReassignments = 45
  case listPartitionReassignments = 46
  case offsetDelete = 47
  case describeClientQuotas = 48
  case alterClientQuotas = 49
  case describeUserScramCredentials = 50
  case alterUserScramCredentials = 51
  case vote = 52
  case beginQuorumEpoch = 53
  case endQuorumEpoch = 54
  case describeQuorum = 55
  case alterPartition = 56
  case updateFeatures = 57
  case envelope = 58
  case fetchSnapshot = 59
  case describeCluster = 60
  case describeProducers = 61
  case brokerRegistration = 62
  case brokerHeartbeat = 63
  case unregisterBroker = 64
  case describeTransactions = 65
  case listTransactions = 66
  case allocateProducerIds = 67
  case consumerGroupHeartbeat = 68
  case consumerGroupDescribe = 69
  case controllerRegistration = 70
  case getTelemetrySubscriptions = 71
  case pushTelemetry = 72
  case assignReplicasToDirs = 73
  case listConfigResources = 74
  case describeTopicPartitions = 75
  case shareGroupHeartbeat = 76
  case shareGroupDescribe = 77
  case shareFetch = 78
  case shareAcknowledge = 79
  case addRaftVoter = 80
  case removeRaftVoter = 81
  case updateRaftVoter = 82
  case initializeShareGroupState = 83
  case readShareGroupState = 84
  case writeShareGroupState = 85
  case deleteShareGroupState = 86
  case readShareGroupStateSummary = 87
  case streamsGroupHeartbeat = 88
  case streamsGroupDescribe = 89
  case describeShareGroupOffsets = 90
  case alterShareGroupOffsets = 91
  case deleteShareGroupOffsets = 92

  /// The request with this key. Nil if `Wire` does not have it.
  public var request: (any RequestMessage.Type)? {
    switch self {
    case .produce: ProduceRequest.self
    case .fetch: FetchRequest.self
    case .listOffsets: ListOffsetsRequest.self
    case .metadata: MetadataRequest.self
    case .offsetCommit: OffsetCommitRequest.self
    case .offsetFetch: OffsetFetchRequest.self
    case .findCoordinator: FindCoordinatorRequest.self
    case .joinGroup: JoinGroupRequest.self
    case .heartbeat: HeartbeatRequest.self
    case .leaveGroup: LeaveGroupRequest.self
    case .syncGroup: SyncGroupRequest.self
    case .describeGroups: DescribeGroupsRequest.self
    case .listGroups: ListGroupsRequest.self
    case .saslHandshake: SaslHandshakeRequest.self
    case .apiVersions: ApiVersionsRequest.self
    case .createTopics: CreateTopicsRequest.self
    case .deleteTopics: DeleteTopicsRequest.self
    case .deleteRecords: DeleteRecordsRequest.self
    case .initProducerId: InitProducerIdRequest.self
    case .offsetForLeaderEpoch: OffsetForLeaderEpochRequest.self
    case .describeAcls: DescribeAclsRequest.self
    case .createAcls: CreateAclsRequest.self
    case .deleteAcls: DeleteAclsRequest.self
    case .describeConfigs: DescribeConfigsRequest.self
    case .alterConfigs: AlterConfigsRequest.self
    case .describeLogDirs: DescribeLogDirsRequest.self
    case .saslAuthenticate: SaslAuthenticateRequest.self
    case .createPartitions: CreatePartitionsRequest.self
    case .deleteGroups: DeleteGroupsRequest.self
    case .electLeaders: ElectLeadersRequest.self
    case .incrementalAlterConfigs: IncrementalAlterConfigsRequest.self
    case .alterPartitionReassignments: AlterPartitionReassignmentsRequest.self
    case .listPartitionReassignments: ListPartitionReassignmentsRequest.self
    case .offsetDelete: OffsetDeleteRequest.self
    case .describeClientQuotas: DescribeClientQuotasRequest.self
    case .alterClientQuotas: AlterClientQuotasRequest.self
    case .describeUserScramCredentials: DescribeUserScramCredentialsRequest.self
    case .alterUserScramCredentials: AlterUserScramCredentialsRequest.self
    case .vote: VoteRequest.self
    case .beginQuorumEpoch: BeginQuorumEpochRequest.self
    case .endQuorumEpoch: EndQuorumEpochRequest.self
    case .describeQuorum: DescribeQuorumRequest.self
    case .alterPartition: AlterPartitionRequest.self
    case .envelope: EnvelopeRequest.self
    case .fetchSnapshot: FetchSnapshotRequest.self
    case .describeCluster: DescribeClusterRequest.self
    case .describeProducers: DescribeProducersRequest.self
    case .brokerRegistration: BrokerRegistrationRequest.self
    case .brokerHeartbeat: BrokerHeartbeatRequest.self
    case .unregisterBroker: UnregisterBrokerRequest.self
    case .describeTransactions: DescribeTransactionsRequest.self
    case .listTransactions: ListTransactionsRequest.self
    case .allocateProducerIds: AllocateProducerIdsRequest.self
    case .consumerGroupDescribe: ConsumerGroupDescribeRequest.self
    case .controllerRegistration: ControllerRegistrationRequest.self
    case .listConfigResources: ListConfigResourcesRequest.self
    case .describeTopicPartitions: DescribeTopicPartitionsRequest.self
    default: nil
    }
  }
}
