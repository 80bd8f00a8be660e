import Machine
import Primitives
import Records

/// Searches for a record by its timestamp, in short steps. A log may have thousands of segments, and each needs a look
/// into its index.
public struct TimestampSearch {
  public enum Step {
    case goOn
    /// The record may be in this batch. If it is not, continue with the next step.
    case look(in: TimedBatch)
    /// There is no such record.
    case end
  }

  /// The timestamp to search for, in milliseconds since 1970. Nil for the largest timestamp in the log.
  private let timestamp: Int64?
  /// The next offset to search.
  private var next = Offset.zero
  /// Where the log's segments began at the first step.
  private var offloadedBelow: Offset?
  private var largest: (timestamp: Int64, offset: Offset)?

  /// Searches for the first record whose timestamp is at least `timestamp`.
  public init(for timestamp: Int64) { self.timestamp = timestamp }

  private init() { timestamp = nil }

  /// Searches for the first record with the largest timestamp (ListOffsets with −3).
  public static var forLargest: TimestampSearch { TimestampSearch() }

  /// Searches one segment. The log may change between two steps.
  ///
  /// - Throws: ``LogError/offsetOutOfRange(_:start:end:)`` if segments have gone to a bucket since the first step.
  public mutating func step(in log: PartitionLog) throws(LogError) -> Step {
    guard log.offloadedBelow <= offloadedBelow ?? log.offloadedBelow else {
      throw .offsetOutOfRange(next.rawValue, start: log.offloadedBelow.rawValue, end: log.logEndOffset.rawValue)
    }
    offloadedBelow = log.offloadedBelow
    next = max(next, log.logStartOffset)
    guard next < log.logEndOffset else {
      guard let found = largest else { return .end }
      largest = nil
      let segment = log.segments[log.segmentIndex(for: found.offset)]
      guard let (header, position) = try segment.find(max(found.offset, log.logStartOffset)) else { return .end }
      return .look(in: TimedBatch(header, at: position, in: segment, of: log, timestamp: found.timestamp, isExact: true))
    }
    let index = log.segmentIndex(for: next)
    let segment = log.segments[index]
    let end = index + 1 < log.segments.count ? log.segments[index + 1].baseOffset : log.logEndOffset
    if segment.size > 0 {
      if let timestamp {
        switch try segment.find(timestamp: timestamp, from: next) {
        case .batch(let header, let position):
          next = header.nextOffset
          return .look(in: TimedBatch(header, at: position, in: segment, of: log, timestamp: timestamp, isExact: false))
        case .behind(let offset):
          next = offset
          return .goOn
        case .nowhere: break
        }
      } else {
        let indexes = try segment.loadedIndexes()
        if indexes.largestTimestamp > largest?.timestamp ?? -1 {
          largest = (indexes.largestTimestamp, segment.baseOffset + Int64(indexes.offsetOfLargest))
        }
      }
    }
    next = end
    return .goOn
  }
}

/// A batch that may have the requested record.
///
/// A compressed batch may become so large that it would block the log's thread. ``detached()`` returns a copy for
/// another thread, which makes `@unchecked` safe.
public struct TimedBatch: @unchecked Sendable {
  private let header: RecordBatchHeader
  private let position: Int
  private let segment: Offset
  private var file: any StoredFile
  private let path: String
  private let fileSystem: any FileSystem
  private let logStartOffset: Offset
  private let timestamp: Int64
  private let isExact: Bool

  /// If `isExact` is true, the record has exactly this timestamp. Otherwise it may have a later one.
  init(
    _ header: RecordBatchHeader, at position: Int, in segment: LogSegment, of log: PartitionLog, timestamp: Int64,
    isExact: Bool
  ) {
    self.header = header
    self.position = position
    self.segment = segment.baseOffset
    file = segment.file
    path = segment.file.path
    fileSystem = log.fileSystem
    logStartOffset = log.logStartOffset
    self.timestamp = timestamp
    self.isExact = isExact
  }

  /// Whether the batch is small enough to be searched on a thread that must not block.
  public var isQuick: Bool { header.codec == CompressionCodec.none && header.totalSize <= 1 << 20 }

  /// A copy with its own open file. Another thread can read it, even if the segment is removed.
  public func detached() throws(LogError) -> TimedBatch {
    var copy = self
    copy.file = try io { () throws(FileError) in try fileSystem.open(path, create: false) }
    return copy
  }

  /// The record. Nil if it is not in this batch.
  public func search() throws(LogError) -> TimestampedOffset? {
    let bytes = try file.bytes(at: position, count: header.totalSize)
    let result: Result<TimestampedOffset?, RecordError> = bytes.withUnsafeBytes { batch in
      do throws(RecordError) {
        var records = try RecordIterator(batch: batch)
        while let record = try records.next() {
          guard record.offset >= logStartOffset, record.timestamp >= timestamp,
            !isExact || record.timestamp == timestamp
          else { continue }
          return .success(
            TimestampedOffset(offset: record.offset, timestamp: record.timestamp, epoch: header.leaderEpoch))
        }
        return .success(nil)
      } catch { return .failure(error) }
    }
    do { return try result.get() } catch {
      throw .damaged(segment: segment.rawValue, position: position, reason: error.message)
    }
  }
}

extension PartitionLog {
  /// The first record whose timestamp is at least `timestamp`, in milliseconds since 1970.
  public func offset(forTimestamp timestamp: Int64) throws(LogError) -> TimestampedOffset? {
    try find(TimestampSearch(for: timestamp))
  }

  /// The first record with the largest timestamp. Nil if the log is empty.
  public func maxTimestampOffset() throws(LogError) -> TimestampedOffset? { try find(.forLargest) }

  private func find(_ search: TimestampSearch) throws(LogError) -> TimestampedOffset? {
    var search = search
    while true {
      switch try search.step(in: self) {
      case .goOn: break
      case .look(let batch): if let found = try batch.search() { return found }
      case .end: return nil
      }
    }
  }
}

/// The result of searching a segment for a timestamp.
private enum TimedPlace {
  case batch(RecordBatchHeader, Int)
  /// There is no such batch before this offset. Continue from there.
  case behind(Offset)
  case nowhere
}

extension LogSegment {
  /// How many bytes one step may skip. If all records have the same timestamp, the index does not help.
  private static let bytesAtOnce = 4 << 20

  /// The first batch from `offset` on that has a timestamp of at least `timestamp`.
  fileprivate func find(timestamp: Int64, from offset: Offset) throws(LogError) -> TimedPlace {
    let indexes = try loadedIndexes()
    guard indexes.largestTimestamp >= timestamp else { return .nowhere }
    let entry = try indexes.times.last(before: { $0.timestamp >= timestamp })
    guard var found = try find(max(offset, baseOffset + Int64(entry?.relativeOffset ?? 0))) else { return .nowhere }
    let reader = BatchReader(file)
    let limit = found.position + Self.bytesAtOnce
    while found.header.maxTimestamp < timestamp {
      let position = found.position + found.header.totalSize
      guard let next = try reader.header(at: position, end: size) else { return .nowhere }
      // No checksum covers the base offset. If it led back, the search would never end.
      guard next.baseOffset > offset, next.nextOffset > offset else {
        throw .damaged(segment: baseOffset.rawValue, position: position, reason: "the batch's offsets are out of order")
      }
      if position > limit { return .behind(next.baseOffset) }
      found = (next, position)
    }
    return .batch(found.header, found.position)
  }
}
