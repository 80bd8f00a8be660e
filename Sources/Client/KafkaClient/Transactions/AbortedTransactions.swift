import Records
import Wire

/// Finds the batches of a Fetch response that must be hidden with read-committed isolation (KIP-98). The leader also
/// sends batches of aborted transactions and lists their producers. The client must skip these batches.
///
/// A producer's transactional batches are hidden from the start of its aborted transaction until the ABORT marker.
struct AbortedTransactions {
  /// Aborted transactions that begin after the present batch, the next one last.
  private var ahead: [FetchResponse.AbortedTransaction]
  private var producers: Set<Int64> = []

  init(_ listed: [FetchResponse.AbortedTransaction]?) {
    ahead = (listed ?? []).sorted { $0.firstOffset > $1.firstOffset }
  }

  /// Whether to hide a batch: a control batch, or one of an aborted transaction. Call it once for each batch, in order.
  mutating func hides(_ header: RecordBatchHeader, _ batch: UnsafeRawBufferPointer) throws(RecordError) -> Bool {
    guard header.hasProducerID else { return header.isControl }
    while let next = ahead.last, next.firstOffset <= header.lastOffset.rawValue {
      producers.insert(next.producerId)
      ahead.removeLast()
    }
    if header.isControl {
      if let marker = try EndTransactionMarker.read(batch: batch), !marker.isCommit {
        producers.remove(header.producerID.rawValue)
      }
      return true
    }
    return header.isTransactional && producers.contains(header.producerID.rawValue)
  }
}
