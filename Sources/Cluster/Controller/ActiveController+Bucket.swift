import Metadata
import Primitives
import Settings
import Wire

/// What the controller does for a cluster with a bucket. It never uses the bucket itself.
extension ActiveController {
  private func compacts(_ own: [String: String]) -> Bool {
    let policy = TopicSettings.cleanupPolicy
    let value = own[policy.name].flatMap(policy.usable) ?? image.configs[.clusterDefault].flatMap(policy.inherited)
    return value?.list?.contains("compact") ?? configuration.compactsByDefault
  }

  func tierConflict(in settings: [String: String], of topic: String) -> String? {
    guard configuration.hasBucket else { return nil }
    return TopicSettings.tierConflict(
      settings, before: image.configs[.topic(topic)] ?? [:], compacts: compacts(settings))
  }

  /// Carries out `streamsocial.remote.new.topics`. The topic gets a setting of its own, so that no later change of a
  /// default can take its records away.
  func recordsForTier(of topic: String, _ own: [String: String]) -> [MetadataRecord] {
    let name = TopicSettings.remoteStorageEnable.name
    guard configuration.tiersNewTopics, own[name] == nil, !compacts(own) else { return [] }
    return [MetadataImage.config(.topic(topic), name, "true")]
  }

  /// Remembers the topics that these records delete, until the brokers have deleted their objects. The last 1,400 fit
  /// into a setting.
  func recordsForBucket(deleting records: [MetadataRecord]) -> [MetadataRecord] {
    let ids = records.compactMap { if case .removeTopic(let removal) = $0 { removal.topicId } else { nil } }
    guard configuration.hasBucket, !ids.isEmpty else { return [] }
    let list = (image.topicsDeletedInBucket + ids).suffix(1400).map(\.description).joined(separator: ",")
    return [MetadataImage.config(.clusterDefault, Setting.streamsocialRemoteDeleted.name, list)]
  }
}
