import Primitives
import Records
import Wire

/// A `read_committed` consumer of one partition. It skips aborted records as Kafka's clients do.
final class CommittedReader {
  let partition: TopicPartition
  /// The transaction of each record that it has read, in order.
  private(set) var numbers: [Int] = []
  /// Whether it has reached the high watermark.
  private(set) var isAtEnd = false
  private var position = Offset.zero
  private let client: TransactionClient
  private let history: TransactionHistory

  init(_ clients: SimulatedClients, _ history: TransactionHistory, _ partition: TopicPartition) {
    (client, self.history, self.partition) = (TransactionClient(clients), history, partition)
    fetch()
  }

  private func fetch() {
    var wanted = FetchRequest.FetchPartition()
    (wanted.partition, wanted.fetchOffset) = (partition.partition.rawValue, position.rawValue)
    // Few batches at a time, so that responses begin and end inside transactions.
    wanted.partitionMaxBytes = Int32.random(in: 100...2000, using: &client.clients.random)
    var topic = FetchRequest.FetchTopic()
    (topic.topic, topic.partitions) = (partition.topic, [wanted])
    var request = FetchRequest()
    (request.isolationLevel, request.maxWaitMs, request.minBytes, request.topics) = (1, 200, 1, [topic])
    client.call(request, version: 12, at: .leader(partition)) {
      $0.responses.first?.partitions.first?.errorCode
    } done: { [self] response, code in
      guard code == .none, let row = response.responses.first?.partitions.first else {
        return client.clients.invariants.broken("T1: \(partition) cannot be read: \(code.name)")
      }
      if case .owned(let bytes) = row.records { take(bytes, aborted: row.abortedTransactions ?? []) }
      isAtEnd = position.rawValue >= row.highWatermark
      fetch()
    }
  }

  private func take(_ bytes: [UInt8], aborted: [FetchResponse.AbortedTransaction]) {
    var ahead = aborted.sorted { $0.firstOffset < $1.firstOffset }[...]
    var skipped: Set<ProducerID> = []
    bytes.withUnsafeBytes { raw in
      var batches = RecordBatchSequence(raw)
      while let (header, batch) = try? batches.next() {
        while let next = ahead.first, next.firstOffset <= header.lastOffset.rawValue {
          skipped.insert(ProducerID(ahead.removeFirst().producerId))
        }
        if header.isControl {
          if (try? EndTransactionMarker.read(batch: batch))?.isCommit == false { skipped.remove(header.producerID) }
        } else if !skipped.contains(header.producerID) {
          for record in StoredRecord.all(in: batch) where record.offset >= position {
            numbers.append(record.event)
            history.read(record.event, in: partition)
          }
        }
        position = max(position, header.nextOffset)
      }
    }
  }
}
