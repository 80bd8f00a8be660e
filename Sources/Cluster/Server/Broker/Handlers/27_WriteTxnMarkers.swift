import Partitions
import Primitives
import Records
import Wire

/// WriteTxnMarkers, versions 1–2: from coordinators, and from operators who abort a transaction that hangs.
final class MarkersHandler {
  typealias Outcome = WriteTxnMarkersResponse.WritableTxnMarkerResult

  /// The end of the client id with which coordinators send markers.
  static let purpose = "markers"
  private let partitions: HostedPartitions
  /// The number of the newest connection of each coordinator, by its broker.
  private var newest: [BrokerID: Int] = [:]
  /// How long a response waits for replicas. The responses about other transactions wait behind it.
  private static let timeout = TimeSpan.seconds(2)

  init(_ partitions: HostedPartitions) { self.partitions = partitions }

  func writeTxnMarkers(_ context: RequestContext, _ request: WriteTxnMarkersRequest) {
    if isOvertaken(context) { return context.session.drop() }
    let answers = OrderedAnswers<Outcome> { rows in
      var response = WriteTxnMarkersResponse()
      response.markers = rows
      context.reply(response, rows: rows.count)
    }
    context.each(request.markers) { [unowned self] marker in
      let place = answers.expect()
      self.write(marker) { answers.take($0, place) }
    } then: {
      answers.allAsked()
    }
  }

  /// Whether the coordinator has given up this connection and sent its markers again on another. If a transaction does
  /// not raise the epoch, the late copy of its marker would end the producer's next transaction.
  private func isOvertaken(_ context: RequestContext) -> Bool {
    guard let name = context.clientId, name.hasPrefix("broker-"), name.hasSuffix(Self.purpose),
      let id = Int32(name.dropFirst("broker-".count).prefix { $0 != "-" }),
      partitions.data.cluster.image.broker(BrokerID(id)) != nil
    else { return false }
    let session = context.session
    session.connections.belongsToBroker(session)
    newest[BrokerID(id)] = max(session.number, newest[BrokerID(id)] ?? 0)
    return newest[BrokerID(id)] != session.number
  }

  /// Appends a marker to the partitions that it names, and calls `done` when all have a result.
  func write(_ wanted: WriteTxnMarkersRequest.WritableTxnMarker, _ done: @escaping (Outcome) -> Void) {
    var outcome = wanted.outcome(.requestTimedOut)
    var waiting = 1
    func finish(_ count: Int) {
      guard waiting > 0 else { return }
      waiting -= count
      if waiting == 0 { done(outcome) }
    }
    let data = partitions.data
    let marker = EndTransactionMarker(isCommit: wanted.transactionResult, coordinatorEpoch: wanted.coordinatorEpoch)
    let producer = ProducerIdentity(ProducerID(wanted.producerId), epoch: wanted.producerEpoch)
    var seen: Set<TopicIDPartition> = []
    for (row, topic) in wanted.topics.enumerated() {
      for (place, index) in topic.partitionIndexes.enumerated() {
        waiting += 1
        func ended(_ code: ErrorCode) {
          outcome.topics[row].partitions[place].errorCode = code.rawValue
          finish(1)
        }
        switch partitions.find(topic.name, index, once: &seen) {
        case .failure(let code): ended(code)
        case .success where producer.id.rawValue < 0 || producer.epoch < 0: ended(.invalidRequest)
        case .success(let partition):
          partition.append(marker, by: producer, raisesEpoch: wanted.transactionVersion >= 2, done: ended)
        }
      }
    }
    finish(1)
    guard waiting > 0 else { return }
    data.deadlines.add(data.now + Self.timeout, isWanted: { waiting > 0 }, { finish(waiting) })
  }
}

extension WriteTxnMarkersRequest.WritableTxnMarker {
  /// The result in which each partition has this code.
  func outcome(_ code: ErrorCode) -> MarkersHandler.Outcome {
    var outcome = MarkersHandler.Outcome()
    outcome.producerId = producerId
    outcome.topics = topics.map { topic in
      var result = WriteTxnMarkersResponse.WritableTxnMarkerTopicResult()
      result.name = topic.name
      result.partitions = topic.partitionIndexes.map { index in
        var row = WriteTxnMarkersResponse.WritableTxnMarkerPartitionResult()
        (row.partitionIndex, row.errorCode) = (index, code.rawValue)
        return row
      }
      return result
    }
    return outcome
  }
}
