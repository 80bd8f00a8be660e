import CommitLog
import Primitives
import Records
import SimulatedMachine
import Testing

/// Damages a file of a closed log. The log must open again with all undamaged records, and report the ranges where
/// synced records are missing.
@Suite struct Damage {
  @Test(arguments: 0..<600) func noSoundRecordIsLostAndNoLossIsSilent(seed: Int) throws {
    var random = RandomSource(seed: UInt64(seed))
    let (disk, isClean, point, original, whole) = try replicas(using: &random)
    let before = try contents(of: original)
    let names = try disk.list("log")
    let name = try #require(names.randomElement(using: &random))
    let kind = try damage("log/" + name, on: disk, using: &random)

    var log = try openAgain(disk, point, isClean: isClean)
    // A start does not read everything, but a check of the whole log finds the damage.
    if let place = findDamage(in: log, using: &random) {
      #expect(try log.confirmDamage(at: place))
      log = try openAgain(disk, point, isClean: isClean)
    }
    #expect(findDamage(in: log, using: &random) == nil, "\(kind) \(name): the broker would restart for ever")
    let after = try contents(of: log)
    let offsets = Set(after.map(\.offset))
    let lost = before.map(\.offset).filter { !offsets.contains($0) }
    #expect(after.allSatisfy { row in before.contains { $0.offset == row.offset && $0.value == row.value } })
    #expect(log.logEndOffset >= point)
    if !name.hasSuffix(".log") { #expect(lost.isEmpty, "\(kind) \(name)") }
    for offset in lost {
      // At the end of the last segment, damage may look like a write that was interrupted. It is not reported if that
      // part was not known to be synced.
      let isTold = log.damaged.contains { $0.contains(Offset(offset)) } || offset >= log.logEndOffset.rawValue
      #expect(isTold, "\(kind) \(name): \(offset) of \(lost) is lost; reported are \(log.damaged)")
    }
    if kind == .flip { #expect(lost.count <= 6, "only the damaged batch and its neighbour are lost") }
    // Another start must find the same records and the same damage.
    let again = try openAgain(disk, point, isClean: false)
    #expect(try contents(of: again).map(\.offset) == after.map(\.offset))
    #expect(again.logEndOffset == log.logEndOffset && again.damaged == log.damaged)
    // The leader sends the missing records, and only these.
    try mend(again, from: whole, using: &random)
    #expect(again.damaged.isEmpty && again.sizeInBytes == whole.sizeInBytes)
    #expect(again.epochs == whole.epochs)
    for mended in [again, try openAgain(disk, .zero, isClean: false)] {
      #expect(try contents(of: mended).map(\.offset) == before.map(\.offset))
      #expect(mended.damaged.isEmpty && mended.logEndOffset == whole.logEndOffset)
    }
    // The log accepts further records.
    try again.add(try makeBatch(), epoch: 9)
  }

  /// Somebody removed all files of a segment, so that no index shows that it existed. A leader without these records
  /// would give its consumers fewer.
  @Test(arguments: 0..<60) func aSegmentWithoutAnyFileIsMissed(seed: Int) throws {
    var random = RandomSource(seed: UInt64(seed))
    let (disk, isClean, point, original, whole) = try replicas(using: &random)
    let before = try contents(of: original).map(\.offset)
    let base = try #require(original.segmentBaseOffsets.dropLast().randomElement(using: &random)).rawValue
    let digits = String(base)
    let stem = String(repeating: "0", count: 20 - digits.count) + digits
    for name in try disk.list("log") where name.hasPrefix(stem) { try disk.unlink("log/" + name) }

    for _ in 0..<2 {
      let log = try openAgain(disk, point, isClean: isClean)
      let left = Set(try contents(of: log).map(\.offset))
      let lost = before.filter { !left.contains($0) }
      #expect(lost.first == base)
      #expect(lost.allSatisfy { offset in log.damaged.contains { $0.contains(Offset(offset)) } })
    }
    let log = try openAgain(disk, point, isClean: false)
    try mend(log, from: whole, using: &random)
    for mended in [log, try openAgain(disk, .zero, isClean: false)] {
      #expect(try contents(of: mended).map(\.offset) == before)
      #expect(mended.damaged.isEmpty)
    }
  }

  @Test func aCorruptOffsetCountDoesNotMoveTheEnd() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    try log.add(try makeBatch(2))
    let lastBatch = log.sizeInBytes
    try log.add(try makeBatch(3))
    try log.close(clean: true)
    disk.flipBit(of: "log/00000000000000000000.log", at: lastBatch + 25, bit: 3)
    let again = try openAgain(disk, Offset(5), isClean: true)
    #expect(again.logEndOffset == Offset(5))
    #expect(again.damaged == [Offset(2)..<Offset(5)])
  }

  @Test func aMendedLogTakesRecordsThatItsLeaderHadGivenUp() throws {
    let disk = MemoryFileSystem()
    let original = try openLog(disk)
    for _ in 0..<3 { try original.add(try makeBatch(1)) }
    let all = try bytes(of: original)
    try original.close(clean: true)
    try disk.open("log/00000000000000000000.log", create: false).truncate(to: 0)
    let log = try openAgain(disk, Offset(3), isClean: true)
    log.beginMending()
    try log.follow(Array(all.prefix(all.count / 3)))
    try log.follow(Array(all.suffix(all.count / 3)))
    #expect(try log.endOfLostRecords(at: .zero) == .zero)
    #expect(try log.endOfLostRecords(at: Offset(1)) == Offset(2))
    var patch = log.beginPatch()
    try patch.stage(all[...], within: Offset(1)..<Offset(2))
    #expect(try log.applyToGaps(patch, now: start))
    #expect(try bytes(of: log) == all)
  }

  @Test(arguments: 0..<20) func aPowerFailureDoesNotBringBackDeletedSegments(seed: Int) throws {
    var random = RandomSource(seed: UInt64(seed))
    let disk = MemoryFileSystem()
    let end = try write(disk, isClean: true, using: &random)
    let log = try openAgain(disk, end, isClean: true)
    try log.advanceLogStart(to: end)
    #expect(try log.deleteOldSegments(now: start, highWatermark: end) > 0)
    disk.crash(using: &random)
    #expect(!disk.exists("log/00000000000000000000.log"))
  }

  @Test(arguments: 0..<20, [false, true])
  func aPowerFailureDoesNotBringBackExpiredOrOffloadedSegments(seed: Int, isOffloaded: Bool) throws {
    var random = RandomSource(seed: UInt64(seed))
    let disk = MemoryFileSystem()
    var config = LogConfig()
    config.segmentBytes = 1024
    config.retentionBytes = 1
    let log = try openLog(disk, config)
    while log.segmentBaseOffsets.count < 2 { try log.add(try makeBatch(2, padding: 100)) }
    try log.flush()
    if isOffloaded {
      let owner = LogDirectory(path: ".", fileSystem: disk)
      let draft = try #require(log.draft(offloadingBelow: log.activeSegmentOffset, in: owner))
      #expect(draft.write() == nil)
      #expect(try log.commit(draft))
      #expect(draft.sync() == nil)
      _ = try log.removeSegments(of: draft, limit: 4)
    } else {
      #expect(try log.deleteOldSegments(now: start, highWatermark: log.logEndOffset) == 1)
    }
    disk.crash(using: &random)
    #expect(!disk.exists("log/00000000000000000000.log"))
  }

  /// An older version does not keep the list of segments, so what it removed is not damage.
  @Test func anOutdatedListIsRemoved() throws {
    var random = RandomSource(seed: 1)
    let disk = MemoryFileSystem()
    let point = try write(disk, isClean: true, using: &random)
    let before = try openAgain(disk, point, isClean: true).segmentBaseOffsets
    for name in try disk.list("log") where name.hasPrefix("00000000000000000000.") { try disk.unlink("log/" + name) }
    for isListed in [false, true] {
      let log = try openAgain(disk, point, isClean: true, isListed: isListed)
      #expect(log.damaged.isEmpty && log.segmentBaseOffsets == Array(before.dropFirst()))
    }
  }

  /// A closed log, the recovery point that its broker has stored, and a copy that stays whole.
  private func replicas(
    using random: inout RandomSource
  ) throws -> (disk: MemoryFileSystem, isClean: Bool, point: Offset, log: PartitionLog, whole: PartitionLog) {
    let disk = MemoryFileSystem()
    let isClean = random.chance(0.5)
    let point = try write(disk, isClean: isClean, using: &random)
    let log = try openAgain(disk, point, isClean: isClean)
    let whole = try openLog(MemoryFileSystem())
    try whole.follow(try bytes(of: log))
    return (disk, isClean, point, log, whole)
  }

  /// Fetches from `leader` until the log is complete.
  private func mend(_ log: PartitionLog, from leader: PartitionLog, using random: inout RandomSource) throws {
    log.beginMending()
    for _ in 0..<1000 {
      let most = Int.random(in: 1...3000, using: &random)
      guard
        let slice = try leader.locate(
          from: log.copiedUpTo, maxBytes: most, upTo: leader.logEndOffset, minOneBatch: true)
      else { return }
      var bytes = [UInt8](repeating: 0, count: slice.length)
      _ = try bytes.withUnsafeMutableBytes { try slice.read(into: $0) }
      try log.follow(bytes)
    }
    Issue.record("still mending at \(log.copiedUpTo)")
  }

  enum Kind { case flip, cut, empty, remove }

  private func damage(_ path: String, on disk: MemoryFileSystem, using random: inout RandomSource) throws -> Kind {
    let size = try disk.open(path, create: false).size()
    let kind: Kind =
      size == 0 ? .remove : [.flip, .flip, .flip, .cut, .empty, .remove][Int.random(in: 0..<6, using: &random)]
    switch kind {
    case .flip:
      var position = Int.random(in: 0..<size, using: &random)
      // No reader can detect a wrong epoch, or a wrong base offset in the last batch. So do not flip these bits.
      if path.hasSuffix(".log") {
        let (batch, isLast) = try self.batch(at: position, in: try disk.contents(of: path))
        if (batch + (isLast ? 0 : 12)..<batch + 16).contains(position) { position = batch + 20 }
      }
      disk.flipBit(of: path, at: position, bit: Int.random(in: 0..<8, using: &random))
    case .cut: try disk.open(path, create: false).truncate(to: Int.random(in: 0..<size, using: &random))
    case .empty: try disk.open(path, create: false).truncate(to: 0)
    case .remove: try disk.unlink(path)
    }
    return kind
  }

  /// The start of the batch that contains the byte at `position`, and whether it is the last batch.
  private func batch(at position: Int, in bytes: [UInt8]) throws -> (start: Int, isLast: Bool) {
    try bytes.withUnsafeBytes { buffer in
      var batches = RecordBatchSequence(buffer)
      var start = 0
      while try batches.next() != nil, batches.position <= position { start = batches.position }
      return (start, batches.position == buffer.count)
    }
  }

  /// Writes several segments, epochs and producers. Returns the recovery point that a broker would have stored.
  private func write(_ disk: MemoryFileSystem, isClean: Bool, using random: inout RandomSource) throws -> Offset {
    var config = LogConfig()
    config.segmentBytes = Int.random(in: 1500...8000, using: &random)
    config.indexIntervalBytes = 300
    let log = try openLog(disk, config)
    var point = Offset.zero
    for index in 0..<40 {
      let batch = try makeBatch(
        Int.random(in: 1...3, using: &random), value: "\(index)", padding: Int.random(in: 0...400, using: &random),
        timestamp: start + Int64(index))
      try log.add(batch, epoch: Int32(index / 15))
      if random.chance(0.1) {
        try log.flush()
        point = log.recoveryPoint
      }
    }
    guard isClean else { return point }
    try log.close(clean: true)
    return log.recoveryPoint
  }

  /// Opens the log like a broker whose machine has not restarted.
  private func openAgain(
    _ disk: MemoryFileSystem, _ point: Offset, isClean: Bool, isListed: Bool = true, logStart: Offset? = nil
  ) throws -> PartitionLog {
    try PartitionLog.open(
      directory: "log", config: LogConfig(), fileSystem: disk, recoveryPoint: point, logStartOffset: logStart,
      wasCleanShutdown: isClean,
      recovery: LogRecovery(keepsGaps: true, repairs: true, isIntact: true, isListed: isListed), now: start)
  }

  /// Files with the logs' starts and ends may come from a backup or from another broker. A higher start hides nothing,
  /// and whatever is behind the end is in doubt.
  @Test func startsAndEndsOfOtherLogsDoNoHarm() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    for _ in 0..<10 { try log.add(try makeBatch()) }
    try log.advanceLogStart(to: Offset(3))
    try log.close(clean: true)
    for (start, end) in [(3, 10), (7, 10), (1000, 10), (3, 6)] as [(Int64, Int64)] {
      let again = try openAgain(disk, Offset(end), isClean: true, logStart: Offset(start))
      #expect(again.logStartOffset == Offset(3) && again.logEndOffset == Offset(10))
      #expect(again.doubtfulFrom == (end < 10 ? Offset(end) : nil))
    }
  }

