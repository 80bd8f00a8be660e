import Machine
import Primitives
import Records

/// A partition's log on disk, with the same files as in Kafka: segments with their indexes, leader epochs, producer
/// states.
///
/// Only one thread may use a log. All calls are synchronous, and appends only reach the page cache. Call ``flush()``
/// when records must be durable. After a ``LogError/file(_:)`` from a write or a sync, the log rejects all changes
/// until it is closed and opened again. A full disk is an exception: a failed append is undone, and the log continues.
public final class PartitionLog {
  // Every append and every read uses the properties that are marked `@exclusivity(unchecked)`. A change of one of them
  // never runs other code that uses the log, so the check at run time would only cost time.

  public let directory: String
  @exclusivity(unchecked) public var config: LogConfig
  /// The first offset that can be read.
  public internal(set) var logStartOffset: Offset {
    get { storedStart }
    set { (storedStart, durableStart) = (newValue, min(durableStart, newValue)) }
  }
  /// No crash brings back records below this offset. Whoever stores the log's start raises it.
  package var durableStart = Offset.zero
  /// The offset of the next record.
  public internal(set) var logEndOffset: Offset {
    get { storedEnd }
    set { storedEnd = newValue }
  }
  // Other modules use these three, too. There, the mark has an effect only behind a function.
  @exclusivity(unchecked) private var storedStart: Offset
  @exclusivity(unchecked) private var storedEnd: Offset
  @exclusivity(unchecked) private var storedDamage: [Range<Offset>] = []
  /// Everything below is durable. A truncation may move it back. Then write the checkpoint before the next append.
  @exclusivity(unchecked) public internal(set) var recoveryPoint: Offset
  @exclusivity(unchecked) public internal(set) var epochs: EpochCache
  @exclusivity(unchecked) public internal(set) var producers: ProducerStateTable
  /// Records below this offset are in a bucket, and not read from the segments. See ``localStartOffset``.
  var offloadedBelow = Offset.zero
  /// Compaction has processed everything below. It is stored in `cleaner-offset-checkpoint`. If that is lost, 0 only
  /// costs another pass.
  public var cleanedUpTo = Offset.zero
  /// Whether compaction keeps all markers, because some replica may still lack them. Without its marker, a transaction
  /// would stay open there, and the producer's next marker would decide it.
  public var keepsMarkers = false
  /// The number of bytes that were read and checked when the log was opened. 0 after a clean shutdown.
  public internal(set) var recoveredBytes = 0
  /// From here on, records may be missing although there are later ones. Recovery could not find out whether compaction
  /// or a power failure removed them. So they must be copied again from a leader that has everything.
  public var doubtfulFrom: Offset?
  /// Whether the end of the log was cut off or missing when it was opened, because of a write that a crash interrupted,
  /// or because of damage. The owner must store this for the next start, which finds nothing to cut off.
  public var hasLostItsEnd = false
  /// The ranges of offsets in which damage destroyed records, in ascending order. They are between segments.
  public internal(set) var damaged: [Range<Offset>] {
    get { storedDamage }
    set { storedDamage = newValue }
  }
  /// Whether a follower copies the missing records before it continues at the log's end. See ``copiedUpTo``.
  @exclusivity(unchecked) public internal(set) var isMending = false
  /// Whether damage was found since the log was opened. It is repaired when the log is opened the next time.
  public var hasDamageToMend: Bool { !damagedSegments.isEmpty }
  /// The offsets of the segments with such damage.
  package internal(set) var damagedSegments: [Range<Offset>] = []
  /// Whether a write or sync has failed. See the description of this type.
  @exclusivity(unchecked) public internal(set) var hasFailed = false

  /// The log's open files. At first it has its own. Later it shares them with all other logs of its thread.
  public var openFiles = OpenFiles(limit: 4) {
    didSet { for segment in segments { segment.file.move(to: openFiles) } }
  }

