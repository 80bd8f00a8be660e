import Machine
import Primitives
import Records

/// Reads a partition's folder after a clean or an unclean shutdown.
///
/// A start opens thousands of logs. So the folder is listed once, and again only after a file was removed.
final class LogOpener {
  let directory: String
  let config: LogConfig
  let fileSystem: any FileSystem
  let now: Int64
  let openFiles = OpenFiles(limit: 4)
  /// The names of the folder's files. Nil if they must be listed.
  private var listed: [String]?
  /// The content of the log's `SegmentList`.
  private(set) var knownSegments: [SegmentList.Entry] = []
  var damage: DamageNote { DamageNote(directory: directory, fileSystem: fileSystem) }

  init(directory: String, config: LogConfig, fileSystem: any FileSystem, now: Int64) {
    self.directory = directory
    self.config = config
    self.fileSystem = fileSystem
    self.now = now
  }

  /// The offset in a file name that consists of twenty digits and a suffix. Nil for other names, and for offsets that
  /// no log reaches.
  static func offset(of name: String, suffix: String) -> Offset? {
    guard name.hasSuffix(suffix) else { return nil }
    let digits = name.dropLast(suffix.count)
    guard digits.utf8.count == 20, digits.utf8.allSatisfy({ $0 >= 48 && $0 <= 57 }) else { return nil }
    return Int64(digits).flatMap { $0 < 1 << 62 ? Offset($0) : nil }
  }

  /// The segments. Before that, completes or undoes interrupted replacements.
  func segments() throws(LogError) -> [LogSegment] {
    try finishReplacements()
    var segments: [LogSegment] = []
    for name in try names() {
      guard let offset = Self.offset(of: name, suffix: ".log") else { continue }
      do throws(LogError) { segments.append(try makeSegment(at: offset, create: false)) } catch {
        // A symbolic link that leads nowhere is not a segment.
        guard case .file(let failure) = error, failure.kind == .notFound else { throw error }
      }
    }
    return segments.sorted { $0.baseOffset < $1.baseOffset }
  }

  func makeSegment(at offset: Offset, create: Bool = true) throws(LogError) -> LogSegment {
    try LogSegment(
      baseOffset: offset, directory: directory, fileSystem: fileSystem, openFiles: openFiles, create: create, now: now)
  }

  /// Removes indexes without a log file. After a power failure, the log file may not have reached the disk. Otherwise
  /// it is damage (`isDamage`), because a segment's log file is always removed last.
  func removeOrphans(beside segments: inout [LogSegment], isDamage: Bool) throws(LogError) {
    var bases = Set(segments.map(\.baseOffset))
    for name in try names() {
      for suffix in [".index", ".timeindex", ".txnindex"] {
        guard let base = Self.offset(of: name, suffix: suffix), !bases.contains(base) else { continue }
        if isDamage {
          try noteLoss(of: base, among: &segments)
          if segments[0].baseOffset == base {
            bases.insert(base)
            continue
          }
        }
        try unlink(name)
      }
    }
  }

  /// Records as damage the segments that the log's list names, but that are missing or too short.
  ///
  /// - Parameter isComplete: whether no power failure has happened. Otherwise a missing segment may be one that was
  ///   being deleted, and only those below the recovery point are known to have had their size on the disk.
  func compareWithList(
    _ segments: inout [LogSegment], recoveryPoint: Offset, isComplete: Bool, _ recovery: LogRecovery
  ) throws(LogError) {
    guard try names().contains(SegmentList.name) else { return }
    knownSegments = SegmentList(directory: directory, fileSystem: fileSystem).read()
    let sizes = Dictionary(segments.map { ($0.baseOffset, $0.size) }) { $1 }
    let harmed = knownSegments.filter { sizes[$0.baseOffset] ?? -1 < $0.size }.map(\.baseOffset)
    guard !harmed.isEmpty else { return }
    for base in harmed where recovery.repairs && recovery.isListed {
      if let index = segments.firstIndex(where: { $0.baseOffset == base }) {
        guard index + 1 < segments.count else { continue }
        let (next, limit) = (try segments[index].nextOffset().next, segments[index + 1].baseOffset)
        if (base..<limit).contains(next), isComplete || limit <= recoveryPoint { try damage.add(next..<limit) }
      } else if isComplete {
        try noteLoss(of: base, among: &segments)
      }
    }
    // The records may come back in other segments, so no power failure may bring this list back.
    knownSegments = []
    try unlink(SegmentList.name)
    try io { () throws(FileError) in try fileSystem.syncDirectory(directory) }
  }

