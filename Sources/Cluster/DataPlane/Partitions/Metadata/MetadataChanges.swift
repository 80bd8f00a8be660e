import Machine
import Metadata
import Primitives
import Wire

/// Follows the metadata: applies its changes to this broker's partitions. It looks only at partitions that changed.
///
/// Unchecked: the control loop only submits work to the data loop.
package final class MetadataChanges: @unchecked Sendable {
  /// Called whenever all partitions have the metadata that has arrived.
  package var handled: (() -> Void)?
  private let data: DataLoop
  private let partitions: PartitionTable
  private let opener: PartitionOpener
  private let proposals: ProposalSender
  private let network: BrokerNetwork
  private let cluster: ClusterView
  /// After a start there may be very many changes.
  private let received: PacedWork
  /// Partitions that changed in the metadata and were not handled yet. Unchecked, because each Produce request asks for
  /// it, and a change of it runs no other code.
  @exclusivity(unchecked) private var changed = ChangedPartitions()
  /// Another turn of the loop handles the rest of `changed`.
  private var hasMoreToLookAt = false
  /// The end offset of the metadata that was applied.
  package private(set) var end = Offset.zero
  /// Topics whose deletion this broker read in the metadata log while it was not registered.
  private var deletedTopics: Set<TopicID> = []
  private var settingWarnings: SettingWarnings

  init(
    _ data: DataLoop, _ partitions: PartitionTable, _ opener: PartitionOpener, _ proposals: ProposalSender,
    _ network: BrokerNetwork
  ) {
    self.data = data
    self.partitions = partitions
    self.opener = opener
    self.proposals = proposals
    self.network = network
    cluster = data.cluster
    received = PacedWork(data.loop, "changes of the metadata", longest: .milliseconds(10))
    settingWarnings = SettingWarnings(data.log)
  }

  /// Whether no partition's change waits for its turn.
  package var areHandled: Bool { changed.isEmpty }

  /// From any thread.
  package func metadataCommitted(_ records: [(offset: Offset, record: MetadataRecord)], upTo: Offset) {
    data.loop.submit { self.received.add { [weak self] in self?.apply(records, upTo: upTo) } }
  }

  /// From any thread.
  package func metadataReplaced(_ fresh: MetadataImage, upTo: Offset) {
    data.loop.submit { self.received.add { [weak self] in self?.replace(with: fresh, upTo: upTo) } }
  }

  private func replace(with fresh: MetadataImage, upTo: Offset) {
    guard !data.isClosed else { return }
    cluster.replace(with: fresh)
    if cluster.knowsThisStart { everythingChanged() }
    follow(upTo: upTo)
  }

  private func apply(_ records: [(offset: Offset, record: MetadataRecord)], upTo: Offset) {
    guard !data.isClosed else { return }
    let wasKnown = cluster.knowsThisStart
    var delta = MetadataDelta()
    for (offset, record) in records {
      do throws(MetadataError) { try cluster.apply(record, at: offset, into: &delta) } catch {
        data.failed?("metadata record at offset \(offset) cannot be applied: \(error)")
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
    for partition in partitions.sorted where !isAssigned(partition.id) {
      if deletedTopics.contains(partition.id.topic) {
        partitions.remove(partition.id)
      } else {
        // A snapshot may lack a partition by mistake, so its log is only set aside.
        partitions.setAside(partition, reason: "the metadata snapshot does not assign it to this broker")
      }
    }
    cluster.updateTopicDefaults()
    cluster.updateSyncedTopics()
    data.updateThrottles()
    warnOfAllSettings()
    allSettingsChanged()
    for id in cluster.image.partitions(on: data.cluster.nodeID) { changed.add(id) }
    data.storage.removeStrays(keeping: cluster.image, deleted: deletedTopics)
    deletedTopics = []
  }

  /// After a start there may be very many settings, so this may take several turns of the loop.
  private func warnOfAllSettings() {
    // Not those of groups, because any number of groups may have settings.
    var resources = Heap(cluster.image.configs.keys.filter { $0.type == 2 || $0.type == 4 })
    var warnings = 0
    data.loop.inTurns("warnings about settings") { [weak self] in
      guard let self, !self.data.isClosed, warnings < SettingWarnings.most, let next = resources.popFirst() else {
        return false
      }
      warnings += self.settingWarnings.look(at: next, self.cluster.image.configs[next])
      return true
    } then: { [weak self] in
      if warnings >= SettingWarnings.most { self?.settingWarnings.leaveOutOthers() }
    }
  }

  private func isAssigned(_ id: TopicIDPartition) -> Bool {
    cluster.image.partition(id)?.replicas.contains(data.cluster.nodeID) == true
  }

  private func react(to delta: MetadataDelta) {
    // One set for all, because there may be thousands of names.
    let gone = Set(delta.deletedTopics.map(\.name))
    for topic in partitions.observers.keys.sorted() where !gone.isEmpty {
      partitions.observers[topic]?.topicsDeleted(gone)
    }
    for id in delta.deletedPartitions + delta.createdPartitions + delta.changedPartitions { hasChanged(id) }
    if !delta.changedBrokers.isEmpty { brokersChanged(delta.changedBrokers) }
    settingWarnings.look(at: delta.changedConfigs, in: cluster.image.configs)
    for resource in delta.changedConfigs { configChanged(resource) }
    if cluster.updateSyncedTopics(Array(gone) + delta.changedConfigs.filter { $0.type == 2 }.map(\.name)) {
      for topic in partitions.observers.keys.sorted() { configChanged(.topic(topic)) }
    }
  }

  private func hasChanged(_ id: TopicIDPartition) {
    changed.add(id, isUrgent: partitions[id]?.isBusy ?? false)
  }

  // MARK: turns

  /// Partitions are handled for at most this long before the loop does other work.
  private static let longestLook = TimeSpan.milliseconds(10)
  /// So few partitions do not need a turn of their own.
  private static let fewPartitions = 128

  private func follow(upTo: Offset) {
    end = upTo
    if !hasMoreToLookAt { lookAtChanges() }
    network.leaders.metadataChanged()
  }

  /// Applies the changed metadata to its partitions, in as many turns of the loop as needed.
  private func lookAtChanges() {
    hasMoreToLookAt = false
    guard !data.isClosed else { return }
    let began = data.now
    var count = 0
    // Partitions that clients write to get a turn of their own. So their followers' first requests name only them.
    let isUrgent = changed.hasUrgent && changed.count > Self.fewPartitions
    while let id = changed.takeNext() {
      look(at: id)
      count += 1
      let isLong = count % 128 == 0 && data.now - began > Self.longestLook
      guard isLong || (isUrgent && !changed.hasUrgent), !changed.isEmpty else { continue }
      hasMoreToLookAt = true
      return data.loop.submit { self.lookAtChanges() }
    }
    let end = end
    opener.afterAll { self.report(end) }
  }

  /// Handles the partition's change now, because a request needs the partition. If an earlier topic's log still has the
  /// partition's name, the change must wait for its turn, which comes after the deletion's.
  func lookAtChange(of id: TopicIDPartition) {
    if partitions[id] == nil, let topic = cluster.image.topic(id.topic),
      data.storage.hasEarlierLog(than: id, topic: topic.name)
    {
      return
    }
    if changed.take(id) { look(at: id) }
  }

  private func look(at id: TopicIDPartition) {
    guard cluster.image.partition(id) != nil else { return partitions.remove(id) }
    if let known = partitions[id], known.hasNewSettings {
      known.hasNewSettings = false
      configure(known)
    }
    partitionChanged(id)
  }

  private func partitionChanged(_ id: TopicIDPartition) {
    guard let topic = cluster.image.topic(id.topic), let registration = cluster.image.partition(id) else { return }
    guard registration.replicas.contains(data.cluster.nodeID) else {
      if partitions[id] != nil, !flaw("removed replicas stay") { partitions.remove(id) }
      return
    }
    if let known = partitions[id] {
      known.apply(registration)
    } else if let log = data.storage.claim(id, topic: topic.name, config: cluster.logConfig(topic.name)) {
      partitions.add(id, topic: topic.name, registration, log)
    } else if !flaw("assigned replicas are not created") || registration.partitionEpoch == .zero {
      opener.open(id)
    }
  }

  /// The next heartbeat tells the controller how much metadata this broker has applied.
  private func report(_ upTo: Offset) {
    handled?()
    network.controller.metadataApplied(upTo: upTo, logEnds: proposals.logEnds)
    proposals.logEnds = []
  }

  // MARK: brokers and settings

  /// Tells leaders which of their followers' brokers are active.
  ///
  /// If a member of the ISR is no longer active, the controller is about to remove it. With very many partitions this
  /// takes several turns. Looking at all partitions both before and after that would keep clients waiting, so it is
  /// done only after.
  private func brokersChanged(_ ids: [BrokerID]) {
    let gone = ids.filter { !cluster.image.isActive($0) }
    let affected = partitions.values.filter { partition in
      guard partition.isLeader, let registration = cluster.image.partition(partition.id) else { return false }
      return registration.replicas.contains { id in
        ids.contains(id) && !(gone.contains(id) && registration.isr.contains(id))
      }
    }
    for id in affected.map(\.id).sorted() { hasChanged(id) }
  }

  private func configChanged(_ resource: ConfigResource) {
    if resource == .clusterDefault || resource == .broker(data.cluster.nodeID) {
      data.updateThrottles()
      if cluster.updateTopicDefaults() { allSettingsChanged() }
    } else if resource.type == 2, let topic = cluster.image.topic(named: resource.name) {
      for index in topic.partitions.indices {
        partitions[TopicIDPartition(topic.id, PartitionID(Int32(index)))].map(settingsChanged)
      }
    }
  }

  private func allSettingsChanged() {
    for partition in partitions.sorted { settingsChanged(partition) }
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
