import Primitives
import Wire

/// The transaction coordinator for one partition of `__transaction_state`. A pure core.
///
/// A transaction ends in three steps: its result is stored, markers are written to its partitions, and its completion
/// is stored. Nobody hears of a change before its record is replicated, so the next coordinator knows all that clients
/// were told and writes the same markers again.
///
/// Apache Kafka answers CONCURRENT_TRANSACTIONS while a record or markers are under way. Here requests wait for them.
package struct TransactionShard: Sendable {
  let configuration: TransactionConfiguration
  /// The leader epoch in which it serves requests. Nil while it is loading or unloaded.
  package internal(set) var servingEpoch: LeaderEpoch?
  /// Whether another `loaded` event must follow, because there are too many ids for one turn.
  package internal(set) var isRestoring = false
  /// An estimate of its memory.
  package internal(set) var heldBytes = 0
  /// The memory of the broker's other shards, and the largest batch that the partition takes. The shell updates them.
  package var room = (heldElsewhere: 0, batchBytes: 1 << 20)

  var ids: [String: TransactionalID] = [:]
  /// The last value of each key, while the shard loads. Most records are outdated, so only these are decoded.
  var replayed: [[UInt8]: [UInt8]] = [:]
  var unrestored: [(key: [UInt8], value: [UInt8])] = []
  var isUnloaded = false
  /// The id of each append that has no result yet.
  var appends: [UInt64: String] = [:]
  private var lastAppend: UInt64 = 0
  /// Ids with a transaction that is ongoing or ending, and ids with requests that wait.
  var active: Set<String> = []
  /// Ids that have expired and are still to be removed.
  var expired: [String] = []
  var nextCheck = Instant.distantFuture
  var nextExpiry = Instant.distantFuture

  package init(_ configuration: TransactionConfiguration) { self.configuration = configuration }

  /// When the shard next needs a `timer` event. May be too early, but never too late.
  package var nextDeadline: Instant? { expired.isEmpty ? min(nextCheck, nextExpiry) : .zero }

  /// What is replicated of an id. Nil if it is unknown.
  package func record(of id: String) -> TransactionRecord? { ids[id]?.stored }
  /// Not sorted.
  package var transactionalIDs: [String] { Array(ids.keys) }
  package var count: Int { ids.count }
  /// The number of transactions that are ongoing or ending.
  package var openCount: Int { active.count { ids[$0]?.stored?.partitions.isEmpty == false } }

  /// The ids with an ongoing transaction in one of these topics, sorted.
  package func ongoing(in topics: Set<String>) -> [String] {
    active.filter { ids[$0]?.latest?.isOngoing(in: topics) == true }.sorted()
  }

  /// Its memory in the form of stored records. Nil while it loads, or while appends have no result.
  package var settledRecords: [[UInt8]: [UInt8]]? {
    guard servingEpoch != nil, appends.isEmpty else { return nil }
    return ids.reduce(into: [:]) { $0[TransactionRecord.key($1.key)] = $1.value.stored?.stored }
  }

  package mutating func handle(
    _ event: TransactionEvent, at time: TransactionTime, into effects: inout [TransactionEffect]
  ) {
    switch event {
    case .load, .unload:
      unload(into: &effects)
      if case .load = event { isUnloaded = false }
    case .replay(let key, let value):
      if flaw("a coordinator ignores tombstones"), value == nil { break }
      if servingEpoch == nil { replayed[key] = value }
    case .loaded(let epoch): restore(in: epoch, at: time, into: &effects)
    case .request(let token, let request): receive(token, request, at: time, into: &effects)
    case .appendResult(let token, let code): appendEnded(token, code, at: time, into: &effects)
    case .timer: check(at: time, into: &effects)
    }
  }

  /// Removes an id in order to change it without a copy. Put it back with `keep`.
  mutating func take(_ id: String) -> TransactionalID {
    let entry = ids.removeValue(forKey: id) ?? TransactionalID()
    heldBytes -= entry.heldBytes(named: id)
    return entry
  }

  mutating func keep(_ entry: consuming TransactionalID, as id: String, at time: TransactionTime) {
    let state = entry.latest?.state
    let deadline = entry.deadline
    if state == .ongoing || state?.isEnding == true || !entry.appends.isEmpty || !entry.queue.isEmpty {
      active.insert(id)
      nextCheck = min(nextCheck, deadline, time.now + configuration.timeoutCheckInterval)
    } else {
      active.remove(id)
    }
    heldBytes += entry.heldBytes(named: id)
    if !entry.isForgotten { ids[id] = entry }
  }

  // MARK: requests

  private mutating func receive(
    _ token: UInt64, _ request: TransactionRequest, at time: TransactionTime, into effects: inout [TransactionEffect]
  ) {
    if let code = refusal(of: request) { return effects.append(.reply(token: token, .failed(code))) }
    var entry = take(request.id)
    if case .markersWritten(let epoch) = request.action {
      if epoch == servingEpoch, entry.stored?.state.isEnding == true { entry.stored?.areMarkersWritten = true }
      effects.append(.reply(token: token, entry.stored.map { .done($0.producer) } ?? .failed(.notCoordinator)))
    } else {
      let since = servingEpoch == nil ? time.now : entry.endingSince
      let deadline =
        request.isShared
        ? since + TransactionConfiguration.sharedConnectionTimeout : time.now + TransactionConfiguration.requestTimeout
      entry.queue.append(.init(token: token, request: request, deadline: deadline))
    }
    serve(&entry, request.id, at: time, into: &effects)
    keep(entry, as: request.id, at: time)
  }

  private func refusal(of request: TransactionRequest) -> ErrorCode? {
    if isUnloaded { return .notCoordinator }
    // Stored strings have a length of 16 bits.
    guard (1...Int(Int16.max)).contains(request.id.utf8.count) else { return .invalidRequest }
    guard case .initProducer(let timeoutMs, _) = request.action else { return nil }
    return (1...configuration.maxTimeoutMs).contains(Int(timeoutMs)) ? nil : .invalidTransactionTimeout
  }

  /// Moves an id on as far as possible: completes or aborts its transaction if that is due, and decides the requests
  /// that wait. One record stores the result of all that.
  mutating func serve(
    _ entry: inout TransactionalID, _ id: String, at time: TransactionTime, into effects: inout [TransactionEffect]
  ) {
    guard servingEpoch != nil else { return }
    var record = entry.latest
    if record?.areMarkersWritten == true { record?.complete() }
    var responses: [(token: UInt64, response: TransactionResponse, deadline: Instant)] = []
    while record?.state.isEnding != true, let next = entry.queue.first {
      guard let response = decide(next.request, &record, at: time) else { break }
      responses.append((next.token, response, time.now + TransactionConfiguration.requestTimeout))
      entry.queue.removeFirst()
    }
    if entry.queue.isEmpty { entry.queue = [] }
    if record != entry.latest { append(record, to: &entry, id, at: time, into: &effects) }
    var isReplicated = entry.appends.isEmpty
    if flaw("transactions are answered before replication") { isReplicated = true }
    if isReplicated {
      effects += responses.map { .reply(token: $0.token, $0.response) }
    } else {
      entry.appends[entry.appends.count - 1].responses += responses
    }
  }

  private func decide(
    _ request: TransactionRequest, _ record: inout TransactionRecord?, at time: TransactionTime
  ) -> TransactionResponse? {
    let free = configuration.maxBytes - room.heldElsewhere - heldBytes
    guard var changed = record else {
      guard case .initProducer(let timeoutMs, _) = request.action else { return .failed(.invalidProducerIdMapping) }
      // A quarter of the memory is left for the transactions of known producers.
      guard free > configuration.maxBytes / 4 else { return .failed(.coordinatorNotAvailable) }
      guard let id = request.unusedID else { return .needsProducerID }
      record = TransactionRecord(producer: ProducerIdentity(id, epoch: 0), timeoutMs: timeoutMs)
      return .done(ProducerIdentity(id, epoch: 0))
    }
    let response = changed.serve(request, at: time)
    if changed.partitions.count > record?.partitions.count ?? 0 {
      guard free > 0 else { return .failed(.coordinatorNotAvailable) }
      // The record that ends the transaction must still fit into a batch, and its markers into a request. A hundred
      // partitions always do.
      let limit = min(room.batchBytes, 512 << 10) - request.id.utf8.count - 200
      if changed.partitions.count > 100, changed.stored.count > limit { return .failed(.policyViolation) }
    }
    record = changed
    return response
  }

  // MARK: appends

  mutating func append(
    _ record: TransactionRecord?, to entry: inout TransactionalID, _ id: String, at time: TransactionTime,
    into effects: inout [TransactionEffect]
  ) {
    var record = record
    record?.updatedMs = time.wallClockMs
    if record?.state.isEnding == true { entry.endingSince = time.now }
    lastAppend += 1
    appends[lastAppend] = id
    entry.appends.append(.init(token: lastAppend, record: record))
    effects.append(.append(token: lastAppend, key: TransactionRecord.key(id), value: record?.stored))
  }

  private mutating func appendEnded(
    _ token: UInt64, _ code: ErrorCode, at time: TransactionTime, into effects: inout [TransactionEffect]
  ) {
    guard let id = appends.removeValue(forKey: token) else { return }
    if code == .notLeaderOrFollower || code == .kafkaStorageError { return unload(into: &effects) }
    var entry = take(id)
    defer { keep(entry, as: id, at: time) }
    guard let index = entry.appends.firstIndex(where: { $0.token == token }) else { return }
    // With the second code, the record is committed, and too few replicas are in sync only now.
    guard code == .none || code == .notEnoughReplicasAfterAppend else {
      let failed = entry.appends.remove(at: index)
      effects += failed.responses.map { .reply(token: $0.token, .failed(.coordinatorNotAvailable)) }
      nextCheck = min(nextCheck, time.now + TransactionConfiguration.retryPause)
      return
    }
    entry.stored = entry.appends[index].record
    // First the markers, because the producer's next transaction waits for them.
    if let record = entry.stored { announceEnd(of: record, id, into: &effects) }
    for done in entry.appends[...index] { effects += done.responses.map { .reply(token: $0.token, $0.response) } }
    entry.appends.removeFirst(index + 1)
  }

  func announceEnd(of record: TransactionRecord, _ id: String, into effects: inout [TransactionEffect]) {
    guard record.state.isEnding, let servingEpoch else { return }
    effects.append(
      .writeMarkers(
        TransactionMarkers(
          id: id, producer: record.producer, isCommit: record.state == .prepareCommit, raisesEpoch: record.raisesEpoch,
          coordinatorEpoch: servingEpoch, partitions: record.partitions)))
  }
}
