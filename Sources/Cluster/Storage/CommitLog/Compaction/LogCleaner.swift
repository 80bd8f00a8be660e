import Machine
import Primitives
import Records

/// The settings of a compaction, with Kafka's names.
public struct CleanerSettings: Sendable {
  /// `log.cleaner.dedupe.buffer.size`: the memory for keys. A log with more new keys is cleaned in several passes.
  public var keyBufferBytes = 128 << 20
  /// `log.cleaner.io.buffer.size`: the size of the read buffer and of the write buffer. Larger batches get more.
  public var bufferBytes = 512 << 10
  /// Makes the hashes of keys unpredictable.
  public var seed: UInt64 = 0
  /// Whether new tombstones get the time of their removal. False while the clock may be wrong. A later pass sets it.
  public var datesTombstones = true

  public init() {}
}

/// A compaction pass over a log. Its short steps alternate between two threads.
///
/// ``work()`` reads the closed segments and writes new ones to temporary files. Any thread may call it.
/// ``PartitionLog/advance(_:)`` then replaces the old segments, on the log's own thread. The two are never called at
/// the same time, so `@unchecked` is safe. Between the steps, the log may be appended to, truncated and deleted.
///
/// The replacement works as in Kafka. After a power failure at any moment, either the old segments or the new one are
/// there:
///
/// | file | phase | meaning |
/// |---|---|---|
/// | `.log.cleaned` | `written` | not in use; removed at the next start |
/// | `.log.swap` beside the old segments | `published` | once it is durable, the next start completes the replacement |
/// | `.log.swap` without them | `installed` | in use; renamed when the removal of the old indexes is durable |
/// | `.log` | `settled` | done |
public final class LogCleaner: @unchecked Sendable {
  /// A closed segment at the start of the pass.
  struct Source {
    let baseOffset: Offset
    /// The base offset of the next segment.
    let end: Offset
    let size: Int
    let created: Int64
    /// Only identifies the segment, for the log.
    let segment: LogSegment
  }

  enum Phase {
    // `work()` must continue:
    case readingKeys
    case writing
    case published
    case installed
    // The log must continue:
    case written
    case durable
    case settled
    case finished
    case failed(LogError)
  }

  /// ``PartitionLog/truncations`` at the start of the pass.
  let generation: Int
  var phase = Phase.readingKeys
  /// The number of bytes that the pass has saved.
  public internal(set) var savedBytes = 0
  /// Whether the pass is complete. It stays false if a change of the log has ended the pass.
  public var isFinished: Bool { if case .finished = phase { true } else { false } }
  /// The new segment until the log takes it, and the sources that it replaces.
  private(set) var output: LogSegment?
  private(set) var group: ArraySlice<Source> = []
  /// The pass covers all records below this offset.
  private(set) var end: Offset

  private let sources: [Source]
  private let dirtyFrom: Offset
  private let directory: String
  private let fileSystem: any FileSystem
  private let config: LogConfig
  private let producers: ProducerStateTable
  private let epochStarts: Set<Offset>
  private let keepsMarkers: Bool
  private let now: Int64
  private let settings: CleanerSettings
  /// Created by the first step that needs it, because filling this much memory would block the log's thread.
  private lazy var keys: OffsetMap = makeKeys()
  private let stream: BatchStream
  private var aborted: AbortedRanges
  /// The index of the current source.
  private var index: Int
  private var isReading = false
  private var isChanged = false
  /// The end of the output before the current source was added.
  private var joint = (position: 0, isChanged: false)
  /// The producers whose current transaction has a batch that stays. Their next marker is needed.
  private var unfinished: Set<ProducerID> = []
  /// The same before the current source.
  private var unfinishedAtJoint: Set<ProducerID> = []
  /// Whether the current source has a transaction index. New segments need none, because they have no aborted records.
  private var isIndexed = false
  private var pending: [UInt8] = []

  /// How many bytes a step reads. Steps are short, so that the pass can end soon and other work can use the thread.
  private static let stepBytes = 4 << 20
  /// How many segments are merged at most, because one turn of the log's thread removes all their files.
  private static let mostJoined = 64

