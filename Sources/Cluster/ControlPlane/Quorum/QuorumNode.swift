import Consensus
import Machine
import Metadata
import Peers
import Primitives
import Settings
import Wire

/// Gets changes of the metadata, on the control loop.
package protocol MetadataSubscriber: AnyObject, Sendable {
  /// Committed records, in order. `upTo` is the offset after the last record, including control records.
  func metadataCommitted(_ records: [(offset: Offset, record: MetadataRecord)], upTo: Offset)
  /// The metadata starts again from a snapshot that ends at `upTo`.
  func metadataReplaced(_ image: MetadataImage, upTo: Offset)
}

/// Runs `RaftNode`: carries its messages, gives it a disk and a timer, and applies what it commits.
///
/// It has a loop of its own, the control loop, so that a broker under heavy load does not look dead.
package final class QuorumNode {
  package internal(set) var raft: RaftNode
  package let members: QuorumMembers
  package let metadataLog: MetadataLog
  /// All metadata that was committed and applied so far.
  package private(set) var image = MetadataImage()
  package let metrics = ControlMetrics()
  /// Whether committed records are new. Those that are read again after a start were counted before.
  package var hasCaughtUp = false
  package weak var subscriber: (any MetadataSubscriber)?
  weak var controller: ControllerHost?
  /// Called when this node learns who leads an epoch.
  var leaderElected: ((BrokerID) -> Void)?
  /// Called when `image` has changed.
  package var applied: (() -> Void)?
  /// Ends the process, because it can no longer keep its guarantees.
  package var failed: ((String) -> Void)?
  /// Nil unless this node is a single founder. Set it before `start`.
  package var founderNote: FounderNoteFile?
  private let stateFile: QuorumStateFile
  private let checkpoint: CommittedCheckpoint
  package let loop: any Loop
  package let log: Logger
  private let peers: VoterChannels
  /// For inquiries. Responses arrive in the order of the requests, so inquiries would wait behind long polls.
  let inquirers: VoterChannels
  /// `image` has all records below this offset.
  package private(set) var appliedOffset: Offset = .zero
  /// The epoch of the last applied record. The log may also have records of a newer epoch that are not committed.
  private var appliedEpoch: LeaderEpoch = .zero
  /// All records below this offset are committed.
  private var committedOffset: Offset = .zero
  private var isApplying = false
  /// The snapshot that another thread is reading.
  private var loading: SnapshotID?

  let stalls: StallWatch
  private var timer: (any Timer)?
  private var effects: [RaftEffect] = []
  private var pending: [RaftEvent] = []
  private var isStepping = false
  private var nextToken: UInt64 = 1
  private var replies: [RequestToken: (RaftResponse) -> Void] = [:]
  private var proposals: [RequestToken: (Result<OffsetAndEpoch, ProposalRefusal>) -> Void] = [:]
  private let requestTimeout: TimeSpan
  private let snapshotAfterBytes: Int
  private var hasFailed = false
  private var wasIncomplete = false
  private var wasDenied = false

  package init(
    _ loop: any Loop, members: QuorumMembers, settings: SettingSources, directoryID: UUID128, metadataLog: MetadataLog,
    stateFile: QuorumStateFile, checkpoint: CommittedCheckpoint, random: RandomSource, log: Logger
  ) throws {
    self.loop = loop
    self.log = log
    self.members = members
    self.metadataLog = metadataLog
    self.stateFile = stateFile
    self.checkpoint = checkpoint
    requestTimeout = settings.span(.controllerQuorumRequestTimeoutMs)
    snapshotAfterBytes = settings.integer(.metadataLogMaxRecordBytesBetweenSnapshots)
    var configuration = RaftConfiguration(
      electionTimeout: settings.span(.controllerQuorumElectionTimeoutMs),
      fetchTimeout: settings.span(.controllerQuorumFetchTimeoutMs),
      electionBackoffMax: settings.span(.controllerQuorumElectionBackoffMaxMs), requestTimeout: requestTimeout)
    // A leader may stand still for the rest of the timeout without losing its role.
    configuration.fetchMaxWait = min(configuration.fetchMaxWait, configuration.fetchTimeout / 6)
    configuration.foundingWait = settings.span(.streamsocialFoundingWaitMs)
    configuration.knownCommitted = checkpoint.offsetAtStart
    // A single founder that lost its disk would found a second cluster beside the controllers that came later.
    let rejoins = members.voters.map(\.id) == [members.nodeID] && members.bootstrapServers.count > 1
    let voters = rejoins && metadataLog.endOffset == .zero ? [] : members.voters
    raft = RaftNode(
      identity: ReplicaKey(id: members.nodeID, directoryID: directoryID), clusterID: members.clusterID,
      voters: voters.map { ReplicaKey(id: $0.id) }, addresses: voters + members.bootstrapServers,
      mayVote: members.isController, configuration: configuration,
      // Without the file, the disk is new, and the node may have forgotten what it promised.
      persisted: try stateFile.read() ?? QuorumState(isIncomplete: true), log: metadataLog, random: random,
      now: loop.now)
    peers = VoterChannels("node-\(members.nodeID)", members, on: loop, log)
    inquirers = VoterChannels("node-\(members.nodeID)", members, on: loop, log)
    stalls = StallWatch(loop)
    stalls.stalled = { [weak self] span in
      self?.controller?.step(.stalled(span))
      self?.step(.stalled(span))
    }
    timer = loop.timer { [weak self] in
      self?.stalls.check()
      self?.step(.timer)
    }
    peers.made = { [weak self] channel in
      let id = channel.peer
      // Dozens of brokers need not knock twenty times a second at a voter that is down.
      if !members.isController { channel.retryPause = .seconds(1) }
      channel.connected = { [weak channel] in
        if let channel { self?.introduceVoters(on: channel) }
      }
      channel.unreachable = {
        guard let self else { return }
        self.step(.peerUnreachable(id))
        if self.isVoter(id) { self.controller?.step(.brokerUnreachable(id, epoch: nil)) }
      }
    }
  }

  /// Syncs what was recovered, loads the newest snapshot, and joins the quorum.
  package func start() {
    do throws(RaftLogError) {
      try metadataLog.flush()
      if let snapshot = metadataLog.latestSnapshot { loaded(snapshot, try metadataLog.stored(snapshot).read().get()) }
    } catch { return fail("\(error)") }
    wasIncomplete = raft.isIncomplete
    if wasIncomplete {
      log.info(
        "metadata is new or incomplete", "next=\"no vote until it is copied, or all voters have compared logs\"")
    }
    if raft.voters.isEmpty {
      log.info(
        "asks the bootstrap servers for the quorum",
        "next=\"if this node is to found a new cluster, set controller.quorum.voters\"")
    } else if isVoter(members.nodeID), !members.isController {
      log.warn("is a voter, but no controller", "next=\"add controller to process.roles, or remove the vote\"")
    }
    watchVoters()
    recallCluster()
    step(.timer)
  }

  /// Stays connected to the voters and the leader, so that a refused connection shows their death at once.
  private func watchVoters() {
    let watched = (raft.voters.map(\.id) + [raft.leaderID].compactMap(\.self)).filter { $0 != members.nodeID }
    for id in watched { peers.channel(to: raft.address(of: id))?.keepConnected() }
    guard raft.leaderID != nil else { return }
    peers.close(except: watched)
    inquirers.close(except: raft.possibleVoters)
  }

  package func isVoter(_ id: BrokerID) -> Bool { raft.voters.contains { $0.id == id } }

  /// Whether this node has no vote, and no record that is still uncommitted could give it back.
  package var isObserverForCertain: Bool {
    !isVoter(members.nodeID) && metadataLog.voters?.offset ?? .none < appliedOffset
  }

  package func close() {
    isClosed = true
    timer?.close()
    stalls.close()
    peers.close()
    inquirers.close()
    metadataLog.close()
    checkpoint.close()
  }

  /// Forgets the requests that wait for a response, because they may hold this node.
  package func release() {
    replies = [:]
    proposals = [:]
    applied = nil
    peers.release()
    inquirers.release()
  }

  /// Voters whose processes ended and have not returned.
  package var unreachablePeers: [BrokerID] { peers.all.filter(\.isKnownUnreachable).map(\.peer).filter(isVoter) }

  // MARK: driving the core

  package func step(_ event: RaftEvent) {
    pending.append(event)
    guard !isStepping, !hasFailed else { return }
    isStepping = true
    var index = 0
    while index < pending.count {
      let event = pending[index]
      index += 1
      var log = metadataLog
      raft.handle(event, at: loop.now, log: &log, into: &effects)
      var done = 0
      while done < effects.count {
        perform(effects[done])
        done += 1
        if hasFailed { break }
      }
      effects.removeAll(keepingCapacity: true)
    }
    pending.removeAll(keepingCapacity: true)
    isStepping = false
    armTimer()
    if raft.hasQuorumLostRecords(metadataLog) {
      fail(
        "every controller's metadata log ends below the committed offset \(checkpoint.offsetAtStart). "
          + CommittedCheckpoint.advice)
    }
  }

  private func armTimer() {
    let deadline = raft.nextDeadline
    guard deadline < .distantFuture else { return }
    timer?.start(after: deadline - loop.now)
  }

  /// Passes a peer's request to `RaftNode`. Calls `reply` once, now or later.
  package func request(_ request: RaftRequest, _ reply: @escaping (RaftResponse) -> Void) {
    let token = RequestToken(nextToken)
    nextToken += 1
    replies[token] = reply
    step(.request(token, request))
    // Whoever asks a follower may have lost the leader.
    if let leader = raft.leaderID, leader != members.nodeID {
      switch request {
      case .vote, .fetch: peers.channel(to: raft.address(of: leader))?.doubt()
      default: break
      }
    }
  }

  /// Proposes batches of records. Calls `done` when they are on this node's disk, or were refused.
  ///
  /// This happens before the function returns, except for calls from within one of its effects.
  func propose(
    _ batches: [[UInt8]], epoch: LeaderEpoch, _ done: @escaping (Result<OffsetAndEpoch, ProposalRefusal>) -> Void
  ) {
    step(.propose(token(for: done), epoch: epoch, batches: batches))
  }

  /// The same for a new set of voters.
  func propose(_ change: VoterChange, _ done: @escaping (Result<OffsetAndEpoch, ProposalRefusal>) -> Void) {
    step(.changeVoters(token(for: done), change))
  }

  private func token(for done: @escaping (Result<OffsetAndEpoch, ProposalRefusal>) -> Void) -> RequestToken {
    let token = RequestToken(nextToken)
    nextToken += 1
    proposals[token] = done
    return token
  }

  private func perform(_ effect: RaftEffect) {
    switch effect {
    case .persist(let state):
      // Nothing relies on the epoch of a node that never votes, and two syncs would delay its failover.
      guard members.isController else { break }
      do throws(FileError) { try stateFile.write(state) } catch { fail("\(error)") }
      if wasIncomplete, !state.isIncomplete {
        wasIncomplete = false
        log.info("metadata is complete", "epoch=\(state.epoch) end=\(metadataLog.endOffset)")
      }
    case .send(let peer, let id, let request): send(request, to: peer, id)
    case .reply(let token, let response): replies.removeValue(forKey: token)?(response)
    case .becameLeader(let epoch, let start):
      log.info("leads the quorum", "epoch=\(epoch) epoch_start=\(start)")
      controller?.quorumElected(epoch: epoch, epochStart: start)
    case .lostLeadership(let epoch):
      log.info("no longer leads the quorum", "epoch=\(epoch)")
      metrics.uncommitted = []
      controller?.quorumResigned()
    case .leaderChanged(let leader, let epoch):
      log.info("quorum leader", "leader=\(leader.map { "\($0)" } ?? "none") epoch=\(epoch)")
      metrics.leaderChanged(to: leader, at: loop.now)
      guard let leader else { break }
      watchVoters()
      leaderElected?(leader)
    case .votersChanged:
      log.info("voters", "ids=\(raft.voters.map { "\($0.id)" }.joined(separator: ","))")
      watchVoters()
    case .committed(let offset): apply(upTo: offset)
    case .snapshotInstalled(let id): load(id)
    case .truncated(let offset): log.warn("metadata log truncated", "to=\(offset)")
    case .proposed(let token, let end): proposals.removeValue(forKey: token)?(.success(end))
    case .proposalRefused(let token, let refusal): proposals.removeValue(forKey: token)?(.failure(refusal))
    case .failed(.truncationBelowHighWatermark(let offset, let committed)):
      fail(
        "the leader lacks this node's metadata from offset \(offset) to \(committed). Were only some nodes restored? "
          + "See docs/guides/refusals.md")
    case .failed(let failure): fail("\(failure)")
    }
  }

  func fail(_ reason: String) {
    guard !hasFailed else { return }
    hasFailed = true
    log.error("the quorum's log failed", "reason=\"\(reason)\"")
    failed?(reason)
  }

  // MARK: messages

  private func send(_ request: RaftRequest, to peer: BrokerID, _ id: RequestID) {
    var isInquiry = false
    if case .fetch(let fetch) = request { isInquiry = fetch.isInquiry }
    guard let channel = (isInquiry ? inquirers : peers).channel(to: raft.address(of: peer)) else {
      return pending.append(.requestFailed(to: peer, id))
    }
    func send<R: RequestMessage>(_ message: R, _ version: Int16, _ core: @escaping (R.Response) -> RaftResponse) {
      channel.send(message, version: version, timeout: requestTimeout) { [weak self] result in
        switch result {
        case .success(let response): self?.step(.response(from: peer, id, core(response)))
        case .failure: self?.step(.requestFailed(to: peer, id))
        }
      }
    }
    switch request {
    case .vote(let r): send(QuorumWire.wire(r), QuorumWire.voteVersion) { .vote(QuorumWire.core($0)) }
    case .beginQuorumEpoch(let r):
      send(QuorumWire.wire(r), QuorumWire.beginVersion) { .beginQuorumEpoch(QuorumWire.core($0)) }
    case .endQuorumEpoch(let r):
      send(QuorumWire.wire(r), QuorumWire.endVersion) { .endQuorumEpoch(QuorumWire.core($0)) }
    case .fetch(let r):
      send(namingVoters(QuorumWire.wire(r)), QuorumWire.fetchVersion) { [weak self] in
        self?.warnIfDenied($0.errorCode)
        return .fetch(QuorumWire.core($0))
      }
    case .fetchSnapshot(let r):
      send(QuorumWire.wire(r), QuorumWire.fetchSnapshotVersion) {
        .fetchSnapshot(QuorumWire.core($0, asked: r.snapshotID))
      }
    }
  }

  private func warnIfDenied(_ code: Int16) {
    let isOtherCluster = code == ErrorCode.inconsistentClusterId.rawValue
    guard code == ErrorCode.clusterAuthorizationFailed.rawValue || isOtherCluster, !wasDenied else { return }
    wasDenied = true
    guard !isOtherCluster else {
      return log.warn(
        "a controller belongs to another cluster", "next=\"check cluster.id and the controllers' addresses\"")
    }
    log.warn(
      "the controllers do not let this node in",
      "next=\"admit it with `streamsocial join`; the id of a removed node cannot be used again\"")
  }

  // MARK: committed records

  /// Passes on committed records. After a start there may be very many, so this may take several turns of the loop.
  private func apply(upTo end: Offset) {
    committedOffset = max(committedOffset, end)
    guard !isApplying else { return }
    isApplying = true
    loop.inTurns("committed metadata") { [weak self] in
      self?.applyNextPiece() ?? false
    } then: { [weak self] in
      self?.isApplying = false
      self?.snapshotIfDue()
    }
  }

  /// Returns false if nothing is left, or if a snapshot must be loaded first.
  private func applyNextPiece() -> Bool {
    guard appliedOffset < committedOffset, loading == nil, !hasFailed, !isClosed else { return false }
    do throws(RaftLogError) {
      let read = try metadataLog.records(from: appliedOffset, upTo: committedOffset)
      appliedOffset = read.next
      appliedEpoch = read.epoch
      committed(read.records, upTo: read.next)
    } catch {
      fail("\(error)")
      return false
    }
    return appliedOffset < committedOffset
  }

  private func committed(_ records: [(offset: Offset, record: MetadataRecord)], upTo end: Offset) {
    metrics.committed(upTo: end, at: loop.now)
    let isNews = hasCaughtUp || controller?.isActive == true
    for (offset, record) in records {
      if isNews, case .partitionChange(let change) = record { metrics.countElection(change, before: image) }
      do throws(MetadataError) { try image.apply(record, at: offset) } catch {
        failed?("metadata record at offset \(offset) cannot be applied: \(error)")
        return
      }
    }
    if isNews, !image.leaderless.isEmpty { warnOfLosses(among: records.map(\.record)) }
    noteGrowth()
    // A node that runs has already recorded the loss, if the quorum has continued with a shorter log.
    if hasCaughtUp { try? checkpoint.lower(to: end) }
    checkpoint.advance(over: records, flushedOffset: metadataLog.flushedOffset)
    subscriber?.metadataCommitted(records, upTo: end)
    controller?.quorumCommitted(upTo: end)
    applied?()
  }

  private func warnOfLosses(among records: [MetadataRecord]) {
    for case .registerBroker(let broker) in records {
      for loss in image.losses where loss.broker == broker.brokerId {
        log.warn(
          "a broker has started without the only replica of partitions",
          "broker=\(loss.broker) topic=\(loss.topic) partitions=\(loss.partitions.count) "
            + "next=\"start it with its old disk, or give the records up: streamsocial nodes accept-loss \(loss.broker)\""
        )
      }
    }
  }

  // MARK: snapshots

  private var isSnapshotUnderWay = false
  private var isClosed = false

  /// Listing and writing the metadata of a large cluster takes long, so another thread does it.
  private func snapshotIfDue() {
    guard !isSnapshotUnderWay, !isClosed, metadataLog.bytesSinceSnapshot > snapshotAfterBytes,
      metadataLog.hasSpaceForSnapshot
    else { return }
    isSnapshotUnderWay = true
    var epoch = appliedEpoch
    if flaw("snapshots have the log's newest epoch") { epoch = metadataLog.lastEpoch }
    let id = SnapshotID(offset: appliedOffset, epoch: epoch)
    let draft = metadataLog.draftSnapshot(id)
    let time = loop.wallClock
    loop.offload { [image] in
      draft.write(image.records(), now: time)
    } then: { [weak self] written in
      guard let self, !self.isClosed else { return }
      self.isSnapshotUnderWay = false
      do throws(RaftLogError) {
        let count = try written.get()
        guard try self.metadataLog.adopt(draft) else { return }
        self.log.info("metadata snapshot", "end=\(id.offset) epoch=\(id.epoch) records=\(count)")
        // Keep the records since the previous snapshot. A start uses that one if this one is damaged.
        let older = self.metadataLog.snapshots.dropLast().last?.offset
        self.step(.snapshotCreated(id, deleteLogBefore: older ?? .zero))
      } catch { self.fail("\(error)") }
    }
  }

  /// A snapshot was copied from the leader. Another thread reads it, because it may have the metadata of very many
  /// partitions.
  private func load(_ id: SnapshotID) {
    loading = id
    let snapshot = metadataLog.stored(id)
    loop.offload {
      snapshot.read()
    } then: { [weak self] result in
      // Meanwhile, a newer one may have been copied.
      guard let self, !self.isClosed, self.loading == id else { return }
      self.loading = nil
      do throws(RaftLogError) { self.loaded(id, try result.get()) } catch { return self.fail("\(error)") }
      self.apply(upTo: id.offset)
    }
  }

  private func loaded(_ id: SnapshotID, _ fresh: MetadataImage) {
    appliedOffset = id.offset
    appliedEpoch = id.epoch
    log.info("metadata snapshot loaded", "end=\(id.offset) epoch=\(id.epoch) partitions=\(fresh.partitionCount)")
    image = fresh.replacing(image)
    noteGrowth()
    metrics.counts.snapshotsLoaded += 1
    subscriber?.metadataReplaced(fresh, upTo: id.offset)
    applied?()
  }
}
