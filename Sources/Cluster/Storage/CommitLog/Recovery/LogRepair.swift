import Machine
import Primitives
import Records

/// How recovery treats a log that is incomplete or damaged.
public struct LogRecovery: Sendable {
  /// Whether offsets may be missing. Compaction removes records, and any topic may have been compacted at some time. So
  /// the log continues after a gap, as in Apache Kafka. ``PartitionLog/doubtfulFrom`` is the first gap that may be the
  /// result of a power failure instead. If this is false, the log is cut off at its first gap.
  public var keepsGaps = false
  /// Whether to remove damaged batches and keep all others. ``PartitionLog/damaged`` then has the gaps. If this is
  /// false, damage is an error.
  public var repairs = false
  /// Whether there was no reboot or remount since the last write, so that the page cache has lost nothing. Then gaps
  /// come only from compaction, and only the last batch can be incomplete.
  public var isIntact = false
  /// Whether to read all batches, not only those from the recovery point on.
  public var scansAll = false
  /// Whether offsets must be contiguous, and epochs must not decrease. A batch that contradicts the ones before it is
  /// then damaged.
  public var isContiguous = false
  /// The newest epoch that a batch can have. If only the last batch has a newer one, that batch is damaged: no checksum
  /// covers epochs. Nil if unknown. Used only if offsets must be contiguous.
  public var newestEpoch: LeaderEpoch?
  /// Whether the log's list of segments is right: see ``LogDirectory/hasSegmentLists``.
  public var isListed = true

  public init(
    keepsGaps: Bool = false, repairs: Bool = false, isIntact: Bool = false, scansAll: Bool = false,
    isContiguous: Bool = false, newestEpoch: LeaderEpoch? = nil, isListed: Bool = true
  ) {
    self.keepsGaps = keepsGaps
    self.repairs = repairs
    self.isIntact = isIntact
    self.scansAll = scansAll
    self.isContiguous = isContiguous
    self.newestEpoch = newestEpoch
    self.isListed = isListed
  }
}

/// Finds the undamaged batches of a damaged segment, and moves each group of them to its own segment. Then the gaps are
/// between segments, where they can be filled.
///
/// A batch's checksum does not cover its offset and its epoch. In a log, neither ever decreases. If two neighbours
/// contradict each other, the one that does not match the others is removed.
struct LogRepair {
  /// Undamaged batches without a damaged one between them.
  private struct Stretch {
    var baseOffset: Offset
    var end: Offset
    var bytes: Range<Int>
  }

  private struct Place {
    var next: Offset
    var epoch = LeaderEpoch.none
  }

  private let segment: LogSegment
  /// The base offset of the next segment.
  private let limit: Offset
  private let reader: BatchReader
  private var stretches: [Stretch] = []
  /// The offset after the last batch. If that batch is damaged, its header is used, if possible.
  private(set) var end: Offset
  /// Whether the only problem is an incomplete last batch, because the process died while it wrote.
  private(set) var isTornEnd = false
  /// How many bytes the search for undamaged batches may still read.
  private var searchBytes = 256 << 20

  /// How far to search for an undamaged batch after one whose length is not reliable.
  private static let searchReach = 16 << 20

  init(segment: LogSegment, limit: Offset) throws(LogError) {
    self.segment = segment
    self.limit = limit
    reader = BatchReader(segment.file, windowBytes: 256 << 10)
    end = segment.baseOffset
    var last = Place(next: segment.baseOffset)
    var behind = 0
    /// The number of offsets in the last batches that contradict those before.
    var lost: Int64 = 0
    var candidate = try next(from: 0, last.next)
    while let (header, position) = candidate {
      behind = position + header.totalSize
      candidate = try next(from: behind, header.nextOffset)
      guard Self.fits(header, after: last, before: candidate?.header),
        position == 0 || header.baseOffset > segment.baseOffset
      else {
        lost += Int64(header.lastOffsetDelta) + 1
        continue
      }
      lost = 0
      if let stretch = stretches.last, stretch.bytes.upperBound == position {
        stretches[stretches.count - 1].bytes = stretch.bytes.lowerBound..<behind
        stretches[stretches.count - 1].end = header.nextOffset
      } else {
        stretches.append(Stretch(baseOffset: header.baseOffset, end: header.nextOffset, bytes: position..<behind))
      }
      last = Place(next: header.nextOffset, epoch: header.leaderEpoch)
    }
    end = last.next + lost
    guard behind < segment.size else { return }
    if let damaged = try damagedEnd(at: behind, from: last.next) {
      end = damaged
    } else {
      isTornEnd = stretches.count <= 1 && (stretches.first?.bytes ?? 0..<0) == 0..<behind
    }
  }

