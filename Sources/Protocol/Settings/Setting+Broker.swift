/// A broker's settings, with Kafka's names. `server.properties` can have all of them. The cluster's metadata can have
/// those that may change while brokers run.
///
/// Defaults and ranges are Kafka's, with two exceptions: `docs/reference/settings.md` lists other defaults with their
/// reasons, and some minimums are higher because smaller values have no meaning. A new setting also needs a place in
/// `BrokerSettings.table`.
extension Setting {
  /// A store's content shows its type. One that only Java reads is refused when it is opened, with a remedy.
  private static let storeTypes = ["PEM", "PKCS12", "JKS", "JCEKS"]
  private static let saslMechanisms = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"]

  // The node and the quorum
  public static let brokerHeartbeatIntervalMs = Setting("broker.heartbeat.interval.ms", .int(from: 1), "125")
  public static let brokerID = Setting("broker.id", .int(from: 0), nil, isIdentity: true)
  public static let brokerRack = Setting("broker.rack", .string, nil)
  public static let brokerSessionTimeoutMs = Setting("broker.session.timeout.ms", .int(from: 1), "1250")
  public static let clusterID = Setting("cluster.id", .string, nil)
  public static let controlledShutdownEnable = Setting("controlled.shutdown.enable", .boolean, "true")
  public static let controllerListenerNames = Setting("controller.listener.names", .list, "CONTROLLER")
  public static let controllerQuorumBootstrapServers = Setting("controller.quorum.bootstrap.servers", .list, nil)
  public static let controllerQuorumElectionBackoffMaxMs = Setting(
    "controller.quorum.election.backoff.max.ms", .int(from: 0), "200")
  public static let controllerQuorumElectionTimeoutMs = Setting(
    "controller.quorum.election.timeout.ms", .int(from: 50), "400")
  public static let controllerQuorumFetchTimeoutMs = Setting(
    "controller.quorum.fetch.timeout.ms", .int(from: 100), "1200")
  public static let controllerQuorumRequestTimeoutMs = Setting(
    "controller.quorum.request.timeout.ms", .int(from: 600), "2000")
  public static let controllerQuorumVoters = Setting("controller.quorum.voters", .list, nil)
  public static let controllerQuotaWindowNum = Setting("controller.quota.window.num", .int(from: 1), "11")
  public static let controllerQuotaWindowSizeSeconds = Setting(
    "controller.quota.window.size.seconds", .int(from: 1), "1")
  public static let logLevel = Setting("log.level", .oneOf(["debug", "info", "warn", "error"]), "info")
  public static let metadataLogMaxRecordBytesBetweenSnapshots = Setting(
    "metadata.log.max.record.bytes.between.snapshots", .long(from: 1), "20971520")
  public static let metadataMaxIdleIntervalMs = Setting("metadata.max.idle.interval.ms", .int(from: 0), "0")
  public static let nodeID = Setting("node.id", .int(from: 0), nil, isIdentity: true)
  public static let processRoles = Setting(
    "process.roles", .listOf(["broker", "controller"]), "broker,controller", isIdentity: true)

  // Listeners and connections
  public static let advertisedListeners = Setting("advertised.listeners", .list, nil)
  public static let connectionsMaxIdleMs = Setting("connections.max.idle.ms", .anyLong, "600000")
  public static let interBrokerListenerName = Setting("inter.broker.listener.name", .string, nil)
  public static let listenerSecurityProtocolMap = Setting("listener.security.protocol.map", .string, nil, .inFileOnly)
  public static let listeners = Setting(
    "listeners", .list, "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9192", .inFileOnly)
  public static let maxConnectionCreationRate = Setting(
    "max.connection.creation.rate", .int(from: 0), "2147483647", .anyTime)
  public static let maxConnections = Setting("max.connections", .int(from: 0), "2147483647", .anyTime)
  public static let maxConnectionsPerIP = Setting("max.connections.per.ip", .int(from: 0), "2147483647", .anyTime)
  public static let maxConnectionsPerIPOverrides = Setting("max.connections.per.ip.overrides", .string, "", .anyTime)
  public static let numIOThreads = Setting(
    "num.io.threads", .int(from: 1), "8", .anyTime, withoutEffect: NoEffect.threads)
  public static let numNetworkThreads = Setting(
    "num.network.threads", .int(from: 1), "3", .anyTime, withoutEffect: NoEffect.threads)
  public static let quotaWindowNum = Setting("quota.window.num", .int(from: 1), "11")
  public static let quotaWindowSizeSeconds = Setting("quota.window.size.seconds", .int(from: 1), "1")
  public static let queuedMaxRequestBytes = Setting("queued.max.request.bytes", .anyLong, "268435456")
  public static let socketRequestMaxBytes = Setting("socket.request.max.bytes", .int(from: 65_536), "104857600")
  public static let streamsocialBalance = Setting("streamsocial.balance", .boolean, "true", .anyTime)
  public static let streamsocialBalanceIntervalMs = Setting(
    "streamsocial.balance.interval.ms", .long(from: 100), "60000", .anyTime)
  public static let streamsocialFoundingWaitMs = Setting("streamsocial.founding.wait.ms", .int(from: 0), "500")
  public static let streamsocialMaxPartitions = Setting("streamsocial.max.partitions", .int(from: 1), "50000")
  public static let streamsocialMetricsListener = Setting("streamsocial.metrics.listener", .string, nil)
  public static let streamsocialNodePrincipal = Setting("streamsocial.node.principal", .string, nil)
  public static let streamsocialQueuedMaxResponseBytes = Setting(
    "streamsocial.queued.max.response.bytes", .anyLong, "268435456")
  public static let streamsocialStrayRetentionMs = Setting(
    "streamsocial.stray.retention.ms", .long(from: -1), "604800000")

