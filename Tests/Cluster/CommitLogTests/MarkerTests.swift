import CommitLog
import Primitives
import Records
import SimulatedMachine
import Testing

/// Markers of transactions: which may be appended, and how long compaction keeps them.
@Suite final class MarkerTests {
  private let log: PartitionLog
  private var now = start
  private var sequence: Int32 = 0

  init() throws {
    var config = LogConfig()
    (config.segmentBytes, config.compacts, config.deleteRetentionMs, config.minCleanableDirtyRatio) = (1, true, 1000, 0)
    log = try openLog(MemoryFileSystem(), config)
  }

  private func write(_ key: String) throws {
    try log.add(try makeBatch(1, key: key, producer: 5, epoch: 0, sequence: sequence, isTransactional: true))
    sequence += 1
  }

  private func transaction(_ key: String, commit: Bool) throws {
    try write(key)
    now += 1
    let marker = EndTransactionMarker(isCommit: commit, coordinatorEpoch: 3)
    try log.add(try marker.batch(producerID: ProducerID(5), producerEpoch: 0, timestamp: now))
  }

  /// Returns the offsets of the markers that are left.
  private func compact(after milliseconds: Int64) throws -> [Int64] {
    now += milliseconds
    for _ in 0..<2 { try log.add(try makeBatch(1, key: "filler")) }
    _ = try log.compact(now: now, upTo: log.logEndOffset)
    return try bytes(of: log).withUnsafeBytes { raw in
      var (batches, markers) = (RecordBatchSequence(raw), [Int64]())
      while let (header, batch) = try batches.next() {
        try RecordBatch.verifyChecksum(batch, header: header)
        if header.isControl { markers.append(header.baseOffset.rawValue) }
      }
      return markers
    }
  }

  private func writeFourTransactions() throws {
    try transaction("kept", commit: true)
    try transaction("replaced", commit: true)
    try transaction("aborted", commit: false)
    try transaction("replaced", commit: true)
  }

  @Test func aMarkerOutlivesItsRecordsByTheDeleteRetention() throws {
    try writeFourTransactions()
    // A producer's last five batches stay, and so do their markers.
    for _ in 0..<4 { try write("later") }
    try transaction("later", commit: true)
    #expect(try compact(after: 5000) == [1, 3, 5, 7, 13])
    #expect(try compact(after: 999) == [1, 3, 5, 7, 13])
    #expect(try compact(after: 1) == [1, 7, 13])
    #expect(
      try contents(of: log).compactMap(\.key).filter { ["kept", "replaced", "aborted"].contains($0) } == [
        "kept", "replaced",
      ])
  }

  @Test func markersStayWhileAReplicaMayLackThem() throws {
    try writeFourTransactions()
    log.keepsMarkers = true
    _ = try compact(after: 0)
    #expect(try compact(after: 5000) == [1, 3, 5, 7])
  }

  @Test func markersOfOldProducersAndCoordinatorsAreRefused() throws {
    func refusal(epoch: Int16, coordinator: Int32, raisesEpoch: Bool) -> ErrorCode? {
      log.producers.refusal(
        of: EndTransactionMarker(isCommit: true, coordinatorEpoch: coordinator),
        by: ProducerIdentity(ProducerID(5), epoch: epoch), raisesEpoch: raisesEpoch)
    }
    try transaction("first", commit: true)
    #expect(refusal(epoch: 0, coordinator: 3, raisesEpoch: true) == nil, "a repeated marker ends nothing")
    try write("open")
    #expect(refusal(epoch: 0, coordinator: 3, raisesEpoch: true) == .invalidProducerEpoch)
    #expect(refusal(epoch: 0, coordinator: 2, raisesEpoch: false) == .transactionCoordinatorFenced)
    #expect(refusal(epoch: 0, coordinator: 3, raisesEpoch: false) == nil)
    #expect(refusal(epoch: 1, coordinator: 4, raisesEpoch: true) == nil)
  }
}
