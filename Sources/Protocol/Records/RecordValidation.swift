import Primitives

/// A record that breaks a rule, for `record_errors` in the Produce response (KIP-467).
public struct RecordRejection: Equatable, Sendable {
  /// The record's index in the batch, from 0.
  public var index: Int32
  public var message: String

  package init(index: Int32, message: String) { (self.index, self.message) = (index, message) }
}

/// Checks the records of a batch like Kafka's `LogValidator`.
///
/// A compressed batch is decompressed only for this check, and is stored as it was received.
enum RecordValidation {
  /// The response names at most this many rejected records.
  private static let maxRejections = 100

  /// Checks every record. Returns their largest timestamp, or −1 if there is none.
  static func check(
    _ batch: UnsafeRawBufferPointer, rules: RecordBatchRules, now: Int64, reusing spare: SpareCodecs?
  ) throws(RecordError) -> Int64 {
    var records = try RecordIterator(batch: batch, maxDecompressedBytes: rules.maxDecompressedBytes, reusing: spare)
    let earliest = rules.stampsAppendTime ? nil : rules.timestampBeforeMax.map { max(0, now.subtracting(clamping: $0)) }
    let latest = rules.stampsAppendTime ? nil : rules.timestampAfterMax.map { now.adding(clamping: $0) }
    var rejections: [RecordRejection] = []
    var hasBadTimestamp = false
    var largest: Int64 = -1
    var index: Int32 = 0
    while !records.isDone {
      let record = try records.nextFields()
      guard record.offsetDelta == index else { throw .invalidRecord(.offset) }
      largest = max(largest, record.timestamp)
      if rules.requiresKeys, record.key == nil {
        reject(&rejections, index, "Compacted topic cannot accept message without key")
      } else if record.timestamp >= 0, record.timestamp > latest ?? .max || record.timestamp < earliest ?? 0 {
        hasBadTimestamp = true
        reject(
          &rejections, index,
          "Timestamp \(record.timestamp) of message with offset \(index) is out of range. The timestamp should be within "
            + "[\(earliest ?? 0), \(latest ?? .max)]")
      }
      index += 1
    }
    guard try records.isAtEnd() else { throw .invalidRecord(.excess) }
    guard rejections.isEmpty else {
      throw .rejectedRecords(hasBadTimestamp ? .invalidTimestamp : .invalidRecord, rejections)
    }
    return largest
  }

  private static func reject(
    _ rejections: inout [RecordRejection], _ index: Int32, _ message: @autoclosure () -> String
  ) {
    if rejections.count < maxRejections { rejections.append(RecordRejection(index: index, message: message())) }
  }
}

extension RecordBatch {
  /// Compresses a batch with the codec that the topic's `compression.type` names. Offset deltas, timestamps and the
  /// producer's fields do not change.
  ///
  /// - Throws: ``RecordError/rejected(_:_:)`` if the new batch is larger than `max.message.bytes`.
  public static func recompressed(
    _ batch: UnsafeRawBufferPointer, to codec: CompressionCodec, rules: RecordBatchRules
  ) throws(RecordError) -> [UInt8] {
    var records = try RecordIterator(batch: batch, maxDecompressedBytes: rules.maxDecompressedBytes)
    let header = records.header
    var builder = RecordBatchBuilder(
      codec: codec, producerID: header.producerID, producerEpoch: header.producerEpoch,
      baseSequence: header.baseSequence, isTransactional: header.isTransactional)
    while let record = try records.next() { builder.append(copying: record, offsetDelta: record.offsetDelta) }
    let bytes = try builder.build()
    guard bytes.count <= rules.maxMessageBytes else {
      throw .rejected(
        .messageTooLarge,
        "The recompressed record batch has \(bytes.count) bytes, more than the maximum of \(rules.maxMessageBytes)"
      )
    }
    return bytes
  }
}

extension RecordBatchRules {
  /// The codec with which a client's batch must be compressed again. Nil if it is stored as it is.
  ///
  /// Apache Kafka rejects linked lz4 blocks. But earlier releases of `streamsocial produce` send them.
  public func codecToRecompress(_ batch: UnsafeRawBufferPointer) -> CompressionCodec? {
    guard batch.count >= RecordBatchHeader.size, let start = batch.baseAddress else { return nil }
    if let targetCodec, targetCodec != RecordBatchHeader.read(at: start).codec { return targetCodec }
    return RecordBatch.hasLinkedBlocks(batch) ? .lz4 : nil
  }
}

/// A producer's batch that follows the rules, ready to be appended.
public struct CheckedBatch: Sendable {
  public var header: RecordBatchHeader
  /// The batch with the topic's codec, or with independent lz4 blocks. Nil if the client's batch is appended unchanged.
  public var recompressed: [UInt8]?

  /// Checks what a producer sent for one partition. See ``RecordBatch/validate(_:rules:now:reusing:)``.
  public init(
    _ bytes: UnsafeRawBufferPointer, rules: RecordBatchRules, now: Int64, reusing spare: SpareCodecs? = nil
  ) throws(RecordError) {
    header = try RecordBatch.validate(bytes, rules: rules, now: now, reusing: spare)
    if let codec = rules.codecToRecompress(bytes) {
      recompressed = try RecordBatch.recompressed(bytes, to: codec, rules: rules)
    }
  }
}
