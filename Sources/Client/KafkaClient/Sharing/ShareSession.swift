import Primitives
import Wire

/// A worker's share session at one leader. It ends with its connection, and the leader then frees its records. The next
/// fetch opens another one.
actor ShareSession {
  private typealias Batches = [TopicIDPartition: [ShareFetchRequest.AcknowledgementBatch]]

  nonisolated let broker: ClusterState.Broker
  private let membership: ShareMembership
  /// Nil while there is no session.
  private var connection: BrokerConnection?
  /// The epoch of the next request.
  private var epoch: Int32 = 0
  private var fetched: Set<TopicIDPartition> = []
  /// How long a quota keeps the broker from reading the next request.
  private var throttle = Duration.zero
  private var isClosed = false
  private var lastTurn: Task<Void, Never>?

  private static let closingEpoch: Int32 = -1
  /// `record_limit` of KIP-1206, which came with version 2.
  private static let exactLimit: Int8 = 1

  init(at broker: ClusterState.Broker, _ membership: ShareMembership) {
    self.broker = broker
    self.membership = membership
  }

  /// - Parameter partitions: each with the name of its topic.
  func fetch(
    _ partitions: [TopicIDPartition: String], limit: Int, wait: Duration
  ) async -> Result<ShareDelivery, BrokerError> {
    await inTurn {
      do throws(BrokerError) { return .success(try await self.lock(partitions, limit: limit, wait: wait)) } catch {
        return .failure(error)
      }
    }
  }

  /// Returns the errors of the partitions whose acknowledgements were not confirmed.
  func acknowledge(_ records: [LockedRecord], as verdict: Acknowledgement, isRefund: Bool = false) async
    -> [TopicIDPartition: BrokerError]
  {
    let batches: Batches = Dictionary(grouping: records, by: \.partition).mapValues { records in
      Set(records.map(\.record.offset)).sorted().reduce(into: []) { batches, offset in
        if batches.last?.lastOffset == offset - 1 {
          batches[batches.count - 1].lastOffset = offset
        } else {
          batches.append(.init(offset, offset, as: verdict))
        }
      }
    }
    return await inTurn { await self.tell(batches, isRenewal: verdict == .renew, isRefund: isRefund) }
  }

  /// Ends the session permanently.
  func close() async { await inTurn { await self.end() } }

  /// Runs `work` after all earlier work, because the requests are numbered. Cancelling the caller does not reach it:
  /// nobody would learn which records the request has locked.
  private func inTurn<Value: Sendable>(_ work: @escaping @Sendable () async -> Value) async -> Value {
    let turn = Task { [lastTurn] in
      await lastTurn?.value
      return await work()
    }
    lastTurn = Task { _ = await turn.value }
    return await turn.value
  }

  private func lock(
    _ partitions: [TopicIDPartition: String], limit: Int, wait: Duration
  ) async throws(BrokerError) -> ShareDelivery {
    guard !isClosed else { return ShareDelivery() }
    if connection == nil { try await open() }
    let request = request(for: Set(partitions.keys), limit: limit, wait: wait)
    let response = try await send(request) { ($0.errorCode, $0.errorMessage, $0.throttleTimeMs) }
    fetched = Set(partitions.keys)
    let rows = response.responses.flatMap { topic in
      topic.partitions.map { (id: TopicIDPartition(topic.topicId, PartitionID($0.partitionIndex)), row: $0) }
    }
    let lockDuration = Duration.milliseconds(max(1000, response.acquisitionLockTimeoutMs))
    let isRefundable = ShareExtension.refundAttempts.isSet(in: response.unknownTags)
    var delivery = ShareDelivery()
    var gaps: Batches = [:]
    for (id, row) in rows {
      guard let topic = partitions[id] else { continue }
      let place = "\(topic)-\(row.partitionIndex)"
      if let code = ErrorCode(failure: row.errorCode) { delivery.failure = .refused(code: code, message: place) }
      let locked: LockedRanges
      do { locked = try LockedRanges(row, of: topic) } catch {
        let all =
          rows.map { ($0.id, $0.row.acquiredRecords.map { .init($0.firstOffset, $0.lastOffset, as: .release) }) }
          as [(TopicIDPartition, Batches.Value)]
        _ = await tell(Batches(all, uniquingKeysWith: +).filter { !$0.value.isEmpty })
        throw .malformed(address: "\(broker.address)", reason: "\(place) has a damaged batch: \(error)")
      }
      if !locked.rest.isEmpty { gaps[id] = locked.rest }
      delivery.records += locked.records.map {
        LockedRecord(
          record: $0.record, deliveryCount: $0.deliveryCount, lockDuration: lockDuration, isRefundable: isRefundable,
          lockedAt: .now, partition: id, session: self)
      }
    }
    delivery.hasGaps = !gaps.isEmpty
    // Gaps that were refused come again. But if the session has ended, the records have lost their locks.
    if delivery.hasGaps, let error = await tell(gaps).values.first, connection == nil { throw error }
    return delivery
  }

  private func open() async throws(BrokerError) {
    let opened = try await membership.connect(to: broker.address)
    guard opened.version(for: ShareFetchRequest.self) ?? 0 >= 2 else {
      throw .unsupported(api: ShareMembership.feature)
    }
    connection = opened
    epoch = 0
    fetched = []
  }

  /// A request names only the partitions that join or leave the session.
  private func request(for wanted: Set<TopicIDPartition>, limit: Int, wait: Duration) -> ShareFetchRequest {
    var request = ShareFetchRequest()
    request.groupId = membership.group
    request.memberId = membership.memberID
    request.shareSessionEpoch = epoch
    request.maxWaitMs = wait.wholeMilliseconds
    request.minBytes = 1
    request.maxBytes = 16 << 20
    request.maxRecords = Int32(clamping: limit)
    request.batchSize = request.maxRecords
    request.shareAcquireMode = Self.exactLimit
    ShareExtension.refundAttempts.set(in: &request.unknownTags)
    request.topics = Dictionary(grouping: wanted.subtracting(fetched), by: \.topic).map { id, partitions in
      var topic = ShareFetchRequest.FetchTopic()
      topic.topicId = id
      topic.partitions = partitions.map {
        var row = ShareFetchRequest.FetchPartition()
        row.partitionIndex = $0.partition.rawValue
        return row
      }
      return topic
    }
    request.forgottenTopicsData = Dictionary(grouping: fetched.subtracting(wanted), by: \.topic).map { id, partitions in
      var topic = ShareFetchRequest.ForgottenTopic()
      topic.topicId = id
      topic.partitions = partitions.map(\.partition.rawValue)
      return topic
    }
    return request
  }

  private func tell(_ batches: Batches, isRenewal: Bool = false, isRefund: Bool = false) async -> [TopicIDPartition:
    BrokerError]
  {
    var request = ShareAcknowledgeRequest()
    request.groupId = membership.group
    request.memberId = membership.memberID
    request.shareSessionEpoch = epoch
    request.isRenewAck = isRenewal
    if isRefund { ShareExtension.refundAttempts.set(in: &request.unknownTags) }
    request.topics = Dictionary(grouping: batches, by: \.key.topic).map { id, partitions in
      var topic = ShareAcknowledgeRequest.AcknowledgeTopic()
      topic.topicId = id
      topic.partitions = partitions.map {
        var row = ShareAcknowledgeRequest.AcknowledgePartition()
        row.partitionIndex = $0.key.partition.rawValue
        row.acknowledgementBatches = $0.value
        return row
      }
      return topic
    }
    let response: ShareAcknowledgeResponse
    do { response = try await send(request) { ($0.errorCode, $0.errorMessage, $0.throttleTimeMs) } } catch {
      return batches.mapValues { _ in error }
    }
    var errors = batches.mapValues { _ in
      BrokerError.malformed(address: "\(broker.address)", reason: "the answer lacks a partition")
    }
    for topic in response.responses {
      for row in topic.partitions {
        errors[TopicIDPartition(topic.topicId, PartitionID(row.partitionIndex))] =
          ErrorCode(failure: row.errorCode).map { .refused(code: $0, message: row.errorMessage ?? "") }
      }
    }
    return errors
  }

  private func end() async {
    isClosed = true
    epoch = Self.closingEpoch
    _ = await tell([:])
    connection = nil
  }

  /// Any error ends the session. A short timeout would end it at a broker that is merely slow, so this gives up early
  /// only if the broker has left the cluster.
  private func send<Request: RequestMessage & Sendable>(
    _ request: Request, head: (Request.Response) -> (code: Int16, message: String?, throttleMs: Int32)
  ) async throws(BrokerError) -> Request.Response where Request.Response: Sendable {
    guard let current = connection else {
      throw .refused(code: .shareSessionNotFound, message: "the session at broker \(broker.id) has ended")
    }
    let timeout = Duration.seconds(30) + throttle
    let result = await withTaskGroup(of: Result<Request.Response, BrokerError>.self) { [membership, broker] group in
      group.addTask {
        do throws(BrokerError) { return .success(try await current.send(request, timeout: timeout)) } catch {
          return .failure(error)
        }
      }
      group.addTask {
        await membership.waitForDeparture(of: broker.id)
        return .failure(.timedOut(address: "\(broker.address)"))
      }
      defer { group.cancelAll() }
      return await group.next() ?? .failure(.cancelled)
    }
    connection = nil
    let response = try result.get()
    let (code, message, throttleMs) = head(response)
    try BrokerError.check(code, message)
    connection = current
    epoch = epoch == .max ? 1 : epoch + 1
    throttle = .milliseconds(max(0, throttleMs))
    return response
  }
}