  let fileSystem: any FileSystem
  @exclusivity(unchecked) var segments: [LogSegment]
  @exclusivity(unchecked) var recent = RecentBatches()
  @exclusivity(unchecked) var uncommitted = UncommittedBatches()
  /// The log's end when producers were last expired.
  private var lastExpiryAt = Offset.zero
  @exclusivity(unchecked) private var fresh = FreshEnd()
  /// Whether the epochs' file may not be durable.
  var areEpochsDirty = false
  /// Whether newer epochs are missing in the epochs' file. After a crash, a scan from the recovery point finds them.
  var areEpochsUnwritten = false
  var isDirectoryDirty = false
  /// Whether something since the last flush may not be durable yet.
  @exclusivity(unchecked) var isDirty = true
  /// The number of bytes that were appended to the active segment since the last ``beginWriteOut()``.
  @exclusivity(unchecked) var bytesToWriteOut = 0
  /// Whether the log was opened after a clean shutdown.
  var wasClosedClean = false
  /// Whether a background flush is in progress.
  @exclusivity(unchecked) public internal(set) var isFlushing = false
  /// Whether the owner checks ``hasEndedSegmentsToFlush`` after each append. Then a segment that has to end because of
  /// its age first waits for a background flush, so that no append waits for the disk.
  @exclusivity(unchecked) public var isFlushedInBackground = false
  /// Whether ``flush()`` also syncs the indexes. Not needed if each opening scans the whole log, which rebuilds them.
  public var syncsIndexes = true
  /// When a segment began to wait for this flush, in milliseconds since 1970. Nil if none waits.
  var awaitsFlushSince: Int64?
  /// The lowest offset to which the log was truncated since the last flush. Nil if it was not. A power failure may
  /// bring back the records after it. So a high watermark that is stored for the next start must not be higher.
  public internal(set) var unflushedCut: Offset?
  /// The base offset of the segment that was active after the last truncation. When this segment has ended and is
  /// synced, no truncated record can return.
  var segmentAfterCut = Offset.zero
  /// The reason why the log cannot be compacted: a closed segment is damaged. Everything else works.
  public internal(set) var damage: LogError?
  /// The segment with which compaction is replacing others.
  var replacement: SegmentReplacement?
  /// The number of truncations. A flush or compaction that began before the last one is void.
  var truncations = 0
  /// The node's journal, and the partition as which the log is known there. Nil while no partition uses the log.
  @exclusivity(unchecked) package var journal: (any LogJournal)?
  @exclusivity(unchecked) package var owner: (topic: TopicID, name: TopicPartition)?
  @exclusivity(unchecked) package var cover = JournalCover()
  /// Whether the name of the log's folder is known to be durable.
  @exclusivity(unchecked) package var isFolderDurable = false
  /// Called once, when the background flush that is in progress has ended. It must not use the log.
  package var afterFlush: (() -> Void)?

  init(
    directory: String, config: LogConfig, fileSystem: any FileSystem, segments: [LogSegment], logStartOffset: Offset,
    logEndOffset: Offset, recoveryPoint: Offset, epochs: EpochCache, producers: ProducerStateTable
  ) {
    self.directory = directory
    self.config = config
    self.fileSystem = fileSystem
    self.segments = segments
    storedStart = logStartOffset
    storedEnd = logEndOffset
    self.recoveryPoint = recoveryPoint
    self.epochs = epochs
    self.producers = producers
    for segment in segments { segment.file.move(to: openFiles) }
  }

  /// The size of all `.log` files in bytes.
  public var sizeInBytes: Int { segments.reduce(0) { $0 + $1.size } }
  /// The base offsets of the segments, in ascending order. Records are appended to the last segment.
  public var segmentBaseOffsets: [Offset] { segments.map(\.baseOffset) }
  public var segmentCount: Int { segments.count }
  /// The newest epoch in the epoch cache.
  public var latestEpoch: LeaderEpoch? { epochs.latest }

  /// The largest epoch that is not above `epoch`, and its end. Nil if this is unknown.
  public func endOffset(for epoch: LeaderEpoch) -> (epoch: LeaderEpoch, offset: Offset)? {
    epochs.endOffset(for: epoch, logEndOffset: logEndOffset)
  }

  /// The offset up to which read_committed consumers may read.
  public func lastStableOffset(highWatermark: Offset) -> Offset {
    if flaw("readers pass open transactions") { return highWatermark }
    guard let unstable = producers.firstUnstableOffset(highWatermark: highWatermark) else { return highWatermark }
    // Retention may have deleted the first records of an open transaction.
    return min(highWatermark, max(unstable, logStartOffset))
  }

  /// Forgets ended transactions whose markers are replicated, and the copies of batches that are.
  public func advance(highWatermark: Offset) {
    producers.advance(highWatermark: highWatermark)
    if highWatermark >= logEndOffset { uncommitted.removeAll() }
  }
  public func forgetProducers(keeping most: Int) { producers.forget(keeping: most) }
  /// Forgets producers that have been silent for `producer.id.expiration.ms`. Their records may have old timestamps, so
  /// whoever has written since the last call is not silent.
  public func expireProducers(now: Int64) {
    producers.expire(now: now, expiration: config.producerIDExpirationMs, below: lastExpiryAt)
    lastExpiryAt = logEndOffset
  }