  init(
    _ log: PartitionLog, sources: [Source], dirtyFrom: Offset, settings: CleanerSettings, now: Int64
  ) {
    generation = log.truncations
    directory = log.directory
    fileSystem = log.fileSystem
    config = log.config
    producers = log.producers
    epochStarts = Set(log.epochs.entries.map(\.startOffset))
    keepsMarkers = log.keepsMarkers
    self.sources = sources
    self.dirtyFrom = dirtyFrom
    self.now = now
    self.settings = settings
    end = dirtyFrom
    index = sources.firstIndex { $0.end > dirtyFrom } ?? sources.count
    stream = BatchStream(bufferBytes: settings.bufferBytes)
    aborted = AbortedRanges(directory: directory, fileSystem: fileSystem)
  }

  private func makeKeys() -> OffsetMap {
    var random = RandomSource(seed: settings.seed)
    let range = max(0, (sources.last?.end ?? dirtyFrom) - dirtyFrom)
    return OffsetMap(
      maxBytes: settings.keyBufferBytes, keys: Int(min(range, 1 << 40)),
      secret: KeyHash.Secret(low: random.next(), high: random.next()))
  }

  /// Does the next step. Does nothing if the log must continue.
  public func work() {
    do throws(LogError) {
      switch phase {
      case .readingKeys: try readKeys()
      case .writing: try write()
      case .published: try syncDirectory(then: .durable)
      case .installed: try syncDirectory(then: .settled)
      case .written, .durable, .settled, .finished, .failed: break
      }
    } catch { phase = .failed(error) }
  }

  /// Call it when the log has taken the new segment, or if nothing had to change.
  func goOn() {
    output = nil
    group = []
    phase = .writing
  }

  /// Ends the pass and removes its temporary files. Nothing else uses files with these names.
  public func discard() {
    output?.file.close()
    output = nil
    pending.removeAll()
    guard let base = group.first?.baseOffset else { return }
    removeLeftovers(at: base)
  }

  private func removeLeftovers(at base: Offset) {
    for kind in [".log", ".index", ".timeindex", ".txnindex"] {
      let path = directory + "/" + LogSegment.name(base) + kind + ".cleaned"
      // If a file cannot be removed now, the next start removes it.
      if fileSystem.exists(path) { try? fileSystem.unlink(path) }
    }
  }

  private func syncDirectory(then next: Phase) throws(LogError) {
    try io { () throws(FileError) in try fileSystem.syncDirectory(directory) }
    phase = next
  }

  private func beginReading() throws(LogError) {
    let source = sources[index]
    let path = directory + "/" + LogSegment.name(source.baseOffset) + ".log"
    let file = try io { () throws(FileError) in try fileSystem.open(path, create: false) }
    stream.begin(file, segment: source.baseOffset, size: source.size)
    try aborted.load(from: source.baseOffset, to: source.end)
    isReading = true
  }

  private func damage(_ error: RecordError, in header: RecordBatchHeader) -> LogError {
    .damaged(
      segment: sources[index].baseOffset.rawValue, position: stream.position - header.totalSize, reason: error.message)
  }

  // MARK: Keys

  private func readKeys() throws(LogError) {
    var budget = Self.stepBytes
    while budget > 0 {
      guard index < sources.count else { return beginWriting() }
      if !isReading { try beginReading() }
      guard let (header, bytes) = try stream.read() else {
        end = sources[index].end
        isReading = false
        index += 1
        continue
      }
      budget -= header.totalSize
      guard header.nextOffset > dirtyFrom, !header.isControl, !aborted.contains(header) else { continue }
      let isFull: Bool
      do throws(RecordError) { isFull = try !noteKeys(bytes) } catch { throw damage(error, in: header) }
      if isFull { return beginWriting() }
    }
  }

  /// Adds a batch's keys to the map. Returns false if the map is full. Then ``end`` is the first record that is not in
  /// it.
  private func noteKeys(_ batch: UnsafeRawBufferPointer) throws(RecordError) -> Bool {
    var records = try RecordIterator(batch: batch)
    while let record = try records.next() {
      guard record.offset >= dirtyFrom, let key = record.key, !isDeadLetter(record) else { continue }
      guard keys.put(key, record.offset) else {
        end = record.offset
        return false
      }
    }
    return true
  }

  /// Different failed jobs can share a key. So a dead-letter record replaces no other, and is never a tombstone.
  private func isDeadLetter(_ record: Record) -> Bool {
    guard config.takesDeadLetters, let headers = try? record.headers() else { return false }
    return headers.contains { $0.key.elementsEqual("__dlq.errors.topic".utf8) }
  }

  // MARK: New segments