  /// Records that the segment at `base` is missing. If it was the first one, creates it again without records.
  private func noteLoss(of base: Offset, among segments: inout [LogSegment]) throws(LogError) {
    let place = segments.firstIndex { $0.baseOffset > base } ?? segments.count
    let end = place < segments.count ? segments[place].baseOffset : base
    guard place > 0 else {
      // Otherwise the log would seem to begin after the missing segment.
      try damage.add(base..<end)
      segments.insert(try makeSegment(at: base), at: 0)
      return
    }
    try damage.add(min(try segments[place - 1].nextOffset().next, base)..<end)
  }

  /// Removes `.deleted`, `.cleaned` and `.tmp` files. A `.swap` log is complete, so it replaces the segments in its
  /// range of offsets. Its indexes are rebuilt.
  private func finishReplacements() throws(LogError) {
    for name in try names() {
      // No broker writes `.log.tmp`, so that may be somebody's copy.
      let isLeftover =
        [".deleted", ".cleaned", ".tmp"].contains { name.hasSuffix($0) } && !name.hasSuffix(".log.tmp")
      let isIndexSwap = name.hasSuffix(".swap") && !name.hasSuffix(".log.swap")
      if isLeftover || isIndexSwap { try unlink(name) }
    }
    for name in try names() {
      guard let offset = Self.offset(of: name, suffix: ".log.swap") else { continue }
      if try names().contains(SegmentList.name) { try unlink(SegmentList.name) }
      let path = directory + "/" + name
      let file = try io { () throws(FileError) in try fileSystem.open(path, create: false) }
      let size = try io { () throws(FileError) in try file.size() }
      let reader = BatchReader(file)
      var position = 0
      var end = offset + 1
      while let header = try reader.header(at: position, end: size) {
        end = header.nextOffset
        position += header.totalSize
      }
      for other in try names() {
        for suffix in [".log", ".index", ".timeindex", ".txnindex"] {
          guard let base = Self.offset(of: other, suffix: suffix), base >= offset, base < end else { continue }
          if suffix == ".txnindex", base == offset { continue }
          try unlink(other)
        }
      }
      let target = directory + "/" + LogSegment.name(offset) + ".log"
      try io { () throws(FileError) in
        // Otherwise another crash could bring back an old index, which does not match the new log.
        try fileSystem.syncDirectory(directory)
        try fileSystem.rename(path, to: target)
      }
      listed = nil
    }
  }

  /// The epoch cache. Nil if its file is missing or damaged. Then it must be rebuilt from the log.
  func epochs() throws(LogError) -> EpochCache? {
    let path = directory + "/leader-epoch-checkpoint"
    guard fileSystem.exists(path) else { return nil }
    let content = try io { () throws(FileError) in try fileSystem.contents(of: path, upTo: LogSegment.longestIndex) }
    // Kafka creates an empty file if there never was a leader. A crash can also leave an empty file.
    guard let bytes = content, !bytes.isEmpty else { return nil }
    return EpochCache(checkpoint: String(decoding: bytes, as: UTF8.self))
  }

