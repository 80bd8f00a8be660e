import JSON
import Primitives
import Tiering

/// What a restore has found in the bucket.
package struct RestoreFindings: Sendable {
  package struct Partition: Sendable {
    package let name: TopicPartition
    package var offsets: Range<Offset>
    /// It has everything that was acknowledged before this moment, apart from `lost`. Nil if no backup of it was ever
    /// completed. Milliseconds since 1970.
    package var completeAt: Int64?
    /// Offsets whose objects are missing or damaged.
    package var lost: [Range<Offset>] = []
  }

  /// The id of the cluster that was backed up.
  package var cluster: String
  package var newCluster: String
  /// The address at which the old objects stay behind. Nil if the new cluster has taken them over.
  package var copiedFrom: String?
  /// The same for topics, settings, users and rights.
  package var catalogAt: Int64?
  /// When the restore began.
  var restoredAt: Int64
  package var partitions: [Partition] = []
  package var missingSecrets: [MissingSecret] = []
  package var keptSettings: [KeptSetting] = []

  /// Everything is there that was acknowledged before this moment, apart from the `exceptions`.
  package var completeAt: Int64? { catalogAt.map { partitions.compactMap(\.completeAt).reduce($0, min) } }

  /// The id of a node's restored directory. The partitions name it, so that a restored empty log may lead.
  func disk(of node: BrokerID) -> UUID128 {
    var random = RandomSource(seed: UInt64(bitPattern: restoredAt), number: node.rawValue)
    return .random(using: &random)
  }

  package var exceptions: [String] {
    partitions.flatMap { partition in
      partition.lost.map {
        "\(partition.name): offsets \($0.lowerBound) to \($0.upperBound - 1) are missing or damaged"
      }
        + (partition.completeAt != nil
          ? []
          : ["\(partition.name): no backup of it was completed; it ends at offset \(partition.offsets.upperBound)"])
    }
  }

  package func text(_ form: CommandForm) -> String {
    let heading = "The backup has no secret settings. When the cluster runs, give it these again:"
    var lines = [text]
    for kept in keptSettings {
      let reason = kept.reason == .oldDefault ? "the old brokers' default" : "because the backup lacks the old default"
      lines.append("The topic \(kept.topic) gets \(kept.name)=\(kept.value), \(reason).")
    }
    if !missingSecrets.isEmpty { lines.append(heading) }
    lines += missingSecrets.map { "  " + $0.line(form) }
    return lines.joined(separator: "\n")
  }

  var text: String {
    let offsets = partitions.reduce(0) { $0 + ($1.offsets.upperBound - $1.offsets.lowerBound) }
    let topics = Set(partitions.map(\.name.topic)).count
    let size =
      "The backup of cluster \(cluster) has \(topics) topics, \(partitions.count) partitions and \(offsets) offsets."
    let moment = completeAt.map { String(decoding: Timestamp.text(milliseconds: $0), as: UTF8.self) }
    let claim =
      moment.map { "Everything that was acknowledged before \($0) is there\(exceptions.isEmpty ? "." : ", except:")" }
      ?? "No round of the backup was completed, so anything may be missing."
    let more = exceptions.count > 20 ? ["  and \(exceptions.count - 20) more; --output json lists all"] : []
    let rest = "Later records may be missing, and later transactions may be there in part."
    return ([size, claim] + exceptions.prefix(20).map { "  " + $0 } + more + (moment == nil ? [] : [rest]))
      .joined(separator: "\n")
  }

  package func json(_ form: CommandForm) -> JSON {
    func pair(_ range: Range<Offset>) -> JSON { [range.lowerBound.rawValue, range.upperBound.rawValue].json }
    let rows = partitions.map { partition -> JSON in
      [
        "topic": partition.name.topic.json, "partition": partition.name.partition.rawValue.json,
        "offsets": pair(partition.offsets), "complete_at_ms": partition.completeAt.json,
        "lost": partition.lost.map(pair).json,
      ]
    }
    let kept = keptSettings.map { kept -> JSON in
      ["topic": kept.topic.json, "name": kept.name.json, "value": kept.value.json, "reason": kept.reason.rawValue.json]
    }
    return [
      "cluster": cluster.json, "complete_at_ms": completeAt.json, "exceptions": exceptions.json,
      "catalog_at_ms": catalogAt.json, "restored_at_ms": restoredAt.json, "partitions": rows.json,
      "new_cluster": newCluster.json, "copied_from": copiedFrom.json,
      "missing_secrets": missingSecrets.map { $0.json(form) }.json, "kept_settings": kept.json,
    ]
  }
}

extension RestoreFindings {
  init(of plan: Catalog) throws {
    let json = try JSON(parsing: String(decoding: plan.restoration, as: UTF8.self))
    func time(_ value: JSON?) -> Int64? { value?.integer.map(Int64.init) }
    func range(_ value: JSON?) -> Range<Offset> {
      let ends = (value?.array ?? []).map { Offset(time($0) ?? 0) }
      return (ends.min() ?? .zero)..<(ends.max() ?? .zero)
    }
    self.init(
      cluster: json["cluster"]?.string ?? "", newCluster: json["new_cluster"]?.string ?? "",
      copiedFrom: json["copied_from"]?.string, catalogAt: time(json["catalog_at_ms"]),
      restoredAt: time(json["restored_at_ms"]) ?? 0)
    missingSecrets = (json["missing_secrets"]?.array ?? []).map { MissingSecret($0) }
    keptSettings = (json["kept_settings"]?.array ?? []).map { row in
      func text(_ name: String) -> String { row[name]?.string ?? "" }
      let reason = KeptSetting.Reason(rawValue: text("reason")) ?? .oldDefault
      return KeptSetting(topic: text("topic"), name: text("name"), value: text("value"), reason: reason)
    }
    partitions = (json["partitions"]?.array ?? []).map { row in
      Partition(
        name: TopicPartition(row["topic"]?.string ?? "", PartitionID(Int32(clamping: row["partition"]?.integer ?? 0))),
        offsets: range(row["offsets"]), completeAt: time(row["complete_at_ms"]),
        lost: (row["lost"]?.array ?? []).map(range))
    }
  }
}
