import CommitLog
import Primitives
import Records
import SimulatedMachine
import Testing

/// The records that were written to a log, to compare them with the log after compaction.
private struct Written {
  struct Row: Equatable {
    var key: String
    var value: String?
  }
  var rows: [Int64: Row] = [:]

  mutating func cut(to end: Offset) { rows = rows.filter { $0.key < end.rawValue } }

  /// Checks that the log has only records that were written, and the last one of each key. A last record that is a
  /// tombstone may be missing.
  func check(_ log: PartitionLog) throws {
    var last: [String: Int64] = [:]
    for (offset, row) in rows { last[row.key] = max(last[row.key] ?? -1, offset) }
    var found: [String: Int64] = [:]
    for row in try contents(of: log) {
      #expect(rows[row.offset] == Row(key: row.key ?? "", value: row.value), "offset \(row.offset)")
      found[row.key ?? ""] = row.offset
    }
    for (key, offset) in last {
      if let known = found[key] {
        #expect(known == offset, "the last record of \(key)")
      } else {
        #expect(rows[offset]?.value == nil, "\(key) is lost")
      }
    }
  }
}

/// Changes the log between the steps of a compaction.
@Suite struct Cleaning {
  /// Method: random logs have small segments, all codecs, gaps, tombstones and an idempotent producer. They are
  /// appended to, truncated above the high watermark, emptied, and compacted with little memory, in random order. The
  /// power fails between these steps and within them. After each crash and at the end, the test checks records and
  /// indexes.
  @Test(arguments: 0..<100) func nothingIsLostOrMovedWhateverHappensMeanwhile(seed: Int) throws {
    var random = RandomSource(seed: UInt64(seed))
    var config = LogConfig()
    config.segmentBytes = Int.random(in: 500...4000, using: &random)
    config.indexIntervalBytes = Int.random(in: 100...600, using: &random)
    config.compacts = true
    config.deletes = false
    config.minCleanableDirtyRatio = random.chance(0.5) ? 0 : 0.3
    config.deleteRetentionMs = 5000
    let disk = MemoryFileSystem()
    var log = try openLog(disk, config)
    try log.flush()
    var written = Written()
    var highWatermark = Offset.zero
    var stored = Offset.zero
    var now = start
    var cleaner: LogCleaner?
    var settings = CleanerSettings()
    settings.keyBufferBytes = Int.random(in: 24 * 16...24 * 200, using: &random)
    settings.bufferBytes = 4096

    func append() throws {
      let codec = CompressionCodec.allCases[Int.random(in: 0..<5, using: &random)]
      var builder = RecordBatchBuilder(
        codec: codec, producerID: ProducerID(1), producerEpoch: 0,
        baseSequence: (log.producers.producer(ProducerID(1))?.lastSequence ?? -1) + 1)
      let base = log.logEndOffset.rawValue
      for index in 0..<Int64.random(in: 1...4, using: &random) {
        let key = "key \(Int.random(in: 0..<30, using: &random))"
        let value = random.chance(0.2) ? nil : "\(base + index) " + String(repeating: "v", count: Int(index) * 30)
        builder.append(key: Array(key.utf8), value: value.map { Array($0.utf8) }, timestamp: now)
        // Noted before the call, because a failed append may be there after the crash.
        written.rows[base + index] = Written.Row(key: key, value: value)
      }
      try log.add(try builder.build(), now: now)
      try sync()
    }

    func sync() throws {
      try log.flush()
      stored = log.recoveryPoint
    }

    func step() throws {
      now += Int64.random(in: 0...500, using: &random)
      switch Int.random(in: 0..<100, using: &random) {
      case 0..<35: try append()
      case 35..<40: highWatermark = log.logEndOffset
      // No power failure within a truncation. `CrashTests` have other tests for that.
      case 40..<42 where disk.operationsUntilPowerCut == nil:
        try log.truncate(to: Offset(.random(in: highWatermark.rawValue...log.logEndOffset.rawValue, using: &random)))
        try sync()
        written.cut(to: log.logEndOffset)
      case 42 where disk.operationsUntilPowerCut == nil && random.chance(0.1):
        try log.truncateFully(startingAt: log.logEndOffset)
        try sync()
        written = Written()
        highWatermark = log.logEndOffset
      default:
        if let running = cleaner {
          if try log.advance(running) { running.work() } else { cleaner = nil }
        } else {
          cleaner = try log.beginCleaning(settings, now: now, upTo: highWatermark)
        }
      }
    }

    for _ in 0..<4 {
      if random.chance(0.7) { disk.operationsUntilPowerCut = Int.random(in: 50...1500, using: &random) }
      do {
        for _ in 0..<400 { try step() }
        try written.check(log)
      } catch let error as LogError {
        guard case .file = error else { throw error }
      }
      let sequences = log.producers
      disk.crash(using: &random)
      cleaner = nil
      let end = log.logEndOffset
      log = try openLog(disk, config, recoveryPoint: stored, now: now)
      #expect(log.logEndOffset >= stored)
      written.cut(to: log.logEndOffset)
      try written.check(log)
      if log.logEndOffset == end, end > .zero {
        #expect(log.producers.producer(ProducerID(1))?.lastSequence == sequences.producer(ProducerID(1))?.lastSequence)
      }
      for header in try readAll(log) {
        let slice = try log.locate(from: header.lastOffset, maxBytes: 1, upTo: log.logEndOffset, minOneBatch: true)
        #expect(slice?.baseOffset == header.baseOffset && slice?.length == header.totalSize)
      }
      try sync()
      highWatermark = min(highWatermark, log.logEndOffset)
    }
    // The next passes complete what was interrupted. Then each key occurs once.
    log.config.minCleanableDirtyRatio = 0
    for _ in 0..<10 { try append() }
    _ = try log.compact(now: now, upTo: log.logEndOffset, settings: settings)
    try written.check(log)
    let active = try #require(log.segmentBaseOffsets.last)
    let closed = try contents(of: log).filter { $0.offset < active.rawValue }
    #expect(Set(closed.map(\.key)).count == closed.count)
  }

