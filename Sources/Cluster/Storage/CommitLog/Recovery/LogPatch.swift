import Machine
import Primitives
import Records

/// Segment files that fill parts of a log's holes. Any one thread may stage them, and `PartitionLog.apply` then inserts
/// all at once, so that no reader sees a transaction without its marker. The next start removes unused files.
///
/// Unchecked: the real file system has no state of its own.
package struct LogPatch: @unchecked Sendable {
  fileprivate let directory: String
  fileprivate let fileSystem: any FileSystem
  fileprivate let generation: Int
  fileprivate let isCompacted: Bool
  fileprivate let keepsPlaceholders: Bool
  /// The offsets of each staged file, in ascending order.
  package private(set) var runs: [Range<Offset>] = []
  fileprivate var hasTransactions = false
  /// The offsets that are no longer missing once the patch is applied.
  package private(set) var repaired: [Range<Offset>] = []

  /// Durably stages the verified batches whose last offsets are in `range`. Ranges must come in ascending order.
  package mutating func stage(_ batches: ArraySlice<UInt8>, within range: Range<Offset>) throws(FileError) {
    let result = batches.withUnsafeBytes { bytes in Result { () throws(FileError) in try write(bytes, within: range) } }
    try result.get()
  }

  private mutating func write(_ bytes: UnsafeRawBufferPointer, within range: Range<Offset>) throws(FileError) {
    var found: [(offsets: Range<Offset>, bytes: Range<Int>)] = []
    var batches = RecordBatchSequence(bytes)
    while let (header, batch) = try? batches.next() {
      guard range.contains(header.lastOffset), keepsPlaceholders || !header.isPlaceholder else { continue }
      if header.isTransactional { hasTransactions = true }
      var start = (offset: header.baseOffset, position: batches.position - batch.count)
      if let run = found.last, continues(run.offsets, with: header) {
        start = (run.offsets.lowerBound, run.bytes.lowerBound)
        found.removeLast()
      }
      found.append((start.offset..<header.nextOffset, start.position..<batches.position))
    }
    for run in found {
      let path = stem(of: run.offsets) + ".log.cleaned"
      do throws(FileError) {
        let file = try fileSystem.open(path, create: true)
        try file.truncate(to: 0)
        try file.write(UnsafeRawBufferPointer(rebasing: bytes[run.bytes]), at: 0)
        try file.sync()
      } catch {
        // On a full disk, these files would hold the last free space.
        try? fileSystem.unlink(path)
        discard()
        throw error
      }
      runs.append(run.offsets)
    }
    repaired += isCompacted ? [range] : found.map(\.offsets)
  }

  /// Without compaction a gap remains a hole, and holes must lie between segments.
  private func continues(_ run: Range<Offset>, with header: RecordBatchHeader) -> Bool {
    (isCompacted || run.upperBound == header.baseOffset) && header.lastOffset - run.lowerBound <= Int64(Int32.max)
  }

  fileprivate func stem(of run: Range<Offset>) -> String { directory + "/" + LogSegment.name(run.lowerBound) }

  /// Removes the files that were not inserted.
  package func discard() {
    for run in runs { try? fileSystem.unlink(stem(of: run) + ".log.cleaned") }
  }
}

extension PartitionLog {
  /// - Parameter keepsPlaceholders: whether to stage the empty batches that stand for lost records.
  package func beginPatch(keepsPlaceholders: Bool = true) -> LogPatch {
    LogPatch(
      directory: directory, fileSystem: fileSystem, generation: truncations, isCompacted: config.compacts,
      keepsPlaceholders: keepsPlaceholders)
  }

  /// Returns false, and changes nothing, if the patch no longer fits between the segments.
  package func apply(_ patch: LogPatch, now: Int64) throws(LogError) -> Bool {
    try checkUsable()
    guard patch.generation == truncations, !isMending else { return false }
    for run in patch.runs where try !isVacant(run) { return false }
    try afterFailureStop { () throws(LogError) in
      for run in patch.runs { try insertSegment(at: run.lowerBound, stem: patch.stem(of: run), now: now) }
      if patch.hasTransactions, let first = patch.runs.first { try rebuildTransactions(from: first.lowerBound) }
      // This also fsyncs the directory.
      try writeEpochs(durable: true)
      damaged = damaged.subtracting(patch.repaired)
      try writeDamage()
      listSegments()
    }
    return true
  }

