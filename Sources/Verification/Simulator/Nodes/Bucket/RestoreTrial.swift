import Backup
import Broker
import Metadata
import Primitives
import Records
import SimulatedMachine
import Wire

/// Restores a cluster from the bucket as it was at the end of the faults, and starts it.
///
/// - B5: each partition has everything that was committed before the moment that the restore names, and nothing that
///   was not committed.
/// - B6: every transaction has ended as it did in the old cluster, and no group is beyond the end of a log. Nor is it
///   beyond what was committed at the moment, unless the restore names it.
/// - B9: the topics and ACLs are those of the moment that the restore names, or later ones.
/// - B10: without the old settings, retention deletes nothing that the old cluster would have kept.
final class RestoreTrial {
  private unowned let storm: NodeStorm
  private unowned let workload: BucketWorkload
  /// What was committed at some moments, the oldest first.
  private var past: [(at: Int64, logs: [TopicIDPartition: (end: Offset, latest: [[UInt8]: StoredRecord])])] = []
  /// The topics and ACLs after each change.
  private var catalogs: [(at: Int64, names: Set<String>)] = []
  private var backup: SimulatedBucket?
  private var cluster: NodeCluster?
  private var restarts = 0
  /// Checks the restored nodes.
  private let watcher = NodeInvariants()
  /// The node that is restored first: the oldest one that was not leaving.
  private var firstNode = 0
  private var invariants: NodeInvariants { storm.invariants }
  private var now: Int64 { storm.cluster.client.data.wallClock }

  init(_ storm: NodeStorm, _ workload: BucketWorkload) {
    self.storm = storm
    self.workload = workload
    remember()
    catalogs = [(now, Self.names(in: invariants.image))]
    invariants.imageObservers.append { [weak self] _, image in
      guard let self, backup == nil else { return }
      catalogs.append((now, Self.names(in: image)))
    }
  }

  deinit { cluster?.end() }

  private func remember() {
    guard backup == nil else { return }
    past.append((now, invariants.committedLogs))
    storm.cluster.world.schedule(after: .milliseconds(20)) { [weak self] in self?.remember() }
  }

  /// The history itself goes on.
  func loseEverything() throws {
    var settings = storm.world.settings
    if storm.world.actions.contains(.loseSettings) { settings.removeAll { !$0.contains("remote.") } }
    settings.append("log.retention.check.interval.ms=600000")
    let cluster = try NodeCluster(
      seed: storm.seed, settings: settings.joined(separator: "\n"), joiners: storm.world.joiners,
      racks: storm.world.racks, region: storm.world.region)
    cluster.founder = storm.cluster.founder
    firstNode = storm.present.first { !invariants.image.isRetiring(BrokerID(Int32($0 + 1))) } ?? 0
    cluster.tellsAs = ("restored", storm.cluster)
    cluster.world.run(for: storm.now - cluster.world.time)
    backup = SimulatedBucket(in: cluster.world, random: RandomSource(seed: storm.seed))
    backup?.objects = workload.bucket.objects
    cluster.bucket = backup
    self.cluster = cluster
  }

  func restore() throws {
    // The bucket may have been away all the time.
    guard let cluster, let backup, backup.objects[cluster.layout.catalog] != nil else { return }
    func restoreNode(_ index: Int) throws -> RestoreFindings {
      let host = cluster.hosts[index]
      try host.disk.makeDirectory("/data")
      return try storm.runCommand(on: host, of: cluster) { bench in
        var restoration = Restoration(try cluster.configuration(index), backup, bench)
        restoration.allowsLoss = !workload.swallowed.isEmpty
        restoration.allowsOpenAccess = storm.world.actions.contains(.loseSettings)
        return try restoration.run()
      }
    }
    // The first node's restore names all others.
    var findings = try restoreNode(firstNode)
    let nodes = findings.nodes.ids.map { Int($0.rawValue) - 1 }
    for index in nodes where index != firstNode { findings = try restoreNode(index) }
    // The invariants know no logs with gaps.
    if findings.partitions.allSatisfy(\.lost.isEmpty) { watch(cluster) }
    for index in nodes { try cluster.start(index) }
    var leaders: [Node.Replica] { cluster.nodes.flatMap { $0?.replicas ?? [] }.filter(\.isLeader) }
    var isWhole: Bool {
      leaders.count == findings.partitions.count && leaders.allSatisfy { $0.highWatermark == $0.log.logEndOffset }
    }
    for _ in 0..<100 where !isWhole { cluster.world.run(for: .milliseconds(100)) }
    guard isWhole else { return invariants.broken("B5: the restored cluster does not become healthy") }
    let reader = NodeInvariants()
    reader.offloaded = { cluster.batchesInBucket(of: $0.id, in: $1).flatMap(\.bytes) }
    for replica in leaders {
      guard let found = findings.partitions.first(where: { $0.name == replica.name }), found.lost.isEmpty else {
        continue
      }
      check(replica, found, reader)
    }
    checkOffsets(cluster, leaders, findings)
    storm.queues?.check(restored: cluster, findings, reader)
    checkCatalog(of: cluster, at: findings.catalogAt ?? 0)
    if storm.world.actions.contains(.loseSettings) { try checkRetention(in: cluster) }
  }

