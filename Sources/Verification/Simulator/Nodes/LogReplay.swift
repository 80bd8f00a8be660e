import CommitLog
import Primitives
import Records

/// The epochs and producers that a log must know, because they are in its batches. It does not use `EpochCache` or
/// `ProducerStateTable`, so it can check both. Not for logs that were compacted, or whose start was deleted.
struct LogReplay {
  private struct Producer {
    var epoch: Int16
    /// The last five batches of this epoch, the oldest first.
    var batches: [RecordBatchHeader] = []
  }

  private var epochs: [EpochCache.Entry] = []
  private var producers: [ProducerID: Producer] = [:]

  mutating func add(_ header: RecordBatchHeader) {
    if epochs.last?.epoch != header.leaderEpoch {
      epochs.append(EpochCache.Entry(epoch: header.leaderEpoch, startOffset: header.baseOffset))
    }
    guard header.hasProducerID else { return }
    var producer = producers[header.producerID] ?? Producer(epoch: header.producerEpoch)
    if producer.epoch != header.producerEpoch { producer = Producer(epoch: header.producerEpoch) }
    if producer.batches.count == 5 { producer.batches.removeFirst() }
    producer.batches.append(header)
    producers[header.producerID] = producer
  }

  /// How the log's epochs or producers differ from its batches. Nil if they agree.
  func difference(from log: PartitionLog, comparesProducers: Bool) -> String? {
    var known = log.epochs.entries
    // The newest epoch may have no records yet.
    if known.count > epochs.count, known.last?.startOffset == log.logEndOffset { known.removeLast() }
    if known != epochs { return "P11: the epochs are \(epochs), but the log knows \(log.epochs.entries)" }
    guard comparesProducers else { return nil }
    let table = log.producers.producers
    for id in Set(table.keys).union(producers.keys).sorted() {
      let (found, wanted) = (table[id], producers[id])
      let isSame =
        found?.epoch == wanted?.epoch
        && (found?.batches ?? []).elementsEqual(wanted?.batches ?? []) {
          $0.firstOffset == $1.baseOffset && $0.lastOffset == $1.lastOffset && $0.firstSequence == $1.baseSequence
            && $0.lastSequence == $1.lastSequence
        }
      guard !isSame else { continue }
      return "P14: producer \(id) wrote sequences \((wanted?.batches ?? []).map(\.baseSequence)) in epoch "
        + "\(wanted?.epoch ?? -1), but the log remembers \((found?.batches ?? []).map(\.firstSequence)) in epoch "
        + "\(found?.epoch ?? -1)"
    }
    return nil
  }
}
