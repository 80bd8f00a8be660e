import BrokerCore
import CommitLog
import Controller
import Primitives
import Records
import Replication
import Wire

/// A partition that this broker replicates: its replication core, its log, and the requests that wait for it.
///
/// It belongs to the data loop. After any call that may have effects, the caller must call `DataPlane.settle`.
final class HostedPartition {
  let id: TopicIDPartition
  let name: TopicPartition
  let log: PartitionLog
  let plane: DataPlane
  // No call of the core leads back to this object, so accesses to these two never overlap. The other properties that
  // are marked like them are only read, replaced, or changed by functions that know nothing of this object.
  @exclusivity(unchecked) var replica: PartitionReplica
  @exclusivity(unchecked) var effects: [ReplicationEffect] = []
  /// Fetches that have read everything and wait for more.
  @exclusivity(unchecked) var watchers: [FetchedPartition] = []
  /// How many of `watchers` no longer watch the partition.
  private var leftWatchers = 0
  @exclusivity(unchecked) private(set) var isRemoved = false
  let isInternal: Bool
  @exclusivity(unchecked) var isMarkedMoved = false
  /// More than the high watermark has changed since the watchers were last released.
  @exclusivity(unchecked) var concernsFollowers = false
  /// Settings of its topic or of the broker have changed, and were not applied yet.
  var hasNewSettings = false
  /// When records were last written, as counted by `BusyPartitions`.
  @exclusivity(unchecked) var lastWritten: UInt64 = 0
  /// The token of the last Produce request that named this partition.
  @exclusivity(unchecked) var lastProduce: UInt64 = 0
  let topicMetrics: TopicMetrics
  /// How many committed records this follower lacked after the leader's last response.
  @exclusivity(unchecked) var lag: Int64 = 0
  var follows: BrokerID?
  private(set) var configuration: TopicConfiguration
  private(set) var rules = RecordBatchRules()
  /// The same rules, with the lower limit for decompression on this loop.
  private var quickRules = RecordBatchRules()
  static let quickBytes = 2 << 20
  /// Larger batches take too long to compress on this loop.
  static let quickBytesToCompress = 64 << 10
  /// When requests that wait for replication are checked next.
  private var armedFor = Instant.distantFuture
  private var damagedReads = DamagedReads()
  /// Who found damage in the log since it was opened. Nil if nobody did.
  var damageFinder: DamageFinder?
  let notedHighWatermark: NotedHighWatermark

  init(_ plane: DataPlane, id: TopicIDPartition, topic: String, log: PartitionLog) {
    self.plane = plane
    self.id = id
    self.log = log
    log.isFlushedInBackground = true
    name = TopicPartition(topic, id.partition)
    isInternal = InternalTopics.contains(topic)
    topicMetrics = plane.metrics.topic(id.topic, name: topic)
    configuration = plane.cluster.topicConfiguration(topic)
    var replication = ReplicationConfiguration()
    replication.replicaLagTimeMax = plane.replicaLagTimeMax
    replication.minInSyncReplicas = configuration.minInSyncReplicas
    replication.alterPartitionRetry = .milliseconds(100)
    let stored = plane.storage.checkpoints.highWatermarksAtStart[name] ?? .zero
    replica = PartitionReplica(
      partition: id, localID: plane.nodeID, brokerEpoch: plane.cluster.brokerEpoch, configuration: replication,
      highWatermark: max(log.logStartOffset, min(stored, log.doubtfulFrom ?? log.logEndOffset)))
    notedHighWatermark = plane.storage.noteHighWatermark(replica.highWatermark, of: name)
    setRules()
  }

  var isLeader: Bool { replica.isLeader }
  /// Records were written a moment ago, so clients may be waiting.
  var isBusy: Bool { plane.busy.isWritten(lastWritten) }
  var hasOthersInSync: Bool { replica.isr.contains { $0 != plane.nodeID } }
  var hasOtherReplicas: Bool { (replica.metadata?.replicas.count ?? 1) > 1 }
  var proposalToSend: AlterPartitionProposal? { replica.proposalToSend }
  var highWatermark: Offset { replica.highWatermark }
  var leaderEpoch: LeaderEpoch { replica.leaderEpoch }
  var logStartOffset: Offset { log.logStartOffset }
  /// No live replica has records below this offset. Nil unless this broker leads.
  var lowWatermark: Offset? { replica.lowWatermark(logStart: log.logStartOffset, isLive: plane.cluster.isLive) }