  var active: LogSegment { segments[segments.count - 1] }

  /// Records from here on were appended a moment ago, so their checksums need not be checked again.
  public func freshFrom(at now: Int64) -> Offset { fresh.start(at: now) ?? logEndOffset }

  // MARK: Appending

  /// Decides whether to append a client's batch with this header.
  public func check(_ header: RecordBatchHeader) -> ProducerStateTable.Verdict {
    producers.check(header, isFromClient: true)
  }

  /// Appends as a leader: sets the batches' offsets and `leaderEpoch`, and writes them with a single call.
  ///
  /// - Parameters:
  ///   - batches: one or more complete, valid batches. They are changed in place.
  ///   - now: the wall clock in milliseconds since 1970.
  /// - Throws: ``LogError/invalidBatch(_:)`` if the bytes are not complete batches. Then nothing is written.
  public func append(
    _ batches: UnsafeMutableRawBufferPointer, leaderEpoch: LeaderEpoch, now: Int64
  ) throws(LogError) -> AppendResult {
    guard let base = batches.baseAddress else { throw .invalidBatch("no batch") }
    var position = 0
    var next = logEndOffset
    while position < batches.count {
      let header = try Self.headerForAppend(UnsafeRawBufferPointer(batches), at: position)
      RecordBatch.stamp(base + position, baseOffset: next, leaderEpoch: leaderEpoch)
      if config.stampsAppendTime, !header.isControl {
        RecordBatch.stampAppendTime(
          UnsafeMutableRawBufferPointer(start: base + position, count: header.totalSize), timestamp: now)
      }
      next = next + Int64(header.lastOffsetDelta) + 1
      position += header.totalSize
    }
    var result = try write(UnsafeRawBufferPointer(batches), lastOffset: next - 1, now: now)
    uncommitted.append(UnsafeRawBufferPointer(batches), at: active.size - batches.count)
    if config.stampsAppendTime { result.appendTime = now }
    return result
  }

  /// Appends as a follower: the batches stay as they are in the leader's log. Their checksums are checked here.
  ///
  /// Clients can delete records up to any offset, so the leader's log may start within a batch. An empty log then gets
  /// this whole batch, but its start stays the same.
  ///
  /// - Throws: ``LogError/unexpectedOffset(first:expected:)`` if the first batch begins before the log's end. Gaps are
  ///   allowed, because a compacted leader has them.
  public func appendAsFollower(_ batches: UnsafeRawBufferPointer, now: Int64) throws(LogError) -> AppendResult {
    if isMending, let hole = damaged.first { return try fill(hole, with: batches, now: now) }
    let start = logStartOffset
    var first = start
    var hasGap = false
    var position = 0
    var next = logEndOffset
    while position < batches.count {
      let header = try Self.headerForAppend(batches, at: position)
      if header.baseOffset < next {
        guard start == next, header.nextOffset > start else {
          throw .unexpectedOffset(first: header.baseOffset.rawValue, expected: next.rawValue)
        }
        first = header.baseOffset
      }
      do {
        try RecordBatch.verifyChecksum(UnsafeRawBufferPointer(rebasing: batches[position...]), header: header)
      } catch { throw .invalidBatch(error.message) }
      if header.baseOffset > next { hasGap = true }
      next = header.nextOffset
      position += header.totalSize
    }
    guard position > 0 else { throw .invalidBatch("no batch") }
    if hasGap { try createGapMarker() }
    defer { if flaw("followers forget producers") { producers = ProducerStateTable() } }
    guard first < start else { return try write(batches, lastOffset: next - 1, now: now) }
    try truncateFully(startingAt: first, now: now)
    let result = try write(batches, lastOffset: next - 1, now: now)
    try advanceLogStart(to: start)
    return result
  }

  /// Records that `epoch` begins at the log's end. A new leader calls this first.
  ///
  /// The epoch is only in memory at first. Otherwise a broker that takes over hundreds of partitions would have to
  /// replace hundreds of files. The file is written before the recovery point moves past the epoch's start, and a scan
  /// finds epochs after that point.
  public func beginEpoch(_ epoch: LeaderEpoch) throws(LogError) {
    try checkUsable()
    if flaw("a new leader does not record its epoch") { return }
    if epochs.assign(epoch, startOffset: logEndOffset) { areEpochsUnwritten = true }
  }