  /// Holds the restored nodes to the same rules as the old ones.
  private func watch(_ cluster: NodeCluster) {
    watcher.isRestored = true
    watcher.offloaded = { [unowned cluster] in cluster.batchesInBucket(of: $0.id, in: $1).flatMap(\.bytes) }
    watcher.wasBroken = { [invariants] in invariants.broken("\($0) (in the restored cluster)") }
    for (index, host) in cluster.hosts.enumerated() {
      host.turnEnded = { [unowned self, unowned cluster] isData in
        guard let node = cluster.nodes[index] else { return }
        guard isData else { return watcher.look(at: node, index, life: restarts) }
        watcher.lookAtReplicas(of: node, index, life: restarts)
      }
    }
  }

  private static func names(in image: MetadataImage) -> Set<String> {
    let topics = image.topics.values.filter { !InternalTopics.contains($0.name) }.map { "\($0.name) (\($0.id))" }
    return Set(topics + image.security.acls.entries.values.map(\.summary))
  }

  private func checkCatalog(of cluster: NodeCluster, at moment: Int64) {
    guard let first = catalogs.lastIndex(where: { $0.at + storm.clockLeadMilliseconds < moment }),
      let image = cluster.nodes[firstNode]?.metadata.image
    else { return }
    let restored = Self.names(in: image)
    let lacking = catalogs[first...].reduce(catalogs[first].names) { $0.intersection($1.names) }.subtracting(restored)
    let strange = catalogs[first...].reduce(restored) { $0.subtracting($1.names) }
    invariants.require(
      lacking.isEmpty && strange.isEmpty,
      "B9: the restored cluster lacks \(lacking.sorted()), and should not have \(strange.sorted())")
  }

  /// The old brokers kept the operator's records for ever, and the default is a week.
  private func checkRetention(in cluster: NodeCluster) throws {
    restarts += 1
    watcher.producersMayExpire = true
    for (index, host) in cluster.hosts.enumerated() where cluster.nodes[index] != nil {
      host.wallClockSkew = 30 * 86_400_000
      cluster.ownSettings[index] = ["log.retention.check.interval.ms=100"]
      try cluster.start(index)
    }
    var memos: Node.Replica? {
      cluster.nodes.flatMap { $0?.replicas ?? [] }.first { $0.name == Operator.memos && $0.isLeader }
    }
    for _ in 0..<100 where memos == nil { cluster.world.run(for: .milliseconds(200)) }
    // Retention reaches the bucket only when the brokers have waited for a heartbeat of its owner.
    cluster.world.run(for: .seconds(15))
    guard let log = memos?.log, log.logEndOffset > .zero else { return }
    storm.accidents.insert(.action(.loseSettings))
    invariants.require(log.logStartOffset == .zero, "B10: retention has deleted restored records of \(Operator.memos)")
  }

