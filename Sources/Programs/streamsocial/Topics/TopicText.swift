import CommandLineTool
import JSON
import KafkaClient
import Primitives

/// Topics as text for people and as JSON for programs.
enum TopicText {
  typealias Extents = [TopicPartition: PartitionExtent]

  /// How long to wait for offsets. If a leader does not answer in this time, its offsets are shown as unknown.
  static func patience(_ arguments: Arguments) -> Duration { min(SharedOptions.patience(arguments), .seconds(5)) }

  /// The sums of all partitions, or a question mark if one of them is unknown.
  static func sum(_ topic: TopicDescription, _ extents: Extents) -> (records: String, bytes: String) {
    let all = topic.partitions.map { extents[TopicPartition(topic.name, PartitionID($0.id))] }
    func sum(_ value: (PartitionExtent) -> Int64?) -> Int64? {
      all.reduce(Int64(0)) { sum, extent in
        guard let sum, let extent, let value = value(extent) else { return nil }
        return sum.addingReportingOverflow(value).partialValue
      }
    }
    return (
      sum { extent in extent.end.flatMap { end in extent.start.map { max(0, end - $0) } } }
        .map { Text.grouped(Int($0)) } ?? "?", sum(\.bytes).map { Text.bytes(Double($0)) } ?? "?"
    )
  }

  /// Unknown if a leader did not answer: then the metadata may be outdated, too.
  static func state(_ topic: TopicDescription, _ extents: Extents) -> String {
    if topic.partitions.contains(where: { $0.leader < 0 }) { return "unavailable" }
    if topic.partitions.contains(where: { $0.inSync.count < $0.replicas.count }) { return "under-replicated" }
    let isKnown = topic.partitions.allSatisfy { extents[TopicPartition(topic.name, PartitionID($0.id))]?.end != nil }
    return isKnown ? "in sync" : "unknown"
  }

  static func text(_ topic: TopicDescription, _ extents: Extents, _ settings: [TopicSetting]) -> String {
    var lines = ["\(topic.name)  \(state(topic, extents))  id \(topic.id)\(topic.isInternal ? "  internal" : "")", ""]
    var table = Table([">PARTITION", ">LEADER", ">EPOCH", "REPLICAS", "IN SYNC", ">START", ">END", ">SIZE"])
    for partition in topic.partitions {
      let extent = extents[TopicPartition(topic.name, PartitionID(partition.id))]
      table.add([
        "\(partition.id)", partition.leader < 0 ? "none" : "\(partition.leader)", "\(partition.leaderEpoch)",
        text(partition.replicas), text(partition.inSync), extent?.start.map { "\($0)" } ?? "?",
        extent?.end.map { "\($0)" } ?? "?", extent?.bytes.map { Text.bytes(Double($0)) } ?? "?",
      ])
    }
    lines.append(table.rendered())
    var values = Table(["SETTING", "VALUE", "SOURCE"])
    for setting in settings { values.add([setting.name, setting.value, setting.source.name]) }
    if !settings.isEmpty { lines += ["", values.rendered()] }
    return lines.joined(separator: "\n")
  }

  /// `configs` has only the topic's own settings. `settings`, if not empty, has all of them with their sources. Offsets
  /// and sizes are null if the leader did not answer.
  static func json(_ topic: TopicDescription, _ extents: Extents, settings: [TopicSetting] = []) -> JSON {
    var members: [(String, JSON)] = [
      ("name", .string(topic.name)), ("id", .string(topic.id.description)), ("internal", .bool(topic.isInternal)),
      ("state", .string(state(topic, extents))),
      ("configs", .object(settings.filter(\.isOwn).map { ($0.name, .string($0.value)) })),
      (
        "partitions",
        .array(
          topic.partitions.map { partition in
            let extent = extents[TopicPartition(topic.name, PartitionID(partition.id))]
            return [
              "id": .integer(Int(partition.id)), "leader": .integer(Int(partition.leader)),
              "leader_epoch": .integer(Int(partition.leaderEpoch)), "replicas": partition.replicas.json,
              "isr": partition.inSync.json, "start_offset": (extent?.start).json, "end_offset": (extent?.end).json,
              "bytes": (extent?.bytes).json,
            ]
          })
      ),
    ]
    if !settings.isEmpty {
      members.append(
        (
          "settings",
          .array(
            settings.map {
              ["name": .string($0.name), "value": .string($0.value), "source": .string($0.source.name)]
            })
        ))
    }
    return .object(members)
  }

  private static func text(_ ids: [Int32]) -> String { ids.map { "\($0)" }.joined(separator: ",") }
}