  /// Files with odd names are not segments, and stay where they are.
  @Test func filesWithOddNamesAreNoSegments() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    try log.add(try makeBatch())
    try log.close(clean: true)
    let names = [
      "-0000000000000000001.log", "-1.log", "00000000000000000000.log.tmp", "09223372036854775807.log",
      "99999999999999999999.log", "notes",
    ]
    for name in names { try disk.open("log/" + name, create: true).write(bytes: [1, 2, 3], at: 0) }
    for isClean in [true, false] {
      let again = try openAgain(disk, Offset(1), isClean: isClean)
      #expect(again.segmentBaseOffsets == [.zero] && again.logEndOffset == Offset(1) && again.doubtfulFrom == nil)
    }
    #expect(try Set(names).isSubset(of: disk.list("log")))
  }

  /// An older file with the epochs is noticed after a clean shutdown. Otherwise a leader could never agree with its
  /// followers.
  @Test func outdatedEpochsAreRebuilt() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    for epoch in Int32(0)..<4 { try log.add(try makeBatch(2), epoch: epoch) }
    try log.close(clean: true)
    var old = EpochCache()
    old.assign(.zero, startOffset: .zero)
    try disk.replace("log/leader-epoch-checkpoint", with: Array(old.checkpoint.utf8), durable: true)
    let again = try openAgain(disk, Offset(8), isClean: true)
    #expect(again.epochs == log.epochs && again.doubtfulFrom == Offset(6))
  }

  /// With an old epoch at its end, a follower would be told to cut its log below the high watermark.
  @Test func aLogWhoseRecordsAreAllDeletedKeepsNoOutdatedEpoch() throws {
    let disk = MemoryFileSystem()
    var old = EpochCache()
    old.assign(.zero, startOffset: .zero)
    try disk.makeDirectory("log")
    try disk.replace("log/leader-epoch-checkpoint", with: Array(old.checkpoint.utf8), durable: true)
    let log = try PartitionLog.open(
      directory: "log", config: LogConfig(), fileSystem: disk, recoveryPoint: .zero, logStartOffset: Offset(8),
      wasCleanShutdown: false, now: 0)
    #expect(log.logEndOffset == Offset(8) && log.latestEpoch == nil)
  }

  /// After a crash, the log's start may be an older one than the first epoch's. Without the epochs of the records that
  /// return, a leader could let followers keep records that were never committed.
  @Test(arguments: [false, true]) func recordsReturnWithTheirEpochs(isScanned: Bool) throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    for epoch in Int32(0)..<4 { try log.add(try makeBatch(2), epoch: epoch) }
    let all = log.epochs
    try log.advanceLogStart(to: Offset(5))
    try log.flush()
    #expect(log.epochs != all)
    let again = try openAgain(disk, isScanned ? .zero : Offset(8), isClean: false)
    #expect(again.logStartOffset == .zero && again.epochs == all)
  }

  /// A new follower of a compacted log may get its first record behind the log's start. Its epochs are complete, so a
  /// start does not read the whole log for them, and a shutdown does not write them again.
  @Test func aGapAtTheStartHidesNoEpochs() throws {
    let leader = try openLog(MemoryFileSystem())
    for _ in 0..<10 { try leader.add(try makeBatch()) }
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    try log.follow(try bytes(of: leader, from: Offset(5)))
    try log.close(clean: true)
    let writes = disk.writeCount
    let again = try openAgain(disk, Offset(10), isClean: true)
    #expect(again.logStartOffset == .zero && again.epochs == log.epochs)
    try again.close(clean: true)
    #expect(disk.writeCount == writes)
  }

  /// Any flipped bit in the epochs' file is noticed. A wrong epoch could make replicas differ.
  @Test func aFlippedBitInTheEpochsShows() throws {
    var epochs = EpochCache()
    for (epoch, offset) in [(0, 0), (3, 120), (4, 128), (17, 9000)] {
      epochs.assign(LeaderEpoch(Int32(epoch)), startOffset: Offset(Int64(offset)))
    }
    let text = Array(epochs.checkpoint.utf8)
    #expect(EpochCache(checkpoint: epochs.checkpoint) == epochs)
    for position in text.indices {
      for bit in 0..<8 {
        var damaged = text
        damaged[position] ^= 1 << UInt8(bit)
        let read = EpochCache(checkpoint: String(decoding: damaged, as: UTF8.self))
        #expect(read == nil || read == epochs, "byte \(position), bit \(bit)")
      }
    }
  }

  /// A flipped bit does not change the directory's cluster, its node or its log start offsets.
  @Test func aFlippedBitInADirectorysFilesCostsNothing() throws {
    let disk = MemoryFileSystem()
    let directory = LogDirectory(path: "data", fileSystem: disk)
    let cluster = "c3RyZWFtc29jaWFsLWRpcg"
    let own = try directory.open(clusterID: cluster, nodeID: BrokerID(1), newDirectoryID: UUID128(high: 1, low: 2))
    let partition = TopicPartition("a", PartitionID(0))
    try directory.write(.logStart, [partition: Offset(1234)])
    for name in ["meta.properties", "log-start-offset-checkpoint"] {
      let bytes = try disk.contents(of: "data/" + name)
      for position in bytes.indices {
        for bit in 0..<8 {
          disk.flipBit(of: "data/" + name, at: position, bit: bit)
          let found = try directory.open(clusterID: cluster, nodeID: BrokerID(1), newDirectoryID: .zero)
          #expect(found == own, "byte \(position), bit \(bit)")
          if let starts = try? directory.read(.logStart) { #expect(starts[partition] ?? .zero <= Offset(1234)) }
          try disk.replace("data/" + name, with: bytes, durable: true)
        }
      }
    }
    try disk.unlink("data/meta.properties")
    #expect(try directory.open(clusterID: cluster, nodeID: BrokerID(1), newDirectoryID: .zero) == own)
  }
}

