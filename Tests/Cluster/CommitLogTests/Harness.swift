import CommitLog
import Machine
import Primitives
import Records
import Testing

let start: Int64 = 1_700_000_000_000

/// A batch with `count` records. Record `i` has the timestamp `timestamp + i`.
func makeBatch(
  _ count: Int = 1, key: String? = nil, value: String? = "value", padding: Int = 0, timestamp: Int64 = start,
  producer: Int64 = -1, epoch: Int16 = -1, sequence: Int32 = -1, isTransactional: Bool = false
) throws -> [UInt8] {
  var builder = RecordBatchBuilder(
    producerID: ProducerID(producer), producerEpoch: epoch, baseSequence: sequence, isTransactional: isTransactional)
  for index in 0..<count {
    builder.append(
      key: key.map { Array($0.utf8) }, value: value.map { Array($0.utf8) + [UInt8](repeating: 7, count: padding) },
      timestamp: timestamp + Int64(index))
  }
  return try builder.build()
}

extension PartitionLog {
  @discardableResult
  func add(_ batch: [UInt8], epoch: Int32 = 0, now: Int64 = start) throws -> AppendResult {
    var copy = batch
    return try copy.withUnsafeMutableBytes { try append($0, leaderEpoch: LeaderEpoch(epoch), now: now) }
  }

  @discardableResult
  func follow(_ bytes: [UInt8]) throws -> AppendResult {
    try bytes.withUnsafeBytes { try appendAsFollower($0, now: start) }
  }
}

func openLog(
  _ disk: any FileSystem, _ config: LogConfig = LogConfig(), at path: String = "log", recoveryPoint: Offset = .zero,
  logStart: Offset? = nil, clean: Bool = false, now: Int64 = start
) throws -> PartitionLog {
  try PartitionLog.open(
    directory: path, config: config, fileSystem: disk, recoveryPoint: recoveryPoint, logStartOffset: logStart,
    wasCleanShutdown: clean, now: now)
}

/// The log's bytes from `from` on.
func bytes(of log: PartitionLog, from: Offset? = nil, maxBytes: Int = 1 << 20) throws -> [UInt8] {
  var all: [UInt8] = []
  var next = from ?? log.logStartOffset
  while let slice = try log.locate(from: next, maxBytes: maxBytes, upTo: log.logEndOffset, minOneBatch: true) {
    var part = [UInt8](repeating: 0, count: slice.length)
    _ = try part.withUnsafeMutableBytes { try log.read(slice, into: $0) }
    try part.withUnsafeBytes { buffer in
      var batches = RecordBatchSequence(buffer)
      while let (header, _) = try batches.next() { next = header.nextOffset }
    }
    all += part
  }
  return all
}

/// The keys and values of all data records, in order.
func contents(of log: PartitionLog) throws -> [(offset: Int64, key: String?, value: String?)] {
  let all = try bytes(of: log)
  return try all.withUnsafeBytes { buffer in
    var rows: [(offset: Int64, key: String?, value: String?)] = []
    var batches = RecordBatchSequence(buffer)
    while let (header, batch) = try batches.next() {
      try RecordBatch.verifyChecksum(batch, header: header)
      #expect(header.recordCount > 0 || header.attributes & 7 == 0, "librdkafka crashes at an empty batch with a codec")
      if header.isControl { continue }
      var records = try RecordIterator(batch: batch, maxDecompressedBytes: 1 << 20)
      while let record = try records.next() {
        rows.append(
          (
            record.offset.rawValue, record.key.map { String(decoding: $0, as: UTF8.self) },
            record.value.map { String(decoding: $0, as: UTF8.self) }
          ))
      }
    }
    return rows
  }
}

enum EndTransactionMarkerBatch {
  static func abort(producer: Int64) throws -> [UInt8] {
    try EndTransactionMarker(isCommit: false, coordinatorEpoch: 0)
      .batch(producerID: ProducerID(producer), producerEpoch: 0, timestamp: start)
  }
}
