import Controller
import Primitives
import Wire

extension DataPlane: MetadataSubscriber {
  func metadataCommitted(_ records: [(offset: Offset, record: MetadataRecord)], upTo: Offset) {
    loop.submit { self.metadataChanges.add { $0.apply(records, upTo: upTo) } }
  }

  func metadataReplaced(_ fresh: MetadataImage, upTo: Offset) {
    loop.submit { self.metadataChanges.add { $0.replace(with: fresh, upTo: upTo) } }
  }
}

/// Follows the metadata: applies its changes to this broker's partitions. It looks only at partitions that changed.
final class MetadataChanges {
  private unowned let plane: DataPlane
  private let cluster: ClusterView
  /// After a start there may be very many changes.
  private let received: PacedWork
  /// Partitions that changed in the metadata and were not handled yet. Unchecked, because each Produce request asks for
  /// it, and a change of it runs no other code.
  @exclusivity(unchecked) private var changed = ChangedPartitions()
  /// Another turn of the loop handles the rest of `changed`.
  private var hasMoreToLookAt = false
  /// The end offset of the metadata that was applied.
  private var end = Offset.zero
  /// Topics whose deletion this broker read in the metadata log while it was not registered.
  private var deletedTopics: Set<TopicID> = []
  private var settingWarnings: SettingWarnings

  init(_ plane: DataPlane) {
    self.plane = plane
    cluster = plane.cluster
    received = PacedWork(plane.loop, "changes of the metadata", longest: .milliseconds(10))
    settingWarnings = SettingWarnings(plane.log)
  }

  /// Whether no partition's change waits for its turn.
  var areHandled: Bool { changed.isEmpty }

  fileprivate func add(_ change: @escaping (MetadataChanges) -> Void) {
    received.add { [weak self] in
      if let self { change(self) }
    }
  }

  fileprivate func replace(with fresh: MetadataImage, upTo: Offset) {
    guard !plane.isClosed else { return }
    cluster.replace(with: fresh)
    if cluster.knowsThisStart { everythingChanged() }
    follow(upTo: upTo)
  }

  fileprivate func apply(_ records: [(offset: Offset, record: MetadataRecord)], upTo: Offset) {
    guard !plane.isClosed else { return }
    let wasKnown = cluster.knowsThisStart
    var delta = MetadataDelta()
    for (offset, record) in records {
      do throws(MetadataError) { try cluster.apply(record, at: offset, into: &delta) } catch {
        plane.failed?("metadata record at offset \(offset) cannot be applied: \(error)")
        return
      }
    }
    if cluster.knowsThisStart, wasKnown {
      if !delta.isEmpty { react(to: delta) }
    } else {
      deletedTopics.formUnion(delta.deletedTopics.map(\.id))
      if cluster.knowsThisStart { everythingChanged() }
    }
    follow(upTo: upTo)
  }

  private func everythingChanged() {
    cluster.takeEpochFromMetadata()
    for partition in plane.partitions.sorted where !isAssigned(partition.id) {
      if deletedTopics.contains(partition.id.topic) {
        plane.partitions.remove(partition.id, on: plane)
      } else {
        // A snapshot may lack a partition by mistake, so its log is only set aside.
        plane.partitions.setAside(
          partition, reason: "the metadata snapshot does not assign it to this broker", on: plane)
      }
    }
    cluster.updateTopicDefaults()
    warnOfAllSettings()
    allSettingsChanged()
    for id in cluster.image.partitions(on: plane.nodeID) { changed.add(id) }
    plane.storage.removeStrays(keeping: cluster.image, deleted: deletedTopics)
    deletedTopics = []
  }

  /// After a start there may be very many settings, so this may take several turns of the loop.
  private func warnOfAllSettings() {
    // Not those of groups, because any number of groups may have settings.
    var resources = Heap(cluster.image.configs.keys.filter { $0.type == 2 || $0.type == 4 })
    var warnings = 0
    plane.loop.inTurns("warnings about settings") { [weak self] in
      guard let self, !self.plane.isClosed, warnings < SettingWarnings.most, let next = resources.popFirst() else {
        return false
      }
      warnings += self.settingWarnings.look(at: next, self.cluster.image.configs[next])
      return true
    } then: { [weak self] in
      if warnings >= SettingWarnings.most { self?.settingWarnings.leaveOutOthers() }
    }
  }

  private func isAssigned(_ id: TopicIDPartition) -> Bool {
    cluster.image.partition(id)?.replicas.contains(plane.nodeID) == true
  }

  private func react(to delta: MetadataDelta) {
    plane.groups?.topicsDeleted(delta.deletedTopics.map(\.name))
    for id in delta.deletedPartitions + delta.createdPartitions + delta.changedPartitions { hasChanged(id) }
    if !delta.changedBrokers.isEmpty { brokersChanged(delta.changedBrokers) }
    settingWarnings.look(at: delta.changedConfigs, in: cluster.image.configs)
    for resource in delta.changedConfigs { configChanged(resource) }
  }

