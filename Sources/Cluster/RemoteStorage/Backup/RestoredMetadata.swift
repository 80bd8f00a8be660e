import BackupRounds
import Metadata
import Primitives
import Settings
import Wire

/// The metadata with which a restored cluster begins: the old one, without the old nodes.
///
/// No partition has a leader or a replica in sync. So the controller compares the logs of all replicas, and a node that
/// was not restored cannot lead.
struct RestoredMetadata {
  let old: MetadataImage
  /// The first leader epoch of each restored partition.
  let epochs: [TopicIDPartition: LeaderEpoch]
  let findings: RestoreFindings

  private var brokers: [BrokerID] { findings.nodes.brokers }

  func records() -> [MetadataRecord] {
    var ids = ProducerIdsRecord()
    ids.brokerId = -1
    ids.brokerEpoch = -1
    ids.nextProducerId = old.nextProducerID.rawValue.adding(clamping: RestorePlan.idMargin)
    var elections = FeatureLevelRecord()
    elections.name = Feature.eligibleLeaders.name
    elections.featureLevel = 1
    // The catalog may be newer than the logs, so a mirror must find out anew up to when it is complete.
    let claims = old.mirrors.filter(\.state.isCopying).map { MirrorDefinition.key($0.name, .complete) }
    var turn = 0
    let kept: [MetadataRecord] = old.records().compactMap { record in
      switch record {
      case .registerBroker, .registerController, .producerIds: return nil
      case .featureLevel(let feature): return feature.name == elections.name ? nil : record
      case .topic(let topic): return topic.name == InternalTopics.transactions ? nil : record
      case .config(let setting): return isKept(setting) && !claims.contains(setting.name) ? record : nil
      case .partition(let partition): return placed(partition, turn: &turn)
      default: return record
      }
    }
    let settings = findings.keptSettings.map { MetadataImage.config(.topic($0.topic), $0.name, $0.value) }
    return kept + settings + deletionOfTransactions + [.featureLevel(elections), .producerIds(ids)]
  }

  /// The record that lets the brokers delete the objects of `__transaction_state`, which is not restored.
  private var deletionOfTransactions: [MetadataRecord] {
    guard let id = old.topicID(InternalTopics.transactions) else { return [] }
    let list = (old.topicsDeletedInBucket + [id]).suffix(1400).map(\.description).joined(separator: ",")
    return [MetadataImage.config(.clusterDefault, Setting.streamsocialRemoteDeleted.name, list)]
  }

  /// A partition keeps its brokers if all of them return. The others get the new brokers in turn.
  private func placed(_ partition: PartitionRecord, turn: inout Int) -> MetadataRecord? {
    guard let epoch = epochs[TopicIDPartition(partition.topicId, PartitionID(partition.partitionId))] else {
      return nil
    }
    var replicas = partition.replicas.filter { !partition.removingReplicas.contains($0) }
    if !replicas.allSatisfy({ brokers.contains(BrokerID($0)) }) {
      turn += 1
      replicas = (0..<min(replicas.count, brokers.count)).map { brokers[(turn + $0) % brokers.count].rawValue }
    }
    var new = PartitionRecord()
    new.topicId = partition.topicId
    new.partitionId = partition.partitionId
    new.replicas = replicas
    new.directories = replicas.map { findings.disk(of: BrokerID($0)) }
    new.leader = -1
    new.leaderEpoch = epoch.rawValue
    new.partitionEpoch = partition.partitionEpoch
    return .partition(new)
  }

  private func isKept(_ setting: ConfigRecord) -> Bool {
    let resource = ConfigResource(type: setting.resourceType, name: setting.resourceName)
    guard resource.type == ConfigResource.clusterDefault.type else {
      return resource != .topic(InternalTopics.transactions)
    }
    if MissingSecret.isSecret(setting) { return MirrorDefinition.field(setting.name) != nil }
    if let id = Int32(setting.resourceName) { return brokers.contains(BrokerID(id)) }
    if setting.name == NodeSettings.replicationFactor.name { return Int(setting.value ?? "") ?? 0 <= brokers.count }
    return NodeSettings.setting(setting.name) == nil
  }
}
