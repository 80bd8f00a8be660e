import ClusterHost
import KafkaClient
import Primitives

/// The output of `consume --group`. A record in a pipe is committed only once the reader has read it, because the
/// pipe's content is lost when the reader exits.
struct GroupOutput {
  private let consumer: Consumer
  private let isPipe: Bool = WorkerOutput.standard.isPipe
  private var writtenBytes: Int = 0
  /// Each record's position, and the value of `writtenBytes` after it.
  private var unread: ArraySlice<(record: ConsumedRecord, endBytes: Int)> = []

  init(_ consumer: Consumer) { self.consumer = consumer }

  /// False if the reader has gone.
  mutating func write(_ text: [UInt8], of record: ConsumedRecord) throws -> Bool {
    guard try Consume.Printer.write(text) else {
      // The failed write may have cleared the error which shows that the socket has discarded bytes.
      if WorkerOutput.standard.isSocket { unread = [] }
      return false
    }
    writtenBytes += text.count
    let position = ConsumedRecord(topic: record.topic, partition: record.partition, offset: record.offset, value: nil)
    // A record without text takes the place of its predecessor, so that a filter does not make the list grow.
    if text.isEmpty, let earlier = unread.lastIndex(where: { $0.record.partition == record.partition }),
      unread[earlier].endBytes == writtenBytes
    {
      unread.remove(at: earlier)
    }
    unread.append((position, writtenBytes))
    return true
  }

  /// Adds the records that have been read to the next commit.
  mutating func storeOffsets() {
    guard !unread.isEmpty, let waiting = isPipe ? WorkerOutput.standard.unreadBytes : 0 else { return }
    while let first = unread.first, first.endBytes <= writtenBytes - waiting {
      consumer.done(unread.removeFirst().record)
    }
  }

  /// Blocks until the reader has read everything or has gone, or the user interrupts.
  mutating func finish(until stop: Flag) {
    pollUntil {
      let isOver = stop.isRaised || WorkerOutput.standard.hasLostReader
      storeOffsets()
      // Keeps the member in its group. Further records are not committed, so they come again.
      _ = try? consumer.next(timeoutMilliseconds: 0, confirmsEnds: false)
      return isOver || unread.isEmpty
    }
  }
}