  private func hasChanged(_ id: TopicIDPartition) {
    changed.add(id, isUrgent: plane.partitions[id]?.isBusy ?? false)
  }

  // MARK: turns

  /// Partitions are handled for at most this long before the loop does other work.
  private static let longestLook = TimeSpan.milliseconds(10)
  /// So few partitions do not need a turn of their own.
  private static let fewPartitions = 128

  private func follow(upTo: Offset) {
    end = upTo
    if !hasMoreToLookAt { lookAtChanges() }
    plane.leaderAnswers.releaseHeld()
  }

  /// Applies the changed metadata to its partitions, in as many turns of the loop as needed.
  private func lookAtChanges() {
    hasMoreToLookAt = false
    guard !plane.isClosed else { return }
    let began = plane.now
    var count = 0
    // Partitions that clients write to get a turn of their own. So their followers' first requests name only them.
    let isUrgent = changed.hasUrgent && changed.count > Self.fewPartitions
    while let id = changed.takeNext() {
      look(at: id)
      count += 1
      let isLong = count % 128 == 0 && plane.now - began > Self.longestLook
      guard isLong || (isUrgent && !changed.hasUrgent), !changed.isEmpty else { continue }
      hasMoreToLookAt = true
      return plane.loop.submit { [plane] in plane.metadataChanges.lookAtChanges() }
    }
    let end = end
    plane.opener.afterAll { self.report(end) }
  }

  /// Handles the partition's change now, because a request needs the partition. If an earlier topic's log still has the
  /// partition's name, the change must wait for its turn, which comes after the deletion's.
  func lookAtChange(of id: TopicIDPartition) {
    if plane.partitions[id] == nil, let topic = cluster.image.topic(id.topic),
      plane.storage.hasEarlierLog(than: id, topic: topic.name)
    {
      return
    }
    if changed.take(id) { look(at: id) }
  }

  private func look(at id: TopicIDPartition) {
    guard cluster.image.partition(id) != nil else { return plane.partitions.remove(id, on: plane) }
    if let known = plane.partitions[id], known.hasNewSettings {
      known.hasNewSettings = false
      configure(known)
    }
    partitionChanged(id)
  }

  private func partitionChanged(_ id: TopicIDPartition) {
    guard let topic = cluster.image.topic(id.topic), let registration = cluster.image.partition(id) else { return }
    let partitions = plane.partitions
    guard registration.replicas.contains(plane.nodeID) else {
      if partitions[id] != nil, !flaw("removed replicas stay") { partitions.remove(id, on: plane) }
      return
    }
    if let known = partitions[id] {
      partitions.apply(registration, to: known, on: plane)
    } else if let log = plane.storage.claim(id, topic: topic.name, config: cluster.logConfig(topic.name)) {
      partitions.add(id, topic: topic.name, registration, log, on: plane)
    } else if !flaw("assigned replicas are not created") || registration.partitionEpoch == .zero {
      plane.opener.open(id)
    }
  }

  /// Tells the control plane how much metadata this broker has applied. The next heartbeat tells the controller.
  private func report(_ upTo: Offset) {
    plane.openToClients()
    let control = plane.control
    let ends = plane.partitions.takeLogEnds()
    control.loop.submit {
      control.lifecycle?.appliedOffset = upTo - 1
      if !ends.isEmpty { control.lifecycle?.tell(ends) }
    }
  }

  // MARK: brokers and settings

  /// Tells leaders which of their followers' brokers are active.
  ///
  /// If a member of the ISR is no longer active, the controller is about to remove it. With very many partitions this
  /// takes several turns. Looking at all partitions both before and after that would keep clients waiting, so it is
  /// done only after.
  private func brokersChanged(_ ids: [BrokerID]) {
    let gone = ids.filter { !cluster.image.isActive($0) }
    let affected = plane.partitions.values.filter { partition in
      guard partition.isLeader, let registration = cluster.image.partition(partition.id) else { return false }
      return registration.replicas.contains { id in
        ids.contains(id) && !(gone.contains(id) && registration.isr.contains(id))
      }
    }
    for id in affected.map(\.id).sorted() { hasChanged(id) }
  }

  private func configChanged(_ resource: ConfigResource) {
    if resource == .clusterDefault || resource == .broker(plane.nodeID) {
      if cluster.updateTopicDefaults() { allSettingsChanged() }
    } else if resource.type == 2, let topic = cluster.image.topic(named: resource.name) {
      for index in topic.partitions.indices {
        plane.partitions[TopicIDPartition(topic.id, PartitionID(Int32(index)))].map(settingsChanged)
      }
    }
  }

  private func allSettingsChanged() {
    for partition in plane.partitions.sorted { settingsChanged(partition) }
  }

  private func settingsChanged(_ partition: HostedPartition) {
    partition.hasNewSettings = true
    changed.add(partition.id)
  }

  private func configure(_ partition: HostedPartition) {
    let configuration = cluster.topicConfiguration(partition.name.topic)
    guard configuration != partition.configuration else { return }
    partition.configure(configuration)
  }
}
