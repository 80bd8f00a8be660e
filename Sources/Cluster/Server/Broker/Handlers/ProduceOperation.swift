import Machine
import Partitions
import Primitives
import Records
import Wire

/// One Produce request. It is answered when the results of all its partitions are known.
final class ProduceOperation {
  let context: RequestContext
  private let acks: Int16
  private let data: DataLoop
  private let began: Instant
  /// For a request with a transactional id: the partitions that its coordinator has not confirmed. Nil for others.
  @exclusivity(unchecked) var unverified: [TopicPartition: ErrorCode]?
  /// See `ShareExtension.oversizedDeadLetters`.
  @exclusivity(unchecked) var hasOversizedDeadLetters = false
  // Accesses never overlap, so they need no exclusivity checks.
  @exclusivity(unchecked) private var response = ProduceResponse()
  private var waiting = 1
  private var hasFailed = false
  private var isAnswered = false
  /// Whether all partitions were handled. Until then, the connection passes on no other frame.
  private var isHandled = false
  /// The request's frame, if a part of it is still needed later.
  private var frame: KeptFrame?

  init(_ context: RequestContext, acks: Int16, _ topics: [ProduceRequest.TopicProduceData], _ data: DataLoop) {
    self.context = context
    self.acks = acks
    (self.data, began) = (data, data.turnBegan)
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
      // Its replication may have failed at once.
      guard row.errorCode == 0 else { return }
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

  func failUnverified(_ place: (Int, Int), _ code: ErrorCode) {
    switch code {
    // As in Kafka. Producers retry after this error, but give up after one about a coordinator.
    case .coordinatorNotAvailable: fail(place, .notEnoughReplicas, "The transaction's coordinator is not available")
    case .invalidTxnState, .transactionAbortable: fail(place, code, "Partition was not added to the transaction")
    default: fail(place, code)
    }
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
    guard let leader = partition.leaderHint(with: code, for: context.listener.name) else { return }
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
    if data.turnBegan > began { data.answeredWrite(since: began) }
    guard acks == 0 else {
      return context.reply(response, rows: response.responses.reduce(0) { $0 + $1.partitionResponses.count })
    }
    // There is no response with acks=0. After an error the connection is closed, so that the client looks for the
    // leader again.
    if hasFailed { context.session.drop() } else { context.replyNothing() }
  }
}