  func readEpochs(of segments: ArraySlice<LogSegment>, into epochs: inout EpochCache?) throws(LogError) {
    var older = EpochCache()
    for segment in segments {
      let reader = BatchReader(segment.file)
      var position = 0
      while let header = try reader.header(at: position, end: segment.size) {
        older.assign(header.leaderEpoch, startOffset: header.baseOffset)
        position += header.totalSize
      }
    }
    for entry in epochs?.entries ?? [] { older.assign(entry.epoch, startOffset: entry.startOffset) }
    epochs = older
  }

  /// Whether the log has records from `start` on that are older than its first known epoch. Usually it has none:
  /// compaction removed them before this replica copied the log.
  func lacksEpochs(
    _ epochs: EpochCache?, of segments: [LogSegment], from start: Offset
  ) throws(LogError) -> Bool {
    guard let known = epochs?.entries.first?.startOffset, known > start else { return false }
    for segment in segments where segment.baseOffset < known {
      if let first = try segment.find(start)?.header { return first.baseOffset < known }
    }
    return false
  }

  /// The result of recovery.
  struct Found {
    /// The log's end.
    var end: Offset
    /// The index of the first segment that was scanned. Nil if none was.
    var firstScanned: Int?
    /// The first missing offset between two segments that a power failure may have removed.
    var gap: Offset?
  }

  /// Repairs the segments in the damage note. An earlier process found that they are damaged.
  ///
  /// - Returns: the base offsets of the segments that stay damaged for lack of space.
  func mendNoted(
    _ segments: inout [LogSegment], recoveryPoint: Offset, _ recovery: LogRecovery
  ) throws(LogError) -> [Offset] {
    var deferred: [Offset] = []
    for range in damage.read() {
      var index = max(0, segments.lastIndex { $0.baseOffset <= range.lowerBound } ?? 0)
      if range.isEmpty, !LogRepair.hasSpace(for: segments[index], in: directory, fileSystem) {
        deferred.append(segments[index].baseOffset)
        continue
      }
      repeat {
        // The earlier process found the damage while the page cache was complete. So no power failure caused it.
        _ = try examine(&segments, at: index, EpochCache(), recoveryPoint, recovery, isIntact: true)
        index += 1
      } while index < segments.count && segments[index].baseOffset < range.upperBound
    }
    return deferred
  }

  /// The gaps between segments, in the ranges of the damage note.
  func holes(between segments: [LogSegment]) throws(LogError) -> [Range<Offset>] {
    let noted = damage.read()
    guard !noted.isEmpty else { return [] }
    var holes: [Range<Offset>] = []
    for (segment, next) in zip(segments, segments.dropFirst().map(\.baseOffset)) {
      guard noted.contains(where: { $0.lowerBound < next && $0.upperBound > segment.baseOffset }) else { continue }
      let start = try segment.nextOffset().next
      guard start < next, noted.contains(where: { $0.overlaps(start..<next) }) else { continue }
      holes.append(start..<next)
      // An index that still names the missing batches would look like new damage.
      try segment.sealIndexes()
    }
    try damage.write(holes)
    return holes
  }

