import Broker
import Primitives
import Records
import SimulatedMachine
import Wire

/// Restores a cluster from the bucket as it was at the end of the faults, and starts it.
///
/// - B5: each partition has everything that was committed before the moment that the restore names, and nothing that
///   was not committed.
/// - B6: every transaction has ended as it did in the old cluster, and no group is beyond the end of a log.
final class RestoreTrial {
  private unowned let storm: NodeStorm
  private let workload: BucketWorkload
  private let seed: UInt64
  /// What was committed at some moments, the oldest first.
  private var past: [(at: Int64, logs: [TopicIDPartition: (end: Offset, latest: [[UInt8]: StoredRecord])])] = []
  private var backup: SimulatedBucket?
  private var cluster: NodeCluster?
  private var invariants: NodeInvariants { storm.invariants }

  init(_ storm: NodeStorm, _ workload: BucketWorkload, seed: UInt64) {
    (self.storm, self.workload, self.seed) = (storm, workload, seed)
    remember()
  }

  deinit { cluster?.end() }

  private func remember() {
    guard backup == nil else { return }
    past.append((storm.cluster.client.data.wallClock, invariants.committedLogs))
    storm.cluster.world.schedule(after: .milliseconds(20)) { [weak self] in self?.remember() }
  }

  /// The history itself goes on.
  func loseEverything() {
    let settings = storm.world.settings + ["log.retention.check.interval.ms=600000"]
    cluster = try? NodeCluster(seed: seed, settings: settings.joined(separator: "\n"))
    backup = cluster.map { SimulatedBucket(in: $0.world, random: RandomSource(seed: seed)) }
    backup?.objects = workload.bucket.objects
    cluster?.bucket = backup
  }

  func restore() throws {
    // The bucket may have been away all the time.
    guard let cluster, let backup, backup.objects[BucketWorkload.layout.catalog] != nil else { return }
    var findings: RestoreFindings?
    for (index, host) in cluster.hosts.enumerated() {
      try host.disk.makeDirectory("/data")
      let bench = Workbench(files: host.disk, random: RandomSource(seed: seed, number: Int32(index))) {
        cluster.client.data.wallClock
      } sleep: { _ in
      } tell: { _ in
      }
      var restoration = Restoration(try cluster.configuration(index), backup, bench)
      restoration.allowsLoss = !workload.swallowed.isEmpty
      findings = try restoration.run()
    }
    for index in cluster.hosts.indices { try cluster.start(index) }
    var leaders: [Node.Replica] { cluster.nodes.flatMap { $0?.replicas ?? [] }.filter(\.isLeader) }
    var isWhole: Bool {
      leaders.count == findings?.partitions.count && leaders.allSatisfy { $0.highWatermark == $0.log.logEndOffset }
    }
    for _ in 0..<100 where !isWhole { cluster.world.run(for: .milliseconds(100)) }
    guard let findings, isWhole else { return invariants.broken("B5: the restored cluster does not become healthy") }
    for replica in leaders {
      guard let found = findings.partitions.first(where: { $0.name == replica.name }), found.lost.isEmpty else {
        continue
      }
      check(replica, found, backup)
    }
    checkOffsets(cluster, leaders)
  }

  private func check(_ replica: Node.Replica, _ found: RestoreFindings.Partition, _ backup: SimulatedBucket) {
    let name = replica.name
    let reader = NodeInvariants()
    reader.offloaded = { BucketWorkload.batches(of: $0.id, in: $1, backup) }
    let restored = batches(of: replica, reader)
    let promised = past.last { $0.at < found.completeAt ?? 0 }?.logs[replica.id]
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

  private func checkOffsets(_ cluster: NodeCluster, _ leaders: [Node.Replica]) {
    var (request, topic) = (OffsetFetchRequest(), OffsetFetchRequest.OffsetFetchRequestTopic())
    (topic.name, topic.partitionIndexes) = ("events", Array(0..<NodeStorm.eventPartitions))
    (request.groupId, request.topics) = (SimulatedGroupMember.group, [topic])
    cluster.world.run(for: .milliseconds(500))
    for row in cluster.hosts.indices.flatMap({ cluster.ask($0, request, version: 5)?.topics.first?.partitions ?? [] }) {
      if row.committedOffset > 0 { workload.counters.offsetsOfRestores += 1 }
      let end = leaders.first { $0.name == TopicPartition("events", PartitionID(row.partitionIndex)) }?.log.logEndOffset
      invariants.require(
        Offset(row.committedOffset) <= end ?? .zero,
        "B6: a restored group is at \(row.committedOffset), beyond \(end ?? .zero)")
    }
  }
}