  /// The leader that this broker knows of, and its address.
  struct KnownLeader {
    var id: BrokerID
    var epoch: LeaderEpoch
    var host: String
    var port: UInt16
    var rack: String?
  }

  /// - Parameter listener: the listener that the client uses.
  func knownLeader(for listener: Endpoint) -> KnownLeader? {
    let cluster = plane.cluster
    guard let registration = cluster.image.partition(id), let broker = cluster.image.broker(registration.leader) else {
      return nil
    }
    let endpoint = cluster.endpoint(of: broker, listener)
    return KnownLeader(
      id: broker.id, epoch: registration.leaderEpoch, host: endpoint.host, port: endpoint.port, rack: broker.rack)
  }

  /// The leader, for a client that asked the wrong broker and therefore gets `code` (KIP-951). Nil for other errors.
  func leaderHint(with code: ErrorCode, for context: RequestContext) -> KnownLeader? {
    code == .notLeaderOrFollower || code == .fencedLeaderEpoch ? knownLeader(for: context.listener) : nil
  }

  /// For the controller, when it has to compare the replicas' logs.
  var logEnd: ReplicaLogEnd {
    ReplicaLogEnd(
      id, leaderEpoch: leaderEpoch, lastEpoch: log.latestEpoch ?? .none, endOffset: log.logEndOffset,
      isWhole: !log.hasLostItsEnd && log.damaged.isEmpty && log.doubtfulFrom == nil && !log.hasDamageToMend)
  }

  // MARK: metadata and settings

  func apply(_ registration: PartitionRegistration, at now: Instant) {
    replica.brokerEpoch = plane.cluster.brokerEpoch
    let metadata = PartitionMetadata(registration, in: plane.cluster.image)
    var adapter = ReplicaLogAdapter(log)
    replica.apply(metadata, at: now, log: &adapter, into: &effects)
    // The leader, the epoch, or which replicas may join the ISR has changed. So waiting fetches may get another
    // response.
    plane.endOfTurn.partitionMoved(self)
  }

  func configure(_ configuration: TopicConfiguration) {
    self.configuration = configuration
    log.config = configuration.log
    replica.configuration.minInSyncReplicas = configuration.minInSyncReplicas
    setRules()
  }

  private func setRules() {
    rules.maxMessageBytes = log.config.maxMessageBytes
    rules.requiresKeys = log.config.compacts
    rules.stampsAppendTime = log.config.stampsAppendTime
    rules.decodesRecords = true
    rules.maxDecompressedBytes = min(
      RecordBatch.maxUnfoldedBytes, max(64 << 20, log.config.maxMessageBytes.multiplied(clamping: 8)))
    rules.targetCodec = configuration.codec
    rules.timestampAfterMax = configuration.timestampAfterMaxMs
    rules.timestampBeforeMax = configuration.timestampBeforeMaxMs
    quickRules = rules
    quickRules.maxDecompressedBytes = min(rules.maxDecompressedBytes, Self.quickBytes)
  }

  /// This broker no longer holds the partition.
  func remove(at now: Instant) {
    var adapter = ReplicaLogAdapter(log)
    let gone = PartitionMetadata(
      replicas: [], isr: [], leader: .none, leaderEpoch: leaderEpoch.next,
      partitionEpoch: PartitionEpoch(.max))
    replica.apply(gone, at: now, log: &adapter, into: &effects)
    isRemoved = true
    concernsFollowers = true
    var told: [FetchedPartition] = []
    releaseWatchers(into: &told)
    for watcher in told { watcher.wakeFetch() }
  }

  func tick(at now: Instant) {
    replica.tick(at: now, logEndOffset: log.logEndOffset, into: &effects)
  }

  // MARK: produce

  enum ProduceOutcome {
    case failed(ErrorCode, String?, [RecordRejection] = [])
    /// `end` is one past the last offset; `appendTime` is −1 unless the broker sets the time.
    case appended(base: Offset, end: Offset, appendTime: Int64)
  }