  /// The ranges in which offsets existed that are missing now.
  var holes: [Range<Offset>] {
    var holes: [Range<Offset>] = []
    var next = segment.baseOffset
    for stretch in stretches {
      if next < stretch.baseOffset { holes.append(next..<stretch.baseOffset) }
      next = stretch.end
    }
    // Up to the next segment, or to the end according to the last batch.
    let end = limit == Offset(.max) ? self.end : limit
    if next < end { holes.append(next..<end) }
    return holes
  }

  /// The offset after the last undamaged batch.
  var soundEnd: Offset { stretches.last?.end ?? segment.baseOffset }

  private static func fits(_ header: RecordBatchHeader, after last: Place, before next: RecordBatchHeader?) -> Bool {
    guard header.baseOffset >= last.next, header.leaderEpoch >= last.epoch else { return false }
    guard let next, next.baseOffset >= last.next, next.leaderEpoch >= last.epoch else { return true }
    // Both match the batches before them. If they overlap, the one that leaves no gap is right.
    return next.leaderEpoch >= header.leaderEpoch
      && (next.baseOffset >= header.nextOffset || header.baseOffset == last.next)
  }

  /// The next batch with a valid checksum. Nil if there is none. If the batch at `position` is damaged, tries the
  /// position after it, and then searches byte by byte.
  private mutating func next(
    from position: Int, _ offset: Offset
  ) throws(LogError) -> (header: RecordBatchHeader, position: Int)? {
    guard position < segment.size else { return nil }
    if let header = try sound(at: position) { return (header, position) }
    if let header = try reader.header(at: position, end: segment.size) {
      let behind = position + header.totalSize
      if behind < segment.size, let next = try sound(at: behind) { return (next, behind) }
    }
    let limit = min(segment.size - RecordBatchHeader.size, position + Self.searchReach)
    var at = position + 1
    while at <= limit, searchBytes > 0 {
      if let header = try reader.header(at: at, end: segment.size), header.baseOffset >= offset, isPossible(header) {
        searchBytes -= header.totalSize
        if try reader.hasValidChecksum(header, at: at) { return (header, at) }
      }
      at += 1
    }
    return nil
  }

  private func isPossible(_ header: RecordBatchHeader) -> Bool {
    header.lastOffsetDelta >= 0 && header.baseOffset >= segment.baseOffset && header.leaderEpoch >= .none
      && header.lastOffset - segment.baseOffset <= Int64(Int32.max) && header.lastOffset < limit
  }

  private func sound(at position: Int) throws(LogError) -> RecordBatchHeader? {
    guard let header = try reader.header(at: position, end: segment.size), isPossible(header),
      try reader.hasValidChecksum(header, at: position)
    else { return nil }
    return header
  }

  /// The offset after a last batch that is complete but damaged. If its offset count is unknown, returns `next`. Nil if
  /// the batch is incomplete.
  private func damagedEnd(at position: Int, from next: Offset) throws(LogError) -> Offset? {
    guard let header = try reader.header(at: position, end: segment.size) else { return nil }
    if header.baseOffset == next, try hasOnlyCorruptDelta(header, at: position) {
      return next + Int64(header.recordCount)
    }
    let most: Int64 = 1 << 20
    guard header.baseOffset >= next, header.baseOffset < next + most, Int64(header.lastOffsetDelta) < most,
      isPossible(header)
    else {
      // With a valid checksum, only the base offset or the epoch is corrupt, and the number of offsets is known.
      guard header.lastOffsetDelta >= 0, try reader.hasValidChecksum(header, at: position) else { return next }
      return next + (Int64(header.lastOffsetDelta) + 1)
    }
    return header.nextOffset
  }

