import Machine
import Primitives
import Records

/// A segment: the `.log` file, whose name is the base offset, and its indexes.
final class LogSegment {
  let baseOffset: Offset
  let file: SegmentFile
  private(set) var size: Int
  private let stem: String
  /// The ending of the indexes' names. It is `.cleaned` while compaction writes the segment and it is not in use.
  private var ending: String
  private let fileSystem: any FileSystem
  private var indexes: Indexes?
  private var bytesSinceIndexEntry = 0
  /// Both in milliseconds since 1970: the largest timestamp of the first batch, and when the segment was created.
  private(set) var firstTimestamp: Int64?
  let created: Int64
  /// The epoch of the last batch when the segment was prepared for appending. Nil if it was empty.
  private(set) var lastEpoch: LeaderEpoch?
  // Every append reads it. A change of it runs no other code.
  @exclusivity(unchecked) private var transactions: [AbortedTransaction]?

  struct Indexes {
    let offsets: IndexFile<OffsetIndexEntry>
    let times: IndexFile<TimeIndexEntry>
    var largestTimestamp: Int64 = -1
    /// The last offset of the batch with the largest timestamp, relative to the base offset.
    var offsetOfLargest: Int32 = 0
  }

  init(
    baseOffset: Offset, directory: String, fileSystem: any FileSystem, openFiles: OpenFiles, create: Bool, now: Int64,
    ending: String = ""
  ) throws(LogError) {
    self.baseOffset = baseOffset
    self.fileSystem = fileSystem
    stem = directory + "/" + Self.name(baseOffset)
    created = now
    self.ending = ending
    let file = SegmentFile(path: stem + ".log" + ending, fileSystem: fileSystem, openFiles: openFiles)
    self.file = file
    size = try io { () throws(FileError) in
      try file.open(create: create)
      return try file.size()
    }
    if create, size == 0 { indexes = newIndexes() }
  }

  /// The offset as twenty digits.
  static func name(_ offset: Offset) -> String {
    let digits = String(offset.rawValue)
    return String(repeating: "0", count: max(0, 20 - digits.count)) + digits
  }

  /// The path of the file of this kind: an index, or the log itself.
  private func path(_ kind: String) -> String { kind == ".log" ? file.path : stem + kind + ending }
  var snapshotPath: String { stem + ".snapshot" }
  /// The files that a sync of the segment covers, if they exist.
  var paths: [String] {
    [".log", ".index", ".timeindex"].map(path) + [snapshotPath]
      + (transactions?.isEmpty == false ? [path(".txnindex")] : [])
  }

  // MARK: Appending

  /// Appends complete batches with a single write.
  func append(_ bytes: UnsafeRawBufferPointer) throws(LogError) {
    do { try file.write(bytes, at: size) } catch {
      throw .file(error)
    }
    size += bytes.count
  }

  /// Adds a batch at `position` to the indexes. Like Kafka, it writes an entry only after more than `interval` bytes.
  func index(_ header: RecordBatchHeader, at position: Int, interval: Int) throws(LogError) {
    var current = try loadedIndexes()
    indexes = nil
    try enter(header, at: position, interval: interval, into: &current)
    indexes = current
  }

  private func enter(
    _ header: RecordBatchHeader, at position: Int, interval: Int, into current: inout Indexes
  ) throws(LogError) {
    let relative = Int32(truncatingIfNeeded: header.lastOffset - baseOffset)
    if firstTimestamp == nil { firstTimestamp = header.maxTimestamp }
    if header.maxTimestamp > current.largestTimestamp {
      current.largestTimestamp = header.maxTimestamp
      current.offsetOfLargest = relative
    }
    if bytesSinceIndexEntry > min(interval, Self.longestInterval) {
      try current.offsets.append(
        OffsetIndexEntry(relativeOffset: relative, position: Int32(truncatingIfNeeded: position)))
      try noteLargestTimestamp(current)
      bytesSinceIndexEntry = 0
    }
    bytesSinceIndexEntry += header.totalSize
  }

  private func noteLargestTimestamp(_ current: Indexes) throws(LogError) {
    guard current.largestTimestamp >= 0 else { return }
    try current.times.append(
      TimeIndexEntry(timestamp: current.largestTimestamp, relativeOffset: current.offsetOfLargest))
  }

  /// The largest index or other small file that is read into memory, in bytes. Larger ones count as damaged.
  static let longestIndex = 64 << 20

