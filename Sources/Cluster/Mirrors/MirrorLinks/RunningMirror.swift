import Controller
import LogStore
import Metadata
import Mirroring
import Partitions
import Primitives
import Redundancy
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
  private let access: AccessCopier
  private let offsets: OffsetCopier
  private let losses: LossCopier
  private let orders: MirrorOrders
  /// The mirror's partitions that this broker leads, sorted.
  private var led: [HostedPartition] = []
  private var topicIDs: [String: TopicID] = [:]
  private var partitionCount = 0
  /// The topics that a switch in the other direction has made read-only.
  private var fencedTopics: Set<String> = []
  private var stateSince: Instant
  private var lastStored = Instant.zero
  /// When the stored `completeUntil` was found missing. Reports that are under way may still have an older one.
  private var incompleteSince: Int64
  /// Since when offsets or ACLs have waited, although the source answers.
  private var waitingSince: Instant?

  /// For so long after a switch, groups that still read at the source take their offsets along.
  private static let graceOfGroups = TimeSpan.seconds(600)
  /// After this time a delay counts as an error, so that an alert fires.
  private static let longestWait = TimeSpan.seconds(120)
  /// How far the source's clocks may be behind ours.
  private static let clockMarginMilliseconds: Int64 = 5000

  init(_ definition: MirrorDefinition, _ host: any MirrorHost) {
    self.definition = definition
    data = host.partitions.data
    stateSince = host.partitions.data.now
    link = SourceLink(data, definition, host)
    records = RecordCopier(host.partitions, link)
    catalog = CatalogCopier(data, link, host, mirror: definition.name)
    access = AccessCopier(host, link, mirror: definition.name)
    losses = LossCopier(data, link)
    orders = MirrorOrders(host, mirror: definition.name)
    incompleteSince = data.loop.wallClock
    offsets = OffsetCopier(data, link, host, mirror: definition.name)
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
    if new.completeUntil == nil, definition.completeUntil != nil { incompleteSince = data.loop.wallClock }
    if new.state == .promoted, definition.state.isCopying { offsets.findLocalGroups() }
    definition = new
    let topics = data.cluster.image.topics(ofMirror: new.name).filter {
      $0.mark.role == .following || !new.state.isCopying
    }
    topicIDs = Dictionary(topics.map { ($0.topic.name, $0.topic.id) }) { $1 }
    fencedTopics = Set(topics.filter { $0.mark.role == .fenced }.map(\.topic.name))
    partitionCount = topics.reduce(0) { $0 + $1.topic.partitions.count }
    led = topics.flatMap { topic, _ in
      topic.partitions.indices.compactMap { partitions[TopicIDPartition(topic.id, PartitionID(Int32(clamping: $0)))] }
    }.filter(\.isLeader)
    records.update(led, new)
    if flaw("a mirror copies after its promotion") { return }
    if new.state == .promoted { link.close() }
  }

  /// The topics that only this mirror may write to.
  var copiedTopics: [String] { definition.state.isCopying ? Array(topicIDs.keys) : [] }

  /// Whether this is the living broker with the lowest id, which copies topics and ACLs, and stores progress.
  private var isSteward: Bool { data.cluster.image.liveBrokers.first?.id == data.cluster.nodeID }

  private var waits: [String] { [offsets.last?.wait, isSteward ? access.wait : nil].compactMap(\.self) }
  private var hasWaitedTooLong: Bool {
    definition.state.isCopying && waitingSince.map { data.now - $0 > Self.longestWait } == true
  }

  func tick(at now: Instant) {
    guard definition.state != .promoted else { return }
    records.tick(at: now)
    losses.tick(definition.state, led: led, records.copies, at: now)
    let isInContact = link.lastContact.map { now - $0 < .seconds(5) } ?? false
    waitingSince = isInContact && definition.state.isCopying && !waits.isEmpty ? waitingSince ?? now : nil
    withdrawCompleteness(at: now)
    guard definition.state.isCopying, isSteward else { return }
    catalog.tick(definition.state, at: now)
    access.tick(definition.state, at: now)
  }

  /// Removes the stored moment if it does not hold for an old topic that the login has only just got to see.
  private func withdrawCompleteness(at now: Instant) {
    guard definition.state.isCopying, let moment = definition.completeUntil, now - lastStored >= .milliseconds(200),
      records.copies.contains(where: { $0.beginsCopy(ofRecordsBefore: moment) })
    else { return }
    lastStored = now
    orders.begin(StewardRound(seen: data.cluster.offset))
    orders.store(.complete, [])
  }

  /// Copies offsets and stores progress according to the reports of all brokers, which were asked at `began`.
  func act(on status: MirrorStatus, began: Instant) {
    self.status = status
    guard definition.state != .promoted else { return }
    if status.state == definition.state.rawValue { offsets.copy(definition, status, began: began) }
    orders.begin(StewardRound(seen: data.cluster.offset))
    if isSteward, definition.state.isCopying {
      storeStaleTopics(status)
      let stops = StoredStop.list(after: definition.stops, status.partitions, topics: topicIDs)
      if stops != definition.stops { orders.store(.stops, stops) }
      if let addresses = link.addresses(toReplace: definition.brokers) { orders.store(.brokers, addresses) }
    }
    guard isSteward, began - lastStored >= .seconds(2) else { return }
    if definition.state == .switched, began - stateSince > Self.graceOfGroups {
      orders.store(.state, [MirrorState.promoted.rawValue])
    } else if definition.state.isCopying, let moment = status.completeUntil,
      moment - 100 > definition.completeUntil ?? incompleteSince
    {
      // Leaders know it only in memory, and may restart while the source is gone.
      orders.store(.complete, ["\(moment)"])
    } else {
      return
    }
    lastStored = began
  }

  /// Stores which topics may have missed tombstones, because no later leader could find that out.
  private func storeStaleTopics(_ status: MirrorStatus) {
    let names = Set(status.partitions.filter { $0.problem == .compacted }.map(\.topic))
    let ids = Set(names.compactMap { data.cluster.topic(named: $0).map { "\($0.id)" } })
    guard !ids.isSubset(of: definition.stale) else { return }
    orders.store(.stale, ids.union(definition.stale).sorted())
  }

  func close() { link.close() }

  var report: MirrorReport {
    var report = MirrorReport()
    let now = data.now
    report.name = definition.name
    report.state = definition.state.rawValue
    report.servers = definition.servers
    report.completeUntil = definition.completeUntil ?? -1
    report.rightCount = Int32(clamping: RightsPlan.grantedCount(of: definition.rights))
    report.topicCount = Int32(clamping: topicIDs.count)
    report.partitionCount = Int32(clamping: partitionCount)
    report.contactAge = now.age(of: link.lastContact)
    report.topicsAge = now.age(of: catalog.completeAt)
    report.problems =
      [link.problem, offsets.last?.problem].compactMap(\.self) + (isSteward ? catalog.problems + access.problems : [])
    if isSteward, let problem = access.openAccessProblem(definition) { report.problems.append(problem) }
    if hasWaitedTooLong { report.problems += waits }
    report.localGroups = offsets.localGroups.sorted()
    report.allGroupShards = Int32(clamping: data.cluster.topic(named: InternalTopics.offsets)?.partitions.count ?? 0)
    if let round = offsets.lastComplete {
      report.groupsAge = now.age(of: round.began)
      report.groupShards = Int32(clamping: round.shards.count)
      report.groupCount = Int32(clamping: round.groups.count)
    }
    let copies = Dictionary(records.copies.map { ($0.partition.id, $0) }) { $1 }
    let stops = StoredStop.all(in: definition.stops)
    report.details = details(copies, at: now)
    report.partitions = led.filter { $0.isHosted && $0.isLeader }.map { partition in
      describe(partition, copies[partition.id], stop: stops[partition.id], at: now)
    }
    return report
  }

  private func describe(
    _ partition: HostedPartition, _ copy: CopiedPartition?, stop: StoredStop?, at now: Instant
  ) -> MirrorReport.Partition {
    var row = MirrorReport.Partition()
    row.topic = partition.name.topic
    row.index = partition.id.partition.rawValue
    row.logEnd = partition.log.logEndOffset.rawValue
    row.highWatermark = partition.highWatermark.rawValue
    row.lastEpoch = partition.lastRecordEpoch?.rawValue ?? -1
    row.openTransactions = partition.copiedTransactions.map(\.id.rawValue)
    row.abortedTransactions = partition.abortedAtPromotion.map(\.rawValue)
    copy?.describe(in: &row, at: now)
    // After the mirror's end, no leader compares the logs again.
    if row.problem == nil, !partition.isMirror, !row.isVerified, let stop {
      row.problemName = stop.problem.rawValue
    }
    if row.problem == nil, definition.stale.contains("\(partition.id.topic)") {
      row.problemName = MirrorReport.Problem.compacted.rawValue
    }
    // Records that were written after the promotion do not make up for missing ones.
    if !partition.isMirror, row.sourceEnd >= 0, let end = copy?.copiedEnd {
      row.logEnd = end.rawValue
    }
    return row
  }

  private var noteOnLosses: String? {
    let lost = data.storage.losses.unacknowledged.filter { $0.cause == .source && topicIDs[$0.topic] != nil }
    return sentence("the source has reported data loss, which also affects this cluster", Set(lost.map(\.place)))
  }

  private func details(_ copies: [TopicIDPartition: CopiedPartition], at now: Instant) -> MirrorDetails {
    var details = MirrorDetails()
    details.rightsAge = now.age(of: access.completeAt)
    if !hasWaitedTooLong { details.waits = waits }
    details.notes = offsets.notes + (isSteward ? access.notes : [])
    if isSteward, let note = access.noteOnUncheckedPasswords(definition) { details.notes.append(note) }
    if isSteward, let note = noteOnLosses { details.notes.append(note) }
    // Every broker tells it, because a rejoin that misses it would keep withdrawn passwords.
    if !definition.state.isCopying {
      var legacy = MirrorLegacy()
      legacy.source = definition.source
      legacy.rights = definition.rights
      legacy.users = definition.users
      details.legacies = [legacy]
      if let note = sentence(MirrorStatus.readOnlyAgain, fencedTopics) { details.notes.append(note) }
    }
    guard definition.state == .promoted, partitionCount > 1 else { return details }
    // A transaction's records precede its markers. So it is whole if it ended before the mirror was last complete.
    let since = (definition.completeUntil ?? 0) - Self.clockMarginMilliseconds
    for partition in led where partition.isHosted && partition.isLeader {
      let leastAge = copies[partition.id].map { (now - $0.lastMarkerAt).milliseconds } ?? 0
      for (producer, endedAt) in partition.copiedTransactions(endedSince: since) {
        var row = MirrorDetails.Transaction()
        row.producer = producer.rawValue
        row.topic = partition.name.topic
        row.index = partition.id.partition.rawValue
        row.endAge = max(
          leastAge, data.wallClock.subtracting(clamping: endedAt.adding(clamping: Self.clockMarginMilliseconds)))
        details.lateTransactions.append(row)
      }
    }
    return details
  }
}
