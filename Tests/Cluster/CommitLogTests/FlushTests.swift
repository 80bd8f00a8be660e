import CommitLog
import Primitives
import SimulatedMachine
import Testing

/// Syncs on another thread while the log is in use. The tests have one thread: they call `perform` between two calls of
/// the log's owner.
@Suite struct BackgroundFlushes {
  private func smallSegments() -> LogConfig {
    var config = LogConfig()
    config.segmentBytes = 1000
    return config
  }

  /// A flush of ended segments moves the recovery point exactly to the start of the active segment.
  @Test func endedSegmentsMoveTheRecoveryPoint() throws {
    let log = try openLog(MemoryFileSystem(), smallSegments())
    #expect(!log.hasEndedSegmentsToFlush)
    while log.segmentBaseOffsets.count < 4 { try log.add(try makeBatch(2, padding: 100)) }
    #expect(log.hasEndedSegmentsToFlush)
    let flush = try #require(try log.beginFlush(.endedSegments))
    #expect(!log.hasEndedSegmentsToFlush, "one is under way")
    #expect(try log.beginFlush(.everything) == nil)
    try log.add(try makeBatch(2, padding: 100))
    #expect(log.recoveryPoint == .zero, "nothing is durable before the sync has ended")
    #expect(flush.perform() == nil)
    try log.finishFlush(flush, nil)
    #expect(log.recoveryPoint == flush.upTo && flush.upTo == log.segmentBaseOffsets[3])
    #expect(log.recoveryPoint < log.logEndOffset)
    #expect(try log.beginFlush(.endedSegments) == nil)
  }

  /// Goal: segments that end because of their age make no append wait for the disk. Method: the smallest `segment.ms`,
  /// and each flush that the log asks for. At last one takes too long.
  @Test func agedSegmentsEndWithoutASyncOnTheLogsThread() throws {
    let disk = MemoryFileSystem()
    var config = LogConfig()
    config.segmentMs = 1
    let log = try openLog(disk, config)
    log.isFlushedInBackground = true
    var syncs = 0
    for index in 0..<20 {
      let before = disk.syncCount
      try log.add(try makeBatch(1, timestamp: start + Int64(index) * 10))
      syncs += disk.syncCount - before
      if log.hasEndedSegmentsToFlush, let flush = try log.beginFlush(.endedSegments) {
        try log.finishFlush(flush, flush.perform())
      }
    }
    #expect(syncs == 0 && log.segmentBaseOffsets.count == 19)

    try log.add(try makeBatch(1, timestamp: start + 1000))
    let flush = try #require(try log.beginFlush(.endedSegments))
    for (age, count) in [(0, 20), (999, 20), (1000, 21)] {
      try log.add(try makeBatch(1, timestamp: start + 2000), now: start + Int64(age))
      #expect(log.segmentBaseOffsets.count == count)
    }
    try log.finishFlush(flush, flush.perform())
  }

  @Test(arguments: [false, true]) func aSegmentThatWaitsForAFlushEndsWithoutAnotherRecord(isClosed: Bool) throws {
    var config = LogConfig()
    config.segmentMs = 1
    let log = try openLog(MemoryFileSystem(), config)
    log.isFlushedInBackground = true
    for age in Int64(0)...1 { try log.add(try makeBatch(1, timestamp: start + 10 * age)) }
    #expect(log.segmentBaseOffsets == [.zero])
    let flush = try #require(try log.beginFlush(.endedSegments))
    if isClosed { try log.close(clean: false) }
    try log.finishFlush(flush, flush.perform())
    #expect(log.segmentBaseOffsets == (isClosed ? [.zero] : [.zero, Offset(2)]))
  }

