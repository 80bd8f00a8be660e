import CommitLog
import PosixFiles
import Primitives
import Records
import SimulatedMachine
import Testing

@Suite struct Appending {
  @Test func leaderStampsOffsetsAndEpochs() throws {
    let log = try openLog(MemoryFileSystem())
    #expect(try log.add(try makeBatch(3)).lastOffset == Offset(2))
    let two = try log.add(try makeBatch(2) + makeBatch(4), epoch: 5)
    #expect(two.baseOffset == Offset(3) && two.lastOffset == Offset(8))
    #expect(log.logEndOffset == Offset(9))
    #expect(log.latestEpoch == LeaderEpoch(5))
    #expect(log.endOffset(for: LeaderEpoch(2))?.offset == Offset(3))
    #expect(log.endOffset(for: LeaderEpoch(6)) == nil)
    #expect(try readAll(log).map(\.baseOffset.rawValue) == [0, 3, 5])
  }

  /// An append is a single write to the disk, also with several batches. A new epoch needs another write.
  @Test func anAppendIsOneWrite() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    try log.add(try makeBatch())
    let before = disk.writeCount
    for _ in 0..<50 { try log.add(try makeBatch(3) + makeBatch(3)) }
    #expect(disk.writeCount == before + 50)
  }

  @Test func followersCopyTheLeaderByteForByte() throws {
    var config = LogConfig()
    config.segmentBytes = 1000
    let leader = try openLog(MemoryFileSystem(), config)
    for index in 0..<40 { try leader.add(try makeBatch(2, padding: 40), epoch: Int32(index / 9)) }
    let follower = try openLog(MemoryFileSystem(), config)
    while follower.logEndOffset < leader.logEndOffset {
      let slice = try #require(
        try leader.locate(from: follower.logEndOffset, maxBytes: 700, upTo: leader.logEndOffset, minOneBatch: true))
      var part = [UInt8](repeating: 0, count: slice.length)
      _ = try part.withUnsafeMutableBytes { try leader.read(slice, into: $0) }
      try follower.follow(part)
    }
    #expect(try bytes(of: follower) == bytes(of: leader))
    #expect(follower.epochs == leader.epochs)
    #expect(leader.segmentBaseOffsets.count > 3)
    // Batches that do not follow the log's end, or have a wrong checksum, do not change the log.
    let all = try bytes(of: leader)
    #expect(throws: LogError.unexpectedOffset(first: 0, expected: 80)) { try follower.follow(all) }
    var damaged = try bytes(of: leader, from: Offset(78))
    let fresh = try openLog(MemoryFileSystem())
    damaged[70] ^= 1
    #expect(throws: LogError.self) { try fresh.follow(damaged) }
    #expect(fresh.logEndOffset == .zero && fresh.sizeInBytes == 0)
  }

  /// Goal: a new replica can copy a log that starts within a batch. Method: a client has deleted
  /// half of a batch.
  @Test func aLogThatStartsWithinABatchIsCopied() throws {
    let leader = try openLog(MemoryFileSystem())
    for _ in 0..<3 { try leader.add(try makeBatch(4)) }
    try leader.advanceLogStart(to: Offset(6))
    let disk = MemoryFileSystem()
    let follower = try openLog(disk)
    try follower.truncateFully(startingAt: leader.logStartOffset)
    let copied = try bytes(of: leader)
    try follower.follow(copied)
    try follower.close(clean: true)
    for log in [follower, try openLog(disk, recoveryPoint: Offset(12), logStart: Offset(6), clean: true)] {
      #expect(log.logStartOffset == Offset(6) && log.logEndOffset == Offset(12))
      #expect(try log.epochs == leader.epochs && bytes(of: log) == copied)
    }
    // A batch that the log already has is still refused.
    #expect(throws: LogError.unexpectedOffset(first: 4, expected: 12)) { try follower.follow(copied) }
  }

  /// `locate` returns whole batches: the right first one, and none at or above `upTo`. Tests every start and several
  /// limits.
  @Test func locateEqualsALinearScan() throws {
    var config = LogConfig()
    config.segmentBytes = 9000
    config.indexIntervalBytes = 500
    let disk = MemoryFileSystem()
    let log = try openLog(disk, config)
    var random = RandomSource(seed: 3)
    for _ in 0..<150 {
      try log.add(
        try makeBatch(Int.random(in: 1...4, using: &random), padding: Int.random(in: 0...300, using: &random)))
    }
    try log.close(clean: true)
    for candidate in [log, try openLog(disk, config, recoveryPoint: log.logEndOffset, clean: true)] {
      let headers = try readAll(candidate)
      var base: [Offset: Int] = [:]
      var size = 0
      for segment in candidate.segmentBaseOffsets { base[segment] = 0 }
      let bases = candidate.segmentBaseOffsets
      for _ in 0..<2000 {
        let from = Offset(Int64.random(in: 0..<candidate.logEndOffset.rawValue, using: &random))
        let upTo = Offset(Int64.random(in: 0...candidate.logEndOffset.rawValue, using: &random))
        let maxBytes = Int.random(in: 0...6000, using: &random)
        let first = try #require(headers.firstIndex { $0.lastOffset >= from })
        let end = bases.first { $0 > headers[first].baseOffset } ?? candidate.logEndOffset
        size = 0
        var count = 0
        for header in headers[first...] where from < upTo {
          guard header.lastOffset < upTo, header.baseOffset < end else { break }
          if size + header.totalSize > maxBytes, count > 0 { break }
          size += header.totalSize
          count += 1
        }
        let slice = try candidate.locate(from: from, maxBytes: maxBytes, upTo: upTo, minOneBatch: true)
        #expect(slice?.length ?? 0 == size)
        if let slice { #expect(slice.baseOffset == headers[first].baseOffset) }
        if size > maxBytes {
          #expect(try candidate.locate(from: from, maxBytes: maxBytes, upTo: upTo, minOneBatch: false) == nil)
        }
      }
    }
    #expect(throws: LogError.offsetOutOfRange(-1, start: 0, end: log.logEndOffset.rawValue)) {
      _ = try log.locate(from: Offset(-1), maxBytes: 1, upTo: log.logEndOffset, minOneBatch: true)
    }
  }

  /// Goal: a follower gets the same batches from memory as from the file, also after a truncation.
  @Test func uncommittedBatchesAreCopiedFromMemory() throws {
    let log = try openLog(MemoryFileSystem())
    func isCopied(from offset: Int64) throws -> Bool {
      guard
        let slice = try log.locate(
          from: Offset(offset), maxBytes: 1 << 20, upTo: log.logEndOffset, minOneBatch: true)
      else { return false }
      var copy = [UInt8](repeating: 0, count: slice.length)
      guard copy.withUnsafeMutableBytes({ log.copyUncommitted(slice, into: $0) }) else { return false }
      #expect(try copy == bytes(of: log, from: Offset(offset)))
      return true
    }
    try log.add(makeBatch(2))
    try log.add(makeBatch(1, value: "second"))
    #expect(try isCopied(from: 0))
    #expect(try isCopied(from: 2))
    try log.truncate(to: Offset(2))
    #expect(try !isCopied(from: 0))
    try log.add(makeBatch(1, value: "other"))
    #expect(try isCopied(from: 2))
    log.advance(highWatermark: Offset(2))
    #expect(try isCopied(from: 2))
    log.advance(highWatermark: Offset(3))
    #expect(try !isCopied(from: 2))
    // Larger batches are not kept.
    try log.add(makeBatch(1, padding: 5000))
    #expect(try !isCopied(from: 3))
  }

  @Test func aFullDiskTakesTheAppendBackAndTheLogGoesOn() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    try log.add(try makeBatch())
    disk.capacity = 0
    let batch = try makeBatch()
    #expect(throws: LogError.self) { try log.add(batch) }
    #expect(log.logEndOffset == Offset(1))
    disk.capacity = nil
    #expect(try log.add(batch).baseOffset == Offset(1))
    #expect(try readAll(log).count == 2)
  }

  /// After a failed sync, the log accepts nothing until it is opened again.
  @Test func aFailedSyncEndsTheLog() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    try log.add(try makeBatch())
    disk.failNextSync = true
    #expect(throws: LogError.self) { try log.flush() }
    #expect(log.recoveryPoint == .zero)
    let batch = try makeBatch()
    #expect(throws: LogError.failed) { try log.add(batch) }
    #expect(throws: LogError.failed) { try log.flush() }
  }

  /// Each segment ends a little earlier than `segment.ms`, and each at another time.
  @Test func segmentsRollWithAJitter() throws {
    var config = LogConfig()
    config.segmentMs = 10_000
    config.segmentJitterMs = 5000
    var ages: Set<Int64> = []
    for number in 0..<20 {
      let log = try openLog(MemoryFileSystem(), config, at: "log-\(number)")
      var time = start
      while log.segmentBaseOffsets.count == 1 {
        try log.add(try makeBatch(1, timestamp: time), now: time)
        time += 500
      }
      ages.insert(time - start)
    }
    #expect(ages.allSatisfy { $0 > 5000 && $0 <= 11_000 } && ages.count > 4)
    // In a compacted log, segments also end after `max.compaction.lag.ms`.
    config.segmentJitterMs = 0
    config.compacts = true
    config.maxCompactionLagMs = 2000
    let log = try openLog(MemoryFileSystem(), config)
    for step in 0..<6 { try log.add(try makeBatch(1, timestamp: start + Int64(step) * 500), now: start) }
    #expect(log.segmentBaseOffsets == [.zero, Offset(5)])
  }

  /// Goal: a very short `segment.ms` does not create four files for each batch for ever. Method: timestamps increase
  /// faster than the clock.
  @Test func aLogWithVeryManySegmentsBeginsNewOnesLessOften() throws {
    let folder = try TemporaryFolder()
    var config = LogConfig()
    config.segmentMs = 1
    let log = try openLog(PosixFileSystem(survivesPowerLoss: false), config, at: folder.path + "/log")
    for index in 0..<1100 { try log.add(try makeBatch(1, timestamp: start + Int64(index) * 10)) }
    #expect(log.segmentBaseOffsets.count == 1001)
    for later in 1...3 { try log.add(try makeBatch(1, timestamp: start + 20_000), now: start + Int64(later)) }
    #expect(log.segmentBaseOffsets.count == 1002)
  }
}
