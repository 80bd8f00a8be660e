import Partitions
import Primitives
import Transactions
import Wire

/// Brings the markers of decided transactions to their partitions' leaders, however long that takes.
final class MarkerSender {
  /// The markers of one transaction.
  private final class Job {
    let markers: TransactionMarkers
    let isWanted: () -> Bool
    let done: () -> Void
    var left: Int

    init(_ markers: TransactionMarkers, isWanted: @escaping () -> Bool, done: @escaping () -> Void) {
      (self.markers, self.isWanted, self.done) = (markers, isWanted, done)
      left = markers.partitions.count
    }
  }

  let calls: BrokerCalls<WriteTxnMarkersRequest>
  private let data: DataLoop
  private let local: MarkersHandler
  /// How many markers are not replicated yet.
  private(set) var unwritten = 0

  init(_ data: DataLoop, _ network: BrokerNetwork, local: MarkersHandler) {
    (self.data, self.local) = (data, local)
    calls = BrokerCalls(data, network, purpose: MarkersHandler.purpose)
  }

  func release() { calls.release() }

  /// Calls `done` when all markers are replicated. Gives up once `isWanted` is false: another coordinator goes on.
  func write(_ markers: TransactionMarkers, while isWanted: @escaping () -> Bool, then done: @escaping () -> Void) {
    guard !markers.partitions.isEmpty else { return done() }
    unwritten += markers.partitions.count
    send(Array(markers.partitions), of: Job(markers, isWanted: isWanted, done: done), failures: 0)
  }

  private func send(_ partitions: [TopicPartition], of job: Job, failures: Int) {
    guard job.isWanted() else {
      unwritten -= partitions.count
      return
    }
    var byLeader: [BrokerID: [TopicPartition]] = [:]
    var deleted = 0
    for name in partitions {
      if let partition = data.cluster.partition(name) {
        byLeader[data.cluster.liveLeader(of: partition) ?? .none, default: []].append(name)
      } else {
        deleted += 1
      }
    }
    for (leader, led) in byLeader.sorted(by: { $0.key < $1.key }) {
      let marker = WriteTxnMarkersRequest.WritableTxnMarker(job.markers, in: led)
      let answered: BrokerCalls<WriteTxnMarkersRequest>.Reply = { [weak self] result in
        self?.take(result, for: led, of: job, failures: failures)
      }
      if leader == data.cluster.nodeID { local.write(marker, answered) } else { calls.call(leader, marker, answered) }
    }
    finish(deleted, of: job)
  }

  private func take(
    _ result: WriteTxnMarkersResponse.WritableTxnMarkerResult?, for asked: [TopicPartition], of job: Job, failures: Int
  ) {
    var failed = Set(asked)
    for topic in result?.topics ?? [] {
      // A partition that knows a later epoch of the producer is past this transaction.
      for row in topic.partitions where row.errorCode == 0 || row.errorCode == ErrorCode.invalidProducerEpoch.rawValue {
        failed.remove(TopicPartition(topic.name, PartitionID(row.partitionIndex)))
      }
    }
    if flaw("failed markers are not sent again") { failed = [] }
    if !failed.isEmpty {
      data.retry(after: failures + 1) { [weak self] in self?.send(Array(failed), of: job, failures: failures + 1) }
    }
    finish(asked.count - failed.count, of: job)
  }

  private func finish(_ count: Int, of job: Job) {
    (unwritten, job.left) = (unwritten - count, job.left - count)
    if count > 0, job.left == 0 { job.done() }
  }
}

extension WriteTxnMarkersRequest.WritableTxnMarker {
  fileprivate init(_ markers: TransactionMarkers, in partitions: [TopicPartition]) {
    self.init()
    (producerId, producerEpoch) = (markers.producer.id.rawValue, markers.producer.epoch)
    (transactionResult, transactionVersion) = (markers.isCommit, markers.raisesEpoch ? 2 : 0)
    coordinatorEpoch = markers.coordinatorEpoch.rawValue
    topics = partitions.byTopic { name, indexes in
      var topic = WriteTxnMarkersRequest.WritableTxnMarkerTopic()
      (topic.name, topic.partitionIndexes) = (name, indexes)
      return topic
    }
  }
}

extension WriteTxnMarkersRequest: BundledRequest {
  init(_ items: [WritableTxnMarker]) {
    self.init()
    markers = items
  }

  static func outcomes(in response: Response) -> [WriteTxnMarkersResponse.WritableTxnMarkerResult] { response.markers }
  static func size(of item: WritableTxnMarker) -> Int {
    item.topics.reduce(100) { $0 + $1.name.utf8.count + 4 * $1.partitionIndexes.count + 10 }
  }
}
