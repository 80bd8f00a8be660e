import Metadata
import Primitives
import Records

/// Who wrote a batch. This decides what is checked before it is appended.
package enum AppendOrigin {
  /// `checked` is the result of another thread's check, after the outcome `needsCheck`. `isTransactional`: whether the
  /// request names a transactional id that the client may use.
  case client(checked: Result<CheckedBatch, RecordError>?, isTransactional: Bool = false)
  /// A coordinator of this broker. Its batches are known to be valid.
  case coordinator(records: Int)

  var isClient: Bool { if case .client = self { true } else { false } }
}

package enum AppendOutcome {
  /// `end` is one past the last offset; `appendTime` is −1 unless the broker sets the time.
  case appended(base: Offset, end: Offset, appendTime: Int64)
  case failed(ErrorCode, String?, [RecordRejection] = [])
  /// The check would take too long on this loop. Another thread must check the batch by these rules.
  case needsCheck(RecordBatchRules)
}

/// What a topic's settings require of clients' batches.
package struct BatchRules {
  /// A batch that decompresses to more bytes than this is checked on another thread.
  package static let quickBytes = 2 << 20
  /// Larger batches take too long to compress on this loop.
  package static let quickBytesToCompress = 64 << 10

  fileprivate let isInternal: Bool
  fileprivate let isReadOnly: Bool
  fileprivate var all = RecordBatchRules()
  /// The same rules, with the lower limit for decompression on this loop.
  fileprivate var quick: RecordBatchRules

  init(_ configuration: TopicConfiguration, topic: String) {
    let log = configuration.log
    isInternal = InternalTopics.contains(topic)
    isReadOnly = configuration.mirror.map { $0.role != .promoted } ?? false
    all.maxMessageBytes = log.maxMessageBytes
    all.requiresKeys = log.compacts
    all.stampsAppendTime = log.stampsAppendTime
    all.decodesRecords = true
    all.maxDecompressedBytes = min(
      RecordBatch.maxUnfoldedBytes, max(64 << 20, log.maxMessageBytes.multiplied(clamping: 8)))
    all.targetCodec = configuration.codec
    all.timestampAfterMax = configuration.timestampAfterMaxMs
    all.timestampBeforeMax = configuration.timestampBeforeMaxMs
    quick = all
    quick.maxDecompressedBytes = min(all.maxDecompressedBytes, Self.quickBytes)
  }

  /// Whether this loop can check a batch, and compress it if the topic asks for that. If the batch decompresses to too
  /// much, the check itself will notice.
  fileprivate func isQuick(_ batch: UnsafeRawBufferPointer) -> Bool {
    guard all.codecToRecompress(batch) != nil, let start = batch.baseAddress else {
      return batch.count <= Self.quickBytes
    }
    return RecordBatchHeader.read(at: start).codec == CompressionCodec.none && batch.count <= Self.quickBytesToCompress
  }
}

/// Whether a batch may be appended.
extension HostedPartition {
  enum Admission {
    /// `recompressed` is written in place of the batch.
    case write(records: Int, recompressed: [UInt8]?)
    /// Nothing is written: the batch is refused, or the log has it already.
    case answer(AppendOutcome)
  }

  /// The topic's rules without its size limits, which the broker that writes dead-letter records applies itself.
  package var rulesForDeadLetters: RecordBatchRules {
    var relaxed = rules.all
    relaxed.maxMessageBytes = RecordBatch.maxUnfoldedBytes
    relaxed.maxDecompressedBytes = RecordBatch.maxUnfoldedBytes
    return relaxed
  }

  func admit(_ batch: UnsafeMutableRawBufferPointer, from origin: AppendOrigin, acks: Int16) -> Admission {
    let rules = rules
    if rules.isInternal, origin.isClient {
      return .answer(.failed(.invalidTopicException, "Cannot append to internal topic \(name.topic)"))
    }
    var isForbidden = rules.isReadOnly && origin.isClient && isLeader
    if flaw("clients write to a mirror") { isForbidden = false }
    if isForbidden {
      // A batch that was stored before the fence moves with the topic, so its producer must learn that.
      return .answer((isMirror ? nil : known(UnsafeRawBufferPointer(batch))) ?? .failed(.policyViolation, whyReadOnly))
    }
    if let code = replica.checkProduce(acks: acks) {
      let mayBeKnown = code == .notEnoughReplicas && origin.isClient
      return .answer((mayBeKnown ? known(UnsafeRawBufferPointer(batch)) : nil) ?? .failed(code, nil))
    }
    switch origin {
    case .coordinator(let records):
      if let header = batch.baseAddress.map({ RecordBatchHeader.read(at: $0) }), header.isTransactional,
        !header.isControl, let refusal = refusal(ofTransactional: header)
      {
        return .answer(refusal)
      }
      return .write(records: records, recompressed: nil)
    case .client(let checked, let isTransactional):
      let bytes = UnsafeRawBufferPointer(batch)
      guard checked != nil || rules.isQuick(bytes) else { return .answer(.needsCheck(rules.all)) }
      do throws(RecordError) {
        if let checked { return admit(batch, try checked.get(), mayTransact: isTransactional) }
        let good = try CheckedBatch(bytes, rules: rules.quick, now: data.wallClock, reusing: data.codecs)
        return admit(batch, good, mayTransact: isTransactional)
      } catch {
        if checked == nil, case .decompressedTooLarge(let limit) = error, limit < rules.all.maxDecompressedBytes {
          return .answer(.needsCheck(rules.all))
        }
        data.metrics.count(error, requiresKeys: rules.all.requiresKeys)
        return .answer(.failed(error.errorCode, error.message, error.recordErrors))
      }
    }
  }

  /// Compares a valid batch with its producer's earlier ones.
  private func admit(_ batch: UnsafeMutableRawBufferPointer, _ good: CheckedBatch, mayTransact: Bool) -> Admission {
    let header = good.header
    if header.isTransactional, !mayTransact {
      return .answer(.failed(.transactionalIdAuthorizationFailed, "A transactional batch needs a transactional id"))
    }
    switch log.check(header) {
    case .append: break
    case .duplicate where flaw("repeated batches are appended again"): break
    case .duplicate(let first, let last, _): return .answer(.appended(base: first, end: last + 1, appendTime: -1))
    case .refuse(let code, let reason):
      data.metrics.counts.invalidOffsetOrSequenceRecords += Int(header.recordCount)
      return .answer(.failed(code, reason))
    }
    if header.isTransactional, let refusal = refusal(ofTransactional: header) { return .answer(refusal) }
    if good.recompressed == nil { RecordBatch.setMaxTimestamp(batch, to: header.maxTimestamp) }
    return .write(records: Int(header.recordCount), recompressed: good.recompressed)
  }

  /// The offsets of a batch that was sent again. Nil if this log does not have it.
  private func known(_ batch: UnsafeRawBufferPointer) -> AppendOutcome? {
    guard batch.count >= RecordBatchHeader.size, let start = batch.baseAddress,
      case .duplicate(let first, let last, _) = log.check(.read(at: start))
    else { return nil }
    return .appended(base: first, end: last + 1, appendTime: -1)
  }
}
