import Machine
import Metadata
import Partitions
import Primitives
import Records
import Wire

/// Produce, versions 3–13. ApiVersions also lists 0–2 for old versions of librdkafka, but they are refused, as in
/// Kafka. Batches are checked and appended unchanged.
final class ProduceHandler {
  private let partitions: HostedPartitions
  private let largeBatches: LargeBatchWork
  private let verifier: TransactionVerifier
  private let data: DataLoop
  private var lastToken: UInt64 = 0

  init(_ partitions: HostedPartitions, _ largeBatches: LargeBatchWork, _ verifier: TransactionVerifier) {
    self.verifier = verifier
    self.partitions = partitions
    self.largeBatches = largeBatches
    data = partitions.data
  }

  func produce(_ context: RequestContext, _ frame: UnsafeMutableRawBufferPointer, bodyStart: Int) throws {
    let request: ProduceRequest = try context.decode(frame, bodyStart)
    let operation = ProduceOperation(context, acks: request.acks, request.topicData, partitions.data)
    guard (-1...1).contains(request.acks) else {
      operation.failAll(.invalidRequiredAcks)
      return operation.finish()
    }
    if ShareExtension.oversizedDeadLetters.isSet(in: request.unknownTags) {
      operation.hasOversizedDeadLetters = context.access?.allowsOnCluster(.clusterAction) ?? true
    }
    guard let id = request.transactionalId else { return append(frame, request, operation) }
    guard context.access?.allows(.write, transactionalID: id) != false else {
      operation.failAll(.transactionalIdAuthorizationFailed)
      return operation.finish()
    }
    operation.unverified = [:]
    guard let writes = firstWrites(of: id, frame, request, context) else { return append(frame, request, operation) }
    // The client's next request has to wait, so that its batches stay in order.
    let kept = operation.keep(frame)
    context.session.hold()
    verifier.verify(writes) { [weak self] refused in
      operation.unverified = refused
      withExtendedLifetime(kept) { self?.append(kept.bytes, request, operation) }
      context.session.release()
    }
  }

  /// The batches with which a transaction begins in their partitions. Nil if there are none.
  private func firstWrites(
    of id: String, _ frame: UnsafeMutableRawBufferPointer, _ request: ProduceRequest, _ context: RequestContext
  ) -> TransactionVerifier.Writes? {
    var writes: TransactionVerifier.Writes?
    for named in request.topicData {
      let topic = context.version >= 13 ? data.cluster.topic(named.topicId) : data.cluster.topic(named: named.name)
      guard let topic, !InternalTopics.contains(topic.name),
        context.access?.allows(.write, topic: topic.name, quietly: true) != false
      else { continue }
      for wanted in named.partitionData {
        guard case .slice(let range) = wanted.records,
          let header = try? RecordBatch.checkedHeader(UnsafeRawBufferPointer(rebasing: frame[range])),
          header.isTransactional,
          let partition = partitions.current(TopicIDPartition(topic.id, PartitionID(wanted.index)))
        else { continue }
        let producer = ProducerIdentity(header.producerID, epoch: header.producerEpoch)
        guard partition.needsCheck(of: producer), writes?.producer ?? producer == producer else { continue }
        if writes == nil {
          writes = .init(
            transactionalID: id, producer: producer, addsPartitions: context.version >= 12,
            knowsAbortable: context.version >= 11)
        }
        writes?.batches.append((partition, header.baseSequence))
      }
    }
    return writes
  }

  private func append(
    _ frame: UnsafeMutableRawBufferPointer, _ request: ProduceRequest, _ operation: ProduceOperation
  ) {
    let started = data.now
    let deadline = started + .milliseconds(Int64(max(0, request.timeoutMs)))
    lastToken += 1
    let token = lastToken
    var places = PartitionPlaces(request.topicData)
    let limit = started + Self.longestTurn
    while true {
      let rest = places
      guard let place = places.next() else { break }
      if rest.count > 0, data.now > limit {
        let kept = operation.keep(frame)
        return produceInTurns(kept, request, from: rest, deadline: deadline, token, operation)
      }
      produce(frame, request, place, deadline: deadline, token, operation)
    }
    operation.finish()
  }

  /// A request that takes longer is continued in later turns of the loop.
  private static let longestTurn = TimeSpan.milliseconds(5)

