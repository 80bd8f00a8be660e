import Metadata
import Primitives
import Settings
import Wire

/// What the controller does for a cluster with a bucket. It never uses the bucket itself.
extension ActiveController {
  static let retentions = [
    TopicSettings.retentionMs, TopicSettings.retentionBytes, TopicSettings.localRetentionMs,
    TopicSettings.localRetentionBytes,
  ]

  private func value(of setting: Setting, _ own: [String: String]) -> SettingValue? {
    own[setting.name].flatMap(setting.usable) ?? image.configs[.clusterDefault].flatMap(setting.inherited)
      ?? configuration.tierDefaults[setting.name]
  }

  private func compacts(_ own: [String: String]) -> Bool {
    value(of: TopicSettings.cleanupPolicy, own)?.list?.contains("compact") == true
  }

  func tierConflict(in settings: [String: String], of topic: String) -> String? {
    guard configuration.hasBucket else { return nil }
    // A mirror's copy must take its source's retention. If that is shorter than the local one, it wins.
    let isCopy = MirrorMark(settings[MirrorMark.setting.name])?.role == .following
    var applied = settings
    for setting in Self.retentions { applied[setting.name] = isCopy ? nil : value(of: setting, settings)?.description }
    return TopicSettings.tierConflict(
      applied, before: image.configs[.topic(topic)] ?? [:], compacts: compacts(settings))
  }

  /// Carries out `streamsocial.remote.new.topics`. The topic gets a setting of its own, so that no later change of a
  /// default can take its records away.
  func recordsForTier(of topic: String, _ own: [String: String]) -> [MetadataRecord] {
    let name = TopicSettings.remoteStorageEnable.name
    // A coordinator reads its topic only from the disk.
    guard configuration.tiersNewTopics, own[name] == nil, !compacts(own), !InternalTopics.contains(topic) else {
      return []
    }
    return [MetadataImage.config(.topic(topic), name, "true")]
  }

  /// Remembers the topics that these records delete, until the brokers have deleted their objects. The last 1,400 fit
  /// into a setting.
  func recordsForBucket(deleting records: [MetadataRecord]) -> [MetadataRecord] {
    let ids = records.compactMap { if case .removeTopic(let removal) = $0 { removal.topicId } else { nil } }
    // A cluster that once had a bucket may get it again.
    let hadBucket = image.configs[.clusterDefault]?[Setting.streamsocialRemoteHistory.name] != nil
    guard configuration.hasBucket || hadBucket, !ids.isEmpty else { return [] }
    let list = (image.topicsDeletedInBucket + ids).suffix(1400).map(\.description).joined(separator: ",")
    return [MetadataImage.config(.clusterDefault, Setting.streamsocialRemoteDeleted.name, list)]
  }
}
