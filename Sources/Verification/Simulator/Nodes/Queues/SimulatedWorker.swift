import Primitives
import Sharing
import Wire

/// A member of the `QueueWorkload`. It accepts most records, and releases, rejects or renews others. While faults
/// are injected, it may also stall, leave or crash.
final class SimulatedWorker {
  /// The records of one partition in one response.
  private struct Held {
    let id: TopicIDPartition
    let jobs: [QueueHistory.Job]
    /// The offsets that were acquired. Those without a job are gaps.
    let offsets: [Offset]
    let asked: QueueHistory.Moment
  }

  private final class Session {
    var epoch: Int32 = 0
    var partitions: Set<TopicIDPartition> = []
    var held: [Held] = []
    var isBusy = false
  }

  private(set) var isAlive = true
  private let id: String
  private let clients: SimulatedClients
  private let history: QueueHistory
  private let topics: [String]
  private let coordinatorChannels: ClientChannels
  private let channels: ClientChannels
  private let isExact: Bool
  private var coordinator: Int?
  private var epoch: Int32 = 0
  private var assigned: Set<TopicIDPartition> = []
  private var sessions: [Int: Session] = [:]

  init(_ clients: SimulatedClients, _ history: QueueHistory, id: String, topics: [String]) {
    self.clients = clients
    self.history = history
    self.id = id
    self.topics = topics
    coordinatorChannels = ClientChannels(clients.cluster, clientID: "unlimited")
    channels = ClientChannels(clients.cluster)
    isExact = clients.random.chance(0.5)
    act()
  }

  private func act() {
    guard isAlive else { return }
    if !clients.isCalm, clients.random.chance(0.03) { return end(leaves: clients.random.chance(0.6)) }
    let leaders = Set(assigned.compactMap(leader)).union(sessions.keys)
    for node in leaders.sorted() { fetch(from: node) }
    guard let coordinator else { return findCoordinator() }
    heartbeat(to: coordinator)
  }

  private func actLater() {
    let pause = clients.random.span(in: .milliseconds(20) ... .milliseconds(60 * clients.safeSlowness))
    clients.after(pause) { [weak self] in self?.act() }
  }

  func end(leaves: Bool) {
    isAlive = false
    guard leaves else { return }
    for (node, session) in sessions.sorted(by: { $0.key < $1.key }) where session.epoch > 0 {
      var request = ShareAcknowledgeRequest()
      request.groupId = QueueWorkload.group
      request.memberId = id
      request.shareSessionEpoch = -1
      channels[node].send(request, version: 2, timeout: .seconds(1)) { _ in }
    }
    epoch = -1
    if let coordinator { heartbeat(to: coordinator) }
  }

  // MARK: the group

  private func findCoordinator() {
    var request = FindCoordinatorRequest()
    request.key = QueueWorkload.group
    coordinatorChannels[clients.anyNode].send(request, version: 3, timeout: .seconds(1)) { [weak self] result in
      if let response = try? result.get(), response.errorCode == 0 { self?.coordinator = Int(response.nodeId) - 1 }
      self?.actLater()
    }
  }

  private func heartbeat(to node: Int) {
    var request = ShareGroupHeartbeatRequest()
    request.groupId = QueueWorkload.group
    request.memberId = id
    request.memberEpoch = epoch
    request.subscribedTopicNames = epoch == 0 ? topics : nil
    coordinatorChannels[node].send(request, version: 1, timeout: .seconds(1)) { [weak self] result in
      guard let self, isAlive else { return }
      let response = (try? result.get()) ?? ShareGroupHeartbeatResponse(.notCoordinator)
      switch ErrorCode(rawValue: response.errorCode) ?? .unknownServerError {
      case .none:
        epoch = response.memberEpoch
        let rows = response.assignment?.topicPartitions
        let all = rows?.flatMap { row in row.partitions.map { TopicIDPartition(row.topicId, PartitionID($0)) } }
        assigned = all.map(Set.init) ?? assigned
      case .unknownMemberId, .fencedMemberEpoch: epoch = 0
      case .notCoordinator, .coordinatorNotAvailable, .coordinatorLoadInProgress: coordinator = nil
      case let code: clients.invariants.broken("Q6: worker \(id) got \(code.name)")
      }
      actLater()
    }
  }

  // MARK: records

  private func name(of id: TopicIDPartition) -> TopicPartition {
    TopicPartition(clients.invariants.image.topic(id.topic)?.name ?? "", id.partition)
  }

  private func leader(of id: TopicIDPartition) -> Int? {
    let found = clients.leader(of: name(of: id).topic, id.partition.rawValue)
    if found == nil { clients.refresh() }
    return found
  }

