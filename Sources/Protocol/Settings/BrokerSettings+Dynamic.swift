extension BrokerSettings {
  /// The settings for AlterConfigs and DescribeConfigs: ours, and all others that are dynamic in Kafka, so
  /// that tools which set them work. A properties file is validated against `table` alone, because some of these
  /// protect data or access.
  public static let forRequests = SettingTable(
    table.all + [.cordonedLogDirs]
      + withoutEffect.flatMap { reason, rows in rows.map { Setting($0, $1, $2, .anyTime, withoutEffect: reason) } },
    hasListeners: true,
    unlisted: { name in
      NodeSettings.setting(name) ?? UserSettings.setting(name) ?? MirrorDefinition.setting(name)
        ?? Setting.memoryOfBucket.first { $0.name == name }
    })

  private static let anyFraction = SettingRule.double(0...Double.greatestFiniteMagnitude)

  private static let withoutEffect: [(reason: String, [(name: String, SettingRule, standard: String?)])] = [
    (
      NoEffect.threads,
      [("background.threads", .int(from: 1), "10"), ("num.recovery.threads.per.data.dir", .int(from: 1), "2")]
    ),
    (NoEffect.file, [("config.providers", .list, "")]),
    (
      "every transaction's first write to a partition is verified",
      [("transaction.partition.verification.enable", .boolean, "true")]
    ),
    (
      NoEffect.assignmentInterval,
      [
        ("group.consumer.assignment.interval.ms", .int(from: 0), "1000"),
        ("group.share.assignment.interval.ms", .int(from: 0), "1000"),
      ]
    ),
    (
      NoEffect.buffers,
      [
        ("group.coordinator.cached.buffer.max.bytes", .int(from: 524_288), "1048588"),
        ("share.coordinator.cached.buffer.max.bytes", .int(from: 524_288), "1048588"),
      ]
    ),
    (NoEffect.otherGroups, [("group.streams.assignment.interval.ms", .int(from: 0), "1000")]),
    (
      NoEffect.cleaner,
      [
        ("log.cleaner.backoff.ms", .long(from: 0), "15000"),
        ("log.cleaner.io.buffer.load.factor", anyFraction, "0.9"),
        ("log.cleaner.io.max.bytes.per.second", anyFraction, "1.7976931348623157E308"),
        ("log.cleaner.threads", .int(from: 0), "1"),
      ]
    ),
    (
      "a broker has one data directory, so replicas never move between its disks",
      [("replica.alter.log.dirs.io.max.bytes.per.second", .long(from: 0), nil)]
    ),
    (
      NoEffect.java,
      [
        ("metric.reporters", .list, ""),
        ("principal.builder.class", .className, nil),
        ("ssl.engine.factory.class", .className, nil),
        ("ssl.keymanager.algorithm", .string, "SunX509"),
        ("ssl.protocol", .string, "TLSv1.3"),
        ("ssl.provider", .string, nil),
        ("ssl.secure.random.implementation", .string, nil),
        ("ssl.trustmanager.algorithm", .string, "PKIX"),
      ]
    ),
    (
      NoEffect.tiers,
      [
        ("follower.fetch.last.tiered.offset.enable", .boolean, "false"),
        ("remote.fetch.max.wait.ms", .int(from: 1), "500"),
        ("remote.list.offsets.request.timeout.ms", .long(from: 1), "30000"),
        ("remote.log.index.file.cache.total.size.bytes", .long(from: 1), "1073741824"),
        ("remote.log.manager.copier.thread.pool.size", .int(from: 1), "10"),
        ("remote.log.manager.expiration.thread.pool.size", .int(from: 1), "10"),
        ("remote.log.manager.follower.thread.pool.size", .int(from: 1), "2"),
        ("remote.log.reader.threads", .int(from: 1), "10"),
      ]
    ),
    (
      NoEffect.logins,
      [
        ("sasl.kerberos.kinit.cmd", .string, "/usr/bin/kinit"),
        ("sasl.kerberos.min.time.before.relogin", .anyLong, "60000"),
        ("sasl.kerberos.principal.to.local.rules", .list, "DEFAULT"),
        ("sasl.kerberos.service.name", .string, nil),
        ("sasl.kerberos.ticket.renew.jitter", anyFraction, "0.05"),
        ("sasl.kerberos.ticket.renew.window.factor", anyFraction, "0.8"),
        ("sasl.login.refresh.buffer.seconds", .short(0...3600), "300"),
        ("sasl.login.refresh.min.period.seconds", .short(0...900), "60"),
        ("sasl.login.refresh.window.factor", anyFraction, "0.8"),
        ("sasl.login.refresh.window.jitter", anyFraction, "0.05"),
      ]
    ),
  ]
}

extension Setting {
  /// Only its value in the cluster's metadata counts, because the controller places the replicas.
  public static let cordonedLogDirs = Setting("cordoned.log.dirs", .list, "", .anyTime)
}