  func isFull(indexBytes: Int) -> Bool {
    if let transactions, transactions.count * AbortedTransaction.size > Self.longestIndex / 2 { return true }
    guard let indexes else { return false }
    // With smaller indexes, nearly every batch would get a segment of its own.
    let indexBytes = min(max(indexBytes, 4096), Self.longestIndex / 2)
    return indexes.offsets.count >= indexBytes / OffsetIndexEntry.size - 1
      || indexes.times.count >= indexBytes / TimeIndexEntry.size - 1
  }

  /// Writes the entries that are not in the indexes' files yet.
  func writeIndexes(durable: Bool) throws(LogError) {
    guard let indexes else { return }
    try indexes.offsets.write(durable: durable)
    try indexes.times.write(durable: durable)
  }

  /// Adds the last time entry, writes the indexes, and frees their memory. Used when the segment ends, and at a clean
  /// shutdown.
  func sealIndexes() throws(LogError) {
    guard let indexes else { return }
    try noteLargestTimestamp(indexes)
    try indexes.offsets.seal()
    try indexes.times.seal()
  }

  /// Adds the last time entry to the rebuilt indexes of a segment that has ended. The next flush writes it.
  func completeIndexes() throws(LogError) {
    if let indexes { try noteLargestTimestamp(indexes) }
  }

  // MARK: Indexes

  /// The indexes. Rebuilds them from the log if their files are missing or damaged.
  @discardableResult
  func loadedIndexes() throws(LogError) -> Indexes {
    if let indexes { return indexes }
    if let read = try readIndexes() {
      indexes = read
      return read
    }
    var current = newIndexes()
    resetCounters()
    let reader = BatchReader(file)
    var position = 0
    while let header = try reader.header(at: position, end: size) {
      try enter(header, at: position, interval: Self.rebuildInterval, into: &current)
      position += header.totalSize
    }
    try noteLargestTimestamp(current)
    indexes = current
    return current
  }

  private func newIndexes() -> Indexes {
    Indexes(
      offsets: IndexFile(path: path(".index"), fileSystem: fileSystem),
      times: IndexFile(path: path(".timeindex"), fileSystem: fileSystem))
  }

  private static let rebuildInterval = 4096
  /// With a higher `index.interval.bytes`, each look-up could read the whole segment.
  private static let longestInterval = 256 << 10

  private func readIndexes() throws(LogError) -> Indexes? {
    guard let offsets = try IndexFile<OffsetIndexEntry>(reading: path(".index"), fileSystem: fileSystem),
      let times = try IndexFile<TimeIndexEntry>(reading: path(".timeindex"), fileSystem: fileSystem)
    else { return nil }
    if let last = offsets.last, Int(last.position) >= size { return nil }
    if size > 0, times.isEmpty { return nil }
    var read = Indexes(offsets: offsets, times: times)
    read.largestTimestamp = times.last?.timestamp ?? -1
    read.offsetOfLargest = times.last?.relativeOffset ?? 0
    // The last entry must match its batch.
    if let last = offsets.last {
      guard let header = try BatchReader(file).header(at: Int(last.position), end: size),
        header.lastOffset == baseOffset + Int64(last.relativeOffset)
      else { return nil }
    }
    // Retention uses the largest timestamp. A wrong one would delete the segment too early, or never.
    if let last = times.last, size > 0 {
      let offset = baseOffset + Int64(last.relativeOffset)
      let reader = BatchReader(file)
      var position =
        try offsets.last(before: { $0.relativeOffset > last.relativeOffset }).map { Int($0.position) } ?? 0
      while let header = try reader.header(at: position, end: size), header.lastOffset < offset {
        position += header.totalSize
      }
      guard try reader.header(at: position, end: size)?.maxTimestamp == last.timestamp else { return nil }
    }
    // Releases up to 0.4 left the last time entry out when they recovered a segment.
    let tail = BatchReader(file)
    var position = offsets.last.map { Int($0.position) } ?? 0
    while let header = try tail.header(at: position, end: size) {
      if header.maxTimestamp > read.largestTimestamp, let relative = Int32(exactly: header.lastOffset - baseOffset),
        try tail.hasValidChecksum(header, at: position)
      {
        read.largestTimestamp = header.maxTimestamp
        read.offsetOfLargest = relative
      }
      position += header.totalSize
    }
    return read
  }

