/// A broker's settings by name, for names that come from files and requests.
public enum BrokerSettings {
  public static let table = SettingTable([
    .brokerHeartbeatIntervalMs, .brokerID, .brokerRack, .brokerSessionTimeoutMs, .clusterID, .controlledShutdownEnable,
    .controllerListenerNames, .controllerQuorumBootstrapServers, .controllerQuorumElectionBackoffMaxMs,
    .controllerQuorumElectionTimeoutMs, .controllerQuorumFetchTimeoutMs, .controllerQuorumRequestTimeoutMs,
    .controllerQuorumVoters, .controllerQuotaWindowNum, .controllerQuotaWindowSizeSeconds, .logLevel,
    .metadataLogMaxRecordBytesBetweenSnapshots, .metadataMaxIdleIntervalMs, .nodeID, .processRoles,
    .advertisedListeners, .connectionsMaxIdleMs, .interBrokerListenerName, .listenerSecurityProtocolMap, .listeners,
    .maxConnectionCreationRate, .maxConnections, .maxConnectionsPerIP, .maxConnectionsPerIPOverrides, .numIOThreads,
    .numNetworkThreads, .quotaWindowNum, .quotaWindowSizeSeconds, .queuedMaxRequestBytes, .socketRequestMaxBytes,
    .streamsocialBalance, .streamsocialBalanceIntervalMs, .streamsocialFoundingWaitMs,
    .streamsocialMaxPartitions, .streamsocialMetricsListener, .streamsocialNodePrincipal,
    .streamsocialQueuedMaxResponseBytes, .streamsocialStrayRetentionMs, .allowEveryoneIfNoACLFound,
    .authorizerClassName, .superUsers, .connectionsMaxReauthMs, .saslEnabledMechanisms, .saslJaasConfig,
    .saslMechanismControllerProtocol, .saslMechanismInterBrokerProtocol, .saslServerMaxReceiveSize,
    .saslOAuthBearerClientID, .saslOAuthBearerClientSecret, .saslOAuthBearerClockSkewSeconds,
    .saslOAuthBearerExpectedAudience, .saslOAuthBearerExpectedIssuer, .saslOAuthBearerHeaderURLEncode,
    .saslOAuthBearerJWKSEndpointRefreshMs, .saslOAuthBearerJWKSEndpointURL, .saslOAuthBearerScope,
    .saslOAuthBearerScopeClaimName, .saslOAuthBearerSubClaimName, .saslOAuthBearerTokenEndpointURL,
    .streamsocialAllowPlainWithoutTLS,
    .securityInterBrokerProtocol, .sslCipherSuites, .sslClientAuth, .sslEnabledProtocols,
    .sslEndpointIdentificationAlgorithm, .sslKeyPassword, .sslKeystoreCertificateChain, .sslKeystoreKey,
    .sslKeystoreLocation, .sslKeystorePassword, .sslKeystoreType, .sslPrincipalMappingRules, .sslTruststoreCertificates,
    .sslTruststoreLocation, .sslTruststorePassword, .sslTruststoreType, .autoCreateTopicsEnable,
    .autoLeaderRebalanceEnable, .defaultReplicationFactor, .deleteTopicEnable, .leaderImbalanceCheckIntervalSeconds,
    .minInsyncReplicas, .numPartitions, .uncleanLeaderElectionEnable, .compressionGzipLevel, .compressionLz4Level,
    .compressionType, .compressionZstdLevel, .logCleanerDeleteRetentionMs, .logCleanerDedupeBufferSize,
    .logCleanerIOBufferSize, .logCleanerMaxCompactionLagMs, .logCleanerMinCleanableRatio, .logCleanerMinCompactionLagMs,
    .logCleanupPolicy, .logFlushIntervalMessages, .logFlushIntervalMs, .logIndexIntervalBytes, .logIndexSizeMaxBytes,
    .logLocalRetentionBytes, .logLocalRetentionMs, .logMessageTimestampAfterMaxMs, .logMessageTimestampBeforeMaxMs,
    .logMessageTimestampType, .logPreallocate, .logRetentionBytes, .logRetentionHours, .logRetentionMinutes,
    .logRetentionMs, .logRollHours, .logRollJitterHours, .logRollJitterMs, .logRollMs, .logSegmentBytes,
    .logSegmentDeleteDelayMs, .messageMaxBytes, .logDir, .logDirs, .logFlushOffsetCheckpointIntervalMs,
    .logFlushStartOffsetCheckpointIntervalMs, .logRetentionCheckIntervalMs, .producerIDExpirationMs, .fetchMaxBytes,
    .followerReplicationThrottledRate, .leaderReplicationThrottledRate, .maxIncrementalFetchSessionCacheSlots,
    .numReplicaFetchers, .replicaFetchBackoffMs, .replicaFetchMaxBytes, .replicaFetchMinBytes,
    .replicaFetchResponseMaxBytes, .replicaFetchWaitMaxMs, .replicaHighWatermarkCheckpointIntervalMs,
    .replicaLagTimeMaxMs, .replicaSelectorClass, .groupConsumerAssignors, .groupConsumerHeartbeatIntervalMs,
    .groupConsumerMaxHeartbeatIntervalMs, .groupConsumerMaxSessionTimeoutMs, .groupConsumerMaxSize,
    .groupConsumerMigrationPolicy,
    .groupConsumerMinHeartbeatIntervalMs, .groupConsumerMinSessionTimeoutMs, .groupConsumerSessionTimeoutMs,
    .groupInitialRebalanceDelayMs, .groupMaxSessionTimeoutMs,
    .groupMaxSize, .groupMinSessionTimeoutMs, .offsetMetadataMaxBytes, .offsetsRetentionCheckIntervalMs,
    .offsetsRetentionMinutes, .offsetsTopicNumPartitions, .offsetsTopicReplicationFactor, .offsetsTopicSegmentBytes,
    .streamsocialGroupsMaxBytes, .streamsocialTransactionsMaxBytes,
    .transactionAbortTimedOutTransactionCleanupIntervalMs, .transactionMaxTimeoutMs,
    .transactionRemoveExpiredTransactionCleanupIntervalMs, .transactionStateLogMinISR,
    .transactionStateLogNumPartitions, .transactionStateLogReplicationFactor, .transactionStateLogSegmentBytes,
    .transactionalIDExpirationMs,
  ] + Setting.ofBuckets + Setting.ofShares)

  /// The error if brokers' settings contradict each other, in Kafka's words.
  public static func conflict(_ settings: [String: String]) -> String? {
    let sources = SettingSources(file: settings)
    guard sources.value(.maxConnectionsPerIP) == .number(0),
      sources.value(.maxConnectionsPerIPOverrides)?.text?.isEmpty != false
    else { return nil }
    return "max.connections.per.ip can be set to zero only if max.connections.per.ip.overrides property is set."
  }
}