  static func headerForAppend(
    _ bytes: UnsafeRawBufferPointer, at position: Int
  ) throws(LogError) -> RecordBatchHeader {
    let header: RecordBatchHeader
    do {
      header = try RecordBatch.checkedHeader(UnsafeRawBufferPointer(rebasing: bytes[position...]))
    } catch { throw .invalidBatch(error.message) }
    guard header.lastOffsetDelta >= 0 else { throw .invalidBatch("negative last offset delta") }
    return header
  }

  private func write(
    _ bytes: UnsafeRawBufferPointer, lastOffset: Offset, now: Int64
  ) throws(LogError) -> AppendResult {
    try checkUsable()
    guard let base = bytes.baseAddress, bytes.count > 0 else { throw .invalidBatch("no batch") }
    let first = RecordBatchHeader.read(at: base)
    try rollIfNeeded(
      bytes: bytes.count, firstOffset: first.baseOffset, lastOffset: lastOffset, timestamp: first.maxTimestamp, now: now
    )
    let segment = active
    let start = segment.size
    isDirty = true
    fresh.appending(at: logEndOffset, now: now)
    do {
      try segment.append(bytes)
    } catch {
      try takeBack(segment, size: start, after: error)
    }
    bytesToWriteOut += bytes.count
    if config.syncsEachAppend { copyToJournal(bytes, end: lastOffset + 1) }
    var result = AppendResult(
      baseOffset: first.baseOffset, lastOffset: lastOffset, appendTime: -1, maxTimestamp: first.maxTimestamp)
    var position = 0
    while position < bytes.count {
      let header = RecordBatchHeader.read(at: base + position)
      try afterFailureStop { () throws(LogError) in
        try segment.index(header, at: start + position, interval: config.indexIntervalBytes)
      }
      recent.append(header, position: start + position)
      if epochs.latest != header.leaderEpoch, epochs.assign(header.leaderEpoch, startOffset: header.baseOffset) {
        areEpochsUnwritten = true
      }
      if header.hasProducerID {
        let batch = UnsafeRawBufferPointer(rebasing: bytes[position..<position + header.totalSize])
        try afterFailureStop { () throws(LogError) in try noteProducer(header, batch: batch, segment: segment) }
      }
      result.maxTimestamp = max(result.maxTimestamp, header.maxTimestamp)
      position += header.totalSize
    }
    logEndOffset = lastOffset + 1
    return result
  }

  /// Handles a failed write. If the disk is full, or too many files are open, the write is undone. Otherwise the log
  /// fails.
  func takeBack(_ segment: LogSegment, size: Int, after failure: LogError) throws(LogError) -> Never {
    let log = segment.file
    var isTakenBack = false
    if case .file(let error) = failure, error.kind == .tooManyOpenFiles {
      isTakenBack = true
    } else if case .file(let error) = failure, error.kind == .noSpace {
      do {
        try log.truncate(to: size)
        isTakenBack = true
      } catch {}
    }
    hasFailed = !isTakenBack
    throw failure
  }

  /// Adds a producer's batch to the table, and an aborted transaction to the transaction index.
  func noteProducer(
    _ header: RecordBatchHeader, batch: UnsafeRawBufferPointer, segment: LogSegment, isIndexed: Bool = true
  ) throws(LogError) {
    guard header.isControl else { return producers.update(header) }
    let marker: EndTransactionMarker?
    do { marker = try EndTransactionMarker.read(batch: batch) } catch { throw .invalidBatch(error.message) }
    guard let marker, let ended = producers.complete(header, marker: marker), ended.isAborted, isIndexed else { return }
    if flaw("aborted transactions are not indexed") { return }
    try segment.append(
      AbortedTransaction(
        producerID: ended.producerID, firstOffset: ended.firstOffset, lastOffset: ended.lastOffset,
        lastStableOffset: producers.lastStableOffset(ending: ended)))
  }

  // MARK: Durability

  /// Whether something may not be durable yet. This includes everything that a background flush is syncing.
  var hasUnsynced: Bool {
    isDirty || areEpochsDirty || areEpochsUnwritten || isDirectoryDirty || isFlushing || recoveryPoint < logEndOffset
  }