  private func beginWriting() {
    index = 0
    isReading = false
    phase = .writing
  }

  private func write() throws(LogError) {
    var budget = Self.stepBytes
    while budget > 0 {
      if !isReading {
        guard index < sources.count, sources[index].baseOffset < end else {
          if group.isEmpty { phase = .finished } else { try finishOutput() }
          return
        }
        if let output, !hasRoom(for: sources[index], in: output) { return try finishOutput() }
        try beginReading()
        try beginSource()
      }
      guard let (header, bytes) = try stream.read() else {
        isReading = false
        index += 1
        continue
      }
      budget -= header.totalSize
      let kept: [UInt8]?
      do throws(RecordError) { kept = try cleaned(header, bytes) } catch { throw damage(error, in: header) }
      if kept != nil { isChanged = true }
      if header.isTransactional, !header.isControl, kept?.isEmpty != true { unfinished.insert(header.producerID) }
      let size = kept?.count ?? bytes.count
      if group.count > 1, written + size > config.segmentBytes {
        try takeBackSource()
        return try finishOutput()
      }
      if let kept {
        if !kept.isEmpty { try kept.withUnsafeBytesThrowing { (batch) throws(LogError) in try append(batch) } }
      } else {
        try append(bytes)
      }
    }
  }

  /// The size of the new segment so far.
  private var written: Int { (output?.size ?? 0) + pending.count }

  private func hasRoom(for source: Source, in output: LogSegment) -> Bool {
    group.count < Self.mostJoined && source.end - output.baseOffset <= Int64(Int32.max)
      && written < config.segmentBytes
  }

  /// Removes the current source from the output, because it does not fit. It will begin the next segment.
  private func takeBackSource() throws(LogError) {
    guard let output else { return }
    let source = sources[index]
    try flush()
    try output.truncate(at: joint.position, offset: source.baseOffset)
    (isChanged, unfinished) = (joint.isChanged, unfinishedAtJoint)
    group = group.dropLast()
    isReading = false
  }

  /// Adds the next source to the output. The first source creates the output.
  private func beginSource() throws(LogError) {
    let source = sources[index]
    if output == nil {
      removeLeftovers(at: source.baseOffset)
      output = try LogSegment(
        baseOffset: source.baseOffset, directory: directory, fileSystem: fileSystem, openFiles: OpenFiles(limit: 1),
        create: true, now: source.created, ending: ".cleaned")
      isChanged = false
      group = sources[index..<index]
    }
    group = sources[group.startIndex...index]
    joint = (written, isChanged)
    unfinishedAtJoint = unfinished
    isIndexed = try !aborted.rows(of: source.baseOffset).isEmpty
    if isIndexed { isChanged = true }
  }

  private func append(_ batch: UnsafeRawBufferPointer) throws(LogError) {
    guard let output, let base = batch.baseAddress else { return }
    let position = written
    guard position + batch.count <= Int(Int32.max) else { throw .refused("a cleaned segment exceeds two gigabytes") }
    try output.index(RecordBatchHeader.read(at: base), at: position, interval: config.indexIntervalBytes)
    if pending.count + batch.count > settings.bufferBytes { try flush() }
    if batch.count >= settings.bufferBytes { try output.append(batch) } else { pending.append(contentsOf: batch) }
  }

  private func flush() throws(LogError) {
    guard let output, !pending.isEmpty else { return }
    try pending.withUnsafeBytesThrowing { (bytes) throws(LogError) in try output.append(bytes) }
    pending.removeAll(keepingCapacity: true)
  }

  private func finishOutput() throws(LogError) {
    guard let output else { return }
    guard isChanged || group.count > 1 else {
      discard()
      return goOn()
    }
    try flush()
    try output.sealIndexes()
    try output.sync()
    output.file.close()
    phase = .written
  }

  // MARK: Records