  /// Checks a client's batch and appends it unchanged, except that offsets and epoch are written in place. Returns nil
  /// if the check would take too long on this loop. Then another thread must check the batch by the same `rules`, and
  /// the result is passed as `checked`.
  func produce(
    _ batch: UnsafeMutableRawBufferPointer, acks: Int16, checked: Result<CheckedBatch, RecordError>? = nil,
    at now: Instant, wallClock: Int64
  ) -> ProduceOutcome? {
    if isInternal {
      return .failed(.invalidTopicException, "Cannot append to internal topic \(name.topic)")
    }
    if let code = replica.checkProduce(acks: acks) {
      guard code == .notEnoughReplicas, let known = known(UnsafeRawBufferPointer(batch)) else {
        return .failed(code, nil)
      }
      return known
    }
    let good: CheckedBatch
    do throws(RecordError) {
      if let checked {
        good = try checked.get()
      } else {
        let bytes = UnsafeRawBufferPointer(batch)
        guard isQuick(bytes) else { return nil }
        good = try CheckedBatch(bytes, rules: quickRules, now: wallClock)
      }
    } catch {
      if checked == nil, case .decompressedTooLarge(let limit) = error, limit < rules.maxDecompressedBytes {
        return nil
      }
      plane.metrics.count(error, requiresKeys: rules.requiresKeys)
      return .failed(error.errorCode, error.message, error.recordErrors)
    }
    let header = good.header
    if header.isTransactional { return .failed(.transactionalIdAuthorizationFailed, "Transactions are not supported") }
    switch log.check(header) {
    case .append: break
    case .duplicate where flaw("repeated batches are appended again"): break
    case .duplicate(let first, let last, _): return .appended(base: first, end: last + 1, appendTime: -1)
    case .refuse(let code, let reason):
      plane.metrics.counts.invalidOffsetOrSequenceRecords += Int(header.recordCount)
      return .failed(code, reason)
    }
    let count = Int(header.recordCount)
    if var bytes = good.recompressed {
      return bytes.withUnsafeMutableBytes { append($0, records: count, at: now, wallClock: wallClock) }
    }
    RecordBatch.setMaxTimestamp(batch, to: header.maxTimestamp)
    return append(batch, records: count, at: now, wallClock: wallClock)
  }

  /// Whether this loop can check a batch, and compress it if the topic asks for that. If the batch decompresses to too
  /// much, the check itself will notice.
  private func isQuick(_ batch: UnsafeRawBufferPointer) -> Bool {
    guard rules.codecToRecompress(batch) != nil, let start = batch.baseAddress else {
      return batch.count <= Self.quickBytes
    }
    return RecordBatchHeader.read(at: start).codec == CompressionCodec.none && batch.count <= Self.quickBytesToCompress
  }

  /// The offsets of a batch that was sent again. Nil if this log does not have it.
  private func known(_ batch: UnsafeRawBufferPointer) -> ProduceOutcome? {
    guard batch.count >= RecordBatchHeader.size, let start = batch.baseAddress,
      case .duplicate(let first, let last, _) = log.check(.read(at: start))
    else { return nil }
    return .appended(base: first, end: last + 1, appendTime: -1)
  }

  /// Appends batches that are known to be valid: checked ones of clients, or the cluster's own.
  func append(
    _ batch: UnsafeMutableRawBufferPointer, records: Int, at now: Instant, wallClock: Int64
  ) -> ProduceOutcome {
    if plane.storage.room.isFull {
      plane.logFailures.refusedForLackOfSpace(self)
      return .failed(.kafkaStorageError, "The disk of broker \(plane.nodeID) is full")
    }
    do throws(LogError) {
      let result = try log.append(batch, leaderEpoch: leaderEpoch, now: wallClock)
      plane.busy.note(id, last: &lastWritten)
      plane.endOfTurn.recordsAppended(batch.count)
      plane.metrics.counts.all.messagesIn += records
      plane.metrics.counts.all.bytesIn += batch.count
      topicMetrics.counters.messagesIn += records
      topicMetrics.counters.bytesIn += batch.count
      plane.flusher.appended(self, at: now)
      replica.appended(logEndOffset: log.logEndOffset, at: now, into: &effects)
      // Followers' long polls have something to read.
      plane.endOfTurn.partitionMoved(self)
      return .appended(base: result.baseOffset, end: result.lastOffset + 1, appendTime: result.appendTime)
    } catch {
      plane.logFailures.storageFailed(self, error)
      return .failed(.kafkaStorageError, nil)
    }
  }