  /// Handles the rest of a long request. Other clients are served in between, but this client's next request has to
  /// wait. The request is completed even if the client disconnects, because with acks=0 it expects no response.
  private func produceInTurns(
    _ frame: KeptFrame, _ request: ProduceRequest, from places: PartitionPlaces, deadline: Instant, _ token: UInt64,
    _ operation: ProduceOperation
  ) {
    var places = places
    let context = operation.context
    let cluster = data.cluster
    context.session.hold()
    // Another request may write to the same partition in between. So the token no longer shows whether a partition is
    // named twice.
    var named: Set<TopicIDPartition> = []
    func isNews(_ place: (Int, Int)) -> Bool {
      let topic = request.topicData[place.0]
      let id = context.version >= 13 ? topic.topicId : cluster.topic(named: topic.name)?.id
      guard let id else { return true }
      return named.insert(TopicIDPartition(id, PartitionID(topic.partitionData[place.1].index))).inserted
    }
    var done = PartitionPlaces(request.topicData)
    while done.count < places.count, let place = done.next() { _ = isNews(place) }
    data.loop.inTurns("partitions of a Produce") { [weak self] in
      guard let self, let place = places.next() else { return false }
      if isNews(place) {
        self.produce(frame.bytes, request, place, deadline: deadline, token, operation)
      } else {
        operation.failRepeated(place, request.topicData[place.0].partitionData[place.1].index)
      }
      return true
    } then: {
      operation.finish()
      context.session.release()
    }
  }

  /// Handles one partition of a request.
  private func produce(
    _ frame: UnsafeMutableRawBufferPointer, _ request: ProduceRequest, _ place: (Int, Int), deadline: Instant,
    _ token: UInt64, _ operation: ProduceOperation
  ) {
    let context = operation.context
    let wanted = request.topicData[place.0].partitionData[place.1]
    let cluster = data.cluster
    data.metrics.counts.all.produceRequests += 1
    let usesTopicID = context.version >= 13
    let topic =
      usesTopicID
      ? cluster.topic(request.topicData[place.0].topicId)
      : cluster.topic(named: request.topicData[place.0].name)
    if let access = context.access {
      // A client without the right to write must not learn whether the topic exists. But an unknown id reveals nothing.
      let name = usesTopicID ? topic?.name : request.topicData[place.0].name
      if let name, !access.allows(.write, topic: name) { return operation.fail(place, .topicAuthorizationFailed) }
    }
    guard let topic else { return operation.fail(place, usesTopicID ? .unknownTopicId : .unknownTopicOrPartition) }
    let id = TopicIDPartition(topic.id, PartitionID(wanted.index))
    guard let partition = partitions.current(id) else {
      if case .slice(let range) = wanted.records, partitions.isOpeningAsLeader(id) {
        let batch = Array(UnsafeRawBufferPointer(rebasing: frame[range]))
        context.keep(batch.count)
        return produceOnceOpen(batch, to: id, acks: request.acks, deadline: deadline, operation, place)
      }
      return operation.fail(place, cluster.absence(of: wanted.index, in: topic))
    }
    guard case .slice(let range) = wanted.records else {
      return operation.fail(place, .invalidRecord, "Partition \(wanted.index) has no records")
    }
    if partition.isNamedAgain(by: token) { return operation.failRepeated(place, wanted.index) }
    if let code = operation.unverified?[partition.name] { return operation.failUnverified(place, code) }
    let batch = UnsafeMutableRawBufferPointer(rebasing: frame[range])
    produce(batch, to: partition, acks: request.acks, deadline: deadline, operation, place)
  }

  /// The log of a new partition is being created. Its batches wait for that, in their order. An error would make the
  /// client look for another leader.
  private func produceOnceOpen(
    _ batch: [UInt8], to id: TopicIDPartition, acks: Int16, deadline: Instant, _ operation: ProduceOperation,
    _ place: (Int, Int)
  ) {
    operation.wait()
    // The client's next request has to wait. It would overtake this batch if another thread has to check the batch.
    operation.context.session.hold()
    partitions.whenOpen(id) { [weak self] in
      guard let self else { return }
      if let partition = self.partitions[id] {
        var batch = batch
        batch.withUnsafeMutableBytes {
          self.produce($0, to: partition, acks: acks, deadline: deadline, operation, place)
        }
      } else {
        operation.fail(place, .notLeaderOrFollower)
      }
      operation.done()
      operation.context.session.release()
    }
  }