  private func filled(_ disk: MemoryFileSystem, segments: Int = 12) throws -> PartitionLog {
    var config = LogConfig()
    config.segmentBytes = 1000
    config.compacts = true
    config.deletes = false
    let log = try openLog(disk, config)
    while log.segmentBaseOffsets.count <= segments {
      try log.add(try makeBatch(1, key: "key \(log.logEndOffset.rawValue % 7)", value: "\(log.logEndOffset)"))
    }
    try log.flush()
    return log
  }

  /// A flipped bit in a closed segment only ends this log's compaction. The damaged bytes never get a new, valid
  /// checksum.
  @Test func damageStopsTheCleaningAndIsKept() throws {
    let disk = MemoryFileSystem()
    let log = try filled(disk)
    let base = log.segmentBaseOffsets[5].rawValue
    let name = "log/" + String(repeating: "0", count: 20 - String(base).count) + "\(base).log"
    disk.flipBit(of: name, at: 70, bit: 3)
    let before = try disk.contents(of: name)
    do {
      _ = try log.compact(now: start, upTo: log.logEndOffset)
      Issue.record("wrong bytes were compacted")
    } catch {
      guard case .damaged(let segment, _, _) = error else { throw error }
      #expect(segment == base)
    }
    #expect(log.damage != nil && !log.hasFailed)
    #expect(try disk.contents(of: name) == before)
    #expect(try log.beginCleaning(CleanerSettings(), now: start, upTo: log.logEndOffset) == nil)
    let end = log.logEndOffset
    #expect(try log.add(try makeBatch(1, key: "key 1")).baseOffset == end)
    #expect(try disk.list("log").allSatisfy { !$0.hasSuffix(".cleaned") && !$0.hasSuffix(".swap") })
  }

  /// A record that a power failure could remove does not replace an older one.
  @Test func onlyWhatIsDurableIsCompacted() throws {
    let log = try filled(MemoryFileSystem())
    _ = try log.compact(now: start, upTo: log.logEndOffset)
    let durable = log.recoveryPoint
    for index in 0..<100 { try log.add(try makeBatch(1, key: "key \(index % 7)")) }
    #expect(log.segmentBaseOffsets.count > 4)
    #expect(try log.beginCleaning(CleanerSettings(), now: start, upTo: log.logEndOffset) == nil)
    #expect(log.recoveryPoint == durable)
    try log.flush()
    #expect(try log.beginCleaning(CleanerSettings(), now: start, upTo: log.logEndOffset) != nil)
  }