  private func resetCounters() {
    bytesSinceIndexEntry = 0
    firstTimestamp = nil
  }

  /// The largest timestamp of the first batch. Nil if the segment is empty.
  func timestampOfFirstBatch() throws(LogError) -> Int64? {
    if let firstTimestamp { return firstTimestamp }
    return try BatchReader(file).header(at: 0, end: size)?.maxTimestamp
  }

  func largestTimestamp() throws(LogError) -> Int64 { try loadedIndexes().largestTimestamp }

  // MARK: Recovery

  /// Reads all batches from the start and rebuilds the indexes.
  ///
  /// - Parameter visit: called for each valid batch, in order.
  /// - Returns: the position of the first damage, if any, and the offset after the last valid batch.
  func scan(
    verify: Bool, interval: Int, visit: (RecordBatchHeader, Int) throws(LogError) -> Void
  ) throws(LogError) -> (badPosition: Int?, nextOffset: Offset) {
    var fresh = newIndexes()
    resetCounters()
    let reader = BatchReader(file, windowBytes: 256 << 10)
    var position = 0
    var next = baseOffset
    while position < size {
      guard let header = try reader.header(at: position, end: size), header.baseOffset >= next,
        header.lastOffsetDelta >= 0, header.lastOffset - baseOffset <= Int64(Int32.max)
      else { break }
      if verify {
        guard try reader.hasValidChecksum(header, at: position) else { break }
      }
      try enter(header, at: position, interval: interval, into: &fresh)
      try visit(header, position)
      position += header.totalSize
      next = header.nextOffset
    }
    indexes = fresh
    return (position < size ? position : nil, next)
  }

  /// Cuts the file off at `position`, where a batch with a base offset of at least `offset` begins.
  func truncate(at position: Int, offset: Offset) throws(LogError) {
    let log = file
    try io { () throws(FileError) in try log.truncate(to: position) }
    size = position
    guard var current = indexes else {
      // The files reach too far. The indexes are rebuilt when they are needed.
      try removeFiles([".index", ".timeindex"])
      return
    }
    indexes = nil
    let relative = offset - baseOffset
    try current.offsets.truncate { Int64($0.relativeOffset) >= relative || Int($0.position) >= position }
    try current.times.truncate { Int64($0.relativeOffset) >= relative }
    try readTail(into: &current)
    indexes = current
  }

  /// Prepares the segment for appends after opening. Reads the batches after the last index entry.
  func prepareForAppending() throws(LogError) {
    var current = try loadedIndexes()
    indexes = nil
    try readTail(into: &current)
    indexes = current
  }

  /// Sets the largest timestamp and the counters from the index entries and from the batches after the last one.
  private func readTail(into current: inout Indexes) throws(LogError) {
    current.largestTimestamp = current.times.last?.timestamp ?? -1
    current.offsetOfLargest = current.times.last?.relativeOffset ?? 0
    let reader = BatchReader(file)
    firstTimestamp = try reader.header(at: 0, end: size)?.maxTimestamp
    bytesSinceIndexEntry = 0
    lastEpoch = nil
    var at = current.offsets.last.map { Int($0.position) } ?? 0
    while let header = try reader.header(at: at, end: size) {
      if header.maxTimestamp > current.largestTimestamp {
        current.largestTimestamp = header.maxTimestamp
        current.offsetOfLargest = Int32(truncatingIfNeeded: header.lastOffset - baseOffset)
      }
      lastEpoch = header.leaderEpoch
      bytesSinceIndexEntry += header.totalSize
      at += header.totalSize
    }
  }

  // MARK: Lookup

  /// The first batch whose last offset is at least `offset`, with its position. Nil if all batches are below.
  func find(_ offset: Offset) throws(LogError) -> (header: RecordBatchHeader, position: Int)? {
    guard case .batch(let header, let position) = try place(of: offset) else { return nil }
    return (header, position)
  }

  /// The files that `place(of:)` may read, apart from the log.
  var indexFilesToRead: [String] {
    guard let indexes else { return [path(".index"), path(".timeindex"), path(".txnindex")] }
    return indexes.offsets.isInMemory ? [] : [path(".index")]
  }

  /// Where the search for an offset begins. It does not read the log, so the index is not checked.
  func indexedPosition(before offset: Offset) throws(LogError) -> Int {
    let relative = offset - baseOffset
    return max(0, Int(try loadedIndexes().offsets.last { Int64($0.relativeOffset) > relative }?.position ?? 0))
  }

