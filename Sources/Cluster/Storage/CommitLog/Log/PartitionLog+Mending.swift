import Machine
import Primitives
import Records

/// How a follower replaces records that damage destroyed. It first requests them from its leader, and keeps its records
/// after the gap.
extension PartitionLog {
  /// The offset up to which the log is complete. A follower sends it to its leader.
  public var copiedUpTo: Offset { isMending ? damaged.first?.lowerBound ?? logEndOffset : logEndOffset }

  /// The epoch of the last record below ``copiedUpTo``.
  public var copiedEpoch: LeaderEpoch? {
    guard isMending, let hole = damaged.first else { return latestEpoch }
    return hole.lowerBound > segments[0].baseOffset ? epochs.epoch(at: hole.lowerBound - 1) : nil
  }

  /// Whether the next start can split the segments with new damage.
  package var hasSpaceToMend: Bool {
    damagedSegments.allSatisfy {
      LogRepair.hasSpace(for: segments[segmentIndex(for: $0.lowerBound)], in: directory, fileSystem)
    }
  }

  /// Corrects epochs that the partition has not reached yet. They come from a flipped bit in the last batch, because no
  /// checksum covers epochs. A follower with such an epoch could not fetch, and a leader could not begin a lower one.
  ///
  /// The batch gets the previous epoch. From there on, the log is in doubt (`doubtfulFrom`).
  public func correctEpochs(above newest: LeaderEpoch) throws(LogError) {
    guard let wrong = epochs.entries.first(where: { $0.epoch > newest }) else { return }
    try checkUsable()
    let epoch = epochs.epoch(before: wrong.epoch) ?? .zero
    let bytes = withUnsafeBytes(of: epoch.rawValue.bigEndian) { Array($0) }
    try afterFailureStop { () throws(LogError) in
      for segment in segments[segmentIndex(for: wrong.startOffset)...] {
        let reader = BatchReader(segment.file)
        var place = try segment.find(wrong.startOffset)?.position
        while let position = place, let header = try reader.header(at: position, end: segment.size) {
          if header.leaderEpoch > newest {
            try io { () throws(FileError) in
              try segment.file.write(bytes: bytes, at: position + RecordBatchHeader.prefix)
            }
          }
          place = position + header.totalSize
        }
        try io { () throws(FileError) in try segment.file.sync() }
      }
    }
    epochs.truncate(to: wrong.startOffset)
    areEpochsUnwritten = true
    doubtfulFrom = min(doubtfulFrom ?? wrong.startOffset, wrong.startOffset)
  }

  /// Removes the records that are in doubt, so that they are copied again.
  public func discardDoubt(from offset: Offset) throws(LogError) {
    try truncate(to: offset)
    doubtfulFrom = nil
  }

  /// Call it when another replica leads, which has the missing records.
  public func beginMending() { isMending = !damaged.isEmpty }
  /// Call it when this replica leads, or may have to.
  public func endMending() { isMending = false }

  /// From now on the log counts as complete: the doubtful part is gone, or no other replica has more.
  public func settleDoubt() throws(LogError) {
    doubtfulFrom = nil
    damage = nil
    guard !damaged.isEmpty || hasDamageToMend else { return }
    damaged = []
    isMending = false
    damagedSegments = []
    try writeDamage()
  }

  /// Continues without the records of the first gap that ends after `offset`, because no replica has them.
  public func giveUpDamage(behind offset: Offset) throws(LogError) {
    guard let index = damaged.firstIndex(where: { $0.upperBound > offset }) else { return }
    damaged.remove(at: index)
    try writeDamage()
  }

  /// Puts an empty batch, like those that compaction leaves, at the end of a hole that no batch follows. Without it,
  /// followers and consumers could not advance to the log's end.
  package func markLostEnd(_ hole: Range<Offset>, now: Int64) throws(LogError) {
    if flaw("nothing follows a lost end") { return }
    guard segments[segmentIndex(for: hole.upperBound)...].allSatisfy({ $0.size == 0 }) else { return }
    let last = hole.upperBound - 1
    var builder = RecordBatchBuilder(baseOffset: last, leaderEpoch: epochs.epoch(at: last) ?? .zero)
    builder.appendTime = now
    var patch = beginPatch()
    defer { patch.discard() }
    let batch: [UInt8]
    do { batch = try builder.build() } catch { throw .invalidBatch(error.message) }
    try io { () throws(FileError) in try patch.stage(batch[...], within: last..<hole.upperBound) }
    _ = try apply(patch, now: now)
  }

  /// Call it after the log was truncated to `end`.
  func forgetDamage(from end: Offset) throws(LogError) {
    guard let last = damaged.last, last.upperBound > end else { return }
    damaged.removeAll { $0.lowerBound >= end }
    try writeDamage()
  }

