import Primitives
import Records
import Wire

/// What one ShareFetch has brought.
struct ShareDelivery: Sendable {
  var records: [LockedRecord] = []
  /// Whether it has also locked offsets without a record.
  var hasGaps = false
  /// The error of a partition.
  var failure: BrokerError?
}

/// The locked part of one partition in a ShareFetch response. The batches also have records that others hold.
struct LockedRanges {
  typealias Batch = ShareFetchRequest.AcknowledgementBatch

  private(set) var records: [(record: ConsumedRecord, deliveryCount: Int)] = []
  /// The acknowledgements of the locked offsets that have no record, in order.
  private(set) var rest: [Batch] = []

  /// Throws at a damaged batch.
  init(_ row: ShareFetchResponse.PartitionData, of topic: String) throws {
    let ranges = row.acquiredRecords.sorted { $0.firstOffset < $1.firstOffset }
    var end: Int64 = 0
    if case .owned(let bytes) = row.records {
      end = try bytes.withUnsafeBytes { try read($0, ranges[...], topic, row.partitionIndex) }
    }
    var offsets = records.map(\.record.offset)[...]
    for range in ranges {
      var next = range.firstOffset
      while let offset = offsets.first, offset <= range.lastOffset {
        addEmpty(from: next, through: offset - 1, batchesEnd: end)
        next = offsets.removeFirst().adding(clamping: 1)
      }
      addEmpty(from: next, through: range.lastOffset, batchesEnd: end)
    }
  }

  /// Returns the offset after the last whole batch.
  private mutating func read(
    _ bytes: UnsafeRawBufferPointer, _ locked: ArraySlice<ShareFetchResponse.AcquiredRecords>, _ topic: String,
    _ partition: Int32
  ) throws -> Int64 {
    var ranges = locked
    var end: Int64 = 0
    var batches = RecordBatchSequence(bytes)
    while !ranges.isEmpty, let (header, batch) = try batches.next() {
      try RecordBatch.verifyChecksum(batch, header: header)
      end = max(end, header.nextOffset.rawValue)
      guard !header.isControl else { continue }
      var iterator = try RecordIterator(batch: batch)
      while !ranges.isEmpty, let found = try iterator.next() {
        let offset = found.offset.rawValue
        ranges = ranges.drop { $0.lastOffset < offset }
        guard let range = ranges.first, offset >= max(0, range.firstOffset) else { continue }
        let headers = try found.headers().map {
          ConsumedRecord.Header(String(decoding: $0.key, as: UTF8.self), $0.value.map { Array($0) })
        }
        let record = ConsumedRecord(
          topic: topic, partition: partition, offset: offset, timestamp: found.timestamp,
          key: found.key.map { Array($0) }, value: found.value.map { Array($0) }, headers: headers)
        records.append((record, Int(range.deliveryCount)))
      }
    }
    return end
  }

  /// A gap is never delivered again. So offsets beyond the batches, of which nothing is known, are released instead.
  private mutating func addEmpty(from first: Int64, through last: Int64, batchesEnd end: Int64) {
    if first <= min(last, end - 1) { rest.append(Batch(first, min(last, end - 1), as: nil)) }
    if max(first, end) <= last { rest.append(Batch(max(first, end), last, as: .release)) }
  }
}

extension ShareFetchRequest.AcknowledgementBatch {
  /// Without a verdict, it says that the offsets are a gap.
  init(_ first: Int64, _ last: Int64, as verdict: Acknowledgement?) {
    self.init()
    firstOffset = first
    lastOffset = last
    acknowledgeTypes = [verdict?.rawValue ?? 0]
  }
}