  /// The new content of a batch. Nil if it does not change, empty if it is removed.
  ///
  /// Three kinds of batches stay even without records: each producer's last five, because a replica that reads its
  /// producers from the log must recognize them when they are sent again; the first batch of each leader epoch, because
  /// followers learn from it where the epoch began; and the last batch of all, because it shows them where the log ends.
  private func cleaned(
    _ header: RecordBatchHeader, _ batch: UnsafeRawBufferPointer
  ) throws(RecordError) -> [UInt8]? {
    if header.isControl { return try cleanedMarker(header, batch) }
    let isGone = aborted.contains(header)
    if header.baseOffset >= end, !isGone { return nil }
    let horizon = header.hasDeleteHorizon ? header.baseTimestamp : nil
    var keepsTombstone = false
    var kept: [Int32] = []
    var records = try RecordIterator(batch: batch)
    while !isGone, let record = try records.next() {
      if record.offset < end {
        guard let key = record.key, keys.latest(key).map({ $0 <= record.offset }) ?? true else { continue }
        if record.value == nil, !isDeadLetter(record) {
          if let horizon, now >= horizon { continue }
          keepsTombstone = true
        }
      }
      kept.append(record.offsetDelta)
    }
    // An existing horizon stays, because records after the end of this pass may need it.
    let isDated = keepsTombstone && settings.datesTombstones
    let newHorizon = horizon ?? (isDated ? now.adding(clamping: config.deleteRetentionMs) : nil)
    if kept.isEmpty {
      let beginsEpoch =
        epochStarts.contains(header.baseOffset) && !flaw("compaction removes the beginnings of leader epochs")
      guard producers.remembers(header) || beginsEpoch || header.nextOffset == limit else { return [] }
    }
    // Empty batches are never compressed: see `RecordBatch.makeEmptyBatchesPlain`.
    let codec = kept.isEmpty ? .none : header.codec ?? .none
    if kept.count == Int(header.recordCount), newHorizon == horizon, codec == header.codec { return nil }
    var builder = RecordBatchBuilder(
      baseOffset: header.baseOffset, leaderEpoch: header.leaderEpoch, codec: codec,
      producerID: header.producerID, producerEpoch: header.producerEpoch, baseSequence: header.baseSequence,
      isTransactional: header.isTransactional)
    builder.deleteHorizon = kept.isEmpty ? nil : newHorizon
    builder.appendTime = header.isLogAppendTime ? header.maxTimestamp : nil
    var next = 0
    records = try RecordIterator(batch: batch)
    while next < kept.count, let record = try records.next() {
      guard record.offsetDelta == kept[next] else { continue }
      builder.append(copying: record, offsetDelta: record.offsetDelta)
      next += 1
    }
    var bytes = try builder.build(lastOffsetDelta: header.lastOffsetDelta)
    // The producer's state expires this long after the batch's timestamp, so keep the timestamp.
    if kept.isEmpty { bytes.withUnsafeMutableBytes { RecordBatch.setMaxTimestamp($0, to: header.maxTimestamp) } }
    return bytes
  }

  /// The same for a marker. Without batches of its transaction, it is kept for readers that have already seen them.
  private func cleanedMarker(
    _ header: RecordBatchHeader, _ batch: UnsafeRawBufferPointer
  ) throws(RecordError) -> [UInt8]? {
    guard unfinished.remove(header.producerID) == nil, let marker = try EndTransactionMarker.read(batch: batch) else {
      return nil
    }
    guard header.hasDeleteHorizon else {
      guard settings.datesTombstones else { return nil }
      var bytes = try marker.batch(
        producerID: header.producerID, producerEpoch: header.producerEpoch, timestamp: header.maxTimestamp,
        deleteHorizon: now.adding(clamping: config.deleteRetentionMs))
      bytes.withUnsafeMutableBytes { raw in
        guard let start = raw.baseAddress else { return }
        RecordBatch.stamp(start, baseOffset: header.baseOffset, leaderEpoch: header.leaderEpoch)
      }
      return bytes
    }
    // A crash can leave the old index beside the new segment. With a row whose marker is gone, readers would skip the
    // producer's later transactions. A producer's last marker has its epoch.
    let isNeeded =
      keepsMarkers || isIndexed || producers.producer(header.producerID)?.lastTimestamp == header.maxTimestamp
      || epochStarts.contains(header.baseOffset) || header.nextOffset == limit
    return now >= header.baseTimestamp && !isNeeded ? [] : nil
  }

  /// The end of the sources. The log is never truncated below it, and all transactions below it have ended.
  private var limit: Offset { sources.last?.end ?? .zero }
}

extension Array where Element == UInt8 {
  func withUnsafeBytesThrowing(
    _ body: (UnsafeRawBufferPointer) throws(LogError) -> Void
  ) throws(LogError) {
    var failure: LogError?
    withUnsafeBytes { bytes in
      do throws(LogError) { try body(bytes) } catch { failure = error }
    }
    if let failure { throw failure }
  }
}