  /// Whether the checksum is valid with the last offset delta that the record count implies.
  private func hasOnlyCorruptDelta(_ header: RecordBatchHeader, at position: Int) throws(LogError) -> Bool {
    guard header.recordCount > 0, header.lastOffsetDelta != header.recordCount - 1, header.totalSize <= Self.searchReach
    else { return false }
    var batch = try reader.batch(header, at: position)
    guard batch.count == header.totalSize else { return false }
    // The delta follows the two bytes of the attributes.
    let field = RecordBatchHeader.checksummedFrom + 2
    let delta = withUnsafeBytes(of: (header.recordCount - 1).bigEndian) { Array($0) }
    batch.replaceSubrange(field..<field + delta.count, with: delta)
    return batch[RecordBatchHeader.checksummedFrom...].withUnsafeBytes { CRC32C.checksum($0) } == header.crc
  }

  /// A split may copy nearly the whole segment.
  static func hasSpace(for segment: LogSegment, in directory: String, _ files: any FileSystem) -> Bool {
    files.space(at: directory).map { $0.freeBytes > Int64(segment.size) } ?? true
  }

  /// Keeps the first group in this segment if it begins there. Returns durable segments with the other groups.
  func split(by opener: LogOpener) throws(LogError) -> [LogSegment] {
    let keepsFirst = stretches.first?.bytes.lowerBound == 0
    var made: [LogSegment] = []
    // Begin with the last group. If this is interrupted, the next start finds the rest of the damage before it.
    for stretch in stretches.dropFirst(keepsFirst ? 1 : 0).reversed() {
      made.insert(try copy(stretch, by: opener), at: 0)
      try moveAbortedTransactions(to: made[0])
    }
    try segment.truncate(
      at: keepsFirst ? stretches[0].bytes.upperBound : 0, offset: keepsFirst ? stretches[0].end : segment.baseOffset)
    try io { () throws(FileError) in try segment.file.sync() }
    return made
  }

  /// Readers look for an abort only in the segment that they read, and in later ones.
  private func moveAbortedTransactions(to later: LogSegment) throws(LogError) {
    let rows = try segment.abortedTransactions().filter { $0.lastOffset >= later.baseOffset }
    guard !rows.isEmpty else { return }
    try later.truncateTransactions(to: .zero)
    for row in rows { try later.append(row) }
    try later.sync()
    try segment.truncateTransactions(to: later.baseOffset)
  }

  private func copy(_ stretch: Stretch, by opener: LogOpener) throws(LogError) -> LogSegment {
    let (folder, fileSystem) = (opener.directory, opener.fileSystem)
    let stem = folder + "/" + LogSegment.name(stretch.baseOffset)
    let file = try io { () throws(FileError) in try fileSystem.open(stem + ".log.cleaned", create: true) }
    try io { () throws(FileError) in try file.truncate(to: 0) }
    var position = stretch.bytes.lowerBound
    while position < stretch.bytes.upperBound {
      let bytes = try segment.file.bytes(at: position, count: min(1 << 20, stretch.bytes.upperBound - position))
      guard !bytes.isEmpty else { break }
      let place = position - stretch.bytes.lowerBound
      try io { () throws(FileError) in try file.write(bytes: bytes, at: place) }
      position += bytes.count
    }
    try io { () throws(FileError) in
      try file.sync()
      try fileSystem.rename(stem + ".log.cleaned", to: stem + ".log")
      try fileSystem.syncDirectory(folder)
    }
    return try opener.makeSegment(at: stretch.baseOffset, create: false)
  }
}