  // Access control
  public static let allowEveryoneIfNoACLFound = Setting("allow.everyone.if.no.acl.found", .boolean, "false")
  public static let authorizerClassName = Setting("authorizer.class.name", .string, "")
  public static let superUsers = Setting("super.users", .string, nil)

  // Encryption and authentication. With the prefix `listener.name.NAME.` they apply to one listener.
  public static let connectionsMaxReauthMs = Setting("connections.max.reauth.ms", .long(from: 0), "0")
  public static let saslEnabledMechanisms = Setting(
    "sasl.enabled.mechanisms", .listOf(saslMechanisms), "SCRAM-SHA-512", .inFileOnly)
  public static let saslJaasConfig = Setting("sasl.jaas.config", .password, nil, .inFileOnly)
  public static let saslMechanismControllerProtocol = Setting(
    "sasl.mechanism.controller.protocol", .oneOf(saslMechanisms), "SCRAM-SHA-512")
  public static let saslMechanismInterBrokerProtocol = Setting(
    "sasl.mechanism.inter.broker.protocol", .oneOf(saslMechanisms), "SCRAM-SHA-512", .inFileOnly)
  public static let saslOAuthBearerClientID = Setting(
    "sasl.oauthbearer.client.credentials.client.id", .string, nil)
  public static let saslOAuthBearerClientSecret = Setting(
    "sasl.oauthbearer.client.credentials.client.secret", .password, nil)
  public static let saslOAuthBearerClockSkewSeconds = Setting(
    "sasl.oauthbearer.clock.skew.seconds", .int(from: 0), "30")
  public static let saslOAuthBearerExpectedAudience = Setting(
    "sasl.oauthbearer.expected.audience", .list, "")
  public static let saslOAuthBearerExpectedIssuer = Setting(
    "sasl.oauthbearer.expected.issuer", .string, nil)
  public static let saslOAuthBearerHeaderURLEncode = Setting(
    "sasl.oauthbearer.header.urlencode", .boolean, "false")
  public static let saslOAuthBearerJWKSEndpointRefreshMs = Setting(
    "sasl.oauthbearer.jwks.endpoint.refresh.ms", .long(from: 1), "3600000")
  public static let saslOAuthBearerJWKSEndpointURL = Setting(
    "sasl.oauthbearer.jwks.endpoint.url", .string, nil)
  public static let saslOAuthBearerScope = Setting(
    "sasl.oauthbearer.scope", .string, nil)
  public static let saslOAuthBearerScopeClaimName = Setting(
    "sasl.oauthbearer.scope.claim.name", .string, "scope")
  public static let saslOAuthBearerSubClaimName = Setting(
    "sasl.oauthbearer.sub.claim.name", .string, "sub")
  public static let saslOAuthBearerTokenEndpointURL = Setting(
    "sasl.oauthbearer.token.endpoint.url", .string, nil)
  public static let saslServerMaxReceiveSize = Setting("sasl.server.max.receive.size", .int(from: 1), "524288")
  public static let securityInterBrokerProtocol = Setting(
    "security.inter.broker.protocol", .oneOf(["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"]), nil)
  public static let streamsocialAllowPlainWithoutTLS = Setting(
    "streamsocial.allow.plain.without.tls", .boolean, "false")
  public static let sslCipherSuites = Setting("ssl.cipher.suites", .list, "", .inFileOnly)
  public static let sslClientAuth = Setting(
    "ssl.client.auth", .oneOf(["required", "requested", "none"]), "none", .inFileOnly)
  public static let sslEnabledProtocols = Setting(
    "ssl.enabled.protocols", .listOf(["TLSv1.2", "TLSv1.3"]), "TLSv1.2,TLSv1.3", .inFileOnly)
  public static let sslEndpointIdentificationAlgorithm = Setting(
    "ssl.endpoint.identification.algorithm", .string, "https", .inFileOnly)
  public static let sslKeyPassword = Setting("ssl.key.password", .password, nil, .inFileOnly)
  public static let sslKeystoreCertificateChain = Setting("ssl.keystore.certificate.chain", .password, nil, .inFileOnly)
  public static let sslKeystoreKey = Setting("ssl.keystore.key", .password, nil, .inFileOnly)
  public static let sslKeystoreLocation = Setting("ssl.keystore.location", .string, nil, .inFileOnly)
  public static let sslKeystorePassword = Setting("ssl.keystore.password", .password, nil, .inFileOnly)
  public static let sslKeystoreType = Setting("ssl.keystore.type", .oneOf(storeTypes), "PEM", .inFileOnly)
  public static let sslPrincipalMappingRules = Setting("ssl.principal.mapping.rules", .string, "DEFAULT")
  public static let sslTruststoreCertificates = Setting("ssl.truststore.certificates", .password, nil, .inFileOnly)
  public static let sslTruststoreLocation = Setting("ssl.truststore.location", .string, nil, .inFileOnly)
  public static let sslTruststorePassword = Setting("ssl.truststore.password", .password, nil, .inFileOnly)
  public static let sslTruststoreType = Setting("ssl.truststore.type", .oneOf(storeTypes), "PEM", .inFileOnly)

