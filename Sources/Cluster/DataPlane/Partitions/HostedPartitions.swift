import Machine
import Metadata
import Primitives

/// The partitions that a broker replicates. It opens and removes them as the metadata says, keeps their replicas in
/// sync, and finds them for requests.
package final class HostedPartitions {
  package let data: DataLoop
  package let metadata: MetadataChanges
  /// Whether the controller has unfenced the broker. Until then, slow work waits.
  package var isRunning = false
  /// Called once a second with whether an fsync hangs; see `FsyncStallDetector`.
  package var diskChecked: ((_ isHung: Bool) -> Void)?
  private let table: PartitionTable
  private let opener: PartitionOpener
  private let parts: ReplicationParts
  private let scrubber: LogScrubber
  private let lossReplicator: LossReplicator
  private let controller: any ControllerLink
  private var nextLagCheck = Instant.zero
  private var lastReport: Instant?
  private var nextAging = Instant.zero

  package init(_ data: DataLoop, _ network: BrokerNetwork) {
    self.data = data
    controller = network.controller
    parts = ReplicationParts(data, network)
    table = PartitionTable(data, parts)
    opener = PartitionOpener(data, table)
    scrubber = LogScrubber(data, table)
    lossReplicator = LossReplicator(data)
    metadata = MetadataChanges(data, table, opener, parts.proposals, network)
    // Not weak, because that would make each use of this object slower. `release` removes them.
    data.start { self.tick(at: $0) }
    data.storage.room.hasSpaceAgain = { self.parts.fetchers.resume() }
    data.storage.damageFound = { try? self.find($0.topic, $0.partition.rawValue).get().damageFound(by: .upkeep) }
    data.storage.checkpoints.startWasStored = {
      if let partition = try? self.find($0.topic, $0.partition.rawValue).get() { self.parts.fetchers.report(partition) }
    }
    data.storage.defersCompaction = {
      (try? self.find($0.topic, $0.partition.rawValue).get())?.defersCompaction ?? false
    }
    data.storage.logFailed = { try? self.find($0.topic, $0.partition.rawValue).get().storageFailed($1) }
  }

  /// `observer` follows the topic's partitions. Call this before the metadata arrives.
  package func observe(_ topic: String, with observer: any PartitionObserver) { table.observers[topic] = observer }

  /// Call this before the metadata arrives.
  package func use(_ bucket: any ObjectStore, cluster: String, files: any FileSystem, random: RandomSource) {
    data.tiers = Tiers(bucket, cluster: cluster, data, files: files, random: random)
  }

  // MARK: look-ups

  package subscript(id: TopicIDPartition) -> HostedPartition? { table[id] }
  /// In no order.
  package var all: some Collection<HostedPartition> { table.values }
  package var replicaLagTimeMax: TimeSpan { parts.replicaLagTimeMax }

  /// The partition with its newest metadata, even if that was waiting for its turn among very many changes.
  package func current(_ id: TopicIDPartition) -> HostedPartition? {
    if !metadata.areHandled { metadata.lookAtChange(of: id) }
    return table[id]
  }

  /// A partition of this broker, or the error if it does not have it.
  package func find(_ topic: String, _ index: Int32) -> Result<HostedPartition, ErrorCode> {
    guard let found = data.cluster.topic(named: topic) else { return .failure(.unknownTopicOrPartition) }
    return table[TopicIDPartition(found.id, PartitionID(index))].map(Result.success)
      ?? .failure(data.cluster.absence(of: index, in: found))
  }

  /// The same, but a partition that is already in `seen` is an error.
  package func find(
    _ topic: String, _ index: Int32, once seen: inout Set<TopicIDPartition>
  ) -> Result<HostedPartition, ErrorCode> {
    find(topic, index).flatMap { seen.insert($0.id).inserted ? .success($0) : .failure(.invalidRequest) }
  }

  /// Whether the partition's log is being created and this broker will lead it.
  package func isOpeningAsLeader(_ id: TopicIDPartition) -> Bool { opener.isOpeningAsLeader(id) }
  /// Runs `work` when the partition is hosted, or will not be. Several calls for a partition keep their order.
  package func whenOpen(_ id: TopicIDPartition, _ work: @escaping () -> Void) { opener.whenOpen(id, work) }

  // MARK: upkeep and end

  private func tick(at moment: Instant) {
    if moment >= nextLagCheck {
      nextLagCheck = moment + min(.seconds(1), parts.replicaLagTimeMax / 4)
      data.loop.timed("upkeep of replicas") { HostedPartition.tick(table.values, at: moment) }
    }
    if moment >= lastReport.map({ $0 + .seconds(1) }) ?? moment {
      if let busy = parts.busy.take() { controller.noteBusy(busy) }
      if isRunning { reportLoads(after: moment - (lastReport ?? moment)) }
      lastReport = moment
      diskChecked?(parts.flusher.sampleStalls(of: table.values))
      data.disk.forgetOldPieces(at: moment)
    }
    if moment >= nextAging {
      nextAging = moment + .seconds(10)
      for partition in table.values { partition.ageRecords() }
    }
    parts.flusher.tick(at: moment)
    lossReplicator.tick(at: moment)
    if isRunning { scrubber.tick() }
    if let tiers = data.tiers { data.loop.timed("upkeep of the bucket") { tiers.tick(at: moment, table.values) } }
  }

  private func reportLoads(after span: TimeSpan) {
    let (seconds, space) = (max(1, Double(span.milliseconds) / 1000), data.storage.space)
    var report = LoadReport()
    (report.diskBytes, report.freeBytes) = (space?.totalBytes ?? 0, space?.freeBytes ?? 0)
    data.loop.timed("loads of replicas") {
      report.replicas = table.values.compactMap { $0.measureLoad(after: seconds) }
    }
    controller.noteLoads(report)
  }

  /// Stops all work on the logs, so that `LogStore` can close them.
  package func close() {
    parts.fetchers.close()
    data.close()
    table.close()
  }

  /// Breaks the reference cycles. Nothing may run on the loop any more.
  package func release() {
    table.close()
    parts.release()
    opener.release()
    data.release()
    metadata.handled = nil
    diskChecked = nil
    (data.storage.room.hasSpaceAgain, data.storage.damageFound, data.storage.logFailed) = (nil, nil, nil)
    data.storage.checkpoints.startWasStored = nil
  }
}
