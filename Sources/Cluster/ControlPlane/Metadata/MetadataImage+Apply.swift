import Primitives
import Settings
import Wire

extension MetadataImage {
  /// Applies one record. After an error the image is unchanged, but do not use it any more: it no longer follows the
  /// log.
  public mutating func apply(
    _ record: MetadataRecord, at offset: Offset, into delta: inout MetadataDelta
  ) throws(MetadataError) {
    switch record {
    case .registerBroker(let r): applyRegisterBroker(r, &delta)
    case .unregisterBroker(let r):
      _ = try registration(BrokerID(r.brokerId), BrokerEpoch(r.brokerEpoch))
      brokers[BrokerID(r.brokerId)] = nil
      delta.brokerChanged(BrokerID(r.brokerId))
    case .topic(let r):
      guard topicIDs[r.name] == nil, topics[r.topicId] == nil else { throw .duplicateTopic(r.name) }
      topicIDs[r.name] = r.topicId
      if let folded = TopicName.folded(r.name) { foldedNames[folded] = r.name }
      topics[r.topicId] = TopicRegistration(id: r.topicId, name: r.name, partitions: [])
    case .partition(let r): try applyPartition(r, &delta)
    case .partitionChange(let r): try applyPartitionChange(r, &delta)
    case .removeTopic(let r): try applyRemoveTopic(r, &delta)
    case .config(let r):
      let resource = ConfigResource(type: r.resourceType, name: r.resourceName)
      settingBytes += Self.bytes(resource, r.name, r.value) - Self.bytes(resource, r.name, configs[resource]?[r.name])
      configs[resource, default: [:]][r.name] = r.value
      if configs[resource]?.isEmpty == true { configs[resource] = nil }
      if resource == .clusterDefault, let node = NodeSettings.node(named: r.name) {
        standings[BrokerID(node)] = r.value.flatMap(NodeStanding.init)
      }
      delta.configChanged(resource)
    case .featureLevel(let r):
      features[r.name] = r.featureLevel == 0 ? nil : r.featureLevel
      delta.featuresChanged = true
    case .producerIds(let r):
      nextProducerID = ProducerID(r.nextProducerId)
      producerIDsOwner = (BrokerID(r.brokerId), BrokerEpoch(r.brokerEpoch))
    case .fenceBroker(let r):
      try changeBroker(BrokerID(r.id), BrokerEpoch(r.epoch), &delta) { $0.fenced = true }
    case .unfenceBroker(let r):
      try changeBroker(BrokerID(r.id), BrokerEpoch(r.epoch), &delta) { $0.fenced = false }
    case .brokerRegistrationChange(let r):
      try changeBroker(BrokerID(r.brokerId), BrokerEpoch(r.brokerEpoch), &delta) { broker in
        // 1 sets the field, −1 clears it, 0 means no change.
        if r.fenced != 0 { broker.fenced = r.fenced > 0 }
        if r.inControlledShutdown != 0 { broker.inControlledShutdown = r.inControlledShutdown > 0 }
        if !r.logDirs.isEmpty { broker.logDirs = r.logDirs }
        if let cordoned = r.cordonedLogDirs { broker.cordonedLogDirs = cordoned }
      }
    case .registerController(let r):
      controllers[BrokerID(r.controllerId)] = ControllerNode(
        id: BrokerID(r.controllerId), incarnation: r.incarnationId,
        listeners: r.endPoints.map {
          NodeListener(name: $0.name, host: $0.host, port: $0.port, securityProtocol: $0.securityProtocol)
        },
        features: r.features.map {
          SupportedFeature(name: $0.name, minLevel: $0.minSupportedVersion, maxLevel: $0.maxSupportedVersion)
        })
    case .clearElr(let r): try applyClearElr(r, &delta)
    case .accessControlEntry, .removeAccessControlEntry, .userScramCredential, .removeUserScramCredential, .clientQuota:
      try security.apply(record)
    case .noOp: break
    case .beginTransaction, .endTransaction, .abortTransaction:
      throw .unsupportedRecord("metadata transactions are not supported")
    }
    self.offset = offset
  }