  // Topics: settings that the controller uses
  public static let autoCreateTopicsEnable = Setting("auto.create.topics.enable", .boolean, "true")
  public static let autoLeaderRebalanceEnable = Setting("auto.leader.rebalance.enable", .boolean, "true")
  public static let defaultReplicationFactor = Setting("default.replication.factor", .int(1...Int64(Int16.max)), "3")
  public static let deleteTopicEnable = Setting("delete.topic.enable", .boolean, "true")
  public static let leaderImbalanceCheckIntervalSeconds = Setting(
    "leader.imbalance.check.interval.seconds", .long(from: 1), "5")
  public static let minInsyncReplicas = Setting("min.insync.replicas", .int(from: 1), "2", .anyTime)
  public static let numPartitions = Setting("num.partitions", .int(from: 1), "3")
  public static let uncleanLeaderElectionEnable = Setting("unclean.leader.election.enable", .boolean, "false", .anyTime)

  // Logs: defaults for the settings of topics
  public static let compressionGzipLevel = Setting(
    "compression.gzip.level", .gzipLevels, "-1", .anyTime, withoutEffect: NoEffect.levels)
  public static let compressionLz4Level = Setting(
    "compression.lz4.level", .lz4Levels, "9", .anyTime, withoutEffect: NoEffect.levels)
  public static let compressionType = Setting("compression.type", .codecs, "producer", .anyTime)
  public static let compressionZstdLevel = Setting(
    "compression.zstd.level", .zstdLevels, "3", .anyTime, withoutEffect: NoEffect.levels)
  public static let logCleanerDeleteRetentionMs = Setting(
    "log.cleaner.delete.retention.ms", .long(from: 0), "86400000", .anyTime)
  public static let logCleanerDedupeBufferSize = Setting(
    "log.cleaner.dedupe.buffer.size", .long(from: 0), "134217728", .inFileOnly)
  public static let logCleanerIOBufferSize = Setting("log.cleaner.io.buffer.size", .int(from: 0), "524288", .inFileOnly)
  public static let logCleanerMaxCompactionLagMs = Setting(
    "log.cleaner.max.compaction.lag.ms", .long(from: 1), "9223372036854775807", .anyTime)
  public static let logCleanerMinCleanableRatio = Setting(
    "log.cleaner.min.cleanable.ratio", .double(0...1), "0.5", .anyTime)
  public static let logCleanerMinCompactionLagMs = Setting(
    "log.cleaner.min.compaction.lag.ms", .long(from: 0), "0", .anyTime)
  public static let logCleanupPolicy = Setting("log.cleanup.policy", .cleanupPolicies, "delete", .anyTime)
  public static let logFlushIntervalMessages = Setting("log.flush.interval.messages", .long(from: 1), "1", .anyTime)
  public static let logFlushIntervalMs = Setting("log.flush.interval.ms", .anyLong, nil, .anyTime)
  public static let logIndexIntervalBytes = Setting("log.index.interval.bytes", .int(from: 0), "4096", .anyTime)
  public static let logIndexSizeMaxBytes = Setting("log.index.size.max.bytes", .int(from: 4), "10485760", .anyTime)
  public static let logLocalRetentionBytes = Setting("log.local.retention.bytes", .long(from: -2), "-2", .anyTime)
  public static let logLocalRetentionMs = Setting("log.local.retention.ms", .long(from: -2), "-2", .anyTime)
  public static let logMessageTimestampAfterMaxMs = Setting(
    "log.message.timestamp.after.max.ms", .long(from: 0), "3600000", .anyTime)
  public static let logMessageTimestampBeforeMaxMs = Setting(
    "log.message.timestamp.before.max.ms", .long(from: 0), "9223372036854775807", .anyTime)
  public static let logMessageTimestampType = Setting(
    "log.message.timestamp.type", .timestampTypes, "CreateTime", .anyTime)
  public static let logPreallocate = Setting(
    "log.preallocate", .boolean, "false", .anyTime, withoutEffect: NoEffect.preallocation)
  public static let logRetentionBytes = Setting("log.retention.bytes", .anyLong, "-1", .anyTime)
  public static let logRetentionHours = Setting("log.retention.hours", .anyInt, "168")
  public static let logRetentionMinutes = Setting("log.retention.minutes", .anyInt, nil)
  public static let logRetentionMs = Setting("log.retention.ms", .unlimitedOrPositive, nil, .anyTime)
  public static let logRollHours = Setting("log.roll.hours", .int(from: 1), "168")
  public static let logRollJitterHours = Setting("log.roll.jitter.hours", .int(from: 0), "0")
  public static let logRollJitterMs = Setting("log.roll.jitter.ms", .long(from: 0), nil, .anyTime)
  public static let logRollMs = Setting("log.roll.ms", .long(from: 1), nil, .anyTime)
  public static let logSegmentBytes = Setting("log.segment.bytes", .int(from: 1_048_576), "1073741824", .anyTime)
  public static let logSegmentDeleteDelayMs = Setting(
    "log.segment.delete.delay.ms", .long(from: 0), "60000", .anyTime, withoutEffect: NoEffect.deletionDelay)
  public static let messageMaxBytes = Setting("message.max.bytes", .int(from: 0), "1048588", .anyTime)