  /// This broker's own copy of the records from `offset` on counts only once it is synced. Nil if all of it counts.
  func awaitSync(from offset: Offset?, at now: Instant) {
    replica.unsyncedFrom = offset
    replica.appended(logEndOffset: log.logEndOffset, at: now, into: &effects)
  }

  func awaitReplication(_ token: UInt64, upTo end: Offset, deadline: Instant) {
    replica.awaitReplication(token: token, upTo: end, deadline: deadline, into: &effects)
    if deadline < armedFor { arm(deadline) }
  }

  /// Sets one deadline for all waiting requests instead of one for each, because most are answered long before.
  private func arm(_ deadline: Instant) {
    armedFor = deadline
    // Weak references would make each use of this object slower.
    let isWanted = { [plane, id] in plane.partitions[id]?.armedFor == deadline }
    plane.deadlines.add(deadline, isWanted: isWanted) { [plane, id] in
      guard let partition = plane.partitions[id], partition.armedFor == deadline else { return }
      partition.armedFor = .distantFuture
      partition.tick(at: plane.now)
      plane.settle(partition)
      let next = partition.replica.acknowledgementDeadline
      if next < partition.armedFor { partition.arm(next) }
    }
  }

  func checkProduce(acks: Int16) -> ErrorCode? { replica.checkProduce(acks: acks) }

  // MARK: fetch

  enum FetchDecision {
    case read(from: Offset, upTo: Offset)
    case diverging(LeaderEpoch, Offset)
    case preferred(BrokerID)
    case error(ErrorCode)
  }

  func followerFetch(
    _ wanted: FetchRequest.FetchPartition, from id: BrokerID, brokerEpoch: BrokerEpoch, at now: Instant
  ) -> FetchDecision {
    let decision = replica.followerFetch(
      from: id, brokerEpoch: brokerEpoch, currentLeaderEpoch: LeaderEpoch(wanted.currentLeaderEpoch),
      fetchOffset: Offset(wanted.fetchOffset), lastFetchedEpoch: LeaderEpoch(wanted.lastFetchedEpoch),
      logStartOffset: Offset(wanted.logStartOffset), at: now, log: ReplicaLogAdapter(log), into: &effects)
    plane.settle(self)
    switch decision {
    case .read(let from, let upTo, _, _):
      if log.damaged.isEmpty { return .read(from: from, upTo: upTo) }
      if brokerEpoch == plane.cluster.image.broker(id)?.epoch { noteFollower(id, at: from) }
      return .read(from: from, upTo: DamagedReads.end(of: from, upTo: upTo, log.damaged))
    case .diverging(let epoch, let end, _, _): return .diverging(epoch, end)
    case .error(let code): return .error(code)
    }
  }

  /// Notes whether the next records that a follower needs are damaged here. If that is so for all other replicas, this
  /// log continues without them.
  private func noteFollower(_ id: BrokerID, at end: Offset) {
    var hole = log.damaged.first { end < $0.upperBound }
    if let next = hole, end < next.lowerBound {
      let before = try? log.locate(from: end, maxBytes: 1, upTo: next.lowerBound, minOneBatch: true)
      if before != nil { hole = nil }
    }
    let others = (replica.metadata?.replicas ?? []).map(\.id).filter { $0 != plane.nodeID }
    guard damagedReads.noted(id, waitsFor: hole, others: others), let hole else { return }
    plane.log.error(
      "no replica has the damaged records; the log continues without them",
      "partition=\(name) from=\(hole.lowerBound) to=\(hole.upperBound)")
    do throws(LogError) { try log.giveUpDamage(behind: end) } catch {
      return plane.logFailures.storageFailed(self, error)
    }
    plane.endOfTurn.partitionMoved(self)
  }

  func consumerFetch(
    _ wanted: FetchRequest.FetchPartition, rack: String, isReadCommitted: Bool, at now: Instant
  ) -> FetchDecision {
    let epoch = LeaderEpoch(wanted.currentLeaderEpoch)
    let offset = Offset(wanted.fetchOffset)
    switch replica.consumerFetch(currentLeaderEpoch: epoch, offset: offset, log: ReplicaLogAdapter(log)) {
    case .error(let code): return .error(code)
    case .read(let from, let upTo, _, _):
      if isLeader, !rack.isEmpty, let nearest = nearestReplica(rack) { return .preferred(nearest) }
      let end = isReadCommitted ? min(upTo, log.lastStableOffset(highWatermark: upTo)) : upTo
      return .read(from: from, upTo: DamagedReads.end(of: from, upTo: end, log.damaged))
    }
  }