  /// Checks everything that may be incomplete or damaged, and finds the log's end. Records below `logStartOffset` were
  /// deleted.
  func recover(
    _ segments: inout [LogSegment], epochs: inout EpochCache?, recoveryPoint: Offset, logStartOffset: Offset,
    wasCleanShutdown: Bool, _ recovery: LogRecovery
  ) throws(LogError) -> Found {
    var first = 0
    if !recovery.scansAll, !wasCleanShutdown {
      // The segment with the recovery point, and all segments after it.
      first = segments.lastIndex { $0.baseOffset <= recoveryPoint } ?? 0
      // The previous segment may have been truncated there, and the truncation may not have reached the disk.
      if first > 0, !flaw("segments overlap after a truncation"),
        let (header, position) = try segments[first - 1].find(segments[first].baseOffset)
      {
        if recovery.repairs, recovery.isIntact {
          first -= 1
        } else {
          try segments[first - 1].truncate(at: position, offset: header.baseOffset)
        }
      }
    } else if !recovery.scansAll, epochs != nil {
      let last = segments[segments.count - 1]
      let (next, end) = try last.nextOffset()
      var isEndValid = next >= recoveryPoint || !recovery.repairs
      // A corrupt offset count makes the last batch reach past the end at which the log was closed.
      if recovery.repairs, next > recoveryPoint, let (header, position) = try last.find(recoveryPoint),
        header.baseOffset < recoveryPoint
      {
        isEndValid = try BatchReader(last.file).hasValidChecksum(header, at: position)
      }
      if end == last.size, isEndValid { return Found(end: next) }
      first = segments.count - 1
    }
    var cache = epochs ?? EpochCache()
    var found = Found(end: segments[first].baseOffset, firstScanned: first)
    var index = first
    while index < segments.count {
      let (next, base) = (found.end, segments[index].baseOffset)
      if index > first, base != next {
        if recovery.isContiguous, next < recoveryPoint {
          throw .damaged(segment: base.rawValue, position: 0, reason: "records are missing from offset \(next) on")
        }
        // Everything below the recovery point was synced, so missing records there were removed on purpose.
        if base < next || base > recoveryPoint {
          guard recovery.keepsGaps, base > next else {
            // The records before this segment did not reach the disk.
            try drop(&segments, from: index)
            break
          }
          if !recovery.isIntact, base > logStartOffset { found.gap = found.gap ?? max(next, logStartOffset) }
        }
      }
      let scan = try examine(&segments, at: index, cache, recoveryPoint, recovery, isIntact: recovery.isIntact)
      if let bad = scan.bad {
        // Everything below the recovery point was synced, so this is not an incomplete write.
        guard scan.end >= recoveryPoint else {
          throw .damaged(
            segment: base.rawValue, position: bad,
            reason: "damaged batch at offset \(scan.end), below the recovery point \(recoveryPoint)")
        }
        try drop(&segments, from: index + 1)
        try segments[index].truncate(at: bad, offset: scan.end)
      }
      cache = scan.epochs
      found.end = scan.end
      index += 1
    }
    if recovery.repairs, found.end < recoveryPoint {
      // Synced records are missing without any other sign. The log's end must not move back. Otherwise this replica
      // could become the leader, and the others would delete these records.
      try damage.add(found.end..<recoveryPoint)
      segments.append(try makeSegment(at: recoveryPoint))
      found.end = recoveryPoint
    }
    epochs = cache
    return found
  }

  /// The result of reading a segment.
  private struct Scan {
    var epochs: EpochCache
    /// The position of the first damaged batch. Nil if there is none.
    var bad: Int?
    /// The offset after the last undamaged batch.
    var end: Offset
    /// Whether a single batch has a higher epoch than both its neighbours. No checksum covers epochs, and a wrong one
    /// could make replicas differ.
    var hasWrongEpoch = false
  }

  /// Reads a segment, and repairs it if `recovery` allows this.
  private func examine(
    _ segments: inout [LogSegment], at index: Int, _ epochs: EpochCache, _ recoveryPoint: Offset,
    _ recovery: LogRecovery, isIntact: Bool
  ) throws(LogError) -> Scan {
    let segment = segments[index]
    guard recovery.repairs else { return try scan(segment, epochs, recovery) }
    var isCut = false
    if index + 1 < segments.count, isIntact || segments[index + 1].baseOffset <= recoveryPoint {
      isCut = try noteLostEnd(of: segment, before: segments[index + 1].baseOffset)
    }
    var scan = try self.scan(segment, epochs, recovery)
    let isMended = try repair(&segments, at: index, scan, recoveryPoint, isIntact: isIntact)
    if isMended { scan = try self.scan(segment, epochs, recovery) }
    if index + 1 < segments.count, scan.bad == nil { try segment.completeIndexes() }
    // The old indexes do not match the new content.
    if isCut || isMended, index + 1 < segments.count { try segment.sealIndexes() }
    return scan
  }

