import Machine
import Primitives
import Records
import Wire

/// Produce, versions 3–13. ApiVersions also lists 0–2 for old versions of librdkafka, but they are refused, as in
/// Kafka. Transactional batches are refused, because there are no transactions. Other batches are checked and appended
/// unchanged.
extension DataPlane {
  func produce(_ context: RequestContext, _ frame: UnsafeMutableRawBufferPointer, bodyStart: Int) throws {
    let request: ProduceRequest = try context.decode(frame, bodyStart)
    let operation = ProduceOperation(context, acks: request.acks, request.topicData)
    guard (-1...1).contains(request.acks) else {
      operation.failAll(.invalidRequiredAcks)
      return operation.finish()
    }
    guard request.transactionalId == nil else {
      operation.failAll(.transactionalIdNotFound)
      return operation.finish()
    }
    let started = now
    let deadline = started + .milliseconds(Int64(max(0, request.timeoutMs)))
    let token = nextToken()
    var places = PartitionPlaces(request.topicData)
    let limit = started + Self.longestTurn
    while true {
      let rest = places
      guard let place = places.next() else { break }
      if rest.count > 0, now > limit {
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
    let cluster = cluster
    context.session.hold()
    // Another request may write to the same partition in between. So the token no longer shows whether a partition is
    // named twice.
    var named: Set<TopicIDPartition> = []
    func isNews(_ place: (Int, Int)) -> Bool {
      let topic = request.topicData[place.0]
      let id = context.version >= 13 ? topic.topicId : cluster.image.topic(named: topic.name)?.id
      guard let id else { return true }
      return named.insert(TopicIDPartition(id, PartitionID(topic.partitionData[place.1].index))).inserted
    }
    var done = PartitionPlaces(request.topicData)
    while done.count < places.count, let place = done.next() { _ = isNews(place) }
    loop.inTurns("partitions of a Produce") { [weak self] in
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
    let data = request.topicData[place.0].partitionData[place.1]
    metrics.counts.all.produceRequests += 1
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
    let id = TopicIDPartition(topic.id, PartitionID(data.index))
    if !metadataChanges.areHandled { metadataChanges.lookAtChange(of: id) }
    guard let partition = partitions[id] else {
      if case .slice(let range) = data.records, opener.isOpeningAsLeader(id) {
        let batch = Array(UnsafeRawBufferPointer(rebasing: frame[range]))
        context.keep(batch.count)
        return produceOnceOpen(batch, to: id, acks: request.acks, deadline: deadline, operation, place)
      }
      let exists = data.index >= 0 && Int(data.index) < topic.partitions.count
      return operation.fail(place, exists ? .notLeaderOrFollower : .unknownTopicOrPartition)
    }
    guard case .slice(let range) = data.records else {
      return operation.fail(place, .invalidRecord, "Partition \(data.index) has no records")
    }
    guard partition.lastProduce != token else { return operation.failRepeated(place, data.index) }
    partition.lastProduce = token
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
    opener.whenOpen(id) { [weak self] in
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
    switch partition.produce(batch, acks: acks, checked: checked, at: turnBegan, wallClock: wallClock) {
    case nil:
      // See `LargeBatchWork.forget`.
      guard !operation.context.session.isEnded else { return }
      let kept = operation.keep(batch)
      let bytes = Parcel(UnsafeRawBufferPointer(kept.bytes))
      operation.wait()
      // The client's next request has to wait, so that its batches are appended in order.
      operation.context.session.hold()
      largeBatches.add(for: operation.context.session.number) {
        [time = wallClock, rules = partition.rules] () -> Result<CheckedBatch, RecordError> in
        do throws(RecordError) {
          return .success(try CheckedBatch(bytes.open(), rules: rules, now: time))
        } catch { return .failure(error) }
      } then: { [weak self] result in
        if let self, self.partitions[partition.id] === partition {
          self.produce(kept.bytes, to: partition, acks: acks, deadline: deadline, operation, place, checked: result)
        } else {
          // Meanwhile the partition has moved away, or the broker has begun to close its logs.
          operation.fail(place, .notLeaderOrFollower, by: partition)
        }
        operation.done()
        operation.context.session.release()
      }
      return
    case .failed(let code, let message, let records):
      countFailure(code, of: partition, bytes: batch.count)
      operation.fail(place, code, message, records, by: partition)
    case .appended(let base, let end, let appendTime):
      operation.succeed(place, base: base, appendTime: appendTime, logStart: partition.logStartOffset)
      if flusher.isAwaited(partition, then: operation.done) { operation.wait() }
      guard acks == -1, !flaw("records are acknowledged before replication") else { break }
      let token = nextToken()
      operation.wait()
      waitingProduces.add(token, operation, place, partition)
      partition.awaitReplication(token, upTo: end, deadline: deadline)
    }
    settle(partition)
  }

  /// Counts a refused batch. As in Kafka, the usual errors do not count as failed requests.
  private func countFailure(_ code: ErrorCode, of partition: HostedPartition, bytes: Int) {
    switch code {
    case .messageTooLarge, .recordListTooLarge:
      metrics.counts.all.bytesRejected += bytes
      partition.topicMetrics.counters.bytesRejected += bytes
    case .unknownTopicOrPartition, .notLeaderOrFollower, .corruptMessage, .kafkaStorageError, .unknownTopicId: break
    default:
      metrics.counts.all.failedProduceRequests += 1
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

/// Batches of Produce requests with acks=all that wait until their partitions' replicas have them.
final class WaitingProduces {
  private struct Batch {
    let operation: ProduceOperation
    let place: (Int, Int)
    let partition: HostedPartition
  }

  private let metrics: DataMetrics
  // Each change ends before other code runs.
  @exclusivity(unchecked) private var batches: [UInt64: Batch] = [:]

  init(_ metrics: DataMetrics) { self.metrics = metrics }

  var count: Int { batches.count }

  /// The replication core knows the batch by `token`.
  func add(_ token: UInt64, _ operation: ProduceOperation, _ place: (Int, Int), _ partition: HostedPartition) {
    batches[token] = Batch(operation: operation, place: place, partition: partition)
  }

  /// A batch was replicated, or will not be.
  func acknowledged(_ token: UInt64, _ code: ErrorCode) {
    guard let index = batches.index(forKey: token) else { return }
    let batch = batches.remove(at: index).value
    if code != .none {
      if code == .requestTimedOut { metrics.counts.expiredProduces += 1 }
      batch.operation.fail(batch.place, code, by: batch.partition)
    }
    batch.operation.done()
  }

  /// Forgets the batches, because their partitions hold the data plane.
  func release() { batches = [:] }
}

/// One Produce request. It is answered when the results of all its partitions are known.
final class ProduceOperation {
  let context: RequestContext
  private let acks: Int16
  // Accesses never overlap, so they need no exclusivity checks.
  @exclusivity(unchecked) private var response = ProduceResponse()
  private var waiting = 1
  private var hasFailed = false
  private var isAnswered = false
  /// Whether all partitions were handled. Until then, the connection passes on no other frame.
  private var isHandled = false
  /// The request's frame, if a part of it is still needed later.
  private var frame: KeptFrame?

  init(_ context: RequestContext, acks: Int16, _ topics: [ProduceRequest.TopicProduceData]) {
    self.context = context
    self.acks = acks
    response.responses = topics.map { topic in
      var row = ProduceResponse.TopicProduceResponse()
      row.name = topic.name
      row.topicId = topic.topicId
      row.partitionResponses = topic.partitionData.map { data in
        var entry = ProduceResponse.PartitionProduceResponse()
        entry.index = data.index
        return entry
      }
      return row
    }
  }

  func wait() { waiting += 1 }

  /// Keeps the frame or a part of it. Copying a hundred megabytes would take longer than a turn may, so the frame's own
  /// memory is kept if possible.
  func keep(_ part: UnsafeMutableRawBufferPointer) -> KeptFrame {
    if !isHandled, frame == nil {
      frame = context.session.connection.keepFrame()
      if let frame { context.keep(frame.bytes.count) }
    }
    guard let frame, let start = frame.bytes.baseAddress, let first = part.baseAddress, first >= start,
      first + part.count <= start + frame.bytes.count
    else {
      context.keep(part.count)
      return KeptFrame(copying: UnsafeRawBufferPointer(part))
    }
    return KeptFrame(part) { _ = frame }
  }

  func succeed(_ place: (Int, Int), base: Offset, appendTime: Int64, logStart: Offset) {
    change(place) { row in
      row.baseOffset = base.rawValue
      row.logAppendTimeMs = appendTime
      row.logStartOffset = logStart.rawValue
    }
  }

  private func change(_ place: (Int, Int), _ change: (inout ProduceResponse.PartitionProduceResponse) -> Void) {
    change(&response.responses[place.0].partitionResponses[place.1])
  }

  func fail(_ place: (Int, Int), _ code: ErrorCode, _ message: String? = nil, _ records: [RecordRejection] = []) {
    hasFailed = true
    change(place) { row in
      row.recordErrors = records.map { record in
        var error = ProduceResponse.BatchIndexAndErrorMessage()
        error.batchIndex = record.index
        error.batchIndexErrorMessage = record.message
        return error
      }
      row.errorCode = code.rawValue
      row.errorMessage = message
      row.baseOffset = -1
      row.logStartOffset = -1
    }
  }

  func failRepeated(_ place: (Int, Int), _ index: Int32) {
    fail(place, .invalidRequest, "Partition \(index) is named more than once")
  }

  func failAll(_ code: ErrorCode) {
    for topic in response.responses.indices {
      for index in response.responses[topic].partitionResponses.indices { fail((topic, index), code) }
    }
  }

  /// Refuses a batch. If it came to the wrong broker, the response names the leader.
  func fail(
    _ place: (Int, Int), _ code: ErrorCode, _ message: String? = nil, _ records: [RecordRejection] = [],
    by partition: HostedPartition
  ) {
    fail(place, code, message, records)
    guard let leader = partition.leaderHint(with: code, for: context) else { return }
    change(place) { row in
      row.currentLeader.leaderId = leader.id.rawValue
      row.currentLeader.leaderEpoch = leader.epoch.rawValue
    }
    guard !response.nodeEndpoints.contains(where: { $0.nodeId == leader.id.rawValue }) else { return }
    var node = ProduceResponse.NodeEndpoint()
    node.nodeId = leader.id.rawValue
    node.host = leader.host
    node.port = Int32(leader.port)
    node.rack = leader.rack
    response.nodeEndpoints.append(node)
  }

  /// All partitions were handled, but some may still wait.
  func finish() {
    isHandled = true
    frame = nil
    done()
  }

  func done() {
    waiting -= 1
    guard waiting == 0, !isAnswered else { return }
    isAnswered = true
    guard acks == 0 else {
      return context.reply(response, rows: response.responses.reduce(0) { $0 + $1.partitionResponses.count })
    }
    // There is no response with acks=0. After an error the connection is closed, so that the client looks for the
    // leader again.
    if hasFailed { context.session.drop() } else { context.replyNothing() }
  }
}