  // Logs: maintenance
  public static let logDir = Setting("log.dir", .string, nil)
  public static let logDirs = Setting("log.dirs", .list, nil)
  public static let logFlushOffsetCheckpointIntervalMs = Setting(
    "log.flush.offset.checkpoint.interval.ms", .int(from: 0), "60000")
  public static let logFlushStartOffsetCheckpointIntervalMs = Setting(
    "log.flush.start.offset.checkpoint.interval.ms", .int(from: 0), "60000")
  public static let logRetentionCheckIntervalMs = Setting("log.retention.check.interval.ms", .long(from: 1), "300000")
  public static let producerIDExpirationMs = Setting("producer.id.expiration.ms", .int(from: 1), "86400000", .anyTime)

  // Reading and replication
  public static let fetchMaxBytes = Setting("fetch.max.bytes", .int(from: 1024), "57671680")
  public static let followerReplicationThrottledRate = Setting(
    "follower.replication.throttled.rate", .long(from: 0), "50000000", .anyTime)
  public static let leaderReplicationThrottledRate = Setting(
    "leader.replication.throttled.rate", .long(from: 0), "50000000", .anyTime)
  public static let maxIncrementalFetchSessionCacheSlots = Setting(
    "max.incremental.fetch.session.cache.slots", .int(from: 0), "1000")
  public static let numReplicaFetchers = Setting(
    "num.replica.fetchers", .int(from: 1), "1", .anyTime, withoutEffect: NoEffect.threads)
  public static let replicaFetchBackoffMs = Setting("replica.fetch.backoff.ms", .int(from: 0), "50")
  public static let replicaFetchMaxBytes = Setting("replica.fetch.max.bytes", .int(from: 0), "1048576")
  public static let replicaFetchMinBytes = Setting("replica.fetch.min.bytes", .int(from: 0), "1")
  public static let replicaFetchResponseMaxBytes = Setting(
    "replica.fetch.response.max.bytes", .int(from: 0), "10485760")
  public static let replicaFetchWaitMaxMs = Setting("replica.fetch.wait.max.ms", .int(from: 0), "500")
  public static let replicaHighWatermarkCheckpointIntervalMs = Setting(
    "replica.high.watermark.checkpoint.interval.ms", .long(from: 1), "5000")
  public static let replicaLagTimeMaxMs = Setting("replica.lag.time.max.ms", .long(from: 1), "5000")
  public static let replicaSelectorClass = Setting("replica.selector.class", .string, nil)

