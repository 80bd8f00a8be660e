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
    "delete.retention.ms": "How long compaction keeps tombstones and the markers of transactions.",
    "errors.deadletterqueue.copy.record.enable": "Whether a dead letter has the key and value of its record.",
    "errors.deadletterqueue.group.enable": "Whether share groups may write their dead letters to this topic.",
    "errors.deadletterqueue.topic.name": "The topic that gets a letter for each record that is rejected or given up.",
    "share.auto.offset.reset": "Where a share group begins to read a topic that is new to it.",
    "share.delivery.count.limit": "How often a record is delivered before the share group gives it up.",
    "share.heartbeat.interval.ms": "How often the share group's members send heartbeats.",
    "share.isolation.level": "With read_committed, the share group gets no records of open or aborted transactions.",
    "share.partition.max.record.locks": "How far the share group reads beyond a partition's first unfinished record.",
    "share.record.lock.duration.ms": "How long a member may hold a record. Then another one gets it.",
    "share.renew.acknowledge.enable": "Whether a member may renew the lock of a record.",
    "share.session.timeout.ms": "A member that sends no heartbeat for this long is removed from the share group.",
    "streamsocial.retry.backoff.ms": "How long a record that was released rests before its next delivery.",
    "flush.messages": "The log is synced to disk after this many records.",
    "follower.replication.throttled.replicas": "The followers that are throttled, beside those that are being added.",
    "leader.replication.throttled.replicas": "The leaders that throttle all followers that are not in sync.",
    "flush.ms": "The log is synced to disk when a record has waited this long.",
    "index.interval.bytes": "How many bytes of batches lie between two entries of the index.",
    "local.retention.bytes": "A tiered partition keeps at least this much on the disk. -2 is as much as in the bucket.",
    "local.retention.ms": "A tiered segment leaves the disk when its newest record is this old. -2 is when it expires.",
    "remote.log.copy.disable": "Stops the topic's uploads, also for the backup. What the bucket has stays readable.",
    "remote.log.delete.on.disable":
      "Allows turning remote.storage.enable off, which deletes the records that are not local.",
    "remote.storage.enable": "Whether old records are kept only in the cluster's bucket.",
    "max.compaction.lag.ms": "A log is compacted when a record has waited this long for it.",
    "max.message.bytes": "The size of the largest batch that a producer may write.",
    "message.timestamp.after.max.ms": "How far a record's time may be ahead of the broker's clock.",
    "message.timestamp.before.max.ms": "How far a record's time may be behind the broker's clock.",
    "message.timestamp.type": "Whether records keep the producer's time, or get the broker's.",
    "min.cleanable.dirty.ratio": "A log is compacted when this share of it is new since the last time.",
    "min.compaction.lag.ms": "Compaction keeps all records that are younger than this.",
    "min.insync.replicas": "With fewer in-sync replicas, writes with acks=all fail, and consumers see no new records.",
    "retention.bytes": "A partition's oldest segments are deleted while it is larger than this. -1 is no limit.",
    "retention.ms": "A segment is deleted when its newest record is this old. -1 is no limit.",
    "segment.bytes": "The size at which a new segment begins.",
    "segment.index.bytes": "A new segment begins when an index has this size.",
    "segment.jitter.ms": "Each segment ends up to this much earlier, so that not all end at once.",
    "segment.ms": "The age at which a new segment begins.",
    "unclean.leader.election.enable":
      "Whether a replica that lacks records may lead when no other is left. Those records are then lost.",
  ]
}
