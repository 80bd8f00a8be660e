import Broker
import Metadata
import Primitives
import Records
import Sharing
import Wire

/// A share group with dead letters. It reads the other clients' topics, so it meets retention, compaction and
/// transactions. `QueueHistory` has the rules for its workers.
///
/// - Q5: what a share coordinator has in memory equals a replay of its pruned log.
/// - Q6: without faults, the lag reaches zero.
/// - Q7: a reset moves the start, and a deleted group leaves no state.
final class QueueWorkload: Workload {
  static let group = "jobs:all"
  static let letters = "dlq.jobs"
  static let settings = [
    "group.share.session.timeout.ms=700", "group.share.heartbeat.interval.ms=100",
    "group.share.record.lock.duration.ms=\(QueueHistory.lockMilliseconds)",
    "group.share.delivery.count.limit=\(QueueHistory.deliveryLimit)", "group.share.partition.max.record.locks=100",
    "share.coordinator.state.topic.num.partitions=2", "share.coordinator.state.topic.prune.interval.ms=400",
  ]

  unowned let storm: NodeStorm
  private let region: Region
  let history: QueueHistory
  private var workers: [SimulatedWorker] = []
  private var started = 0
  private var wantsWorkers = true
  /// The start and end of each coordinator's log when it was last compared.
  private var compared: [PartitionID: Range<Offset>] = [:]
  private var topics: [String] { storm.clients.names.filter { $0 != TransactionHistory.compacted } }

  init(_ storm: NodeStorm) {
    self.storm = storm
    region = Region(storm, client: "foreman")
    history = QueueHistory(storm)
    storm.queues = self
  }

  func begin() {
    region.create(topic: Self.letters, settings: [("errors.deadletterqueue.group.enable", "true")])
    var draw = RandomSource(seed: storm.seed).stream("queues")
    let own = [
      ("share.auto.offset.reset", "earliest"), ("share.isolation.level", "read_committed"),
      ("errors.deadletterqueue.topic.name", Self.letters),
      ("errors.deadletterqueue.copy.record.enable", "\(draw.chance(0.5))"),
      ("streamsocial.retry.backoff.ms", draw.chance(0.5) ? "0" : "50"),
    ]
    region.insist(IncrementalAlterConfigsRequest(type: 32, name: Self.group, own), version: 1) {
      $0.responses.first?.errorCode == 0
    }
    storm.run(for: .seconds(10)) { storm.isWhole }
    hire()
    // As in a cluster that has had share groups for some time, the state's topic exists when the accidents begin.
    storm.run(for: .seconds(10)) { storm.invariants.image.topicID(InternalTopics.shareStates) != nil && storm.isWhole }
  }

  private func hire() {
    guard wantsWorkers else { return }
    workers.removeAll { !$0.isAlive }
    if workers.count < (storm.isQuiet ? 1 : 3) {
      started += 1
      workers.append(SimulatedWorker(storm.clients, history, id: "w\(started)", topics: topics))
    }
    storm.clients.after(.milliseconds(250)) { [weak self] in self?.hire() }
  }

  func count(into counters: inout WorldCounters) { counters.queues = history.counters }

  /// Q5.
  func look(at node: Node, _ index: Int) {
    for (shard, memory) in node.shareStates.sorted(by: { $0.key < $1.key }) {
      guard let replica = node.replica(named: TopicPartition(InternalTopics.shareStates, shard)),
        replica.leaderEpoch == storm.invariants.image.partition(replica.id)?.leaderEpoch,
        case let offsets = replica.log.logStartOffset..<replica.log.logEndOffset, compared[shard] != offsets
      else { continue }
      if offsets.lowerBound > compared[shard]?.lowerBound ?? .zero { history.counters.prunings += 1 }
      compared[shard] = offsets
      var replay = ShareStates()
      for record in records(of: replica).map(\.record) where record.offset >= offsets.lowerBound {
        _ = try? replay.replay((record.key ?? [], record.value))
      }
      storm.invariants.require(memory == replay, "Q5: node \(index + 1) remembers \(memory), but its log has \(replay)")
    }
  }

  // MARK: the end

  func finish() throws {
    // Transactions may still be committed, and the workers must get them too.
    storm.transactions?.finish()
    var lags: [Int64] = []
    // A worker that has died keeps its locks while a quota holds its connection, for minutes after a large batch.
    let deadline = storm.now + .seconds(360)
    repeat {
      storm.run(for: .milliseconds(300))
      lags = positions().map(\.lag)
      try storm.stopIfBroken()
      guard storm.now < deadline else { throw Violation(text: "Q6: the lags stay at \(lags); \(storm.state)") }
    } while lags.count < partitionCount || lags.contains { $0 != 0 } || !storm.isWhole
    judgeLogs()
    wantsWorkers = false
    for worker in workers { worker.end(leaves: true) }
    try reset()
    // A backup or a mirror goes on with the group.
    if !storm.world.hasBucket, storm.world.mirror == nil { try deleteGroup() }
  }

  private var partitionCount: Int {
    topics.reduce(0) { $0 + (storm.invariants.image.topic(named: $1)?.partitions.count ?? 0) }
  }

  /// Sends a request to each broker, because only the coordinator has an answer without an error.
  private func askAll<Request: RequestMessage>(_ request: Request) -> [Request.Response] {
    storm.clients.brokers.compactMap { region.ask($0, request, version: Request.validVersions.upperBound) }
  }

  private func positions() -> [DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponsePartition] {
    let request = DescribeShareGroupOffsetsRequest(allStartsOf: Self.group)
    return askAll(request).flatMap(\.groups).first { $0.errorCode == 0 }?.topics.flatMap(\.partitions) ?? []
  }

