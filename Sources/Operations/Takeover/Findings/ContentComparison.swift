import ClusterQueries
import Primitives
import Records

/// Compares the records of one partition in two clusters, piece by piece.
///
/// Equal batches are not opened. Others are compared by their records, because each cluster compacts its own log. There
/// a record may be missing on one side, if the other side has a later one with its key.
struct ContentComparison {
  private(set) var range: Range<Int64>
  private(set) var next: Int64
  /// From the first offset that differs to the last.
  private(set) var difference: ClosedRange<Int64>?
  private let isCompacted: Bool
  /// For each side, the values that only it has and that it has not replaced so far: their offsets by their keys' hashes.
  private var unreplaced: [Side: [UInt64: Int64]] = [:]
  /// The records that replace them are before this offset.
  private var replacedBefore: Int64 = 0

  private struct Digest {
    var key: UInt64
    var content: UInt64
    /// Whether compaction may remove it although nothing replaces it: a tombstone, a marker or an aborted record.
    var mayVanish: Bool
  }

  init(_ range: Range<Int64>, isCompacted: Bool) {
    self.range = range
    next = range.lowerBound
    self.isCompacted = isCompacted
  }

  var isDone: Bool { next >= range.upperBound }
  /// Whether one side lacks values, and the records that may have replaced them are not in both clusters.
  var isUndecided: Bool { unreplaced.values.contains { !$0.isEmpty } }

  /// Takes what both leaders have from `next` on.
  mutating func take(here: FetchedBatches, source: FetchedBatches) throws {
    let start = max(here.start, source.start)
    let end = start > next ? start : min(here.end ?? next, source.end ?? next, range.upperBound)
    guard end > next else { return }
    var isInBothLogs = start <= next
    if flaw("contents are not compared") { isInBothLogs = false }
    if isInBothLogs {
      try here.withBatches { ours in
        try source.withBatches { theirs in
          try compare(ours, theirs, in: next..<end, logEnd: max(here.highWatermark, source.highWatermark))
        }
      }
    }
    next = end
    guard isUndecided else { return }
    range = range.lowerBound..<max(range.upperBound, min(replacedBefore, here.highWatermark, source.highWatermark))
    guard isDone, next >= replacedBefore else { return }
    for offset in unreplaced.values.flatMap(\.values) { noteDifference(at: offset) }
    unreplaced = [:]
  }

  private mutating func compare(
    _ ours: [FetchedBatches.Batch], _ theirs: [FetchedBatches.Batch], in window: Range<Int64>, logEnd: Int64
  ) throws {
    let equal = isUndecided ? 0 : zip(ours, theirs).prefix { Self.areEqual($0.0.bytes, $0.1.bytes) }.count
    let here = try Self.digests(ours.dropFirst(equal), in: window)
    let source = try Self.digests(theirs.dropFirst(equal), in: window)
    for offset in Set(here.keys).union(source.keys).sorted() {
      let isInBoth = here[offset] != nil && source[offset] != nil
      if here[offset]?.content != source[offset]?.content, isInBoth || !isCompacted { noteDifference(at: offset) }
      guard isCompacted else { continue }
      if let record = here[offset] { track(record, at: offset, on: .here, isInBoth: isInBoth, logEnd: logEnd) }
      if let record = source[offset] { track(record, at: offset, on: .source, isInBoth: isInBoth, logEnd: logEnd) }
    }
  }

  private mutating func track(_ record: Digest, at offset: Int64, on side: Side, isInBoth: Bool, logEnd: Int64) {
    let needsReplacement = !isInBoth && !record.mayVanish
    unreplaced[side, default: [:]][record.key] = needsReplacement ? offset : nil
    if needsReplacement { replacedBefore = max(replacedBefore, logEnd) }
  }

  private mutating func noteDifference(at offset: Int64) {
    difference = min(offset, difference?.lowerBound ?? offset)...max(offset, difference?.upperBound ?? offset)
  }

  private static func areEqual(_ one: UnsafeRawBufferPointer, _ other: UnsafeRawBufferPointer) -> Bool {
    guard one.count == other.count else { return false }
    let whole = one.count / 8 * 8
    return stride(from: 0, to: whole, by: 8).allSatisfy {
      one.loadUnaligned(fromByteOffset: $0, as: UInt64.self) == other.loadUnaligned(fromByteOffset: $0, as: UInt64.self)
    } && one[whole...].elementsEqual(other[whole...])
  }

  private static func digests(_ batches: ArraySlice<FetchedBatches.Batch>, in window: Range<Int64>) throws -> [Int64:
    Digest]
  {
    var all: [Int64: Digest] = [:]
    for (header, bytes) in batches where header.baseOffset.rawValue < window.upperBound {
      var records = try RecordIterator(batch: bytes, maxDecompressedBytes: RecordBatch.maxUnfoldedBytes)
      while let record = try records.next() {
        guard window.contains(record.offset.rawValue) else { continue }
        var hash = ContentHash()
        hash.add(header.isControl ? 1 : 0)
        hash.add(field: record.key)
        let key = hash.value
        hash.add(field: record.value)
        hash.add(field: record.headerBytes)
        hash.add(UInt64(truncatingIfNeeded: record.timestamp))
        hash.add(UInt64(truncatingIfNeeded: header.producerID.rawValue))
        let mayVanish = record.key == nil || record.value == nil || header.isTransactional
        all[record.offset.rawValue] = Digest(key: key, content: hash.value, mayVanish: mayVanish)
      }
    }
    return all
  }
}

extension ContentHash {
  fileprivate mutating func add(field: UnsafeRawBufferPointer?) {
    add(UInt64(truncatingIfNeeded: field?.count ?? -1))
    if let field { add(field) }
  }
}
