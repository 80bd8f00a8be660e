import Consensus
import Controller
import Machine
import Primitives
import Records
import Settings
import Wire

/// Runs this node's `ControllerState`: makes it active while the node leads the quorum, and proposes its records.
package final class ControllerHost {
  private let loop: any Loop
  private let quorum: QuorumNode
  private let log: Logger
  private var state: ControllerState
  private var timer: (any Timer)?
  private let voterChanges: VoterChanges
  private let probes: BrokerProbes
  /// Runs while this controller is active.
  private var upkeepTimer: (any Timer)?
  private var effects: [ControllerEffect] = []
  private var events: [ControllerEvent] = []
  private var isStepping = false
  private var nextToken: UInt64 = 1
  private var replies: [ControllerRequestToken: ((any ResponseMessage)?) -> Void] = [:]
  /// Set while this node leads the quorum, but has not applied the first record of the epoch yet.
  private var pendingActivation: (epoch: LeaderEpoch, start: Offset)?

  package init(_ quorum: QuorumNode, settings: SettingSources, seed: UInt64, isCopy: Bool = false) {
    self.quorum = quorum
    loop = quorum.loop
    log = quorum.log
    var configuration = ControllerConfiguration(settings)
    configuration.clusterID = quorum.members.clusterID
    configuration.seed = seed
    configuration.copiedEnd = isCopy ? quorum.metadataLog.endOffset : nil
    state = ControllerState(configuration: configuration)
    voterChanges = VoterChanges(quorum)
    probes = BrokerProbes(loop, listener: settings.value(.interBrokerListenerName)?.description.uppercased() ?? "")
    upkeepTimer = loop.timer { [weak self] in self?.upkeep() }
    timer = loop.timer { [weak self] in
      self?.quorum.stalls.check()
      self?.step(.timer)
    }
    quorum.controller = self
  }

  package var isActive: Bool { state.isActive }

  package func close() {
    timer?.close()
    upkeepTimer?.close()
    voterChanges.close()
  }

  /// Forgets the requests that wait for a response, because they may hold this object.
  package func release() {
    replies = [:]
    voterChanges.release()
    probes.release()
  }

  /// The connection on which a broker sent its heartbeats has ended.
  package func lostConnection(to id: BrokerID, epoch: BrokerEpoch) {
    guard isActive, !quorum.isVoter(id), let broker = quorum.image.broker(id), broker.epoch == epoch, !broker.fenced
    else { return }
    probes.probe(broker) { [weak self] in self?.step(.brokerUnreachable(id, epoch: epoch)) }
  }

  private func upkeep() {
    guard isActive else { return upkeepTimer?.stop() ?? () }
    describeQuorum()
    voterChanges.upkeep { state.isDrained($0) }
  }

  /// Tells the controller who votes and who follows.
  private func describeQuorum() {
    let raft = quorum.raft
    var view = QuorumView(
      leader: raft.identity.id, voters: raft.voters.map(\.id), observers: raft.observerProgress.map(\.replica.id),
      inSync: raft.nodesInSync, isStored: quorum.metadataLog.voters != nil)
    view.awaitsRecord = raft.hasFollowerAwaitingRecord
    step(.quorumChanged(view))
  }

  // MARK: events of the quorum

  func quorumElected(epoch: LeaderEpoch, epochStart: Offset) {
    pendingActivation = (epoch, epochStart)
    activateIfDue()
  }

  func quorumCommitted(upTo end: Offset) {
    if isActive { step(.committed(upTo: end)) }
    activateIfDue()
  }

  func quorumResigned() {
    pendingActivation = nil
    if isActive { step(.resigned) }
  }

  /// The controller may act once the first record of its epoch is committed. Then all earlier records are committed,
  /// too.
  private func activateIfDue() {
    guard let (epoch, start) = pendingActivation else { return }
    var isCommitted = quorum.appliedOffset > start
    if flaw("a controller acts before its epoch is committed") { isCommitted = true }
    guard isCommitted else { return }
    pendingActivation = nil
    log.info("active controller", "epoch=\(epoch)")
    upkeepTimer?.start(after: .milliseconds(200), every: .milliseconds(200))
    describeQuorum()
    step(
      .becameActive(
        epoch: epoch, image: quorum.image, nextOffset: quorum.metadataLog.endOffset,
        unreachable: quorum.unreachablePeers))
    if let silent = quorum.raft.silentLeader { step(.brokerSilent(silent.id, since: silent.since)) }
  }

  // MARK: events and effects

  func step(_ event: ControllerEvent) {
    events.append(event)
    guard !isStepping else { return }
    isStepping = true
    var index = 0
    while index < events.count {
      state.handle(events[index], at: loop.now, into: &effects)
      index += 1
      let batch = effects
      effects.removeAll(keepingCapacity: true)
      perform(batch)
    }
    events.removeAll(keepingCapacity: true)
    isStepping = false
    armTimer()
  }

  private func armTimer() {
    guard let deadline = state.nextDeadline, deadline < .distantFuture else {
      timer?.stop()
      return
    }
    timer?.start(after: deadline - loop.now)
  }

  /// Carries out the effects of one event. Changes that follow one another are proposed together, because each proposal
  /// waits for the disk, and one request can create thousands of topics.
  private func perform(_ effects: [ControllerEffect]) {
    var changes: [[MetadataRecord]] = []
    for (index, effect) in effects.enumerated() {
      switch effect {
      case .reply(let token, let response): replies.removeValue(forKey: token)?(response)
      case .notController(let token): replies.removeValue(forKey: token)?(nil)
      case .append(let epoch, let first, let records):
        changes.append(records)
        if index + 1 < effects.count, case .append = effects[index + 1] { continue }
        append(changes, upTo: first + Int64(records.count), epoch)
        changes = []
      }
    }
  }

  /// Proposes changes. Small changes share a batch, but no change is split. `expectedEnd` is the offset after the last
  /// record, as the controller counts.
  private func append(_ changes: [[MetadataRecord]], upTo expectedEnd: Offset, _ epoch: LeaderEpoch) {
    var batches: [[UInt8]] = []
    let time = loop.wallClock
    do throws(RecordError) {
      var builder = RecordBatchBuilder()
      var size = 0
      for records in changes {
        let values = records.map { $0.encoded() }
        let bytes = values.reduce(0) { $0 + $1.count }
        if size > 0, size + bytes > Self.sharedBatchBytes {
          batches.append(try builder.build())
          builder = RecordBatchBuilder()
          size = 0
        }
        for value in values { builder.append(key: nil, value: value, timestamp: time) }
        size += bytes
        quorum.metrics.counts.recordsAppended += records.count
      }
      batches.append(try builder.build())
    } catch { return giveUpControl("metadata batch cannot be built", "changes=\(changes.count) reason=\"\(error)\"") }
    quorum.propose(batches, epoch: epoch) { [weak self] result in
      switch result {
      case .success(let end) where end.offset == expectedEnd:
        if let self { self.quorum.metrics.appended(upTo: end.offset, at: self.loop.now) }
      case .success(let end):
        self?.giveUpControl(
          "metadata batch has an unexpected offset", "end=\(end.offset) expected=\(expectedEnd)")
      case .failure(.invalid(let reason)): self?.giveUpControl("metadata batch refused", "reason=\"\(reason)\"")
      case .failure(let refusal):
        self?.log.warn("metadata batch refused", "reason=\(refusal)")
        self?.step(.resigned)
      }
    }
  }

  /// Every node applies a batch as a whole, so it must not take long.
  private static let sharedBatchBytes = 256 << 10

  /// This controller's state does not match the log. It resigns, so that another controller, or this one in a later
  /// epoch, starts again from the log.
  private func giveUpControl(_ message: String, _ fields: String) {
    log.error(message, fields)
    events.append(.resigned)
    quorum.step(.resign)
  }

  /// Passes a request to this node's controller. Calls `reply` once, now or later, with nil if this is not the active
  /// controller. The request counts against the quota of `client`.
  package func handle<Request: ControllerRequest>(
    _ request: Request, version: Int16, from client: RequestClient?, _ reply: @escaping (Request.Response?) -> Void
  ) {
    let token = ControllerRequestToken(nextToken)
    nextToken += 1
    if isActive, !Request.isUrgent { describeQuorum() }
    replies[token] = { [weak self] response in
      let answer = response as? Request.Response
      invariant((answer == nil) == (response == nil), "the controller's answer is not a \(Request.Response.name)")
      guard let change = request as? any VoterRequest, (answer as? any SingleErrorResponse)?.errorCode == 0 else {
        return reply(answer)
      }
      self?.voterChanges.begin(change) { outcome in
        reply(outcome.map { $0.code == .none ? answer : request.failed($0.code, $0.message) } ?? nil)
      }
    }
    step(.request(token, request, version: version, from: client))
  }
}
