import Metadata
import Partitions
import Primitives
import Settings
import Wire

/// This broker's share of one mirror.
final class RunningMirror {
  private(set) var definition: MirrorDefinition
  /// What all brokers reported when they were last asked.
  private(set) var status: MirrorStatus?
  private let data: DataLoop
  private let link: SourceLink
  private let records: RecordCopier
  private let catalog: CatalogCopier
  private let offsets: OffsetCopier
  /// The mirror's partitions that this broker leads, sorted.
  private var led: [HostedPartition] = []
  private var counts = (topics: 0, partitions: 0)
  private var stateSince: Instant
  private var lastStored = Instant.zero

  /// For so long after a switch, groups that still read at the source take their offsets along.
  private static let graceOfGroups = TimeSpan.seconds(600)

  init(_ definition: MirrorDefinition, _ parts: Mirrors.Parts) {
    (self.definition, data, stateSince) = (definition, parts.partitions.data, parts.partitions.data.now)
    link = SourceLink(data, definition, secrets: parts.secrets)
    records = RecordCopier(parts.partitions, link)
    catalog = CatalogCopier(data, link, parts.controller, mirror: definition.name)
    offsets = OffsetCopier(data, link, parts.groups, mirror: definition.name)
  }

  /// Whether it can go on with this definition. Otherwise a new one must take its place.
  func fits(_ new: MirrorDefinition) -> Bool {
    let old = definition
    return (old.servers, old.source, old.login, old.topics, old.excluded) == (
      new.servers, new.source, new.login, new.topics, new.excluded
    )
      && (old.state.isCopying || !new.state.isCopying)
  }

  func update(_ new: MirrorDefinition, _ partitions: HostedPartitions) {
    if new.state != definition.state { stateSince = data.now }
    definition = new
    let topics = data.cluster.image.topics(ofMirror: new.name).filter {
      $0.mark.role == .following || !new.state.isCopying
    }
    counts = (topics.count, topics.reduce(0) { $0 + $1.topic.partitions.count })
    led = topics.flatMap { topic, _ in
      topic.partitions.indices.compactMap { partitions[TopicIDPartition(topic.id, PartitionID(Int32(clamping: $0)))] }
    }.filter(\.isLeader)
    records.update(led, new)
    if new.state == .promoted, !flaw("a mirror copies after its promotion") { link.close() }
  }

  /// The living broker with the lowest id copies the catalog, and keeps the mirror's settings.
  private var isSteward: Bool { data.cluster.image.liveBrokers.first?.id == data.cluster.nodeID }

  func tick(at now: Instant) {
    guard definition.state != .promoted else { return }
    records.tick(at: now)
    if definition.state.isCopying, isSteward { catalog.tick(definition.state, at: now) }
  }

  /// Takes the reports of all brokers, which were asked at `began`.
  func take(_ status: MirrorStatus, began: Instant) {
    self.status = status
    guard definition.state != .promoted else { return }
    if status.state == definition.state.rawValue { offsets.copy(definition, status, began: began) }
    if isSteward, definition.state.isCopying { storeStaleTopics(status) }
    guard isSteward, began - lastStored >= .seconds(2) else { return }
    if definition.state == .switched, began - stateSince > Self.graceOfGroups {
      catalog.store(.state, MirrorState.promoted.rawValue)
    } else if definition.state.isCopying, let moment = status.completeUntil,
      moment - 100 > definition.completeUntil ?? 0
    {
      // Leaders know it only in memory, and may restart while the source is gone.
      catalog.store(.complete, "\(moment)")
    } else {
      return
    }
    lastStored = began
  }

  /// No later leader could find out that tombstones were missed.
  private func storeStaleTopics(_ status: MirrorStatus) {
    let names = Set(status.partitions.filter { $0.trouble == .compacted }.map(\.topic))
    let ids = Set(names.compactMap { data.cluster.topic(named: $0).map { "\($0.id)" } })
    guard !ids.isSubset(of: definition.stale) else { return }
    catalog.store(.stale, ids.union(definition.stale).sorted().joined(separator: ","))
  }

  func close() { link.close() }

  var report: MirrorReport {
    var report = MirrorReport()
    let now = data.now
    (report.name, report.state, report.servers) = (definition.name, definition.state.rawValue, definition.servers)
    (report.completeUntil, report.rightCount) = (
      definition.completeUntil ?? -1, Int32(clamping: definition.rights.count)
    )
    (report.topicCount, report.partitionCount) = (Int32(clamping: counts.topics), Int32(clamping: counts.partitions))
    (report.contactAge, report.topicsAge) = (now.age(of: link.lastContact), now.age(of: catalog.completeAt))
    let denial = offsets.deniedGroup.map { "the mirror's login needs Describe on the group \($0)" }
    report.troubles =
      [link.trouble, denial].compactMap(\.self) + (isSteward ? catalog.topicTroubles + catalog.settingTroubles : [])
    report.allGroupShards = Int32(clamping: data.cluster.topic(named: InternalTopics.offsets)?.partitions.count ?? 0)
    if let round = offsets.lastComplete {
      (report.groupsAge, report.groupShards) = (now.age(of: round.began), Int32(clamping: round.shards.count))
      (report.groupCount, report.localGroups) = (Int32(clamping: round.groups.count), round.localGroups.sorted())
    }
    let copies = Dictionary(records.copies.map { ($0.partition.id, $0) }) { $1 }
    report.partitions = led.filter { $0.isHosted && $0.isLeader }.map { partition in
      var row = MirrorReport.Partition()
      (row.topic, row.index) = (partition.name.topic, partition.id.partition.rawValue)
      (row.logEnd, row.highWatermark) = (partition.log.logEndOffset.rawValue, partition.highWatermark.rawValue)
      row.lastEpoch = partition.lastRecordEpoch?.rawValue ?? -1
      row.openTransactions = partition.copiedTransactions.map(\.id.rawValue)
      row.abortedTransactions = partition.abortedAtPromotion.map(\.rawValue)
      copies[partition.id]?.describe(in: &row, at: now)
      if row.trouble == nil, partition.isMirror, definition.stale.contains("\(partition.id.topic)") {
        row.troubleName = MirrorReport.Trouble.compacted.rawValue
      }
      // Records that were written after the promotion do not make up for missing ones.
      if !partition.isMirror, row.sourceEnd >= 0, let end = copies[partition.id]?.copiedEnd {
        row.logEnd = end.rawValue
      }
      return row
    }
    return report
  }
}