  private func fetch(from node: Int) {
    let session = sessions[node] ?? Session()
    sessions[node] = session
    guard isAlive, !session.isBusy else { return }
    let wanted = assigned.filter { leader(of: $0) == node }
    guard !wanted.isEmpty || !session.partitions.isEmpty || !session.held.isEmpty else { return }
    session.isBusy = true
    let renews = !session.held.isEmpty && clients.random.chance(0.05)
    let answered = session.held.map { ($0, verdicts(about: $0, renews: renews)) }
    let request = request(in: session, wanted: wanted, answered, renews: renews)
    let sent = history.moment(at: node)
    if !renews { session.held = [] }
    session.partitions = wanted
    channels[node].send(request, version: 2, timeout: .seconds(1)) { [weak self] result in
      guard let self, isAlive else { return }
      guard let response = try? result.get(), response.errorCode == 0 else {
        sessions[node] = nil
        return clients.refresh()
      }
      session.epoch += 1
      if renews { history.counters.renewals += 1 }
      for topic in response.responses {
        for row in topic.partitions {
          let id = TopicIDPartition(topic.topicId, PartitionID(row.partitionIndex))
          if let (held, verdicts) = answered.first(where: { $0.0.id == id }) {
            take(row.acknowledgeErrorCode, about: held, verdicts, by: node, sentAt: sent)
          }
          take(row, of: id, in: session, by: node, askedAt: sent)
        }
      }
      work(in: session, at: node)
    }
  }

  private func work(in session: Session, at node: Int) {
    guard !session.held.isEmpty else {
      session.isBusy = false
      return
    }
    let dawdles = !clients.isCalm && clients.random.chance(0.03)
    clients.after(.milliseconds(dawdles ? QueueHistory.lockMilliseconds * 3 / 2 : 3)) { [weak self] in
      session.isBusy = false
      self?.fetch(from: node)
    }
  }

  private func verdicts(about held: Held, renews: Bool) -> [Acknowledgement.Verdict] {
    held.offsets.map { offset in
      guard !renews else { return .renew }
      guard let job = held.jobs.first(where: { $0.offset == offset }) else { return .gap }
      // Some records fail each time.
      if offset.rawValue % 23 == 7 || clients.random.chance(0.1) { return .release }
      if clients.random.chance(0.05) { return .reject }
      history.accepts(job)
      return .accept
    }
  }

  private func request(
    in session: Session, wanted: Set<TopicIDPartition>, _ answered: [(Held, [Acknowledgement.Verdict])], renews: Bool
  ) -> ShareFetchRequest {
    var request = ShareFetchRequest()
    request.groupId = QueueWorkload.group
    request.memberId = id
    request.shareSessionEpoch = session.epoch
    request.isRenewAck = renews
    request.shareAcquireMode = isExact ? 1 : 0
    request.maxRecords = renews ? 0 : Int32.random(in: 1...20, using: &clients.random)
    request.maxBytes = renews ? 0 : 1 << 20
    request.maxWaitMs = renews ? 0 : 300
    let named = wanted.subtracting(session.partitions).union(answered.map(\.0.id))
    request.topics = named.sorted().map { id in
      var row = ShareFetchRequest.FetchPartition()
      row.partitionIndex = id.partition.rawValue
      for (held, verdicts) in answered where held.id == id {
        row.acknowledgementBatches = zip(held.offsets, verdicts).map { offset, verdict in
          var batch = ShareFetchRequest.AcknowledgementBatch()
          batch.firstOffset = offset.rawValue
          batch.lastOffset = offset.rawValue
          batch.acknowledgeTypes = [verdict.rawValue]
          return batch
        }
      }
      var topic = ShareFetchRequest.FetchTopic()
      topic.topicId = id.topic
      topic.partitions = [row]
      return topic
    }
    request.forgottenTopicsData = session.partitions.union(named).subtracting(wanted).sorted().map { id in
      var topic = ShareFetchRequest.ForgottenTopic()
      topic.topicId = id.topic
      topic.partitions = [id.partition.rawValue]
      return topic
    }
    return request
  }

  private func take(
    _ code: Int16, about held: Held, _ verdicts: [Acknowledgement.Verdict], by node: Int,
    sentAt sent: QueueHistory.Moment
  ) {
    if code == ErrorCode.invalidRecordState.rawValue {
      history.refused(in: name(of: held.id), by: node, askedAt: held.asked)
    }
    for (offset, verdict) in zip(held.offsets, verdicts) where code == 0 && (verdict == .accept || verdict == .reject) {
      history.confirmed(QueueHistory.Job(partition: name(of: held.id), offset: offset), sentAt: sent)
    }
  }

  private func take(
    _ row: ShareFetchResponse.PartitionData, of id: TopicIDPartition, in session: Session, by node: Int,
    askedAt asked: QueueHistory.Moment
  ) {
    if row.errorCode != 0 { clients.refresh() }
    guard case .owned(let bytes) = row.records, !row.acquiredRecords.isEmpty else { return }
    let present = Set(StoredRecord.all(in: bytes).map(\.offset))
    var jobs: [QueueHistory.Job] = []
    var offsets: [Offset] = []
    for range in row.acquiredRecords {
      for offset in (range.firstOffset...range.lastOffset).map({ Offset($0) }) {
        offsets.append(offset)
        guard present.contains(offset) else { continue }
        let job = QueueHistory.Job(partition: name(of: id), offset: offset)
        jobs.append(job)
        history.delivered(job, count: range.deliveryCount, by: node, askedAt: asked)
      }
    }
    clients.cluster.narrate("\(self.id) gets \(name(of: id)) at \(offsets) from node \(node + 1)")
    session.held.append(Held(id: id, jobs: jobs, offsets: offsets, asked: asked))
  }
}