  /// Truncating a log during a pass voids the pass, whatever its step is.
  @Test(arguments: 0..<24) func aCutMakesThePassVoid(steps: Int) throws {
    let disk = MemoryFileSystem()
    let log = try filled(disk)
    let cleaner = try #require(try log.beginCleaning(CleanerSettings(), now: start, upTo: log.logEndOffset))
    var taken = 0
    while taken < steps, try log.advance(cleaner) {
      cleaner.work()
      taken += 1
    }
    let isOver = taken < steps
    try log.truncate(to: Offset(20))
    let left = try contents(of: log).map(\.offset)
    #expect(left.allSatisfy { $0 < 20 })
    for index in 0..<10 { try log.add(try makeBatch(1, key: "new \(index)"), epoch: 1) }
    let kept = try bytes(of: log)
    #expect(try isOver || !log.advance(cleaner))
    #expect(try bytes(of: log) == kept)
    #expect(try disk.list("log").allSatisfy { !$0.hasSuffix(".cleaned") && !$0.hasSuffix(".swap") })
    try log.flush()
    #expect(try bytes(of: try openLog(disk, log.config, recoveryPoint: log.recoveryPoint)) == kept)
  }

  /// After a clean shutdown during a pass, the log opens with the same records.
  @Test(arguments: 0..<12) func aStopInOrderEndsThePass(steps: Int) throws {
    let disk = MemoryFileSystem()
    let log = try filled(disk)
    let cleaner = try #require(try log.beginCleaning(CleanerSettings(), now: start, upTo: log.logEndOffset))
    for _ in 0..<steps where try log.advance(cleaner) { cleaner.work() }
    try log.close(clean: true)
    let before = try contents(of: log).map(\.offset)
    let again = try openLog(disk, log.config, recoveryPoint: log.recoveryPoint, clean: true)
    #expect(try contents(of: again).map(\.offset) == before)
    #expect(again.logEndOffset == log.logEndOffset)
  }

  /// Followers can fetch up to the end of a log whose last record was an expired tombstone.
  @Test func theEndOfALogIsReachedWithoutItsLastRecord() throws {
    let log = try filled(MemoryFileSystem())
    var builder = RecordBatchBuilder(baseOffset: log.logEndOffset, leaderEpoch: LeaderEpoch(0))
    builder.deleteHorizon = start - 10
    builder.append(key: [1], value: nil, timestamp: start - 1000)
    try log.follow(try builder.build())
    let end = log.logEndOffset
    try log.add(try makeBatch(1, key: "beyond"))
    // Records after a truncation go to a new segment. This one stays empty.
    try log.truncate(to: end)
    #expect(try log.compact(now: start, upTo: end) > 0)
    let last = try #require(try readAll(log).last)
    #expect(last.nextOffset == end && last.recordCount == 0 && log.logEndOffset == end)
  }

  /// A log with more keys than the buffer holds needs several passes. The result is the same.
  @Test func littleMemoryTakesMorePasses() throws {
    var results: [[Int64]] = []
    for buffer in [24 * 20, 1 << 20] {
      let disk = MemoryFileSystem()
      var config = try filled(MemoryFileSystem()).config
      config.minCleanableDirtyRatio = 0
      let log = try openLog(disk, config)
      for index in 0..<600 { try log.add(try makeBatch(2, key: "key \(index * 7 % 100)", value: "\(index)")) }
      try log.flush()
      var settings = CleanerSettings()
      settings.keyBufferBytes = buffer
      var passes = 0
      while let cleaner = try log.beginCleaning(settings, now: start, upTo: log.logEndOffset) {
        while try log.advance(cleaner) { cleaner.work() }
        passes += 1
      }
      #expect(passes == 1 || buffer < 1000 && passes > 5)
      let active = try #require(log.segmentBaseOffsets.last)
      results.append(try contents(of: log).map(\.offset).filter { $0 < active.rawValue })
    }
    #expect(results[0] == results[1] && results[0].count <= 100)
  }

  /// SipHash's official test vectors for 128 bits: no bytes, and the bytes 0 to 14.
  @Test func keysAreHashedAsSipHashSays() {
    let secret = KeyHash.Secret(low: 0x0706_0504_0302_0100, high: 0x0f0e_0d0c_0b0a_0908)
    func hash(_ bytes: [UInt8]) -> KeyHash { bytes.withUnsafeBytes { KeyHash($0, secret: secret) } }
    #expect(hash([]) == KeyHash(low: 0xe6a8_25ba_047f_81a3, high: 0x9302_55c7_1472_f66d))
    #expect(hash(Array(0..<15)) == KeyHash(low: 0x11a8_b033_99e9_9354, high: 0xd9c3_cf97_0fec_087e))
  }
}