  /// After a kill, recovery reads only the segments from the recovery point on.
  @Test func onlyWhatLiesBehindTheRecoveryPointIsScanned() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk, smallSegments())
    while log.segmentBaseOffsets.count < 6 { try log.add(try makeBatch(2, padding: 100)) }
    let whole = try openLog(disk, smallSegments())
    #expect(whole.recoveredBytes == log.sizeInBytes)
    let flush = try #require(try log.beginFlush(.endedSegments))
    try log.finishFlush(flush, flush.perform())
    let after = try openLog(disk, smallSegments(), recoveryPoint: log.recoveryPoint)
    #expect(after.logEndOffset == log.logEndOffset)
    #expect(after.recoveredBytes > 0 && after.recoveredBytes <= 1000)
  }

  /// If the log is truncated during a sync, the recovery point does not move beyond its end.
  @Test func aCutEndsWhatAFlushPromised() throws {
    let log = try openLog(MemoryFileSystem(), smallSegments())
    while log.segmentBaseOffsets.count < 4 { try log.add(try makeBatch(2, padding: 100)) }
    let flush = try #require(try log.beginFlush(.everything))
    try log.truncate(to: Offset(4))
    for _ in 0..<20 { try log.add(try makeBatch(2, padding: 100), epoch: 1) }
    try log.finishFlush(flush, flush.perform())
    #expect(log.recoveryPoint == .zero)
    let next = try #require(try log.beginFlush(.everything))
    try log.finishFlush(next, next.perform())
    #expect(log.recoveryPoint == log.logEndOffset)
  }

  /// Goal: after a sync on the log's own thread, everything is durable. Method: another thread has
  /// not begun an earlier sync when the power fails.
  @Test(arguments: 0..<20) func aSyncDoesNotRelyOnAnotherOne(seed: Int) throws {
    var random = RandomSource(seed: UInt64(seed))
    let disk = MemoryFileSystem()
    let log = try openLog(disk, smallSegments())
    try log.flush()
    while log.segmentBaseOffsets.count < 3 { try log.add(try makeBatch(2, padding: 100), epoch: 4) }
    _ = try #require(try log.beginFlush(.endedSegments))
    try log.flush()
    disk.crash(using: &random)
    let again = try openLog(disk, smallSegments(), recoveryPoint: log.recoveryPoint)
    #expect(again.logEndOffset == log.logEndOffset && again.epochs == log.epochs)
  }

  /// After a failed sync, the log never syncs again and accepts nothing. (The kernel has marked the lost pages as
  /// clean.)
  @Test func aFailedSyncEndsTheLog() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    try log.add(try makeBatch())
    let flush = try #require(try log.beginFlush(.everything))
    disk.failNextSync = true
    let failure = flush.perform()
    #expect(failure?.kind == .inputOutput)
    #expect(throws: LogError.self) { try log.finishFlush(flush, failure) }
    #expect(log.hasFailed && log.recoveryPoint == .zero)
    #expect(throws: LogError.failed) { try log.add(try makeBatch()) }
  }

  /// A sync may be repeated if it only lacked file descriptors, unless the log has failed for another reason since.
  @Test func aLackOfDescriptorsDoesNotReviveAFailedLog() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    try log.add(try makeBatch())
    let flush = try #require(try log.beginFlush(.everything))
    disk.maxOpenFiles = 0
    let failure = flush.perform()
    #expect(failure?.kind == .tooManyOpenFiles)
    disk.maxOpenFiles = nil
    disk.failNextSync = true
    #expect(throws: LogError.self) { try log.flush() }
    #expect(throws: LogError.self) { try log.finishFlush(flush, failure) }
    #expect(log.hasFailed)
  }

  /// Retention may remove segments during a sync. This is not an error.
  @Test func segmentsThatGoMeanwhileAreNoError() throws {
    var config = smallSegments()
    config.retentionBytes = 1
    let log = try openLog(MemoryFileSystem(), config)
    while log.segmentBaseOffsets.count < 4 { try log.add(try makeBatch(2, padding: 100)) }
    let flush = try #require(try log.beginFlush(.endedSegments))
    #expect(try log.deleteOldSegments(now: start, highWatermark: log.logEndOffset) == 3)
    try log.finishFlush(flush, flush.perform())
    #expect(!log.hasFailed && log.recoveryPoint == flush.upTo)
  }

  /// The power fails after a background flush. Everything that the flush covered survives, with appends before, during
  /// and after it.
  @Test(arguments: 0..<200) func whatABackgroundFlushCoveredSurvives(seed: Int) throws {
    var random = RandomSource(seed: UInt64(seed))
    let disk = MemoryFileSystem()
    var log = try openLog(disk, smallSegments())
    try log.flush()
    func addSome() throws {
      for _ in 0..<Int.random(in: 1...20, using: &random) {
        let padding = Int.random(in: 0...300, using: &random)
        try log.add(
          try makeBatch(2, padding: padding, producer: 1, epoch: 0, sequence: Int32(log.logEndOffset.rawValue)))
      }
    }
    for _ in 0..<3 {
      try addSome()
      if let flush = try log.beginFlush(random.chance(0.5) ? .everything : .endedSegments) {
        try addSome()
        let failure = flush.perform()
        try addSome()
        try log.finishFlush(flush, failure)
        #expect(log.recoveryPoint == flush.upTo)
      }
      let before = try bytes(of: log)
      let point = log.recoveryPoint
      disk.crash(using: &random)
      log = try openLog(disk, smallSegments(), recoveryPoint: point)
      #expect(log.logEndOffset >= point)
      let after = try bytes(of: log)
      #expect(before.prefix(after.count).elementsEqual(after))
      #expect(log.producers.producer(ProducerID(1))?.lastSequence == (try readAll(log)).last?.lastSequence)
      try log.flush()
    }
  }

  /// A clean shutdown syncs only what is new since the last one.
  @Test func closingSyncsOnlyWhatIsNew() throws {
    let disk = MemoryFileSystem()
    var log = try openLog(disk, smallSegments())
    for _ in 0..<30 { try log.add(try makeBatch(2, padding: 100)) }
    try log.close(clean: true)
    var random = RandomSource(seed: 1)
    disk.crash(using: &random)
    log = try openLog(disk, smallSegments(), recoveryPoint: log.recoveryPoint, clean: true)
    #expect(log.logEndOffset == Offset(60))
    let before = disk.syncCount
    try log.close(clean: true)
    #expect(disk.syncCount == before)
    // Now there is a new record, and a background flush that has not ended. Closing the log must sync the record.
    log = try openLog(disk, smallSegments(), recoveryPoint: log.recoveryPoint, clean: true)
    try log.add(try makeBatch(1))
    let flush = try #require(try log.beginFlush(.everything))
    try log.close(clean: true)
    #expect(disk.syncCount > before && log.recoveryPoint == Offset(61))
    disk.crash(using: &random)
    try log.finishFlush(flush, nil)
    #expect(
      try openLog(disk, smallSegments(), recoveryPoint: log.recoveryPoint, clean: true).logEndOffset == Offset(61))
  }

  /// By default, only ended segments are synced. That must be enough to store higher high watermarks again.
  @Test func aTruncationIsDurableWhenItsSegmentIsSynced() throws {
    let log = try openLog(MemoryFileSystem(), smallSegments())
    func flushEndedSegments() throws {
      let flush = try #require(try log.beginFlush(.endedSegments))
      try log.finishFlush(flush, flush.perform())
    }
    for _ in 0..<3 { try log.add(try makeBatch(1)) }
    try log.truncate(to: Offset(2))
    try flushEndedSegments()
    #expect(log.unflushedCut != nil)
    while log.segmentBaseOffsets.count < 3 { try log.add(try makeBatch(1, padding: 100)) }
    try flushEndedSegments()
    #expect(log.unflushedCut == nil)
  }

  /// Each byte is handed to the disk once, in whole pages. A new segment begins again at its start.
  @Test func theDiskGetsNewBytesInSmallParts() throws {
    var config = LogConfig()
    config.segmentBytes = 700_000
    let log = try openLog(MemoryFileSystem(), config)
    var parts: [Range<Int>] = []
    for _ in 0..<100 {
      try log.add(try makeBatch(1, padding: 10_000))
      if log.isDueForWriteOut { parts.append(log.beginWriteOut().range) }
    }
    #expect(log.segmentBaseOffsets.count == 2)
    #expect(parts.map(\.lowerBound) == [0, parts[0].upperBound, 0])
    #expect(parts.allSatisfy { $0.upperBound % 4096 == 0 && (250_000..<280_000).contains($0.count) })
    #expect(!log.isDueForWriteOut)
  }

  /// A new epoch is written before the recovery point moves past its start. Until then, recovery finds it in the log.
  @Test func epochsAreThereAfterACrash() throws {
    for flushes in [false, true] {
      let disk = MemoryFileSystem()
      let log = try openLog(disk, smallSegments())
      for epoch in 0..<6 {
        try log.beginEpoch(LeaderEpoch(Int32(epoch)))
        for _ in 0..<3 { try log.add(try makeBatch(2, padding: 100), epoch: Int32(epoch)) }
        if flushes, let flush = try log.beginFlush(.endedSegments) { try log.finishFlush(flush, flush.perform()) }
      }
      // First a kill, which keeps the page cache, then also a power failure.
      let killed = try openLog(disk, smallSegments(), recoveryPoint: log.recoveryPoint)
      #expect(killed.epochs == log.epochs)
      #expect(flushes == (log.recoveryPoint > .zero))
    }
  }
}