  // Groups
  public static let groupConsumerAssignors = Setting(
    "group.consumer.assignors", .listOf(["uniform", "range"]), "uniform,range")
  public static let groupConsumerHeartbeatIntervalMs = Setting(
    "group.consumer.heartbeat.interval.ms", .int(from: 1), "5000")
  public static let groupConsumerMaxHeartbeatIntervalMs = Setting(
    "group.consumer.max.heartbeat.interval.ms", .int(from: 1), "15000")
  public static let groupConsumerMaxSessionTimeoutMs = Setting(
    "group.consumer.max.session.timeout.ms", .int(from: 1), "60000")
  public static let groupConsumerMaxSize = Setting("group.consumer.max.size", .int(from: 1), "2147483647")
  public static let groupConsumerMigrationPolicy = Setting(
    "group.consumer.migration.policy", .oneOf(["bidirectional", "upgrade", "downgrade", "disabled"]), "bidirectional")
  public static let groupConsumerMinHeartbeatIntervalMs = Setting(
    "group.consumer.min.heartbeat.interval.ms", .int(from: 1), "5000")
  public static let groupConsumerMinSessionTimeoutMs = Setting(
    "group.consumer.min.session.timeout.ms", .int(from: 1), "45000")
  public static let groupConsumerSessionTimeoutMs = Setting("group.consumer.session.timeout.ms", .int(from: 1), "45000")
  public static let groupInitialRebalanceDelayMs = Setting("group.initial.rebalance.delay.ms", .int(from: 0), "0")
  public static let groupMaxSessionTimeoutMs = Setting("group.max.session.timeout.ms", .int(from: 1), "1800000")
  public static let groupMaxSize = Setting("group.max.size", .int(from: 1), "2147483647")
  public static let groupMinSessionTimeoutMs = Setting("group.min.session.timeout.ms", .int(from: 1), "6000")
  public static let offsetMetadataMaxBytes = Setting("offset.metadata.max.bytes", .int(from: 0), "4096")
  public static let offsetsRetentionCheckIntervalMs = Setting(
    "offsets.retention.check.interval.ms", .long(from: 1), "600000")
  public static let offsetsRetentionMinutes = Setting("offsets.retention.minutes", .int(from: 1), "10080")
  public static let offsetsTopicNumPartitions = Setting("offsets.topic.num.partitions", .int(from: 1), "50")
  public static let offsetsTopicReplicationFactor = Setting(
    "offsets.topic.replication.factor", .short(1...Int64(Int16.max)), "3")
  public static let offsetsTopicSegmentBytes = Setting(
    "offsets.topic.segment.bytes", .int(from: 1_048_576), "104857600")
  public static let streamsocialGroupsMaxBytes = Setting(
    "streamsocial.groups.max.bytes", .long(16_777_216...1_099_511_627_776), "268435456")

  // Transactions
  public static let streamsocialTransactionsMaxBytes = Setting(
    "streamsocial.transactions.max.bytes", .long(1_048_576...1_099_511_627_776), "134217728")
  public static let transactionAbortTimedOutTransactionCleanupIntervalMs = Setting(
    "transaction.abort.timed.out.transaction.cleanup.interval.ms", .int(from: 1), "1000")
  public static let transactionMaxTimeoutMs = Setting("transaction.max.timeout.ms", .int(from: 1), "900000")
  public static let transactionRemoveExpiredTransactionCleanupIntervalMs = Setting(
    "transaction.remove.expired.transaction.cleanup.interval.ms", .int(from: 1), "3600000")
  public static let transactionStateLogMinISR = Setting("transaction.state.log.min.isr", .int(from: 1), "2")
  public static let transactionStateLogNumPartitions = Setting(
    "transaction.state.log.num.partitions", .int(from: 1), "50")
  public static let transactionStateLogReplicationFactor = Setting(
    "transaction.state.log.replication.factor", .short(1...Int64(Int16.max)), "3")
  public static let transactionStateLogSegmentBytes = Setting(
    "transaction.state.log.segment.bytes", .int(from: 1_048_576), "2097152")
  public static let transactionalIDExpirationMs = Setting("transactional.id.expiration.ms", .int(from: 1), "604800000")
}
