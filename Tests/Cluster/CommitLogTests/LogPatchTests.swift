import CommitLog
import Primitives
import Records
import SimulatedMachine
import Testing

/// A log of three transactions, each one record and a marker: aborted, committed, aborted. One batch is corrupt.
private struct DamagedTransactions {
  let disk = MemoryFileSystem()
  let original: [UInt8]

  init(corrupting victim: Int) throws {
    let log = try openLog(disk)
    var ends: [Int] = []
    for sequence in Int32(0)..<3 {
      let marker = EndTransactionMarker(isCommit: sequence == 1, coordinatorEpoch: 0)
      try log.add(try makeBatch(producer: 7, epoch: 0, sequence: sequence, isTransactional: true))
      ends.append(log.sizeInBytes)
      try log.add(try marker.batch(producerID: ProducerID(7), producerEpoch: 0, timestamp: start))
      ends.append(log.sizeInBytes)
    }
    original = try bytes(of: log)
    try log.close(clean: true)
    disk.flipBit(of: "log/00000000000000000000.log", at: ends[victim] - 2, bit: 0)
  }

  func open(isClean: Bool = false) throws -> PartitionLog {
    try PartitionLog.open(
      directory: "log", config: LogConfig(), fileSystem: disk, recoveryPoint: Offset(6), logStartOffset: nil,
      wasCleanShutdown: isClean, recovery: LogRecovery(keepsGaps: true, repairs: true, isIntact: true), now: start)
  }
}

@Test(arguments: 0..<6) func aPatchRestoresBatchesAndTheirTransactions(victim: Int) throws {
  let damaged = try DamagedTransactions(corrupting: victim)
  let log = try damaged.open()
  var patch = log.beginPatch()
  try patch.stage(damaged.original[...], within: try #require(log.damaged.first))
  #expect(try log.apply(patch, now: start))
  #expect(try !log.apply(patch, now: start))
  for repaired in [log, try damaged.open()] {
    #expect(repaired.damaged.isEmpty)
    #expect(try bytes(of: repaired) == damaged.original)
    #expect(try repaired.abortedTransactions(from: .zero, to: Offset(6)).map(\.firstOffset) == [Offset(0), Offset(4)])
    #expect(repaired.lastStableOffset(highWatermark: Offset(6)) == Offset(6))
  }
}

@Test func transactionsAfterAHoleStayAborted() throws {
  let damaged = try DamagedTransactions(corrupting: 0)
  let running = try damaged.open(isClean: true)
  #expect(try running.confirmDamage(segment: .zero, position: 0))
  try running.close(clean: true)
  let log = try damaged.open(isClean: true)
  #expect(try log.abortedTransactions(from: Offset(4), to: Offset(6)).map(\.firstOffset) == [Offset(4)])
}