  /// Call it after the log's start has moved.
  func forgetDamageBelowStart() throws(LogError) {
    guard let first = damaged.first, first.lowerBound < logStartOffset else { return }
    damaged = damaged.filter { $0.upperBound > logStartOffset }
      .map { max($0.lowerBound, logStartOffset)..<$0.upperBound }
    try writeDamage()
  }

  func writeDamage() throws(LogError) {
    if damaged.isEmpty { isMending = false }
    let marks = damagedSegments.map { $0.lowerBound..<$0.lowerBound }
    try DamageNote(directory: directory, fileSystem: fileSystem).write(damaged + marks)
  }

  /// Adds the leader's batches to a gap. A batch after the gap shows that the gap is complete. Such batches are
  /// ignored: the log has them already, or requests them again.
  ///
  /// - Throws: ``LogError/unexpectedOffset(first:expected:)`` if they do not fit there. Then the log must be truncated
  ///   to ``copiedUpTo``.
  func fill(
    _ hole: Range<Offset>, with batches: UnsafeRawBufferPointer, now: Int64
  ) throws(LogError) -> AppendResult {
    try checkUsable()
    var headers: [(header: RecordBatchHeader, position: Int)] = []
    var position = 0
    var next = hole.lowerBound
    var isFull = false
    while position < batches.count, !isFull {
      let header = try Self.headerForAppend(batches, at: position)
      isFull = header.baseOffset >= hole.upperBound
      if isFull { break }
      guard header.baseOffset >= next, header.nextOffset <= hole.upperBound, !header.isControl, !header.isTransactional
      else { throw .unexpectedOffset(first: header.baseOffset.rawValue, expected: next.rawValue) }
      do {
        try RecordBatch.verifyChecksum(UnsafeRawBufferPointer(rebasing: batches[position...]), header: header)
      } catch { throw .invalidBatch(error.message) }
      headers.append((header, position))
      next = header.nextOffset
      position += header.totalSize
      isFull = next == hole.upperBound
    }
    try put(UnsafeRawBufferPointer(rebasing: batches[..<position]), headers, at: hole.lowerBound, now: now)
    if isFull {
      try afterFailureStop { () throws(LogError) in
        let segment = segments[segmentIndex(for: hole.upperBound - 1)]
        try segment.sealIndexes()
        try segment.sync()
        try writeEpochs(durable: true)
        let path = directory
        try io { () throws(FileError) in try fileSystem.syncDirectory(path) }
        damaged.removeFirst()
        try writeDamage()
        if damaged.isEmpty { listSegments() }
      }
    } else {
      damaged[0] = next..<hole.upperBound
    }
    return AppendResult(baseOffset: hole.lowerBound, lastOffset: next - 1, appendTime: -1, maxTimestamp: -1)
  }

  private static let bytesBetweenSyncs = 8 << 20

  /// Appends to the segment before the gap, or to a new one after it.
  private func put(
    _ bytes: UnsafeRawBufferPointer, _ headers: [(header: RecordBatchHeader, position: Int)], at offset: Offset,
    now: Int64
  ) throws(LogError) {
    guard let first = headers.first?.header, let last = headers.last?.header else { return }
    try afterFailureStop { () throws(LogError) in
      var index = segmentIndex(for: offset)
      let before = segments[index]
      let isFull =
        before.size + bytes.count > min(config.segmentBytes, Int(Int32.max))
        || last.lastOffset - before.baseOffset > Int64(Int32.max)
      // Records that the leader has given up may return from the backup, and fit only between segments.
      if first.baseOffset > offset || (before.size > 0 && isFull) {
        try before.sealIndexes()
        try before.sync()
        index += 1
        segments.insert(try makeSegment(at: first.baseOffset, now: now), at: index)
        isDirectoryDirty = true
      }
      let segment = segments[index]
      try segment.prepareForAppending()
      let start = segment.size
      do throws(LogError) { try segment.append(bytes) } catch { try takeBack(segment, size: start, after: error) }
      // Sync a little at a time. Otherwise the last sync would take long.
      if start / Self.bytesBetweenSyncs != segment.size / Self.bytesBetweenSyncs { try segment.sync() }
      for (header, position) in headers {
        try segment.index(header, at: start + position, interval: config.indexIntervalBytes)
        noteInserted(header)
      }
    }
  }

  /// Updates the epochs and producers for a batch that was inserted into a hole.
  func noteInserted(_ header: RecordBatchHeader) {
    epochs.insert(header.leaderEpoch, at: header.baseOffset)
    guard header.hasProducerID, !header.isTransactional else { return }
    // If these are a producer's last batches, it may send them again.
    if producers.producer(header.producerID)?.lastOffset ?? .none < header.baseOffset { producers.update(header) }
  }
}