  private func produce(
    _ batch: UnsafeMutableRawBufferPointer, to partition: HostedPartition, acks: Int16, deadline: Instant,
    _ operation: ProduceOperation, _ place: (Int, Int), checked: Result<CheckedBatch, RecordError>? = nil
  ) {
    if checked == nil { partition.topicMetrics.counters.produceRequests += 1 }
    let replicated = acks == -1 ? awaitReplication(of: partition, operation, place) : nil
    let origin = AppendOrigin.client(checked: checked, isTransactional: operation.unverified != nil)
    let outcome: AppendOutcome =
      operation.hasOversizedDeadLetters && checked == nil
      ? .needsCheck(partition.rulesForDeadLetters)
      : partition.append(batch, from: origin, deadline: deadline, replicated: replicated)
    switch outcome {
    case .appended(let base, _, let appendTime):
      operation.succeed(place, base: base, appendTime: appendTime, logStart: partition.logStartOffset)
      // Records that are committed are synced, too.
      if acks != -1, partition.isAwaitingSync(then: operation.done) { operation.wait() }
      return
    case .failed(let code, let message, let records):
      countFailure(code, of: partition, bytes: batch.count)
      operation.fail(place, code, message, records, by: partition)
    case .needsCheck(let rules):
      check(batch, by: rules, operation) { [weak self] kept, result in
        // Meanwhile the partition may have moved away, or the broker may have begun to close its logs.
        guard let self, partition.isHosted else { return operation.fail(place, .notLeaderOrFollower, by: partition) }
        self.produce(kept, to: partition, acks: acks, deadline: deadline, operation, place, checked: result)
      }
    }
    // Nothing was appended, so there is nothing to wait for.
    replicated?(.none)
  }

  /// Makes the request wait until the result is called.
  private func awaitReplication(
    of partition: HostedPartition, _ operation: ProduceOperation, _ place: (Int, Int)
  ) -> (ErrorCode) -> Void {
    let metrics = data.metrics
    metrics.counts.waitingProduces += 1
    operation.wait()
    return { code in
      metrics.counts.waitingProduces -= 1
      if code == .requestTimedOut { metrics.counts.expiredProduces += 1 }
      if code != .none { operation.fail(place, code, by: partition) }
      operation.done()
    }
  }

  /// Lets another thread check a batch. The client's next request has to wait, so that its batches stay in order.
  private func check(
    _ batch: UnsafeMutableRawBufferPointer, by rules: RecordBatchRules, _ operation: ProduceOperation,
    then done: @escaping (UnsafeMutableRawBufferPointer, Result<CheckedBatch, RecordError>) -> Void
  ) {
    let session = operation.context.session
    // See `LargeBatchWork.forget`.
    guard !session.isEnded else { return }
    let kept = operation.keep(batch)
    let bytes = Parcel(UnsafeRawBufferPointer(kept.bytes))
    operation.wait()
    session.hold()
    largeBatches.add(for: session.number) { [time = data.wallClock] () -> Result<CheckedBatch, RecordError> in
      do throws(RecordError) {
        return .success(try CheckedBatch(bytes.open(), rules: rules, now: time))
      } catch { return .failure(error) }
    } then: { result in
      withExtendedLifetime(kept) { done(kept.bytes, result) }
      operation.done()
      session.release()
    }
  }

  /// Counts a refused batch. As in Kafka, the usual errors do not count as failed requests.
  private func countFailure(_ code: ErrorCode, of partition: HostedPartition, bytes: Int) {
    switch code {
    case .messageTooLarge, .recordListTooLarge:
      data.metrics.counts.all.bytesRejected += bytes
      partition.topicMetrics.counters.bytesRejected += bytes
    case .unknownTopicOrPartition, .notLeaderOrFollower, .corruptMessage, .kafkaStorageError, .unknownTopicId: break
    default:
      data.metrics.counts.all.failedProduceRequests += 1
      partition.topicMetrics.counters.failedProduceRequests += 1
    }
  }
}

/// The partitions of a Produce request, in order: the indices of their topics and of their own.
private struct PartitionPlaces: IteratorProtocol {
  private let topics: [ProduceRequest.TopicProduceData]
  private var topic = 0
  private var partition = 0
  /// How many `next` has returned.
  private(set) var count = 0

  init(_ topics: [ProduceRequest.TopicProduceData]) { self.topics = topics }

  mutating func next() -> (Int, Int)? {
    while topic < topics.count, partition >= topics[topic].partitionData.count {
      (topic, partition) = (topic + 1, 0)
    }
    guard topic < topics.count else { return nil }
    defer { (partition, count) = (partition + 1, count + 1) }
    return (topic, partition)
  }
}