  private func reset() throws {
    var row = AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestPartition()
    row.startOffset = 0
    var topic = AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestTopic()
    topic.topicName = "brief"
    topic.partitions = [row]
    var request = AlterShareGroupOffsetsRequest()
    request.groupId = Self.group
    request.topics = [topic]
    try insist("the group cannot be reset") { askAll(request).contains { $0.errorCode == 0 } }
    history.counters.resets += 1
    // The topics are in the order of their names.
    try insist("the reset has no effect") { positions().first?.startOffset == 0 }
  }

  private func deleteGroup() throws {
    var request = DeleteGroupsRequest()
    request.groupsNames = [Self.group]
    try insist("the group cannot be deleted") { askAll(request).contains { $0.results.first?.errorCode == 0 } }
    let left = storm.cluster.nodes.flatMap { $0?.shareStates.values.flatMap(\.all.keys) ?? [] }
    storm.invariants.require(left.isEmpty, "Q7: the deleted group has left \(left.sorted())")
  }

  private func insist(_ failure: String, _ attempt: () -> Bool) throws {
    for _ in 0..<50 {
      if attempt() { return }
      storm.run(for: .milliseconds(200))
      try storm.stopIfBroken()
    }
    throw Violation(text: "Q7: \(failure); \(storm.state)")
  }

  private func records(of replica: Node.Replica) -> [(header: RecordBatchHeader, record: StoredRecord)] {
    var all: [(RecordBatchHeader, StoredRecord)] = []
    storm.invariants.read(replica, from: replica.log.logStartOffset, upTo: replica.log.logEndOffset) { header, batch in
      all += StoredRecord.all(in: batch).map { (header, $0) }
    }
    return all
  }

  /// Q3 and Q4.
  private func judgeLogs() {
    let leaders = storm.cluster.nodes.flatMap { $0?.replicas ?? [] }.filter(\.isLeader)
    var jobs: Set<QueueHistory.Job> = []
    var aborted: Set<QueueHistory.Job> = []
    for replica in leaders where topics.contains(replica.name.topic) {
      var open: [ProducerID: [QueueHistory.Job]] = [:]
      // Another replica may have removed more, while it was the leader.
      let start = storm.invariants.highestStart(of: replica.id)
      let isCompacted = NodeInvariants.isCompacted(replica.name.topic)
      let latest = Set((storm.invariants.committedLogs[replica.id]?.latest ?? [:]).values.map(\.offset))
      storm.invariants.read(replica, from: replica.log.logStartOffset, upTo: replica.log.logEndOffset) {
        header, batch in
        let found = StoredRecord.all(in: batch).map(\.offset).filter {
          $0 >= start && (!isCompacted || latest.contains($0))
        }
        .map { QueueHistory.Job(partition: replica.name, offset: $0) }
        guard header.isTransactional else { return jobs.formUnion(found) }
        guard header.isControl else {
          open[header.producerID, default: []] += found
          return
        }
        let ended = open.removeValue(forKey: header.producerID) ?? []
        if (try? EndTransactionMarker.read(batch: batch))?.isCommit == true {
          jobs.formUnion(ended)
        } else {
          aborted.formUnion(ended)
        }
      }
    }
    history.judge(jobs, aborted: aborted, letters: Self.letters(among: leaders, storm.invariants))
  }

  /// The records that the dead letters are about.
  static func letters(among leaders: [Node.Replica], _ reader: NodeInvariants) -> Set<QueueHistory.Job> {
    Set(leaders.filter { $0.name.topic == letters }.flatMap { letters(in: $0, reader) })
  }

  private static func letters(in replica: Node.Replica, _ reader: NodeInvariants) -> [QueueHistory.Job] {
    var jobs: [QueueHistory.Job] = []
    reader.read(replica, from: replica.log.logStartOffset, upTo: replica.log.logEndOffset) { _, batch in
      guard var records = try? RecordIterator(batch: batch) else { return }
      while let headers = try? records.next()?.headers() {
        let texts = headers.map { String(decoding: $0.value.map(Array.init) ?? [], as: UTF8.self) }
        guard texts.count >= 6, let partition = Int32(texts[1]), let offset = Int64(texts[2]) else { continue }
        jobs.append(
          QueueHistory.Job(partition: TopicPartition(texts[0], PartitionID(partition)), offset: Offset(offset)))
      }
    }
    return jobs
  }
}

extension QueueWorkload {
  static let flaws = [
    NodeFlaw("a delivery locks nothing", noticedBy: ["Q1"], onlyQueues),
    NodeFlaw("acknowledgements are answered before they are stored", noticedBy: ["Q2"], onlyQueues),
    NodeFlaw("a new leader forgets finished records", noticedBy: ["Q2"], onlyQueues),
    NodeFlaw("a repeated initialization undoes progress", noticedBy: ["Q1", "Q2"], onlyQueues),
    NodeFlaw("a record is archived before its dead letter", noticedBy: ["Q3"], onlyQueues),
    NodeFlaw("share groups get aborted records", noticedBy: ["Q4"]) {
      onlyQueues(&$0)
      $0.features.insert(.transactions)
    },
    NodeFlaw("a window ignores the log's start", noticedBy: ["Q4", "Q6"]) {
      onlyQueues(&$0)
      $0.replace(.deleteRecords, every: 200)
    },
    NodeFlaw("a rewrite ends before its snapshots", noticedBy: ["Q1", "Q2", "Q5"], onlyQueues),
    NodeFlaw("a restore keeps what workers finished later", noticedBy: ["Q8"]) {
      onlyQueues(&$0)
      $0.features.insert(.backup)
    },
  ]

  @Sendable private static func onlyQueues(_ world: inout NodeWorld) {
    world.features = [.queues, .compaction]
    world.actions = []
  }
}