  public mutating func apply(_ record: MetadataRecord, at offset: Offset) throws(MetadataError) {
    var delta = MetadataDelta()
    try apply(record, at: offset, into: &delta)
  }

  private mutating func applyRegisterBroker(_ r: RegisterBrokerRecord, _ delta: inout MetadataDelta) {
    let id = BrokerID(r.brokerId)
    brokers[id] = BrokerRegistration(
      id: id, epoch: BrokerEpoch(r.brokerEpoch), incarnation: r.incarnationId,
      listeners: r.endPoints.map {
        NodeListener(name: $0.name, host: $0.host, port: $0.port, securityProtocol: $0.securityProtocol)
      },
      features: r.features.map {
        SupportedFeature(name: $0.name, minLevel: $0.minSupportedVersion, maxLevel: $0.maxSupportedVersion)
      },
      rack: r.rack, fenced: r.fenced, inControlledShutdown: r.inControlledShutdown, logDirs: r.logDirs,
      cordonedLogDirs: r.cordonedLogDirs, hasReplacedDisk: r.unknownTags.marksReplacedDisk,
      mayHaveLostMetadata: r.unknownTags.marksLoss, diskChange: r.unknownTags.diskChange)
    delta.brokerChanged(id)
  }

  private func registration(_ id: BrokerID, _ epoch: BrokerEpoch) throws(MetadataError) -> BrokerRegistration {
    guard let broker = brokers[id], broker.epoch == epoch else { throw .unknownBroker(id, epoch) }
    return broker
  }

  private mutating func changeBroker(
    _ id: BrokerID, _ epoch: BrokerEpoch, _ delta: inout MetadataDelta, _ change: (inout BrokerRegistration) -> Void
  ) throws(MetadataError) {
    var broker = try registration(id, epoch)
    change(&broker)
    if !broker.fenced { broker.hasReplacedDisk = false }
    brokers[id] = broker
    delta.brokerChanged(id)
  }

  private mutating func applyPartition(_ r: PartitionRecord, _ delta: inout MetadataDelta) throws(MetadataError) {
    let partition = TopicIDPartition(r.topicId, PartitionID(r.partitionId))
    guard let count = topics[r.topicId]?.partitions.count else { throw .unknownTopic(r.topicId) }
    if let before = self.partition(partition), LeaderEpoch(r.leaderEpoch) > before.leaderEpoch {
      return replace(partition, before, by: PartitionRegistration(r), &delta)
    }
    guard Int(r.partitionId) == count else { throw .partitionOutOfOrder(partition) }
    let registration = PartitionRegistration(r)
    topics[r.topicId]?.partitions.append(registration)
    partitionCount += 1
    for broker in registration.replicas { partitionsByBroker[broker, default: []].insert(partition) }
    reindex(partition, from: nil, to: registration)
    delta.partitionCreated(partition)
  }

  private mutating func applyPartitionChange(
    _ r: PartitionChangeRecord, _ delta: inout MetadataDelta
  ) throws(MetadataError) {
    let partition = TopicIDPartition(r.topicId, PartitionID(r.partitionId))
    guard let before = self.partition(partition) else { throw .unknownPartition(partition) }
    var after = before
    after.merge(r)
    replace(partition, before, by: after, &delta)
  }

  private mutating func replace(
    _ partition: TopicIDPartition, _ before: PartitionRegistration, by after: PartitionRegistration,
    _ delta: inout MetadataDelta
  ) {
    topics[partition.topic]?.partitions[Int(partition.partition.rawValue)] = after
    reindex(partition, from: before, to: after)
    if case let replicas = after.replicas, replicas != before.replicas {
      for broker in before.replicas where !replicas.contains(broker) { forget(partition, on: broker) }
      for broker in replicas { partitionsByBroker[broker, default: []].insert(partition) }
    }
    delta.partitionChanged(partition)
    for id in after.isr where brokers[id]?.diskChange != nil && hasCaughtUpEverywhere(id) {
      brokers[id]?.diskChange = nil
      delta.brokerChanged(id)
    }
  }