  /// Closes the log. If `clean` is true, first flushes it and writes a producer snapshot and complete indexes.
  public func close(clean: Bool) throws(LogError) {
    defer { for segment in segments { segment.file.close() } }
    awaitsFlushSince = nil
    guard clean else { return }
    try checkUsable()
    try settleReplacement()
    if wasClosedClean, !hasUnsynced { return }
    var mayGetRecordsBack = unflushedCut != nil
    if flaw("an emptied log is closed without a sync") { mayGetRecordsBack = false }
    if logEndOffset == .zero, active.size == 0, !mayGetRecordsBack {
      // Nothing can be lost: the next start finds an empty log, with or without the epochs that began in it.
      return try writeEpochs(durable: false)
    }
    try active.sealIndexes()
    isDirty = true
    if logEndOffset > .zero { try writeSnapshot(at: logEndOffset) }
    try writeEpochs(durable: false)
    try flush()
  }

  /// Removes all files and the folder.
  public func delete() throws(LogError) {
    for segment in segments { segment.file.remove() }
    segments.removeAll()
    hasFailed = true
    let path = directory
    try io { () throws(FileError) in
      for name in try fileSystem.list(path) { try fileSystem.unlink(path + "/" + name) }
      try fileSystem.removeDirectory(path)
    }
  }

  func writeSnapshot(at offset: Offset) throws(LogError) {
    let bytes = producers.snapshot()
    let path = directory + "/" + LogSegment.name(offset) + ".snapshot"
    try io { () throws(FileError) in try fileSystem.replace(path, with: bytes, durable: false) }
    isDirectoryDirty = true
  }

  /// The file need not be durable: epochs that an unclean shutdown loses are after the recovery point, and recovery
  /// finds them in the log.
  func writeEpochs(durable: Bool) throws(LogError) {
    let text = Array(epochs.checkpoint.utf8)
    let path = directory + "/leader-epoch-checkpoint"
    try afterFailureStop { () throws(LogError) in
      try io { () throws(FileError) in try fileSystem.replace(path, with: text, durable: durable) }
    }
    areEpochsDirty = !durable
    areEpochsUnwritten = false
  }

  func checkUsable() throws(LogError) {
    if hasFailed { throw .failed }
  }

  /// Runs a change. If it fails, nobody knows which part of it was done, so the log becomes unusable.
  func afterFailureStop(_ body: () throws(LogError) -> Void) throws(LogError) {
    do { try body() } catch {
      hasFailed = true
      throw error
    }
  }
}

/// Remembers where the log ended a moment ago, with only two offsets.
struct FreshEnd {
  private var older = Offset.zero
  private var newer = Offset.zero
  private var marked = Int64.min
  /// The time between two stored offsets, in milliseconds.
  private static let interval: Int64 = 100

  mutating func appending(at end: Offset, now: Int64) {
    let age = now.subtracting(clamping: marked)
    guard age < 0 || age >= Self.interval else { return }
    older = age < 0 || age >= 2 * Self.interval ? end : newer
    newer = end
    marked = now
  }

  /// Nil if everything was appended longer ago.
  func start(at now: Int64) -> Offset? {
    (0..<2 * Self.interval).contains(now.subtracting(clamping: marked)) ? older : nil
  }
}

/// The positions of the last batches in the active segment. With them, reads at the log's end need no index and no
/// scan.
struct RecentBatches {
  struct Entry {
    var baseOffset: Offset
    var lastOffset: Offset
    var position: Int
  }

  private static let capacity = 64
  private(set) var entries: [Entry] = []

  mutating func append(_ header: RecordBatchHeader, position: Int) {
    if entries.count == Self.capacity { entries.removeFirst(Self.capacity / 2) }
    entries.append(Entry(baseOffset: header.baseOffset, lastOffset: header.lastOffset, position: position))
  }

  mutating func removeAll() { entries.removeAll(keepingCapacity: true) }

  /// The first batch whose last offset is at least `offset`. Nil if that batch may be before or after the known ones.
  func find(_ offset: Offset) -> Entry? {
    guard let first = entries.first, first.baseOffset <= offset else { return nil }
    let index = entries.binarySearch { $0.lastOffset >= offset }
    return index < entries.count ? entries[index] : nil
  }

  /// The last known start of a batch that is at most `limit`.
  func boundary(before limit: Int) -> Int? {
    let index = entries.binarySearch { $0.position > limit }
    return index == 0 ? nil : entries[index - 1].position
  }
}