  /// The last start of a batch in the index that is at most `position`, or the end of the segment.
  func indexedBoundary(before position: Int) throws(LogError) -> Int {
    position >= size ? size : Int(try loadedIndexes().offsets.last { Int($0.position) > position }?.position ?? 0)
  }

  enum Place {
    case batch(RecordBatchHeader, Int)
    /// All batches are below the offset.
    case end
    /// A batch must begin here, but does not, so everything after this position is unknown. `next` is the offset that
    /// the batch should have.
    case damage(at: Int, next: Offset)
  }

  func place(of offset: Offset) throws(LogError) -> Place {
    let relative = offset - baseOffset
    let reader = BatchReader(file)
    var position = try start(reader) { Int64($0.relativeOffset) > relative }
    var next = baseOffset
    while let header = try reader.header(at: position, end: size) {
      if header.lastOffset >= offset { return .batch(header, position) }
      next = header.nextOffset
      position += header.totalSize
    }
    return position < size ? .damage(at: position, next: next) : .end
  }

  /// The position of the last batch in the index for which `isBeyond` is false. If the index entry does not match its
  /// batch, rebuilds the index from the log.
  private func start(
    _ reader: BatchReader, before isBeyond: (OffsetIndexEntry) -> Bool
  ) throws(LogError) -> Int {
    for isRebuilt in [false, true] {
      guard let entry = try loadedIndexes().offsets.last(before: isBeyond) else { return 0 }
      if entry.position >= 0, let header = try reader.header(at: Int(entry.position), end: size),
        header.lastOffset == baseOffset + Int64(entry.relativeOffset)
      {
        return Int(entry.position)
      }
      guard !isRebuilt else { break }
      indexes = nil
      try removeFiles([".index", ".timeindex"])
    }
    return 0
  }

  /// The last end of a batch that is at most `limit`. Begins with the batch at `start`.
  func boundary(before limit: Int, from start: Int) throws(LogError) -> Int {
    let reader = BatchReader(file)
    var position = max(start, try self.start(reader) { Int($0.position) > limit })
    while let header = try reader.header(at: position, end: size), position + header.totalSize <= limit {
      position += header.totalSize
    }
    return position
  }

  /// The offset after the last batch, and the position where that batch ends.
  ///
  /// Inlined into a loop, Swift 6.3 puts the reader on the stack without its header, and the process crashes.
  @inline(never) func nextOffset() throws(LogError) -> (next: Offset, end: Int) {
    var position = try loadedIndexes().offsets.last.map { Int($0.position) } ?? 0
    let reader = BatchReader(file)
    var next = baseOffset
    while let header = try reader.header(at: position, end: size) {
      next = header.nextOffset
      position += header.totalSize
    }
    return (next, position)
  }

  /// The newest offset in the time index of a segment. Nil if there is none. In a closed segment, it usually belongs to
  /// one of the last batches.
  static func newestOffset(
    inIndexOf log: String, _ base: Offset, _ fileSystem: any FileSystem
  ) throws(LogError) -> Offset? {
    guard log.hasSuffix(".log") else { return nil }
    let index = try IndexFile<TimeIndexEntry>(reading: log.dropLast(4) + ".timeindex", fileSystem: fileSystem)
    return index?.last.map { base + Int64($0.relativeOffset) }
  }

  // MARK: Transactions

  /// The rows of `.txnindex`. Ignores an incomplete last row.
  func abortedTransactions() throws(LogError) -> [AbortedTransaction] {
    if let transactions { return transactions }
    let path = self.path(".txnindex")
    guard fileSystem.exists(path) else {
      transactions = []
      return []
    }
    let bytes = try io { () throws(FileError) in try fileSystem.contents(of: path, upTo: Self.longestIndex) }
    let rows = AbortedTransaction.rows(bytes ?? [])
    transactions = rows
    return rows
  }

  func append(_ aborted: AbortedTransaction) throws(LogError) {
    let known = try abortedTransactions()
    let path = self.path(".txnindex")
    try io { () throws(FileError) in
      try fileSystem.open(path, create: true).write(bytes: aborted.row, at: known.count * AbortedTransaction.size)
    }
    transactions?.append(aborted)
  }

  var hasTransactionIndex: Bool { fileSystem.exists(path(".txnindex")) }

