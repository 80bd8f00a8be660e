import CommitLog
import LogStore
import Metadata
import Primitives
import Replication
import Wire

/// A partition that this broker replicates: its replication core, its log, and the requests that wait for it.
///
/// It belongs to the data loop. Each call performs the effects that it causes before it returns. This file has the way
/// of a record and of a change of leader. Reads, checks of batches, transactions and failures have files of their own.
package final class HostedPartition {
  package let id: TopicIDPartition
  package let name: TopicPartition
  package let log: PartitionLog
  package let topicMetrics: TopicMetrics
  let data: DataLoop
  let parts: ReplicationParts
  let observer: (any PartitionObserver)?
  private let notedHighWatermark: NotedHighWatermark
  var repair: DamagedLog
  /// The lost ranges for which this replica has searched the backup since it was opened.
  var searchedGaps: [Range<Offset>] = []
  /// Whether the backup has lost records that could not be inserted.
  var hasUnfilledGaps = false
  var rules: BatchRules
  private(set) var configuration: TopicConfiguration
  /// Settings of its topic or of the broker have changed, and were not applied yet.
  var hasNewSettings = false
  /// When requests that wait for replication are checked next.
  private var armedFor = Instant.distantFuture
  var follows: BrokerID?
  /// A leader that has lost its whole log takes no records until it has looked into the bucket, or until this time.
  var awaitsBucketUntil: Instant?
  var transactionChecks = TransactionChecks()
  /// The producers whose copied transactions this broker has aborted.
  package internal(set) var abortedAtPromotion: [ProducerID] = []

  // Each request uses these. No call of the core leads back to this object, and the others are only read, replaced, or
  // changed by functions that know nothing of this object. So accesses never overlap.
  @exclusivity(unchecked) var replica: PartitionReplica
  @exclusivity(unchecked) var effects: [ReplicationEffect] = []
  @exclusivity(unchecked) var watchers = Watchers()
  @exclusivity(unchecked) var sync = SyncWait()
  /// False once it was removed, or the broker has begun to close its logs.
  @exclusivity(unchecked) var isServed = true
  /// When records were last written, as counted by `BusyPartitions`.
  @exclusivity(unchecked) private var lastWritten: UInt64 = 0
  @exclusivity(unchecked) private var lastRequest: UInt64 = 0
  /// How many committed records this follower lacked after the leader's last response.
  @exclusivity(unchecked) var lag: Int64 = 0
  @exclusivity(unchecked) var move = MoveState()
  @exclusivity(unchecked) var meter = LoadMeter()
  /// Reading the records from this offset on does not wait for the disk.
  @exclusivity(unchecked) var cachedFrom: (now: Offset, next: Offset)
  /// A reader's records had to come from the disk, so `cachedFrom` is not trusted before this time.
  @exclusivity(unchecked) var coldUntil = Instant.zero

  init(
    _ id: TopicIDPartition, topic: String, log: PartitionLog, _ data: DataLoop, _ parts: ReplicationParts,
    observer: (any PartitionObserver)?
  ) {
    self.id = id
    self.log = log
    self.data = data
    self.parts = parts
    self.observer = observer
    log.isFlushedInBackground = true
    cachedFrom = (log.logEndOffset, log.logEndOffset)
    name = TopicPartition(topic, id.partition)
    data.storage.connectJournal(to: log, topic: id.topic, name: name)
    topicMetrics = data.metrics.topic(id.topic, name: topic)
    configuration = data.cluster.topicConfiguration(topic)
    rules = BatchRules(configuration, topic: topic)
    repair = data.storage.repair(of: name, hasBackup: data.tiers.map { $0.backsUp || log.config.isTiered } ?? false)
    let replication = ReplicationConfiguration(
      replicaLagTimeMax: parts.replicaLagTimeMax, minInSyncReplicas: configuration.minInSyncReplicas)
    let stored = data.storage.checkpoints.highWatermarksAtStart[name] ?? .zero
    // Records in a bucket were committed, but a log that is in doubt may be cut below them.
    let committed = min(max(log.localStartOffset, stored), log.doubtfulFrom ?? log.logEndOffset)
    replica = PartitionReplica(
      partition: id, localID: data.cluster.nodeID, brokerEpoch: data.cluster.brokerEpoch, configuration: replication,
      highWatermark: max(log.logStartOffset, committed))
    notedHighWatermark = data.storage.noteHighWatermark(replica.highWatermark, of: name)
  }

  package var isHosted: Bool { isServed }
  package var isLeader: Bool { replica.isLeader }
  package var highWatermark: Offset { replica.highWatermark }
  package var leaderEpoch: LeaderEpoch { replica.leaderEpoch }
  package var logStartOffset: Offset { log.logStartOffset }
  package var isr: [BrokerID] { replica.isr }
  package var hasOthersInSync: Bool { replica.isr.contains { $0 != data.cluster.nodeID } }
  package var hasOtherReplicas: Bool { (replica.metadata?.replicas.count ?? 1) > 1 }
  /// Records were written a moment ago, so clients may be waiting.
  var isBusy: Bool { parts.busy.isWritten(lastWritten) }

  // MARK: metadata and settings

  func apply(_ registration: PartitionRegistration) {
    guard decideAboutDamage(.assigned(registration, node: data.cluster.nodeID)) else { return }
    log.keepsMarkers = registration.isr.count < registration.replicas.count
    // Another leader may have appended markers.
    if registration.leaderEpoch != leaderEpoch { transactionChecks.removeAll() }
    replica.brokerEpoch = data.cluster.brokerEpoch
    if registration.leaderEpoch > leaderEpoch, !prepareMirrorForNewEpoch() { return }
    recordUncleanElection(registration)
    if let tiers = data.tiers, registration.leader == data.cluster.nodeID, registration.leaderEpoch > leaderEpoch {
      beginToLead(registration, tiers)
    }
    var adapter = ReplicaLogAdapter(log)
    replica.apply(PartitionMetadata(registration, in: data.cluster.image), at: data.now, log: &adapter, into: &effects)
    // The leader, the epoch, or which replicas may join the ISR has changed. So waiting fetches may get another
    // response.
    data.endOfTurn.partitionMoved(self)
    if registration.isLastResort {
      var end = ReplicaLogEnd(
        id, leaderEpoch: leaderEpoch, lastEpoch: log.latestEpoch ?? .none, endOffset: log.logEndOffset,
        isWhole: LogCondition(log).isWhole)
      end.startOffset = log.durableStart.rawValue
      parts.proposals.logEnds.append(end)
    }
    resolveSuspectedLoss(registration)
    updateMove(registration)
    performEffects()
    abortCopiedTransactions()
    observer?.partitionChanged(self)
  }

  func configure(_ configuration: TopicConfiguration) {
    self.configuration = configuration
    log.config = configuration.log
    replica.configuration.minInSyncReplicas = configuration.minInSyncReplicas
    rules = BatchRules(configuration, topic: name.topic)
    // A topic that begins to sync does so for its earlier records, too.
    if log.awaitsSync, !sync.isAwaited { parts.flusher.appended(self, at: data.now) }
  }

  /// This broker no longer holds the partition.
  func remove() {
    isServed = false
    observer?.partitionGone(self)
    data.metrics.leave(id.topic)
    var adapter = ReplicaLogAdapter(log)
    let gone = PartitionMetadata(
      replicas: [], isr: [], leader: .none, leaderEpoch: leaderEpoch.next, partitionEpoch: PartitionEpoch(.max))
    replica.apply(gone, at: data.now, log: &adapter, into: &effects)
    var told: [any PartitionWatcher] = []
    watchers.concernsFollowers = true
    watchers.release(into: &told)
    for watcher in told { watcher.wakeFetch() }
    performEffects()
  }

  // MARK: the leader

  /// Whether this request has named the partition before. Numbers must not be 0.
  package func isNamedAgain(by request: UInt64) -> Bool {
    defer { lastRequest = request }
    return lastRequest == request
  }

  /// Appends a batch unchanged, except that offsets and epoch are written in place.
  ///
  /// If the outcome is `appended`, `replicated` is called once, perhaps before this returns: when the batch is
  /// committed, or will not be, or at `deadline`. Without it, the batch is taken even if too few replicas are in sync.
  package func append(
    _ batch: UnsafeMutableRawBufferPointer, from origin: AppendOrigin, deadline: Instant = .distantFuture,
    replicated: ((ErrorCode) -> Void)?
  ) -> AppendOutcome {
    let outcome: AppendOutcome
    switch admit(batch, from: origin, acks: replicated == nil ? 1 : -1) {
    case .answer(let known): outcome = known
    case .write(let records, nil): outcome = write(batch, records: records)
    case .write(let records, var bytes?): outcome = bytes.withUnsafeMutableBytes { write($0, records: records) }
    }
    if case .appended(_, let end, _) = outcome, let replicated {
      let token = parts.acknowledgements.add(replicated)
      let isEarly =
        origin.isClient
        ? flaw("records are acknowledged before replication") : flaw("offset commits are answered before replication")
      replica.awaitReplication(token: token, upTo: isEarly ? .zero : end, deadline: deadline, into: &effects)
      if deadline < armedFor { arm(deadline) }
    }
    performEffects()
    return outcome
  }

  private func write(_ batch: UnsafeMutableRawBufferPointer, records: Int) -> AppendOutcome {
    if data.storage.room.isFull { return refuseForLackOfSpace() }
    if awaitsBucketUntil != nil { return .failed(.notEnoughReplicas, "The leader looks for its records in the bucket") }
    do throws(LogError) {
      let result = try log.append(batch, leaderEpoch: leaderEpoch, now: data.wallClock)
      appended(bytes: batch.count, records: records)
      return .appended(base: result.baseOffset, end: result.lastOffset + 1, appendTime: result.appendTime)
    } catch {
      storageFailed(error)
      return .failed(.kafkaStorageError, nil)
    }
  }

  /// The leader has written to its log.
  @inline(__always) func appended(bytes: Int, records: Int) {
    let now = data.turnBegan
    parts.busy.note(id, last: &lastWritten)
    meter.written += bytes
    if !move.throttledFollowers.isEmpty { move.written(bytes * move.throttledFollowers.count) }
    data.metrics.counts.all.messagesIn += records
    data.metrics.counts.all.bytesIn += bytes
    topicMetrics.counters.messagesIn += records
    topicMetrics.counters.bytesIn += bytes
    parts.flusher.appended(self, at: now)
    replica.appended(logEndOffset: log.logEndOffset, at: now, into: &effects)
    data.endOfTurn.recordsAppended(bytes)
    // Followers' long polls have something to read.
    data.endOfTurn.partitionMoved(self)
  }

  /// Runs `work` once the records so far are as durable as the topic requires. If they already are, it returns false
  /// and does not run `work`.
  package func isAwaitingSync(then work: @autoclosure () -> () -> Void) -> Bool {
    guard sync.isAwaited else { return false }
    let waiter = (end: log.logEndOffset, run: work())
    sync.waiters.append(waiter)
    return true
  }

  /// This broker's own copy of the records from `offset` on counts only once it is synced. Nil if all of it counts.
  func synced(upTo offset: Offset?) {
    replica.unsyncedFrom = offset
    replica.appended(logEndOffset: log.logEndOffset, at: data.now, into: &effects)
    performEffects()
  }

  /// Sets one deadline for all waiting requests instead of one for each, because most are answered long before.
  private func arm(_ deadline: Instant) {
    armedFor = deadline
    // Weak references would make each use of this object slower.
    let isWanted = { self.isServed && self.armedFor == deadline }
    data.deadlines.add(deadline, isWanted: isWanted) {
      guard isWanted() else { return }
      self.armedFor = .distantFuture
      Self.tick([self], at: self.data.now)
      let next = self.replica.acknowledgementDeadline
      if next < self.armedFor { self.arm(next) }
    }
  }

  /// Lets leaders look for followers that lag behind, and for requests whose time is up.
  static func tick(_ partitions: some Sequence<HostedPartition>, at now: Instant) {
    let moved = partitions.filter { partition in
      guard partition.isLeader else { return false }
      partition.replica.tick(at: now, logEndOffset: partition.log.logEndOffset, into: &partition.effects)
      return !partition.effects.isEmpty
    }
    for partition in moved.sorted(by: { $0.id < $1.id }) { partition.performEffects() }
  }

  /// What a follower may read. Its Fetch acknowledges the records before its offset.
  package func followerFetch(
    _ wanted: FetchRequest.FetchPartition, from id: BrokerID, brokerEpoch: BrokerEpoch, truncations: Int64,
    at now: Instant
  ) -> FetchDecision {
    let decision = replica.followerFetch(
      from: id, brokerEpoch: brokerEpoch, truncations: truncations,
      currentLeaderEpoch: LeaderEpoch(wanted.currentLeaderEpoch),
      fetchOffset: Offset(wanted.fetchOffset), lastFetchedEpoch: LeaderEpoch(wanted.lastFetchedEpoch),
      logStartOffset: Offset(wanted.logStartOffset), at: now, log: ReplicaLogAdapter(log), into: &effects)
    performEffects()
    switch decision {
    case .read(let from, let upTo, _, _):
      if sync.needsRound { parts.flusher.replicated(self, upTo: from) }
      if from < log.localStartOffset { return .error(.offsetMovedToTieredStorage) }
      if log.damaged.isEmpty { return .read(from: from, upTo: upTo) }
      if brokerEpoch == data.cluster.image.broker(id)?.epoch { noteFollower(id, at: from) }
      return .read(from: from, upTo: DamagedLog.end(of: from, upTo: upTo, log.damaged))
    case .diverging(let epoch, let end, _, _): return .diverging(epoch, end)
    case .error(let code): return .error(code)
    }
  }

  func alterPartitionResult(_ result: AlterPartitionResult, to proposal: AlterPartitionProposal) {
    replica.alterPartitionResult(result, to: proposal, at: data.now, logEndOffset: log.logEndOffset, into: &effects)
    performEffects()
  }

  // MARK: the follower

  /// Nil if this broker does not follow, or if its disk has no space for records.
  func nextFetch() -> NextFetch? {
    guard !data.storage.room.isFull, var next = replica.nextFetch(log: ReplicaLogAdapter(log)) else { return nil }
    next.logStartOffset = durableStart()
    return next
  }

  /// Handles a leader's response. Returns false if it failed and an immediate retry would not help.
  func take(
    _ row: LeanFetchResponse.Row, records: UnsafeMutableRawBufferPointer, asked: NextFetch, at now: Instant
  ) -> Bool {
    defer { performEffects() }
    let answer = FetchAnswer(
      error: ErrorCode(rawValue: row.errorCode) ?? .unknownServerError,
      divergingEpoch: LeaderEpoch(row.divergingEpoch), divergingEndOffset: Offset(row.divergingEndOffset),
      highWatermark: Offset(row.highWatermark), logStartOffset: Offset(row.logStartOffset))
    var adapter = ReplicaLogAdapter(log)
    switch replica.fetchResponse(answer, to: asked, log: &adapter, into: &effects) {
    case .ignore, .truncated: return true
    case .retryLater(let code):
      if code == .offsetMovedToTieredStorage { joinAfterBucket(at: answer.logStartOffset) }
      return false
    case .outOfRange:
      parts.fetchers.askBounds(of: self)
      return false
    case .append:
      if !log.isMending, replica.dropUncompared(answer, to: asked, log: &adapter, into: &effects) { return true }
      let start = log.logEndOffset
      defer {
        lag = max(0, Offset(row.highWatermark) - log.logEndOffset)
        if move.isCopying {
          copied(records.count, from: start, leaderEnd: Offset(row.highWatermark))
        } else if lag == 0 {
          meter.written += records.count
        }
      }
      if records.count > 0 {
        do throws(LogError) {
          _ = try log.appendAsFollower(UnsafeRawBufferPointer(records), now: data.wallClock)
          parts.busy.note(id, last: &lastWritten)
          data.metrics.counts.replicationBytesIn += records.count
          parts.flusher.appended(self, at: now)
        } catch .file(let error) {
          storageFailed(.file(error))
          return false
        } catch .unexpectedOffset where log.isMending {
          return copyFromDamageOn()
        } catch {
          data.log.error("leader's records cannot be appended", "partition=\(name) reason=\"\(error)\"")
          return false
        }
      }
      replica.appendedFromLeader(answer, log: &adapter, into: &effects)
      return true
    }
  }

  func leaderBounds(for asked: NextFetch, start: Offset, end: Offset) {
    if log.isMending, start > log.copiedUpTo, start <= log.logEndOffset {
      // The leader has deleted the records that are missing here.
      do throws(LogError) { try log.advanceLogStart(to: start) } catch { storageFailed(error) }
      return
    }
    var adapter = ReplicaLogAdapter(log)
    replica.leaderBounds(for: asked, logStartOffset: start, logEndOffset: end, log: &adapter, into: &effects)
    performEffects()
  }

  // MARK: effects

  /// Performs the core's effects, in order, until there are none.
  func performEffects() {
    while !effects.isEmpty {
      // In exchange, the core gets the array of an earlier call. So there is seldom a need for a new one.
      var batch: [ReplicationEffect] = []
      swap(&batch, &parts.spareEffects)
      swap(&batch, &effects)
      let isPaced = parts.acknowledgements.mustBePaced(batch.count)
      for effect in batch {
        if isPaced, case .acknowledge = effect { continue }
        perform(effect)
      }
      if isPaced {
        parts.acknowledgements.answerInTurns(batch)
      } else {
        batch.removeEach()
        parts.spareEffects = batch
      }
    }
  }

  private func perform(_ effect: ReplicationEffect) {
    switch effect {
    case .acknowledge(let token, let code): parts.acknowledgements.answer(token, code)
    case .highWatermarkAdvanced(let offset):
      data.storage.checkpoints.noteHighWatermark(offset, in: notedHighWatermark)
      log.advance(highWatermark: offset)
      data.endOfTurn.partitionMoved(self, onlyHighWatermark: true)
      observer?.highWatermarkAdvanced(self)
    case .alterPartition: parts.proposals.propose(self)
    case .leadershipLost:
      data.log.debug("no longer leads", "partition=\(name) epoch=\(leaderEpoch)")
      data.endOfTurn.partitionMoved(self)
    case .startFetching(let leader, let epoch):
      data.log.debug("follows", "partition=\(name) leader=\(leader) epoch=\(epoch)")
      parts.fetchers.follow(leader, self)
    case .stopFetching: parts.fetchers.stopFollowing(self)
    case .truncated(let offset, let below):
      // After a crash, records beyond the truncation must not count as durable. The leader sends none in this turn.
      data.storage.logWasCut(name)
      if replica.isMirror { data.mirrorTruncations += 1 }
      if below {
        data.log.error("log truncated below the high watermark", "partition=\(name) to=\(offset)")
      } else {
        data.log.info("log truncated", "partition=\(name) to=\(offset)")
      }
    case .logFailed(let failure):
      data.log.error("replica offline", "partition=\(name) reason=\"\(failure.reason)\"")
      data.failed?("log of \(name): \(failure.reason)")
    }
  }
}
