extension Setting {
  /// What DescribeConfigs says about the setting. Empty if a text is missing, which a test prevents.
  public var documentation: String {
    let ofBroker = Self.ofBrokers[name] ?? Self.documentationOfShares[name] ?? Self.ofDefaults[name]
    let purpose = Self.ofTopicsAndGroups[name] ?? ofBroker
    let warning =
      withoutEffect.map { "It has no effect here: \($0)." }
      ?? (change == .inFileOnly
        ? "A value that is set while the broker runs has no effect here: \(NoEffect.file)." : nil)
    return [purpose, warning].compactMap { $0 }.joined(separator: " ")
  }

  /// A broker's setting that topics inherit is explained by the topics' setting.
  private static let ofDefaults = Dictionary(
    TopicSettings.table.all.flatMap { topic in
      topic.inherits.map { broker in
        let unit = broker.factor == 1 ? "" : ", in \(broker.name.hasSuffix("hours") ? "hours" : "minutes")"
        let words = ["The default of the topic setting \(topic.name)\(unit).", ofTopicsAndGroups[topic.name]]
        return (broker.name, words.compactMap { $0 }.joined(separator: " "))
      }
    }
  ) { first, _ in first }

  private static let ofTopicsAndGroups: [String: String] = [
    "cleanup.policy": "With delete, old segments are removed. With compact, the last record of each key stays.",
    "compression.type": "The codec in which batches are stored. With producer, they stay as they were sent.",
    "consumer.heartbeat.interval.ms":
      "How often the group's members send heartbeats. If neither the group nor the broker sets it, this is the longest interval, and members are usually told a shorter one.",
    "consumer.session.timeout.ms": "A member that sends no heartbeat for this long is removed from the group.",
    "delete.retention.ms": "How long compaction retains tombstones and transaction markers.",
    "errors.deadletterqueue.copy.record.enable": "Whether a dead-letter record includes the original key and value.",
    "errors.deadletterqueue.group.enable": "Whether share groups may use this topic as a dead-letter queue.",
    "errors.deadletterqueue.topic.name":
      "The dead-letter topic for records that are rejected or reach the delivery limit.",
    "share.auto.offset.reset": "Where a share group begins to read a topic that is new to it.",
    "share.delivery.count.limit": "The maximum number of delivery attempts for a record.",
    "share.heartbeat.interval.ms": "How often the share group's members send heartbeats.",
    "share.isolation.level": "With read_committed, the share group gets no records of open or aborted transactions.",
    "share.partition.max.record.locks": "The maximum number of in-flight records per share-partition.",
    "share.record.lock.duration.ms": "The duration of an acquisition lock. When it expires, the record is redelivered.",
    "share.renew.acknowledge.enable": "Whether a member may renew the lock of a record.",
    "share.session.timeout.ms": "A member that sends no heartbeat for this long is removed from the share group.",
    "streamsocial.retry.backoff.max.ms": "The backoff doubles after each failed attempt, up to this limit.",
    "streamsocial.retry.backoff.ms": "The backoff before a released record is redelivered.",
    "flush.messages": "The log is fsynced after this many records. With 1, fsync precedes each acknowledgement.",
    "follower.replication.throttled.replicas": "The followers that are throttled, beside those that are being added.",
    "leader.replication.throttled.replicas": "The leaders that throttle all followers that are not in sync.",
    "flush.ms": "The maximum time that a record waits for an fsync.",
    "index.interval.bytes": "The number of log bytes between two index entries.",
    "local.retention.bytes": "The size that a tiered partition retains on local disk. -2 means retention.bytes.",
    "local.retention.ms": "How long a tiered partition retains segments on local disk. -2 means retention.ms.",
    "remote.log.copy.disable": "Stops the topic's uploads, including its backup. Remote segments stay readable.",
    "remote.log.delete.on.disable":
      "Allows turning remote.storage.enable off, which deletes the records that are not local.",
    "remote.storage.enable": "Enables tiered storage, which keeps old segments only in S3.",
    "max.compaction.lag.ms": "A log is compacted when a record has waited this long for it.",
    "max.message.bytes": "The maximum size of a record batch.",
    "message.timestamp.after.max.ms": "How far a record's timestamp may be ahead of the broker's clock.",
    "message.timestamp.before.max.ms": "How far a record's timestamp may be behind the broker's clock.",
    "message.timestamp.type": "Whether timestamps come from the producer (CreateTime) or the broker (LogAppendTime).",
    "min.cleanable.dirty.ratio": "A log is compacted when this fraction of it is uncompacted.",
    "min.compaction.lag.ms": "Compaction keeps all records that are younger than this.",
    "min.insync.replicas": "With fewer in-sync replicas, writes with acks=all fail, and consumers see no new records.",
    "retention.bytes": "A partition's oldest segments are deleted while it is larger than this. -1 is no limit.",
    "retention.ms": "A segment is deleted when its newest record is this old. -1 is no limit.",
    "segment.bytes": "The size at which the active segment is rolled.",
    "segment.index.bytes": "The index size at which the active segment is rolled.",
    "segment.jitter.ms": "The maximum jitter subtracted from segment.ms, so that segments roll at different times.",
    "segment.ms": "The age at which the active segment is rolled.",
    "unclean.leader.election.enable":
      "Whether a replica outside the ISR may become leader as a last resort, which can lose records.",
  ]
}
