import BackupRounds
import CommitLog
import Metadata
import Primitives
import Settings
import Tiering

/// A setting that a restore gives to a topic, so that the new nodes' defaults cannot change how it behaves.
package struct KeptSetting: Equatable, Sendable {
  package enum Reason: String, Sendable {
    /// The topic had this value from the old brokers.
    case oldDefault = "old_default"
    /// The backup does not say what the old brokers' retention was, so the topic keeps everything.
    case unknownDefault = "unknown_default"
    /// The user wants to keep records that have expired.
    case expired
  }

  package var topic: String
  package var name: String
  package var value: String
  package var reason: Reason
}

/// The defaults of the cluster that was backed up. It decides which of them the restored topics get as their own.
struct OldDefaults {
  let image: MetadataImage
  /// The old brokers' files, as far as the backup has them.
  let files: [BrokerID: StoredSettings]
  /// The file of the node that is restored.
  let newFile: [String: String]

  private static let retentions = [TopicSettings.retentionMs, TopicSettings.retentionBytes]
  private static let localRetentions = [TopicSettings.localRetentionMs, TopicSettings.localRetentionBytes]
  /// The settings that decide when records are deleted.
  private static let deleting =
    retentions + [TopicSettings.cleanupPolicy, TopicSettings.deleteRetentionMs, TopicSettings.minCompactionLagMs]

  private var newSources: SettingSources {
    SettingSources(allBrokers: image.configs[.clusterDefault] ?? [:], file: newFile)
  }

  func settings(toKeepFor topic: TopicRegistration, _ manifests: [Manifest], now: Int64) -> [KeptSetting] {
    if flaw("a restore forgets the old defaults") { return [] }
    guard !InternalTopics.contains(topic.name) else { return [] }
    let brokers = Set(topic.partitions.flatMap(\.replicas)).sorted()
    let oldSources = brokers.compactMap { id in files[id].map { image.settings(of: id, file: $0.values) } }
    let isKnown = topic.partitions.allSatisfy { $0.replicas.contains { files[$0] != nil } }
    return inheritedSettings(of: topic.name).compactMap { setting in
      if !isKnown, Self.retentions.has(setting), mayDeleteTooSoon(setting, of: topic.name, manifests, now: now) {
        return KeptSetting(topic: topic.name, name: setting.name, value: "-1", reason: .unknownDefault)
      }
      let values = oldSources.compactMap { $0.topicDefault(setting) }
      guard let old = Self.safest(of: values, for: setting), needsOwnValue(setting, old) else { return nil }
      return KeptSetting(topic: topic.name, name: setting.name, value: old.description, reason: .oldDefault)
    }
  }

  /// The settings of the topic's logs in the new cluster.
  func config(of topic: String, with kept: [KeptSetting]) -> LogConfig {
    var config = LogConfig(newSources)
    config.set { image.setting($0, ofTopic: topic) }
    config.set { setting in kept.first { $0.name == setting.name }.flatMap { setting.usable($0.value) } }
    return config
  }

  /// The lines of the first old broker's file that would make a difference in the new one.
  var missingLines: [String] {
    guard let old = files.min(by: { $0.key < $1.key })?.value.values else { return [] }
    return old.sorted { $0.key < $1.key }.compactMap { name, text in
      guard !StoredSettings.place.contains(name), newFile[name] == nil, let setting = BrokerSettings.table[name],
        setting.usable(text) != setting.standardValue
      else { return nil }
      return PropertiesFile.line(name, text)
    }
  }

  /// The settings that the topic takes from its brokers. How many replicas must be in sync is left to the new cluster.
  private func inheritedSettings(of topic: String) -> [Setting] {
    let isTiered = image.setting(TopicSettings.remoteStorageEnable, ofTopic: topic)?.flag == true
    let leftOut = [TopicSettings.minInsyncReplicas] + (isTiered ? [] : Self.localRetentions)
    return TopicSettings.table.all.filter { setting in
      !setting.inherits.isEmpty && !leftOut.has(setting) && image.configs[.topic(topic)]?[setting.name] == nil
    }
  }

  private func needsOwnValue(_ setting: Setting, _ old: SettingValue) -> Bool {
    // An old default must not keep a topic from syncing on nodes that sync.
    if setting.name == TopicSettings.flushMessages.name, newSources.topicDefault(setting)?.number == 1 { return false }
    if old != newSources.topicDefault(setting) { return true }
    // This node's file has the line, but another node, or the next `up`, may lack it.
    let withoutFile = SettingSources(allBrokers: image.configs[.clusterDefault] ?? [:])
    return Self.deleting.has(setting) && old != withoutFile.topicDefault(setting)
  }

  /// Whether the new default cannot stand for an unknown old one: nobody has chosen it, or it deletes records at once.
  private func mayDeleteTooSoon(_ retention: Setting, of topic: String, _ manifests: [Manifest], now: Int64) -> Bool {
    let config = config(of: topic, with: [])
    guard config.deletes, image.setting(retention, ofTopic: topic) == nil,
      newSources.topicDefault(retention)?.number ?? -1 >= 0
    else { return false }
    return retention.inherited(from: newFile) == nil
      || manifests.contains { $0.start(after: config, laterBytes: 0, now: now) > $0.start }
  }

  /// If the brokers' values differ, the one that keeps the most records.
  private static func safest(of values: [SettingValue], for setting: Setting) -> SettingValue? {
    guard deleting.has(setting) else { return values.first }
    if let policies = values.first?.list {
      return .list(policies.filter { policy in values.allSatisfy { $0.list?.contains(policy) == true } })
    }
    let limits = values.compactMap(\.number)
    return (limits.first { $0 < 0 } ?? limits.max()).map(SettingValue.number)
  }
}

extension SettingSources {
  fileprivate func topicDefault(_ setting: Setting) -> SettingValue? { found(setting, ofTopic: nil).first?.value }
}

extension [Setting] {
  fileprivate func has(_ setting: Setting) -> Bool { contains { $0.name == setting.name } }
}