  /// A partition with one replica has nowhere to catch up from, and tracks its missing disk itself.
  private func hasCaughtUpEverywhere(_ id: BrokerID) -> Bool {
    let replicas: Set<TopicIDPartition> = partitionsByBroker[id] ?? []
    guard replicas.count - (partitionsByMember[id]?.count ?? 0) <= leaderless.count else { return false }
    // The last known leader of a leaderless partition is a member, too.
    return replicas.lazy.compactMap(partition).allSatisfy { $0.replicas.count == 1 || $0.hasLeader && $0.hasMember(id) }
  }

  private mutating func applyRemoveTopic(_ r: RemoveTopicRecord, _ delta: inout MetadataDelta) throws(MetadataError) {
    guard let topic = topics[r.topicId] else { throw .unknownTopic(r.topicId) }
    for (index, registration) in topic.partitions.enumerated() {
      let partition = TopicIDPartition(r.topicId, PartitionID(Int32(truncatingIfNeeded: index)))
      for broker in registration.replicas { forget(partition, on: broker) }
      reindex(partition, from: registration, to: nil)
      delta.partitionDeleted(partition)
    }
    partitionCount -= topic.partitions.count
    topics[r.topicId] = nil
    topicIDs[topic.name] = nil
    if let folded = TopicName.folded(topic.name), foldedNames[folded] == topic.name { foldedNames[folded] = nil }
    // A topic's settings are deleted with it, without records of their own.
    let resource = ConfigResource.topic(topic.name)
    if let settings = configs.removeValue(forKey: resource) {
      for (name, value) in settings { settingBytes -= Self.bytes(resource, name, value) }
      delta.configChanged(resource)
    }
    delta.topicDeleted(r.topicId, name: topic.name)
  }

  /// The estimated size of a setting in bytes. 0 if there is no value.
  private static func bytes(_ resource: ConfigResource, _ name: String, _ value: String?) -> Int {
    value.map { 64 + resource.name.utf8.count + name.utf8.count + $0.utf8.count } ?? 0
  }

  private mutating func applyClearElr(_ r: ClearElrRecord, _ delta: inout MetadataDelta) throws(MetadataError) {
    let ids: [TopicID]
    if r.topicName.isEmpty {
      ids = Array(topics.keys)
    } else {
      guard let id = topicIDs[r.topicName] else { throw .unknownTopicName(r.topicName) }
      ids = [id]
    }
    for id in ids {
      for index in (topics[id]?.partitions ?? []).indices {
        guard let partition = topics[id]?.partitions[index],
          !partition.elr.isEmpty || !partition.lastKnownElr.isEmpty
        else { continue }
        var after = partition
        after.elr = []
        after.lastKnownElr = []
        after.partitionEpoch = partition.partitionEpoch.next
        topics[id]?.partitions[index] = after
        let place = TopicIDPartition(id, PartitionID(Int32(truncatingIfNeeded: index)))
        reindex(place, from: partition, to: after)
        delta.partitionChanged(place)
      }
    }
  }

  /// Updates the indexes of partitions by member, without a leader, and with a reassignment.
  private mutating func reindex(
    _ partition: TopicIDPartition, from before: PartitionRegistration?, to after: PartitionRegistration?
  ) {
    if let before {
      for broker in before.members where after?.hasMember(broker) != true {
        partitionsByMember[broker]?.remove(partition)
        if partitionsByMember[broker]?.isEmpty == true { partitionsByMember[broker] = nil }
      }
    }
    if let after {
      for broker in after.members where before?.hasMember(broker) != true {
        partitionsByMember[broker, default: []].insert(partition)
      }
    }
    if after?.isReassigning == true {
      reassigning.insert(partition)
    } else if before?.isReassigning == true {
      reassigning.remove(partition)
    }
    let isLeaderless = after?.hasLeader == false
    if isLeaderless != (before?.hasLeader == false) {
      if isLeaderless { leaderless.insert(partition) } else { leaderless.remove(partition) }
    }
  }

  private mutating func forget(_ partition: TopicIDPartition, on broker: BrokerID) {
    partitionsByBroker[broker]?.remove(partition)
    if partitionsByBroker[broker]?.isEmpty == true { partitionsByBroker[broker] = nil }
  }
}
