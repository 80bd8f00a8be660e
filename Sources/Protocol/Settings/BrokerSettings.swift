/// A broker's settings, with Kafka's names. `server.properties` can have all of them. The cluster's metadata can have
/// those that may change while brokers run.
///
/// Defaults and ranges are Kafka's, with two exceptions: `docs/reference/settings.md` lists other defaults with their reasons,
/// and some minimums are higher because smaller values have no meaning. To add a setting, add a line here. Nothing else
/// is needed.
public enum BrokerSettings {
  /// A store's content shows its type. One that only Java reads is refused when it is opened, with a remedy.
  private static let storeTypes = ["PEM", "PKCS12", "JKS", "JCEKS"]
  private static let saslMechanisms = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]

  public static let table = SettingTable([
    // The node and the quorum
    Setting("broker.heartbeat.interval.ms", .int(from: 1), "125"),
    Setting("broker.id", .int(from: 0), nil, isIdentity: true),
    Setting("broker.rack", .string, nil),
    Setting("broker.session.timeout.ms", .int(from: 1), "1250"),
    Setting("cluster.id", .string, nil),
    Setting("controlled.shutdown.enable", .boolean, "true"),
    Setting("controller.listener.names", .list, "CONTROLLER"),
    Setting("controller.quorum.bootstrap.servers", .list, nil),
    Setting("controller.quorum.election.backoff.max.ms", .int(from: 0), "200"),
    Setting("controller.quorum.election.timeout.ms", .int(from: 50), "400"),
    Setting("controller.quorum.fetch.timeout.ms", .int(from: 100), "1200"),
    Setting("controller.quorum.request.timeout.ms", .int(from: 600), "2000"),
    Setting("controller.quorum.voters", .list, nil),
    Setting("controller.quota.window.num", .int(from: 1), "11"),
    Setting("controller.quota.window.size.seconds", .int(from: 1), "1"),
    Setting("log.level", .oneOf(["debug", "info", "warn", "error"]), "info"),
    Setting("metadata.log.max.record.bytes.between.snapshots", .long(from: 1), "20971520"),
    Setting("metadata.max.idle.interval.ms", .int(from: 0), "5000"),
    Setting("node.id", .int(from: 0), nil, isIdentity: true),
    Setting("process.roles", .listOf(["broker", "controller"]), "broker,controller", isIdentity: true),

    // Listeners and connections
    Setting("advertised.listeners", .list, nil),
    Setting("connections.max.idle.ms", .anyLong, "600000"),
    Setting("inter.broker.listener.name", .string, nil),
    Setting("listener.security.protocol.map", .string, nil),
    Setting("listeners", .list, "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9192"),
    Setting("max.connection.creation.rate", .int(from: 0), "2147483647", .anyTime),
    Setting("max.connections", .int(from: 0), "2147483647", .anyTime),
    Setting("max.connections.per.ip", .int(from: 0), "2147483647", .anyTime),
    Setting("max.connections.per.ip.overrides", .string, "", .anyTime),
    Setting("num.io.threads", .int(from: 1), "8", .anyTime, withoutEffect: NoEffect.threads),
    Setting("num.network.threads", .int(from: 1), "3", .anyTime, withoutEffect: NoEffect.threads),
    Setting("quota.window.num", .int(from: 1), "11"),
    Setting("quota.window.size.seconds", .int(from: 1), "1"),
    Setting("queued.max.request.bytes", .anyLong, "268435456"),
    Setting("socket.request.max.bytes", .int(from: 65_536), "104857600"),
    Setting("streamsocial.max.partitions", .int(from: 1), "50000"),
    Setting("streamsocial.metrics.listener", .string, nil),
    Setting("streamsocial.node.principal", .string, nil),
    Setting("streamsocial.queued.max.response.bytes", .anyLong, "268435456"),
    Setting("streamsocial.stray.retention.ms", .long(from: -1), "604800000"),

    // Access control
    Setting("allow.everyone.if.no.acl.found", .boolean, "false"),
    Setting("authorizer.class.name", .string, ""),
    Setting("super.users", .string, nil),

    // Encryption and authentication. With the prefix `listener.name.NAME.` they apply to one listener.
    Setting("connections.max.reauth.ms", .long(from: 0), "0"),
    Setting("sasl.enabled.mechanisms", .listOf(saslMechanisms), "SCRAM-SHA-512"),
    Setting("sasl.jaas.config", .password, nil),
    Setting("sasl.mechanism.controller.protocol", .oneOf(saslMechanisms), "SCRAM-SHA-512"),
    Setting("sasl.mechanism.inter.broker.protocol", .oneOf(saslMechanisms), "SCRAM-SHA-512"),
    Setting("sasl.server.max.receive.size", .int(from: 1), "524288"),
    Setting("security.inter.broker.protocol", .oneOf(["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"]), nil),
    Setting("ssl.cipher.suites", .list, ""),
    Setting("ssl.client.auth", .oneOf(["required", "requested", "none"]), "none"),
    Setting("ssl.enabled.protocols", .listOf(["TLSv1.2", "TLSv1.3"]), "TLSv1.2,TLSv1.3"),
    Setting("ssl.endpoint.identification.algorithm", .string, "https"),
    Setting("ssl.key.password", .password, nil),
    Setting("ssl.keystore.certificate.chain", .password, nil),
    Setting("ssl.keystore.key", .password, nil),
    Setting("ssl.keystore.location", .string, nil),
    Setting("ssl.keystore.password", .password, nil),
    Setting("ssl.keystore.type", .oneOf(storeTypes), "PEM"),
    Setting("ssl.principal.mapping.rules", .string, "DEFAULT"),
    Setting("ssl.truststore.certificates", .password, nil),
    Setting("ssl.truststore.location", .string, nil),
    Setting("ssl.truststore.password", .password, nil),
    Setting("ssl.truststore.type", .oneOf(storeTypes), "PEM"),

    // Topics: settings that the controller uses
    Setting("auto.create.topics.enable", .boolean, "true"),
    Setting("auto.leader.rebalance.enable", .boolean, "true"),
    Setting("default.replication.factor", .int(1...Int64(Int16.max)), "3"),
    Setting("delete.topic.enable", .boolean, "true"),
    Setting("leader.imbalance.check.interval.seconds", .long(from: 1), "5"),
    Setting("min.insync.replicas", .int(from: 1), "2", .anyTime),
    Setting("num.partitions", .int(from: 1), "3"),
    Setting("unclean.leader.election.enable", .boolean, "false", .anyTime),

    // Logs: defaults for the settings of topics
    Setting("compression.gzip.level", .gzipLevels, "-1", .anyTime, withoutEffect: NoEffect.levels),
    Setting("compression.lz4.level", .lz4Levels, "9", .anyTime, withoutEffect: NoEffect.levels),
    Setting("compression.type", .codecs, "producer", .anyTime),
    Setting("compression.zstd.level", .zstdLevels, "3", .anyTime, withoutEffect: NoEffect.levels),
    Setting("log.cleaner.delete.retention.ms", .long(from: 0), "86400000", .anyTime),
    Setting("log.cleaner.dedupe.buffer.size", .long(from: 0), "134217728"),
    Setting("log.cleaner.io.buffer.size", .int(from: 0), "524288"),
    Setting("log.cleaner.max.compaction.lag.ms", .long(from: 1), "9223372036854775807", .anyTime),
    Setting("log.cleaner.min.cleanable.ratio", .double(0...1), "0.5", .anyTime),
    Setting("log.cleaner.min.compaction.lag.ms", .long(from: 0), "0", .anyTime),
    Setting("log.cleanup.policy", .cleanupPolicies, "delete", .anyTime),
    Setting("log.flush.interval.messages", .long(from: 1), "9223372036854775807", .anyTime),
    Setting("log.flush.interval.ms", .anyLong, nil, .anyTime),
    Setting("log.index.interval.bytes", .int(from: 0), "4096", .anyTime),
    Setting("log.index.size.max.bytes", .int(from: 4), "10485760", .anyTime),
    Setting("log.local.retention.bytes", .long(from: -2), "-2", .anyTime, withoutEffect: NoEffect.tiers),
    Setting("log.local.retention.ms", .long(from: -2), "-2", .anyTime, withoutEffect: NoEffect.tiers),
    Setting("log.message.timestamp.after.max.ms", .long(from: 0), "3600000", .anyTime),
    Setting("log.message.timestamp.before.max.ms", .long(from: 0), "9223372036854775807", .anyTime),
    Setting("log.message.timestamp.type", .timestampTypes, "CreateTime", .anyTime),
    Setting("log.preallocate", .boolean, "false", .anyTime, withoutEffect: NoEffect.preallocation),
    Setting("log.retention.bytes", .anyLong, "-1", .anyTime),
    Setting("log.retention.hours", .anyInt, "168"),
    Setting("log.retention.minutes", .anyInt, nil),
    Setting("log.retention.ms", .unlimitedOrPositive, nil, .anyTime),
    Setting("log.roll.hours", .int(from: 1), "168"),
    Setting("log.roll.jitter.hours", .int(from: 0), "0"),
    Setting("log.roll.jitter.ms", .long(from: 0), nil, .anyTime),
    Setting("log.roll.ms", .long(from: 1), nil, .anyTime),
    Setting("log.segment.bytes", .int(from: 1_048_576), "1073741824", .anyTime),
    Setting("log.segment.delete.delay.ms", .long(from: 0), "60000", .anyTime, withoutEffect: NoEffect.deletionDelay),
    Setting("message.max.bytes", .int(from: 0), "1048588", .anyTime),

    // Logs: maintenance
    Setting("log.dir", .string, nil),
    Setting("log.dirs", .list, nil),
    Setting("log.flush.offset.checkpoint.interval.ms", .int(from: 0), "60000"),
    Setting("log.flush.start.offset.checkpoint.interval.ms", .int(from: 0), "60000"),
    Setting("log.retention.check.interval.ms", .long(from: 1), "300000"),
    Setting("producer.id.expiration.ms", .int(from: 1), "86400000", .anyTime),

    // Reading and replication
    Setting("fetch.max.bytes", .int(from: 1024), "57671680"),
    Setting("follower.replication.throttled.rate", .long(from: 0), nil, .anyTime, withoutEffect: NoEffect.throttles),
    Setting("leader.replication.throttled.rate", .long(from: 0), nil, .anyTime, withoutEffect: NoEffect.throttles),
    Setting("max.incremental.fetch.session.cache.slots", .int(from: 0), "1000"),
    Setting("num.replica.fetchers", .int(from: 1), "1", .anyTime, withoutEffect: NoEffect.threads),
    Setting("replica.fetch.backoff.ms", .int(from: 0), "50"),
    Setting("replica.fetch.max.bytes", .int(from: 0), "1048576"),
    Setting("replica.fetch.min.bytes", .int(from: 0), "1"),
    Setting("replica.fetch.response.max.bytes", .int(from: 0), "10485760"),
    Setting("replica.fetch.wait.max.ms", .int(from: 0), "500"),
    Setting("replica.high.watermark.checkpoint.interval.ms", .long(from: 1), "5000"),
    Setting("replica.lag.time.max.ms", .long(from: 1), "5000"),
    Setting("replica.selector.class", .string, nil),

    // Groups
    Setting("group.initial.rebalance.delay.ms", .int(from: 0), "0"),
    Setting("group.max.session.timeout.ms", .int(from: 1), "1800000"),
    Setting("group.max.size", .int(from: 1), "2147483647"),
    Setting("group.min.session.timeout.ms", .int(from: 1), "6000"),
    Setting("offset.metadata.max.bytes", .int(from: 0), "4096"),
    Setting("offsets.retention.check.interval.ms", .long(from: 1), "600000"),
    Setting("offsets.retention.minutes", .int(from: 1), "10080"),
    Setting("offsets.topic.num.partitions", .int(from: 1), "50"),
    Setting("offsets.topic.replication.factor", .short(1...Int64(Int16.max)), "3"),
    Setting("offsets.topic.segment.bytes", .int(from: 1_048_576), "104857600"),
    Setting("streamsocial.groups.max.bytes", .long(16_777_216...1_099_511_627_776), "268435456"),
  ])

  /// The error if brokers' settings contradict each other, in Kafka's words.
  public static func conflict(_ settings: [String: String]) -> String? {
    let perAddress = settings["max.connections.per.ip"].flatMap { table["max.connections.per.ip"]?.usable($0) }
    guard perAddress == .number(0), (settings["max.connections.per.ip.overrides"] ?? "").isEmpty else { return nil }
    return "max.connections.per.ip can be set to zero only if max.connections.per.ip.overrides property is set."
  }
}
