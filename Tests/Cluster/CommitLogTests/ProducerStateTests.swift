import CommitLog
import Primitives
import Records
import SimulatedMachine
import Testing

@Suite struct Producers {
  @Test func duplicatesGapsAndFencedProducersAreTold() throws {
    let log = try openLog(MemoryFileSystem())
    func verdict(_ batch: [UInt8]) throws -> ProducerStateTable.Verdict {
      try batch.withUnsafeBytes { log.producers.check(try RecordBatch.checkedHeader($0), isFromClient: true) }
    }
    func code(_ verdict: ProducerStateTable.Verdict) -> ErrorCode? {
      if case .refuse(let code, _) = verdict { code } else { nil }
    }
    for index in 0..<8 { try log.add(try makeBatch(2, producer: 1, epoch: 3, sequence: Int32(index * 2))) }
    #expect(try verdict(try makeBatch(2, producer: 1, epoch: 3, sequence: 16)) == .append)
    #expect(
      try verdict(try makeBatch(2, producer: 1, epoch: 3, sequence: 6))
        == .duplicate(firstOffset: Offset(6), lastOffset: Offset(7), timestamp: start + 1))
    // Older than the last five batches, overlapping, or after a gap.
    for sequence: Int32 in [4, 7, 18] {
      #expect(
        code(try verdict(try makeBatch(2, producer: 1, epoch: 3, sequence: sequence))) == .outOfOrderSequenceNumber)
    }
    #expect(code(try verdict(try makeBatch(1, producer: 1, epoch: 2, sequence: 16))) == .invalidProducerEpoch)
    #expect(code(try verdict(try makeBatch(1, producer: 1, epoch: 4, sequence: 1))) == .outOfOrderSequenceNumber)
    #expect(try verdict(try makeBatch(1, producer: 1, epoch: 4, sequence: 0)) == .append)
    #expect(try verdict(try makeBatch(1, producer: 2, epoch: 0, sequence: 77)) == .append)
    try log.add(try makeBatch(1, producer: 3, epoch: 0, sequence: .max))
    #expect(try verdict(try makeBatch(1, producer: 3, epoch: 0, sequence: 0)) == .append)
  }

  /// A client repeats its last batches if it got no response, although the broker has restarted since. If the broker
  /// rejected one of them, the client could not continue.
  @Test(arguments: [true, false]) func whatIsSentAgainIsKnownAfterARestart(wasClean: Bool) throws {
    let disk = MemoryFileSystem()
    var config = LogConfig()
    config.segmentBytes = 400
    var log = try openLog(disk, config)
    let batches = try (0..<7).map { try makeBatch(2, producer: 1, epoch: 3, sequence: Int32($0 * 2)) }
    for batch in batches[..<5] { try log.add(batch) }
    try log.add(try makeBatch(1, producer: 2, epoch: 0, sequence: 0))
    try log.flush()
    for batch in batches[5...] { try log.add(batch) }
    #expect(log.segmentBaseOffsets.count > 1)
    let known = log.producers
    try log.close(clean: wasClean)
    log = try openLog(disk, config, recoveryPoint: log.recoveryPoint, clean: wasClean)
    #expect(log.producers == known)
    for batch in batches[2...] {
      let verdict = try batch.withUnsafeBytes {
        log.producers.check(try RecordBatch.checkedHeader($0), isFromClient: true)
      }
      guard case .duplicate = verdict else { return #expect(Bool(false), "\(verdict)") }
    }
  }

  /// Retention removes a producer's records, and a truncation then removes all others. The producer must still be
  /// known.
  @Test func aCutDownToTheLogsStartForgetsNoProducer() throws {
    var config = LogConfig()
    config.segmentBytes = 300
    config.retentionBytes = 500
    let disk = MemoryFileSystem()
    let log = try openLog(disk, config)
    let batches = try (0..<12).map { try makeBatch(1, producer: 1, epoch: 0, sequence: Int32($0)) }
    for batch in batches { try log.add(batch) }
    #expect(try log.deleteOldSegments(now: start, highWatermark: log.logEndOffset) > 0)
    let first = log.logStartOffset
    try log.truncate(to: first)
    #expect(log.logEndOffset == first && log.logStartOffset == first)
    #expect(log.producers.producer(ProducerID(1))?.lastSequence == Int32(first.rawValue) - 1)
    // The process may be killed at this moment.
    let reopened = try openLog(disk, config)
    #expect(reopened.producers.producer(ProducerID(1))?.lastSequence == Int32(first.rawValue) - 1)
    #expect(try reopened.add(batches[Int(first.rawValue)]).baseOffset == first)
  }

  /// Goal: two accidents at once do not stop a start either. Method: the producers' snapshots are gone, and a flipped
  /// bit makes a producer's batch look like a transaction marker.
  @Test func aBatchThatLooksLikeAMarkerDoesNotStopAStart() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    try log.add(try makeBatch(3, producer: 1, epoch: 0, sequence: 0))
    try log.close(clean: true)
    for name in try disk.list("log") where name.hasSuffix(".snapshot") { try disk.unlink("log/" + name) }
    disk.flipBit(of: "log/00000000000000000000.log", at: 22, bit: 5)
    #expect(try openLog(disk, recoveryPoint: log.recoveryPoint, clean: true).logEndOffset == Offset(3))
  }

  /// Goal: a flipped bit in an index does not stop a start. Method: the last entry's position becomes negative.
  @Test func aNegativePositionInAnIndexIsDamage() throws {
    let disk = MemoryFileSystem()
    var config = LogConfig()
    config.indexIntervalBytes = 1
    let log = try openLog(disk, config)
    for _ in 0..<5 { try log.add(try makeBatch(1)) }
    try log.close(clean: true)
    let index = "log/00000000000000000000.index"
    let size = try disk.contents(of: index).count
    #expect(size >= 8)
    disk.flipBit(of: index, at: size - 4, bit: 7)
    let reopened = try openLog(disk, config, recoveryPoint: log.recoveryPoint, clean: true)
    #expect(reopened.logEndOffset == Offset(5))
    #expect(try reopened.add(try makeBatch(1)).baseOffset == Offset(5))
  }

  /// Goal: the retries of a producer that copies old records are recognized. Method: its timestamps are years old.
  @Test func whoWritesOldRecordsIsNotForgottenAtOnce() throws {
    let log = try openLog(MemoryFileSystem())
    try log.add(try makeBatch(1, timestamp: 1000, producer: 1, epoch: 0, sequence: 0))
    log.expireProducers(now: start)
    #expect(log.producers.producer(ProducerID(1)) != nil)
    log.expireProducers(now: start)
    #expect(log.producers.producer(ProducerID(1)) == nil)
  }

  /// The producers that wrote last are kept, whatever their records' timestamps are.
  @Test func producersBeyondALimitAreForgotten() throws {
    let log = try openLog(MemoryFileSystem())
    for producer in 0..<100 { try log.add(try makeBatch(1, producer: Int64(producer), epoch: 0, sequence: 0)) }
    try log.add(try makeBatch(1, producer: 0, epoch: 0, sequence: 1))
    log.forgetProducers(keeping: 10)
    #expect(log.producers.producers.keys.map(\.rawValue).sorted() == [0] + Array(91..<100))
  }

  @Test func stableOffsetFollowsOpenAndUnreplicatedTransactions() throws {
    let log = try openLog(MemoryFileSystem())
    try log.add(try makeBatch(2))
    try log.add(try makeBatch(1, producer: 1, epoch: 0, sequence: 0, isTransactional: true))
    try log.add(try makeBatch(1, producer: 2, epoch: 0, sequence: 0, isTransactional: true))
    #expect(log.lastStableOffset(highWatermark: Offset(4)) == Offset(2))
    try log.add(
      try EndTransactionMarker(isCommit: true, coordinatorEpoch: 0)
        .batch(producerID: ProducerID(1), producerEpoch: 0, timestamp: start))
    // First the marker at offset 4 is not replicated, then it is.
    #expect(log.lastStableOffset(highWatermark: Offset(4)) == Offset(2))
    #expect(log.lastStableOffset(highWatermark: Offset(5)) == Offset(3))
    try log.add(
      try EndTransactionMarker(isCommit: false, coordinatorEpoch: 0)
        .batch(producerID: ProducerID(2), producerEpoch: 0, timestamp: start))
    #expect(log.lastStableOffset(highWatermark: Offset(6)) == Offset(6))
    #expect(
      try log.abortedTransactions(from: .zero, to: Offset(6)) == [
        AbortedTransaction(
          producerID: ProducerID(2), firstOffset: Offset(3), lastOffset: Offset(5), lastStableOffset: Offset(6))
      ])
  }
}
