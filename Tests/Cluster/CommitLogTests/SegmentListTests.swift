import CommitLog
import Primitives
import Records
import SimulatedMachine
import Testing

/// Compaction leaves gaps in a log, so only the list of segments shows which records are lost.
@Suite struct CompactedSegments {
  enum Stop: CaseIterable { case clean, killed, powerFailure }
  enum Harm: CaseIterable { case emptied, cutBetweenBatches, cutWithinBatch, emptiedWithIndexes, deletedWithIndexes }

  private let disk = MemoryFileSystem()

  private func makeLog() throws -> PartitionLog {
    var config = LogConfig()
    config.segmentBytes = 1500
    config.compacts = true
    let log = try openLog(disk, config)
    for index in 0..<60 {
      try log.add(try makeBatch(key: index % 3 == 2 ? "hot" : "cold \(index)", value: "\(index)", padding: 200))
    }
    try log.flush()
    return log
  }

  private func open(after stop: Stop) throws -> PartitionLog {
    try PartitionLog.open(
      directory: "log", config: LogConfig(), fileSystem: disk, recoveryPoint: Offset(60), logStartOffset: nil,
      wasCleanShutdown: stop == .clean,
      recovery: LogRecovery(keepsGaps: true, repairs: true, isIntact: stop == .killed), now: start)
  }

  private func inflict(_ harm: Harm, onSegment index: Int) throws {
    let names = try disk.list("log").sorted()
    let name = names.filter { $0.hasSuffix(".log") }[index]
    let all = names.filter { $0.hasPrefix(name.dropLast(4)) }.map { "log/" + $0 }
    let file = try disk.open("log/" + name, create: false)
    let firstBatch = try disk.contents(of: "log/" + name).withUnsafeBytes { bytes in
      var batches = RecordBatchSequence(bytes)
      _ = try batches.next()
      return batches.position
    }
    switch harm {
    case .emptied: try file.truncate(to: 0)
    case .cutBetweenBatches: try file.truncate(to: firstBatch)
    case .cutWithinBatch: try file.truncate(to: firstBatch + 100)
    case .emptiedWithIndexes: for path in all { try disk.open(path, create: false).truncate(to: 0) }
    case .deletedWithIndexes: for path in all { try disk.unlink(path) }
    }
  }

  @Test(arguments: Stop.allCases, Harm.allCases) func lostRecordsAreMissedAndCopiedAgain(stop: Stop, harm: Harm) throws
  {
    // A power failure may have interrupted a deletion by retention.
    if stop == .powerFailure, harm == .deletedWithIndexes { return }
    let original = try makeLog()
    #expect(try original.compact(now: start, upTo: original.logEndOffset) > 0)
    let before = try contents(of: original).map(\.offset)
    let leader = try openLog(MemoryFileSystem())
    try leader.follow(try bytes(of: original))
    try original.close(clean: stop == .clean)
    for index in [2, 0] { try inflict(harm, onSegment: index) }

    let log = try open(after: stop)
    let lost = Set(before).subtracting(try contents(of: log).map(\.offset))
    #expect(!lost.isEmpty && lost.allSatisfy { offset in log.damaged.contains { $0.contains(Offset(offset)) } })
    #expect(log.damaged.count == 2)
    log.beginMending()
    for _ in 0..<2 { try log.follow(try bytes(of: leader, from: log.copiedUpTo)) }
    for mended in [log, try open(after: .killed)] {
      #expect(try contents(of: mended).map(\.offset) == before && mended.damaged.isEmpty)
    }
  }

  @Test(arguments: [Stop.killed, .powerFailure]) func noInterruptedCompactionLooksLikeALoss(stop: Stop) throws {
    for steps in 0... {
      let trial = CompactedSegments()
      var random = RandomSource(seed: UInt64(steps))
      let log = try trial.makeLog()
      trial.disk.operationsUntilPowerCut = steps
      let isFinished = (try? log.compact(now: start, upTo: log.logEndOffset)) != nil
      trial.disk.operationsUntilPowerCut = nil
      if stop == .powerFailure { trial.disk.crash(using: &random) }
      let again = try trial.open(after: stop)
      #expect(again.damaged.isEmpty, "after \(steps) operations")
      #expect(try Set(contents(of: again).map(\.key)).count == 41)
      if isFinished { return }
    }
  }

  @Test func aListWithoutSizesGetsThemAtTheNextStart() throws {
    let original = try makeLog()
    let rows = original.segmentBaseOffsets.map { "\($0) \($0)\n" }
    try original.close(clean: true)
    try disk.replace("log/segment-offsets", with: Array("0\n\(rows.count)\n\(rows.joined())".utf8), durable: true)
    #expect(try open(after: .clean).damaged.isEmpty)
    try inflict(.emptiedWithIndexes, onSegment: 0)
    #expect(try open(after: .clean).damaged == [.zero..<original.segmentBaseOffsets[1]])
  }
}