  /// Like `apply`, for holes that were given up. It replaces their placeholders and empty segments.
  package func applyToGaps(_ patch: LogPatch, now: Int64) throws(LogError) -> Bool {
    try checkUsable()
    guard patch.generation == truncations, !isMending, replacement == nil else { return false }
    for run in patch.runs where try !canVacate(run) { return false }
    unlistSegments()
    try afterFailureStop { () throws(LogError) in
      for run in patch.runs {
        let index = segmentIndex(for: run.lowerBound)
        while segments[index + 1].baseOffset < run.upperBound { try segments.remove(at: index + 1).delete() }
        guard let (header, position) = try segments[index].find(run.lowerBound) else { continue }
        try segments[index].truncate(at: position, offset: header.baseOffset)
        try segments[index].sealIndexes()
        try segments[index].sync()
      }
    }
    return try apply(patch, now: now)
  }

  /// Where the log continues if it has lost the record at `offset`. Otherwise, or if that is unknown, `offset` itself.
  package func endOfLostRecords(at offset: Offset) throws(LogError) -> Offset {
    guard offset >= max(localStartOffset, cleanedUpTo) else { return offset }
    for segment in segments[segmentIndex(for: offset)...] {
      var place = try segment.place(of: max(offset, segment.baseOffset))
      while case .batch(let header, _) = place {
        guard header.isPlaceholder else { return max(offset, header.baseOffset) }
        place = try segment.place(of: header.nextOffset)
      }
      guard case .end = place else { return offset }
    }
    return max(offset, logEndOffset)
  }

  /// Whether only closed segments reach into the run, and have nothing but placeholders from its start on.
  private func canVacate(_ run: Range<Offset>) throws(LogError) -> Bool {
    let last = segmentIndex(for: run.upperBound - 1)
    guard run.lowerBound >= segments[0].baseOffset, last + 1 < segments.count else { return false }
    for segment in segments[segmentIndex(for: run.lowerBound)...last] {
      var next = run.lowerBound
      while let (header, _) = try segment.find(max(next, segment.baseOffset)) {
        guard header.isPlaceholder, header.nextOffset <= run.upperBound else { return false }
        next = header.nextOffset
      }
    }
    return true
  }

  private func isVacant(_ run: Range<Offset>) throws(LogError) -> Bool {
    let index = segmentIndex(for: run.lowerBound)
    guard index + 1 < segments.count, run.upperBound <= segments[index + 1].baseOffset else { return false }
    return try segments[index].nextOffset().next <= run.lowerBound
  }

  private func insertSegment(at base: Offset, stem: String, now: Int64) throws(LogError) {
    let index = segmentIndex(for: base)
    let previous = segments[index]
    let replaces = previous.baseOffset == base
    invariant(!replaces || previous.size == 0, "a patch would replace the records at \(base) in \(directory)")
    try io { () throws(FileError) in
      for path in [stem + ".index", stem + ".timeindex"] where fileSystem.exists(path) { try fileSystem.unlink(path) }
      try fileSystem.rename(stem + ".log.cleaned", to: stem + ".log")
    }
    let segment = try makeSegment(at: base, now: now)
    segments.insert(segment, at: index + 1)
    if replaces { segments.remove(at: index).file.remove() }
    _ = try segment.scan(verify: false, interval: config.indexIntervalBytes) { header, _ in noteInserted(header) }
    try segment.sealIndexes()
  }

  /// Recovery may have computed producer states and aborted transactions without the inserted batches.
  private func rebuildTransactions(from offset: Offset) throws(LogError) {
    let affected = segments[max(0, segmentIndex(for: offset) - 1)...]
    let bases = affected.map(\.baseOffset)
    try loadProducers(trustedUpTo: bases[0], rebuilding: Set(bases))
    for segment in affected where segment.hasTransactionIndex { try segment.sync() }
    isDirty = true
  }
}

extension RecordBatchHeader {
  /// See ``PartitionLog/markLostEnd(_:now:)``.
  fileprivate var isPlaceholder: Bool { recordCount == 0 && !hasProducerID }
}

extension [Range<Offset>] {
  package func subtracting(_ others: Self) -> Self {
    others.reduce(self) { rest, other in rest.flatMap { $0.subtracting(other) } }
  }
}

extension Range<Offset> {
  fileprivate func subtracting(_ other: Self) -> [Self] {
    guard overlaps(other) else { return [self] }
    let common = other.clamped(to: self)
    return [lowerBound..<common.lowerBound, common.upperBound..<upperBound].filter { !$0.isEmpty }
  }
}