  private func check(_ replica: Node.Replica, _ found: RestoreFindings.Partition, _ reader: NodeInvariants) {
    let name = replica.name
    let restored = batches(of: replica, reader)
    let promised = past.last { $0.at + storm.clockLeadMilliseconds < found.completeAt ?? 0 }?.logs[replica.id]
    if promised != nil { workload.counters.claimsOfRestores += 1 }
    invariants.require(
      found.offsets.upperBound >= promised?.end ?? .zero && replica.log.logEndOffset >= found.offsets.upperBound,
      "B5: \(name) is restored up to \(found.offsets.upperBound), but had \(promised?.end ?? .zero) at that moment")
    invariants.require(
      replica.log.lastStableOffset(highWatermark: replica.highWatermark) == replica.highWatermark,
      "B6: the restored \(name) has an open transaction")
    if name.topic == "latest" {
      let records = restored.flatMap { StoredRecord.all(in: $0.bytes) }
      for (key, record) in promised?.latest ?? [:] {
        invariants.require(
          records.contains { $0 == record || ($0.key == key && $0.offset > record.offset) },
          "B5: the restored \(name) lacks the value at \(record.offset)")
      }
    }
    guard ["events", TransactionHistory.plain].contains(name.topic),
      let old = storm.cluster.nodes.flatMap({ $0?.replicas ?? [] }).first(where: { $0.id == replica.id && $0.isLeader })
    else { return }
    let original = batches(of: old, invariants)
    let count = restored.count { $0.header.baseOffset < found.offsets.upperBound }
    invariants.require(
      original.prefix(count).map(\.bytes) == restored.prefix(count).map(\.bytes)
        && original.dropFirst(count).first?.header.baseOffset ?? Offset(.max) >= found.offsets.upperBound,
      "B5: the restored \(name) has other batches")
    for (header, marker) in restored.dropFirst(count) {
      let real = original.dropFirst(count).first { $0.header.isControl && $0.header.producerID == header.producerID }
      workload.counters.transactionsEndedByRestores += 1
      invariants.require(
        Self.isCommit(marker) == real.flatMap { Self.isCommit($0.bytes) },
        "B6: the restore has ended a transaction of producer \(header.producerID) in \(name) in the wrong way")
    }
  }

  private static func isCommit(_ batch: [UInt8]) -> Bool? {
    batch.withUnsafeBytes { try? EndTransactionMarker.read(batch: $0)?.isCommit }
  }

  private func batches(of replica: Node.Replica, _ reader: NodeInvariants) -> [(
    header: RecordBatchHeader, bytes: [UInt8]
  )] {
    var all: [(header: RecordBatchHeader, bytes: [UInt8])] = []
    reader.read(replica, from: replica.log.logStartOffset, upTo: replica.log.logEndOffset) {
      all.append(($0, Array($1)))
    }
    return all
  }

  private func checkOffsets(_ cluster: NodeCluster, _ leaders: [Node.Replica], _ findings: RestoreFindings) {
    var (request, topic) = (OffsetFetchRequest(), OffsetFetchRequest.OffsetFetchRequestTopic())
    (topic.name, topic.partitionIndexes) = ("events", Array(0..<NodeStorm.eventPartitions))
    (request.groupId, request.topics) = (SimulatedGroupMember.group, [topic])
    cluster.world.run(for: .milliseconds(500))
    let brokers = findings.nodes.brokers.map { Int($0.rawValue) - 1 }
    for row in brokers.flatMap({ cluster.ask($0, request, version: 5)?.topics.first?.partitions ?? [] }) {
      if row.committedOffset > 0 { workload.counters.offsetsOfRestores += 1 }
      let end = leaders.first { $0.name == TopicPartition("events", PartitionID(row.partitionIndex)) }?.log.logEndOffset
      invariants.require(
        Offset(row.committedOffset) <= end ?? .zero,
        "B6: a restored group is at \(row.committedOffset), beyond \(end ?? .zero)")
      // A commit has the time of its coordinator's clock.
      guard !storm.world.actions.contains(.setClockWrong), !findings.groupsAhead.contains(request.groupId),
        let moment = findings.completeAt, let then = past.first(where: { $0.at > moment }),
        let id = invariants.image.topicID("events")
      else { continue }
      let readable = then.logs[TopicIDPartition(id, PartitionID(row.partitionIndex))]?.end ?? .zero
      invariants.require(
        Offset(row.committedOffset) <= readable,
        "B6: a restored group is at \(row.committedOffset), but its log ended at \(readable) at that moment")
    }
  }
}