  /// KIP-392: a live member of the ISR in the consumer's rack. Nil unless the broker is configured to direct consumers
  /// there.
  private func nearestReplica(_ rack: String) -> BrokerID? {
    guard plane.configuration.string(.replicaSelectorClass)?.hasSuffix("RackAwareReplicaSelector") == true,
      plane.configuration.string(.brokerRack) != rack
    else { return nil }
    let cluster = plane.cluster
    return replica.isr.first { $0 != plane.nodeID && cluster.image.broker($0)?.rack == rack && cluster.isLive($0) }
  }

  func fillAborted(_ row: inout FetchResponse.PartitionData, _ slice: LogSlice) {
    guard let found = try? log.abortedTransactions(from: slice.baseOffset, to: highWatermark) else { return }
    row.abortedTransactions = found.map { aborted in
      var entry = FetchResponse.AbortedTransaction()
      entry.producerId = aborted.producerID.rawValue
      entry.firstOffset = aborted.firstOffset.rawValue
      return entry
    }
  }

  /// How many of the bytes that were read from the log may be sent. Damaged batches are not sent if another replica may
  /// have sound copies. Batches that were written a moment ago are not checked.
  func sendable(_ bytes: UnsafeRawBufferPointer, of slice: LogSlice, toFollower: Bool) -> Int {
    guard slice.baseOffset < log.freshFrom(at: plane.wallClock) else { return bytes.count }
    let sound = LogSlice.soundBytes(bytes)
    guard sound < bytes.count, hasOtherReplicas else { return bytes.count }
    // If the disk failed only for a moment, the client's next attempt gets the rest.
    _ = plane.logFailures.confirmDamage(in: self, by: toFollower ? .follower : .consumer) { () throws(LogError) in
      try log.confirmDamage(in: slice)
    }
    return sound
  }

  /// Marks the partition as changed for all its watchers, forgets them, and adds them to `released`. A long poll checks
  /// the change only after `wakeFetch`. A fetch that continues to wait must register again.
  ///
  /// If only the high watermark has changed, followers continue to watch. Their next response will say so.
  func releaseWatchers(into released: inout [FetchedPartition]) {
    var staying = 0
    for index in watchers.indices {
      let watcher = watchers[index]
      if !concernsFollowers, watcher.staysForHighWatermark() {
        watchers[staying] = watcher
        staying += 1
      } else {
        watcher.noteChange()
        released.append(watcher)
      }
    }
    while watchers.count > staying { watchers.removeLast() }
    leftWatchers = 0
    concernsFollowers = false
  }

  /// There may be thousands of watchers, so they are looked through only when many have left.
  func watcherLeft() {
    leftWatchers += 1
    guard leftWatchers > 16, leftWatchers > watchers.count / 2 else { return }
    watchers.removeAll { !$0.isWatching }
    leftWatchers = 0
  }

  // MARK: Other requests

  func checkLeader(currentEpoch: LeaderEpoch) -> ErrorCode? {
    checkListOffsets(currentEpoch: currentEpoch, needsHighWatermark: false)
  }

  /// A new leader's high watermark may be too low at first. Answers that do not depend on it need not wait.
  func checkListOffsets(currentEpoch: LeaderEpoch, needsHighWatermark: Bool) -> ErrorCode? {
    let log = ReplicaLogAdapter(log)
    return switch replica.listOffsets(currentLeaderEpoch: currentEpoch, forReplica: !needsHighWatermark, log: log) {
    case .success: nil
    case .failure(let code): code
    }
  }

  func alterPartitionResult(
    _ result: Result<(isr: [BrokerID], partitionEpoch: PartitionEpoch, leaderEpoch: LeaderEpoch), ErrorCode>,
    to proposal: AlterPartitionProposal, at now: Instant
  ) {
    replica.alterPartitionResult(result, to: proposal, at: now, logEndOffset: log.logEndOffset, into: &effects)
  }
}