  /// If a segment was cut off exactly between two batches, the rest is undamaged. Only its index shows that there was
  /// more.
  private func noteLostEnd(of segment: LogSegment, before limit: Offset) throws(LogError) -> Bool {
    guard let newest = try LogSegment.newestOffset(inIndexOf: segment.file.path, segment.baseOffset, fileSystem) else {
      return false
    }
    let next = try segment.nextOffset().next
    guard newest >= next, next < limit else { return false }
    try damage.add(next..<limit)
    return true
  }

  private func scan(
    _ segment: LogSegment, _ known: EpochCache, _ recovery: LogRecovery
  ) throws(LogError) -> Scan {
    var scan = Scan(epochs: known, end: segment.baseOffset)
    var (before, last) = (LeaderEpoch.none, LeaderEpoch.none)
    var previous = (position: 0, offset: segment.baseOffset, next: segment.baseOffset)
    var breach: (position: Int, offset: Offset)?
    let (bad, end) = try segment.scan(verify: true, interval: config.indexIntervalBytes) {
      (header, position) throws(LogError) in
      scan.epochs.assign(header.leaderEpoch, startOffset: header.baseOffset)
      if header.leaderEpoch < last, header.leaderEpoch >= before { scan.hasWrongEpoch = true }
      if recovery.isContiguous, breach == nil {
        if header.leaderEpoch < last {
          breach = (previous.position, previous.offset)
        } else if header.baseOffset != previous.next {
          breach = (position, previous.next)
        } else if let newest = recovery.newestEpoch, header.leaderEpoch > newest, last <= newest,
          position + header.totalSize == segment.size
        {
          breach = (position, previous.next)
        }
        previous = (position, header.baseOffset, header.nextOffset)
      }
      (before, last) = (last, header.leaderEpoch)
    }
    (scan.bad, scan.end) = (bad, end)
    if let breach {
      (scan.bad, scan.end) = (breach.position, breach.offset)
      scan.epochs.truncate(to: scan.end)
    }
    return scan
  }

  /// Removes damaged batches from a segment. All others stay, because there may be no other copy.
  ///
  /// - Returns: false if nothing is damaged. The last batch may still be incomplete.
  private func repair(
    _ segments: inout [LogSegment], at index: Int, _ scan: Scan, _ recoveryPoint: Offset, isIntact: Bool
  ) throws(LogError) -> Bool {
    let limit = index + 1 < segments.count ? segments[index + 1].baseOffset : Offset(.max)
    guard scan.bad != nil || scan.hasWrongEpoch || scan.end > limit else { return false }
    let wasSynced = scan.bad != nil ? min(scan.end, limit) < recoveryPoint : limit <= recoveryPoint
    guard wasSynced || isIntact else { return false }
    let repair = try LogRepair(segment: segments[index], limit: limit)
    let isLast = !segments[(index + 1)...].contains { $0.size > 0 }
    guard wasSynced || !isLast || !repair.isTornEnd else { return false }
    for hole in repair.holes { try damage.add(hole) }
    segments.insert(contentsOf: try repair.split(by: self), at: index + 1)
    // The log's end must not move back: see `recover`.
    if limit == Offset(.max), repair.end > repair.soundEnd { segments.append(try makeSegment(at: repair.end)) }
    return true
  }

  /// Removes segments. Begins with the last one, so that a crash leaves no gap.
  private func drop(_ segments: inout [LogSegment], from index: Int) throws(LogError) {
    while segments.count > index { try segments.removeLast().delete() }
  }

  private func names() throws(LogError) -> [String] {
    if let listed { return listed }
    let names = try io { () throws(FileError) in try fileSystem.list(directory) }
    listed = names
    return names
  }

  private func unlink(_ name: String) throws(LogError) {
    listed = nil
    do throws(FileError) { try fileSystem.unlink(directory + "/" + name) } catch {
      // A name that is not UTF-8 was changed when it was listed. Its file stays.
      if error.kind != .notFound { throw .file(error) }
    }
  }
}