/// Checks a whole log in parts of random size.
private func findDamage(in log: PartitionLog, using random: inout RandomSource) -> LogCheck.Place? {
  var place: LogCheck.Place?
  while let check = log.nextCheck(after: place, maxBytes: Int.random(in: 1...5000, using: &random)) {
    let result = check.perform()
    if result.isDamaged { return result.place }
    place = result.place
  }
  return nil
}

/// Goal: a check of the whole log finds any damaged batch, and ignores batches that changed only during the check.
@Test(arguments: 0..<60) func checksFindWhatIsDamaged(seed: Int) throws {
  var random = RandomSource(seed: UInt64(seed))
  var config = LogConfig()
  config.segmentBytes = 3000
  let disk = MemoryFileSystem()
  let log = try openLog(disk, config)
  for index in 0..<40 { try log.add(try makeBatch(2, value: "\(index)", padding: 200)) }
  #expect(findDamage(in: log, using: &random) == nil)
  let names = try disk.list("log").filter { $0.hasSuffix(".log") }
  let path = "log/" + (try #require(names.randomElement(using: &random)))
  // After the fields that the checksum does not cover.
  let position = Int.random(in: 17..<200, using: &random)
  disk.flipBit(of: path, at: position, bit: 3)
  let found = try #require(findDamage(in: log, using: &random))
  disk.flipBit(of: path, at: position, bit: 3)
  #expect(try !log.confirmDamage(at: found), "it was read while it was written")
  disk.flipBit(of: path, at: position, bit: 3)
  #expect(try log.confirmDamage(at: found) && log.hasDamageToMend)
  try log.close(clean: true)
  let mended = try PartitionLog.open(
    directory: "log", config: config, fileSystem: disk, recoveryPoint: log.recoveryPoint, logStartOffset: nil,
    wasCleanShutdown: true, recovery: LogRecovery(keepsGaps: true, repairs: true, isIntact: true), now: start)
  #expect(mended.damaged.count == 1 && mended.logEndOffset == Offset(80))
  #expect(try contents(of: mended).count == 78)
  // A log cannot end within a gap.
  let hole = try #require(mended.damaged.first)
  try mended.truncate(to: hole.lowerBound + 1)
  #expect(mended.damaged.isEmpty && mended.logEndOffset == hole.lowerBound)
}

/// Goal: readers get no batch with changed bytes or a changed offset, although no checksum covers the offset.
@Test func soundBytesEndBeforeDamage() throws {
  let log = try openLog(MemoryFileSystem())
  for _ in 0..<5 { try log.add(try makeBatch(2)) }
  let whole = try bytes(of: log)
  let size = whole.count / 5
  func sound(flipping position: Int?) -> Int {
    var copy = whole
    if let position { copy[position] ^= 8 }
    return copy.withUnsafeBytes { LogSlice.soundBytes($0) }
  }
  #expect(sound(flipping: nil) == whole.count)
  #expect(sound(flipping: 2 * size + 40) == 2 * size)
  #expect(sound(flipping: 2 * size + 7) <= 2 * size)
}