  /// Removes aborted transactions whose marker is at or after `offset`.
  func truncateTransactions(to offset: Offset) throws(LogError) {
    let known = try abortedTransactions()
    let kept = known.prefix { $0.lastOffset < offset }
    guard kept.count < known.count else { return }
    let path = self.path(".txnindex")
    try io { () throws(FileError) in
      try fileSystem.open(path, create: false).truncate(to: kept.count * AbortedTransaction.size)
    }
    transactions = Array(kept)
  }

  // MARK: Files

  /// From this size on, another thread frees a deleted file, if there is one for this.
  private static let slowToFree = 8 << 20

  /// Syncs the segment's files.
  ///
  /// - Parameters:
  ///   - isActive: whether this is the log's last segment. After a crash its indexes are rebuilt, so it is not an
  ///     error if they cannot be written because no file descriptor is free.
  ///   - withIndexes: see ``PartitionLog/syncsIndexes``.
  func sync(isActive: Bool = false, withIndexes: Bool = true) throws(LogError) {
    let log = file
    try io { () throws(FileError) in try log.sync() }
    do throws(LogError) { if withIndexes { try writeIndexes(durable: true) } } catch {
      guard isActive, error.isShortOfFiles else { throw error }
    }
    if transactions?.isEmpty == false {
      let path = self.path(".txnindex")
      try io { () throws(FileError) in try fileSystem.open(path, create: true).sync() }
    }
  }

  /// Removes the segment's files. Slices of it can then no longer be read.
  ///
  /// - Parameter keepsSnapshot: whether to keep the producer snapshot for the segment that takes this one's place.
  func delete(keepsSnapshot: Bool = false) throws(LogError) {
    let held = size >= Self.slowToFree ? file.heldForDeletion() : nil
    file.remove()
    SegmentList(directory: fileSystem.parent(of: stem), fileSystem: fileSystem).remove()
    // Remove the log last, because an index without a log counts as damage.
    try removeFiles([".index", ".timeindex", ".txnindex", ".log"])
    if let held { file.openFiles.closeDeleted?(held) }
    if !keepsSnapshot { try remove(snapshotPath) }
  }

  private func removeFiles(_ kinds: [String]) throws(LogError) {
    for path in kinds.map(path) { try remove(path) }
  }

  /// Does not check whether the file exists, because thousands of segments may be removed at once.
  private func remove(_ path: String) throws(LogError) {
    do throws(FileError) { try fileSystem.unlink(path) } catch { if error.kind != .notFound { throw .file(error) } }
  }

  /// Changes the ending of the `.log` file's name.
  func renameLog(ending: String) throws(LogError) {
    let (old, new) = (file.path, stem + ".log" + ending)
    try io { () throws(FileError) in try fileSystem.rename(old, to: new) }
    file.renamed(to: new)
  }

  /// Removes the ending from the indexes' names. From now on they are in use.
  func renameIndexes() throws(LogError) {
    for kind in [".index", ".timeindex", ".txnindex"] {
      let (old, new) = (path(kind), stem + kind)
      if fileSystem.exists(old) { try io { () throws(FileError) in try fileSystem.rename(old, to: new) } }
    }
    ending = ""
    indexes?.offsets.renamed(to: path(".index"))
    indexes?.times.renamed(to: path(".timeindex"))
  }
}

extension AbortedTransaction {
  static let size = 34

  /// The complete rows of a `.txnindex` file.
  static func rows(_ file: [UInt8]) -> [AbortedTransaction] {
    file.withUnsafeBytes { buffer in
      (0..<buffer.count / size).map { AbortedTransaction(row: buffer, at: $0 * size) }
    }
  }

  init(row: UnsafeRawBufferPointer, at offset: Int) {
    func load(_ at: Int) -> Int64 { Int64(bigEndian: row.loadUnaligned(fromByteOffset: offset + at, as: Int64.self)) }
    self.init(
      producerID: ProducerID(load(2)), firstOffset: Offset(load(10)), lastOffset: Offset(load(18)),
      lastStableOffset: Offset(load(26)))
  }

  var row: [UInt8] {
    var bytes: [UInt8] = [0, 0]
    for value in [producerID.rawValue, firstOffset.rawValue, lastOffset.rawValue, lastStableOffset.rawValue] {
      withUnsafeBytes(of: value.bigEndian) { bytes.append(contentsOf: $0) }
    }
    return bytes
  }
}
