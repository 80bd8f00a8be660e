import ClusterQueries
import Sinks
import Social

/// Creates the journal and the histories, and keeps the settings that erasure needs.
final class ErasureTopics {
  let partitions: [PartitionName]
  private let cluster: ErasedCluster
  private let counts: PartitionCounts
  private var prepared: Set<String> = []

  /// The most time that a segment of the platform's topics covers.
  private static let segmentMilliseconds: Int64 = 86_400_000
  /// For how long Apache Kafka keeps the files of deleted segments. Its default is a minute.
  static let deleteDelayMilliseconds: Int64 = 1000

  init(in cluster: ErasedCluster, counts: PartitionCounts) {
    self.cluster = cluster
    self.counts = counts
    partitions = PartitionNumbers(counts).names
  }

  /// All events and histories, whether they exist or not.
  var logs: [LogName] { partitions.flatMap { [.events($0), .history($0)] } }
  var names: [String] { Set(logs.map(\.topic)).sorted() }

  /// For how many milliseconds the topic keeps records. Nil means for ever.
  func retention(of topic: SocialTopic) throws -> Int64? {
    guard topic != .userActions, let text = try cluster.settings(of: topic.nameInCluster)["retention.ms"],
      let milliseconds = Int64(text), milliseconds > 0
    else { return nil }
    return milliseconds
  }

  func shortenSegments(of topic: String) throws {
    try alter(
      topic, ["segment.ms": "\(ErasurePass.shortSegment)", "file.delete.delay.ms": "\(Self.deleteDelayMilliseconds)"])
  }

  func restoreSegments(of topic: String) throws { try alter(topic, ["segment.ms": "\(Self.segmentMilliseconds)"]) }

  private func alter(_ topic: String, _ settings: [String: String]) throws {
    let changes: SettingChanges = settings.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    try cluster.ask { try $0.orders.alter(.topic(topic), changes) }
  }

  /// Makes the log's topic ready for writing, once in each erasure.
  func prepare(_ log: LogName) throws {
    guard !prepared.contains(log.topic) else { return }
    switch log {
    case .events: break
    case .history(let name): try create(log, partitions: counts[name.topic], like: name.topic)
    case .journal: try create(log, partitions: 1, like: .userActions)
    }
    prepared.insert(log.topic)
  }

  /// Creates the topic with as many replicas as its model has. If it exists, it only gets the settings.
  private func create(_ log: LogName, partitions: Int32, like model: SocialTopic) throws {
    let settings = try settings(for: log, like: model)
    let existing = try cluster.metadata(of: [log.topic, model.nameInCluster]).topics
    guard existing[log.topic] == nil else {
      // Its segments may just have been shortened.
      return try alter(log.topic, settings.filter { $0.key != "segment.ms" })
    }
    // A partition that moves has its old and its new replicas.
    let replicas = existing[model.nameInCluster]?.partitions.map(\.replicaNodes.count).min() ?? -1
    try cluster.ask { try $0.orders.createTopic(log.topic, partitions: partitions, replicas: replicas, settings) }
    try cluster.ask(about: .topics([log.topic])) {
      if $0.metadata.topics.isEmpty { throw QueryError(.passing, "the brokers do not know \(log.topic) yet") }
    }
  }

  private func settings(for log: LogName, like model: SocialTopic) throws -> [String: String] {
    let theirs = try cluster.settings(of: model.nameInCluster)
    let largest = min(Int64(Int32.max), 2 * max(1 << 20, theirs["max.message.bytes"].flatMap { Int64($0) } ?? 0))
    let kept = try retention(of: model) ?? -1
    var settings = [
      "cleanup.policy": "delete",
      "retention.ms": "\(kept)",
      "retention.bytes": "-1",
      "segment.ms": "\(Self.segmentMilliseconds)",
      "file.delete.delay.ms": "\(Self.deleteDelayMilliseconds)",
      "compression.type": "producer",
      "max.message.bytes": "\(largest)",
      // The events are deleted once it has them. So a power failure of all brokers must not take them away.
      "flush.messages": "1",
      "unclean.leader.election.enable": "false",
    ]
    // A mirror copies the setting, and may have more replicas than this cluster.
    if theirs["min.insync.replicas"] != "1" { settings["min.insync.replicas"] = theirs["min.insync.replicas"] }
    if case .history = log, theirs["remote.storage.enable"] == "true" {
      // The history is tiered, too. Otherwise the old events would come back from the bucket to the disks.
      let local = theirs["local.retention.ms"].flatMap { Int64($0) } ?? -2
      settings["remote.storage.enable"] = "true"
      settings["local.retention.ms"] = "\(local >= 0 && (kept < 0 || local <= kept) ? local : -2)"
      settings["local.retention.bytes"] = theirs["local.retention.bytes"]
    }
    return settings
  }
}
