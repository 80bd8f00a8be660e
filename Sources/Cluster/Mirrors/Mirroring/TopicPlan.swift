import Primitives
import Settings
import Wire

/// The requests to the controller that make the local topics equal to the source's. It never deletes one.
package struct TopicPlan: Sendable {
  /// A topic of this cluster.
  package struct Local: Sendable {
    package var partitions: Int
    package var settings: [String: String]

    package init(partitions: Int, settings: [String: String]) {
      self.partitions = partitions
      self.settings = settings
    }
  }

  package private(set) var creations = CreateTopicsRequest()
  package private(set) var growth = CreatePartitionsRequest()
  package private(set) var changes = IncrementalAlterConfigsRequest()
  /// Topics that exist here, but not as copies.
  package private(set) var conflicts: [String] = []
  /// Whether all of the source's partitions exist here already.
  package private(set) var isComplete = true
  private let mirror: String
  private let defaults: SettingSources
  private let brokers: Int
  /// How many more metadata records this plan may cause. A later plan has the rest.
  private var room = 2000

  /// The settings that decide which records a topic keeps and takes. A copy also gets the source's defaults for them.
  private static let essential = Set(
    [
      TopicSettings.cleanupPolicy, TopicSettings.retentionMs, TopicSettings.retentionBytes,
      TopicSettings.deleteRetentionMs, TopicSettings.minCompactionLagMs, TopicSettings.maxCompactionLagMs,
      TopicSettings.maxMessageBytes, TopicSettings.messageTimestampType, TopicSettings.compressionType,
    ].map(\.name) + timestampLimits)
  private static let timestampLimits = [
    TopicSettings.messageTimestampBeforeMaxMs.name, TopicSettings.messageTimestampAfterMaxMs.name,
  ]

  /// - Parameter brokers: how many brokers may get replicas.
  package init(mirror: String, defaults: SettingSources, brokers: Int) {
    self.mirror = mirror
    self.defaults = defaults
    self.brokers = brokers
    creations.timeoutMs = 10_000
    growth.timeoutMs = 10_000
  }

  /// Plans one of the source's topics.
  ///
  /// - Parameter described: the topic's settings at the source. Nil if they were not asked for.
  package mutating func add(
    _ source: MetadataResponse.MetadataResponseTopic,
    described: [DescribeConfigsResponse.DescribeConfigsResourceResult]?, local: Local?
  ) {
    let name = source.name ?? ""
    let highest = source.partitions.map(\.leaderEpoch).max() ?? 0
    guard let local else {
      isComplete = false
      guard let described, room > 0, !source.partitions.isEmpty else { return }
      let mark = MirrorMark(.following, mirror: mirror, source: source.topicId, epoch: MirrorMark.epoch(above: highest))
      return create(source, settings(described).merging([MirrorMark.setting.name: mark.description]) { $1 })
    }
    guard var mark = MirrorMark(local.settings[MirrorMark.setting.name]), mark.role == .following, mark.mirror == mirror
    else {
      isComplete = false
      return conflicts.append(name)
    }
    // The partitions report a topic that was replaced.
    guard mark.source.isZero || source.topicId.isZero || mark.source == source.topicId else { return }
    if source.partitions.count > local.partitions || source.partitions.isEmpty { isComplete = false }
    guard room > 0 else { return }
    if source.partitions.count > local.partitions {
      var topic = CreatePartitionsRequest.CreatePartitionsTopic()
      topic.name = name
      topic.count = Int32(clamping: source.partitions.count)
      topic.assignments = nil
      growth.topics.append(topic)
      room -= source.partitions.count - local.partitions
    }
    var wanted =
      described.map { settings($0).merging(local.settings.filter { !Self.isCopied($0.key) }) { $1 } } ?? local.settings
    // `replicate` sets it, because a copy may have more replicas than its original.
    let minimum = Setting.minInsyncReplicas.name
    wanted[minimum] = wanted[minimum] ?? local.settings[minimum]
    if highest.adding(clamping: MirrorMark.epochMargin / 2) > mark.epoch.rawValue {
      mark.epoch = MirrorMark.epoch(above: highest)
      wanted[MirrorMark.setting.name] = mark.description
    }
    change(name, from: local.settings, to: wanted)
  }

  /// Whether a copy gets this setting. Those about brokers, tiers and mirrors belong to their cluster.
  private static func isCopied(_ name: String) -> Bool {
    TopicSettings.table[name] != nil && !name.hasSuffix(".throttled.replicas")
      && !["streamsocial.", "remote.", "local."].contains(where: name.hasPrefix)
  }

  private func settings(_ described: [DescribeConfigsResponse.DescribeConfigsResourceResult]) -> [String: String] {
    var settings: [String: String] = [:]
    for row in Self.withTimestampLimits(described) where Self.isCopied(row.name) {
      // Older versions of Kafka allow values that ours does not. The nearest valid one takes their place.
      guard let setting = TopicSettings.table[row.name], let text = row.value, let value = setting.usable(text) else {
        continue
      }
      let isOwn = row.configSource == SettingSources.Source.topic.rawValue
      if isOwn || Self.essential.contains(row.name) && defaults.found(setting, ofTopic: nil).first?.value != value {
        settings[row.name] = setting.problem(with: text) == nil ? text : value.description
      }
    }
    return settings
  }

  /// Splits the single limit on timestamps that Kafka has before version 4, unless the newer settings have a limit.
  private static func withTimestampLimits(
    _ rows: [DescribeConfigsResponse.DescribeConfigsResourceResult]
  ) -> [DescribeConfigsResponse.DescribeConfigsResourceResult] {
    guard var both = rows.first(where: { $0.name == "message.timestamp.difference.max.ms" }) else { return rows }
    var rows = rows.filter { !timestampLimits.contains($0.name) || $0.value != "\(Int64.max)" }
    for name in timestampLimits where !rows.contains(where: { $0.name == name }) {
      both.name = name
      rows.append(both)
    }
    return rows
  }

  private mutating func create(_ source: MetadataResponse.MetadataResponseTopic, _ settings: [String: String]) {
    var topic = CreateTopicsRequest.CreatableTopic()
    let factor = source.partitions.map(\.replicaNodes.count).min() ?? 1
    topic.name = source.name ?? ""
    topic.numPartitions = Int32(clamping: source.partitions.count)
    topic.replicationFactor = Int16(clamping: min(brokers, max(factor, defaults.integer(.defaultReplicationFactor))))
    topic.configs = settings.sorted { $0.key < $1.key }.map { name, value in
      var config = CreateTopicsRequest.CreatableTopicConfig()
      config.name = name
      config.value = value
      return config
    }
    creations.topics.append(topic)
    room -= 1 + source.partitions.count + settings.count
  }

  private mutating func change(_ topic: String, from before: [String: String], to after: [String: String]) {
    let names = Set(before.keys).union(after.keys).filter { before[$0] != after[$0] }.sorted()
    guard !names.isEmpty else { return }
    changes.resources += IncrementalAlterConfigsRequest(type: 2, name: topic, names.map { ($0, after[$0]) }).resources
    room -= 1 + names.count
  }
}
