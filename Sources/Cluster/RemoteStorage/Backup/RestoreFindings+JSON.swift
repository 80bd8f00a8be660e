import BackupRounds
import Consensus
import JSON
import Primitives
import Redundancy

/// The findings as `--output json` prints them, and as a plan stores them.
extension RestoreFindings {
  /// - Parameter command: what gives a secret to the cluster again.
  package func json(command: (MissingSecret) -> String? = { _ in nil }) -> JSON {
    let secrets = missingSecrets.map { secret -> JSON in
      [
        "setting": secret.setting.json, "broker": Int(secret.broker).json, "mirror": secret.mirror.json,
        "source": secret.source.json, "command": command(secret).json,
      ]
    }
    let kept = keptSettings.map { kept -> JSON in
      ["topic": kept.topic.json, "name": kept.name.json, "value": kept.value.json, "reason": kept.reason.rawValue.json]
    }
    let voters = nodes.voters.map { voter -> JSON in
      [
        "id": voter.id.rawValue.json, "host": voter.host.json, "port": Int(voter.port).json,
        "listener": voter.listener.json,
      ]
    }
    let rows: [JSON] = partitions.map(\.json)
    let losses: [JSON] = dataLoss.map(\.json)
    let brokers: [Int32] = nodes.brokers.map(\.rawValue)
    return [
      "cluster": cluster.json, "complete_at_ms": completeAt.json, "exceptions": exceptions.json,
      "catalog_at_ms": catalogAt.json, "restored_at_ms": restoredAt.json, "partitions": rows.json,
      "new_cluster": newCluster.json, "copied_from": copiedFrom.json, "missing_secrets": secrets.json,
      "kept_settings": kept.json, "missing_lines": missingLines.json, "expiring_topics": expiringTopics.json,
      "has_rights": hasRights.json, "brokers": brokers.json, "voters": voters.json,
      "voters_in_metadata": nodes.storesVoters.json, "topics_with_fewer_replicas": topicsWithFewerReplicas.json,
      "groups_return_to_ms": groupsReturnTo.json, "rewound_groups": rewoundGroups.sorted().json,
      "groups_ahead": groupsAhead.sorted().json, "unread_topics": unreadTopics.json,
      "unknown_folders": unknownFolders.json, "uses_spare_catalog": usesSpareCatalog.json,
      "rewound_share_groups": rewoundShareGroups.sorted().json, "share_groups_ahead": shareGroupsAhead.sorted().json,
      "data_loss": losses.json, "had_authorizer": accessControl.hasAuthorizer.json,
      "had_secure_listener": accessControl.hasSecureListener.json,
    ]
  }

  init(_ json: JSON) {
    self.init(
      cluster: json.word("cluster"), newCluster: json.word("new_cluster"), copiedFrom: json["copied_from"]?.string,
      catalogAt: json.moment("catalog_at_ms"), restoredAt: json.moment("restored_at_ms") ?? 0)
    partitions = json.rows("partitions").map { Partition($0) }
    missingSecrets = json.rows("missing_secrets").map { row in
      let broker = row["broker"]?.integer.map { "\($0)" } ?? ""
      return MissingSecret(setting: row.word("setting"), broker: broker, source: row["source"]?.string)
    }
    keptSettings = json.rows("kept_settings").map { row in
      let reason = KeptSetting.Reason(rawValue: row.word("reason")) ?? .oldDefault
      return KeptSetting(topic: row.word("topic"), name: row.word("name"), value: row.word("value"), reason: reason)
    }
    dataLoss = json.rows("data_loss").map { DataLoss(row: $0) }
    unreadTopics = json.words("unread_topics")
    unknownFolders = json.words("unknown_folders")
    usesSpareCatalog = json["uses_spare_catalog"]?.bool ?? false
    missingLines = json.words("missing_lines")
    expiringTopics = json.words("expiring_topics")
    hasRights = json["has_rights"]?.bool ?? false
    accessControl.hasAuthorizer = json["had_authorizer"]?.bool ?? hasRights
    accessControl.hasSecureListener = json["had_secure_listener"]?.bool ?? false
    nodes.brokers = json.rows("brokers").map { BrokerID(Int32(clamping: $0.integer ?? 0)) }
    nodes.voters = json.rows("voters").map { row in
      QuorumVoter(
        id: BrokerID(Int32(clamping: row["id"]?.integer ?? 0)), host: row.word("host"),
        port: UInt16(clamping: row["port"]?.integer ?? 0), listener: row.word("listener"))
    }
    nodes.storesVoters = json["voters_in_metadata"]?.bool ?? false
    topicsWithFewerReplicas = json.words("topics_with_fewer_replicas")
    groupsReturnTo = json.moment("groups_return_to_ms")
    rewoundGroups = Set(json.words("rewound_groups"))
    groupsAhead = Set(json.words("groups_ahead"))
    rewoundShareGroups = Set(json.words("rewound_share_groups"))
    shareGroupsAhead = Set(json.words("share_groups_ahead"))
  }
}

extension RestoreFindings.Partition {
  fileprivate var json: JSON {
    func pair(_ range: Range<Offset>) -> JSON { [range.lowerBound.rawValue, range.upperBound.rawValue].json }
    return [
      "topic": name.topic.json, "partition": name.partition.rawValue.json, "offsets": pair(offsets),
      "complete_at_ms": completeAt.json, "lost": lost.map(pair).json, "bad_objects": badObjects.json,
      "deleted_later": deletedLater.map(pair) ?? .null,
    ]
  }

  fileprivate init(_ row: JSON) {
    func range(_ pair: JSON?) -> Range<Offset> {
      let ends = (pair?.array ?? []).map { Offset(Int64($0.integer ?? 0)) }
      return (ends.min() ?? .zero)..<(ends.max() ?? .zero)
    }
    self.init(
      name: TopicPartition(row.word("topic"), PartitionID(Int32(clamping: row["partition"]?.integer ?? 0))),
      offsets: range(row["offsets"]), completeAt: row.moment("complete_at_ms"), lost: row.rows("lost").map(range),
      deletedLater: row.rows("deleted_later").isEmpty ? nil : range(row["deleted_later"]),
      badObjects: row.words("bad_objects"))
  }
}

extension DataLoss {
  fileprivate var json: JSON {
    let last = offsets.upperBound - 1
    return [
      "topic": topic.json, "partition": partition.json, "first_offset": offsets.lowerBound.rawValue.json,
      "last_offset": last.rawValue.json, "count": count.json, "cause": cause.rawValue.json,
      "detected_at_ms": detectedAt.json, "group": group.json,
    ]
  }

  fileprivate init(row: JSON) {
    func number(_ name: String) -> Int64 { Int64(row[name]?.integer ?? 0) }
    let name = TopicPartition(row.word("topic"), PartitionID(Int32(clamping: number("partition"))))
    let start = Offset(number("first_offset"))
    let end = max(start, Offset(number("last_offset")) + 1)
    let cause = Cause(rawValue: row.word("cause")) ?? .unknown
    self.init(cause, name, start..<end, count: number("count"), at: number("detected_at_ms"))
    group = row["group"]?.string
  }
}

extension JSON {
  fileprivate func word(_ name: String) -> String { self[name]?.string ?? "" }
  fileprivate func moment(_ name: String) -> Int64? { self[name]?.integer.map(Int64.init) }
  fileprivate func rows(_ name: String) -> [JSON] { self[name]?.array ?? [] }
  fileprivate func words(_ name: String) -> [String] { rows(name).compactMap(\.string) }
}
