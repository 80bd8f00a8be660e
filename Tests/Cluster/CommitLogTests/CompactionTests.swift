import CommitLog
import Primitives
import Records
import SimulatedMachine
import Testing

@Suite struct Compacting {
  /// After compaction, the last value of each key is the same, with the same offset. Closed segments have each key only
  /// once.
  @Test(arguments: 1...20) func lastValuesStayWhereTheyAre(seed: UInt64) throws {
    var random = RandomSource(seed: seed)
    var config = LogConfig()
    config.segmentBytes = 1500
    config.compacts = true
    config.deletes = false
    config.deleteRetentionMs = 1000
    config.minCleanableDirtyRatio = 0
    let disk = MemoryFileSystem()
    let log = try openLog(disk, config)
    func table() throws -> [String: String] {
      var table: [String: String] = [:]
      for row in try contents(of: log) { table[row.key ?? "?"] = row.value.map { "\(row.offset) \($0)" } }
      return table
    }
    for round in 0..<3 {
      for index in 0..<80 {
        let key = "key \(Int.random(in: 0..<12, using: &random))"
        try log.add(try makeBatch(1, key: key, value: random.chance(0.2) ? nil : "\(round) \(index)"))
      }
      let before = try table()
      let end = log.logEndOffset
      #expect(try log.compact(now: start + Int64(round) * 2000, upTo: end) > 0)
      #expect(try table() == before)
      #expect(log.logEndOffset == end)
      let active = try #require(log.segmentBaseOffsets.last)
      let closed = try contents(of: log).filter { $0.offset < active.rawValue }
      #expect(Set(closed.map(\.key)).count == closed.count)
    }
    // A later pass with new records removes tombstones that an earlier pass has seen long enough ago.
    for pass in 1...2 {
      for index in 0..<40 { try log.add(try makeBatch(1, key: "key \(index % 3)", value: "last \(pass) \(index)")) }
      _ = try log.compact(now: start + Int64(pass) * 100_000, upTo: log.logEndOffset)
    }
    let active = try #require(log.segmentBaseOffsets.last)
    #expect(try contents(of: log).filter { $0.offset < active.rawValue }.allSatisfy { $0.value != nil })
    let again = try openLog(disk, config)
    #expect(try bytes(of: again) == bytes(of: log))
    #expect(again.logEndOffset == log.logEndOffset)
  }

  /// The remaining records of many segments may need several new ones. None is larger than `segment.bytes`.
  @Test func whatStaysMayFillSeveralSegments() throws {
    var config = LogConfig()
    config.segmentBytes = 2000
    config.compacts = true
    config.deletes = false
    let log = try openLog(MemoryFileSystem(), config)
    // Two of five records are the last of their keys.
    for index in 0..<400 {
      try log.add(try makeBatch(1, key: index % 5 < 3 ? "hot \(index % 3)" : "cold \(index)", value: "\(index)"))
    }
    let before = try contents(of: log).reduce(into: [:]) { $0[$1.key] = $1.offset }
    let segments = log.segmentBaseOffsets.count
    #expect(try log.compact(now: start, upTo: log.logEndOffset) > 0)
    #expect(log.segmentBaseOffsets.count < segments && log.segmentBaseOffsets.count > 4)
    #expect(try contents(of: log).reduce(into: [:]) { $0[$1.key] = $1.offset } == before)
    #expect(log.logEndOffset == Offset(400))
  }

  /// A log is compacted if enough of it is new, or if a new record has waited too long. Young records are never
  /// compacted.
  @Test func compactionWaitsUntilItIsWorthIt() throws {
    var config = LogConfig()
    config.segmentBytes = 1000
    config.compacts = true
    config.minCleanableDirtyRatio = 0.5
    let log = try openLog(MemoryFileSystem(), config)
    func fill(_ segments: Int, at time: Int64) throws {
      let wanted = log.segmentBaseOffsets.count + segments
      while log.segmentBaseOffsets.count < wanted {
        try log.add(try makeBatch(1, key: "key \(log.logEndOffset)", value: "value", timestamp: time), now: time)
      }
    }
    try fill(6, at: start)
    #expect(try log.compact(now: start, upTo: log.logEndOffset) == 0, "no key occurs twice, but the pass was made")
    #expect(log.cleanedUpTo == log.segmentBaseOffsets.last)
    let cleaned = log.cleanedUpTo
    try fill(2, at: start + 1000)
    _ = try log.compact(now: start + 1000, upTo: log.logEndOffset)
    #expect(log.cleanedUpTo == cleaned, "less than half is new")
    // Now half of the log is new.
    try fill(6, at: start + 2000)
    let half = log.segmentBaseOffsets.last
    log.config.minCompactionLagMs = 1500
    _ = try log.compact(now: start + 2001, upTo: log.logEndOffset)
    #expect(log.cleanedUpTo == cleaned, "the new records are too young")
    _ = try log.compact(now: start + 4000, upTo: log.logEndOffset)
    #expect(log.cleanedUpTo == half)
    // Little is new, but it has waited for long enough.
    try fill(1, at: start + 5000)
    log.config.maxCompactionLagMs = 13_000
    _ = try log.compact(now: start + 14_000, upTo: log.logEndOffset)
    #expect(log.cleanedUpTo == half)
    _ = try log.compact(now: start + 16_000, upTo: log.logEndOffset)
    #expect(log.cleanedUpTo > half ?? .zero)
    // After a truncation, the log does not count as compacted beyond its end.
    try log.truncate(to: Offset(3))
    #expect(log.cleanedUpTo == Offset(3))
  }

  /// A replica that copies a compacted log learns where each leader epoch began. If it leads later, it must tell
  /// followers where their logs differ.
  @Test func copiesOfACompactedLogKnowAllLeaderEpochs() throws {
    var config = LogConfig()
    config.segmentBytes = 300
    config.compacts = true
    config.deletes = false
    config.minCleanableDirtyRatio = 0
    let log = try openLog(MemoryFileSystem(), config)
    for epoch in Int32(0)..<6 {
      for _ in 0..<5 { try log.add(try makeBatch(1, key: "same"), epoch: epoch) }
      #expect(try log.compact(now: start, upTo: log.logEndOffset) > 0)
    }
    #expect(try contents(of: log).count < 10)
    let copy = try openLog(MemoryFileSystem())
    try copy.follow(try bytes(of: log))
    #expect(copy.epochs.entries.map(\.startOffset) == (Int64(0)..<6).map { Offset($0 * 5) })
    #expect(copy.epochs == log.epochs)
  }

  @Test func abortedRecordsNeitherStayNorHideOthers() throws {
    var config = LogConfig()
    config.segmentBytes = 1
    config.compacts = true
    let log = try openLog(MemoryFileSystem(), config)
    try log.add(try makeBatch(1, key: "a", value: "kept"))
    try log.add(try makeBatch(1, key: "a", value: "aborted", producer: 5, epoch: 0, sequence: 0, isTransactional: true))
    let marker = try EndTransactionMarker(isCommit: false, coordinatorEpoch: 0)
      .batch(producerID: ProducerID(5), producerEpoch: 0, timestamp: start)
    try log.add(marker)
    try log.add(try makeBatch(1, key: "b"))
    _ = try log.compact(now: start, upTo: log.logEndOffset)
    #expect(try contents(of: log).filter { $0.key == "a" }.map(\.value) == ["kept"])
    #expect(try log.abortedTransactions(from: .zero, to: log.logEndOffset).isEmpty)
  }
}
