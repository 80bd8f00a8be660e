import Coordination
import Metadata
import Partitions
import Primitives
import Transactions

/// The transaction coordinator of this broker: a `TransactionShard` for each partition of `__transaction_state` that it
/// leads.
final class TransactionHost {
  struct Counts: Sendable {
    var ids = 0
    var open = 0
    var committed = 0
    var aborted = 0
    var unwrittenMarkers = 0
  }

  let coordinator: Coordinator<TransactionShard>
  let markers: MarkerSender
  private let partitions: HostedPartitions
  private let producerIDs: ProducerIDs
  private var ended = Counts()
  /// The topics that follow another cluster. No transaction can commit in them.
  var copiedTopics: Set<String> = [] {
    didSet { if !copiedTopics.isSubset(of: oldValue) { abortTransactionsInCopies() } }
  }

  init(_ partitions: HostedPartitions, _ producerIDs: ProducerIDs, _ markers: MarkerSender) {
    self.partitions = partitions
    self.producerIDs = producerIDs
    self.markers = markers
    let configuration = TransactionConfiguration(partitions.data.cluster.file)
    coordinator = Coordinator(partitions.data, of: "transaction") { _ in TransactionShard(configuration) }
    coordinator.announced = { [weak self] shard, news in
      if case .writeMarkers(let job) = news { self?.end(job, in: shard) }
    }
    partitions.observe(InternalTopics.transactions, with: coordinator)
  }

  var counts: Counts {
    var counts = ended
    for shard in coordinator.partitions {
      counts.ids += coordinator.read(shard, \.count) ?? 0
      counts.open += coordinator.read(shard, \.openCount) ?? 0
    }
    counts.unwrittenMarkers = markers.unwritten
    return counts
  }

  func release() {
    coordinator.release()
    markers.release()
  }

  /// Passes a request to its shard. `reply` gets neither `needsProducerID` nor `writeMarkers`.
  func request(_ request: TransactionRequest, _ reply: @escaping (TransactionResponse) -> Void) {
    guard !request.id.isEmpty else { return reply(.failed(.invalidRequest)) }
    guard let id = partitions.data.cluster.transactionsPartition(of: request.id) else {
      return reply(.failed(.notCoordinator))
    }
    var request = request
    request.copiedTopics = copiedTopics
    let isTaken = coordinator.ask(id.partition, request) { [weak self, request] response in
      guard response == .needsProducerID, let self else { return reply(response) }
      self.producerIDs.allocate { [weak self] unused in
        guard let unused, let self else { return reply(.failed(.coordinatorLoadInProgress)) }
        var request = request
        request.unusedID = unused
        self.request(request, reply)
      }
    }
    if isTaken { return }
    guard partitions.isOpeningAsLeader(id) else { return reply(.failed(.notCoordinator)) }
    // The first producers wait for the partition's log, so they need not look for a coordinator again.
    partitions.whenOpen(id) { [weak self, request] in
      guard let self, self.partitions[id] != nil else { return reply(.failed(.notCoordinator)) }
      self.request(request, reply)
    }
  }

  /// Otherwise such a transaction could wait until its topics take writes again, and commit then.
  func abortTransactionsInCopies() {
    for shard in coordinator.partitions where !copiedTopics.isEmpty {
      for id in coordinator.read(shard, { $0.ongoing(in: copiedTopics) }) ?? [] {
        request(TransactionRequest(id, .abortInCopies)) { _ in }
      }
    }
  }

  /// What is replicated of a transactional id.
  func record(of id: String) -> Result<TransactionRecord, ErrorCode> {
    guard !id.isEmpty else { return .failure(.invalidRequest) }
    let found = partitions.data.cluster.transactionsPartition(of: id).flatMap { shard in
      coordinator.read(shard.partition) { shard -> Result<TransactionRecord, ErrorCode> in
        guard shard.servingEpoch != nil else { return .failure(.coordinatorLoadInProgress) }
        return shard.record(of: id).map(Result.success) ?? .failure(.transactionalIdNotFound)
      }
    }
    return found ?? .failure(.notCoordinator)
  }

  private func end(_ job: TransactionMarkers, in shard: PartitionID) {
    if job.isCommit { ended.committed += 1 } else { ended.aborted += 1 }
    markers.write(job) { [weak self] in
      self?.coordinator.read(shard, \.servingEpoch) == job.coordinatorEpoch
    } then: { [weak self] in
      let news = TransactionRequest(job.id, .markersWritten(coordinatorEpoch: job.coordinatorEpoch))
      _ = self?.coordinator.ask(shard, news) { _ in }
    }
  }
}

extension ClusterView {
  /// The partition whose leader coordinates the transactional id. Nil while `__transaction_state` does not exist.
  func transactionsPartition(of id: String) -> TopicIDPartition? {
    coordinatorsPartition(of: id, in: InternalTopics.transactions)
  }
}

extension TransactionResponse {
  var error: ErrorCode {
    switch self {
    case .done: .none
    case .failed(let code): code
    case .missing: .transactionAbortable
    case .needsProducerID, .writeMarkers: .unknownServerError
    }
  }

  /// The error for a client whose version of the request may not know PRODUCER_FENCED.
  func errorCode(knowsFencing: Bool) -> Int16 {
    (error == .producerFenced && !knowsFencing ? .invalidProducerEpoch : error).rawValue
  }
}

/// Cores import nothing of their shells, so the shard has its own events and effects.
extension TransactionShard: Shard {
  package mutating func handle(
    _ event: ShardEvent<TransactionRequest>, at time: ShardTime
  ) -> [ShardEffect<TransactionResponse>] {
    let own: TransactionEvent
    switch event {
    case .load: own = .load
    case .replay(let key, let value, _, _): own = .replay(key: key, value: value)
    case .loaded(let epoch): own = .loaded(epoch)
    case .unload: own = .unload
    case .request(let token, let request, let room):
      self.room = (room.heldBytes - heldBytes, room.batchBytes)
      own = .request(token: token, request)
    case .appendResult(let token, let code): own = .appendResult(token: token, code)
    case .timer: own = .timer
    // Markers for deleted topics are skipped when they are due.
    case .topicsDeleted, .transactionEnded: return []
    }
    var effects: [TransactionEffect] = []
    let clocks = TransactionTime(now: time.now, wallClockMs: time.wallClockMs, retentionClockMs: time.retentionClockMs)
    handle(own, at: clocks, into: &effects)
    return effects.map { effect in
      switch effect {
      case .append(let token, let key, let value): .append(token: token, [(key, value)])
      case .reply(let token, let response): .reply(token: token, response)
      case .writeMarkers(let job): .announce(.writeMarkers(job))
      case .unreadableRecord(let reason): .skippedRecord(reason: reason)
      }
    }
  }
}
