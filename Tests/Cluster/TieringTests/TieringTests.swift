import CommitLog
import Machine
import Primitives
import Records
import Testing

@testable import Tiering

private let id = TopicIDPartition(TopicID(high: 1, low: 2), PartitionID(0))

private func piece(_ base: Int64, _ end: Int64) -> Piece {
  Piece(Offset(base)..<Offset(end), writer: LeaderEpoch(1), number: UInt64(end), now: 0)
}

/// Offsets 0 to 19, all of epoch 1.
private func stored() -> Manifest {
  var manifest = Manifest(id, start: .zero)
  (manifest.writer, manifest.revision, manifest.end) = (LeaderEpoch(1), 1, Offset(20))
  manifest.pieces = [piece(0, 10), piece(10, 20)]
  manifest.epochs.assign(LeaderEpoch(1), startOffset: .zero)
  return manifest
}

private func claim(_ manifest: Manifest?, epoch: Int32 = 2, _ change: (inout Uploader.Log) -> Void) -> Uploader.Claim {
  var log = Uploader.Log()
  (log.end, log.epochs) = (Offset(30), stored().epochs)
  change(&log)
  var uploader = Uploader(id, epoch: LeaderEpoch(epoch), sweepInterval: .seconds(1), asideMs: -1)
  return uploader.claim(manifest, log, wallClock: 0)
}

@Test func aLeaderLeavesAloneWhatItCannotContinue() {
  #expect(claim(stored(), epoch: 0) { _ in } == .superseded)
  #expect(claim(nil) { $0.localStart = Offset(10) } == .incomplete)
  #expect(claim(stored()) { $0.localStart = Offset(25) } == .incomplete)
  #expect(claim(stored()) { $0.end = Offset(5) } == .adopt(stored()))
}

/// After an unclean election, the leader has other records from offset 15 on.
@Test func recordsOfAnotherHistoryAreSetAside() {
  guard case .publish(let next) = claim(stored(), { $0.epochs.assign(LeaderEpoch(2), startOffset: Offset(15)) }) else {
    return #expect(Bool(false), "no manifest is written")
  }
  #expect(next.end == Offset(15) && next.pieces.map(\.end) == [Offset(10), Offset(15)])
  #expect(next.setAside == [piece(10, 20)])
}

/// Epoch 2 began at offset 12, within the records that the log has lost.
@Test func anEpochThatBeganWithinLostRecordsIsNoOtherHistory() {
  var manifest = stored()
  manifest.epochs.assign(LeaderEpoch(2), startOffset: Offset(12))
  func fork(lostUpTo end: Int64, nextEpoch: Int32) -> Offset? {
    var epochs = stored().epochs
    epochs.assign(LeaderEpoch(nextEpoch), startOffset: Offset(end))
    return manifest.fork(from: epochs, within: Offset.zero..<Offset(30)) { max($0, Offset(end)) }
  }
  #expect(fork(lostUpTo: 15, nextEpoch: 2) == nil)
  #expect(fork(lostUpTo: 20, nextEpoch: 3) == nil)
  #expect(fork(lostUpTo: 15, nextEpoch: 3) == Offset(12))
  #expect(fork(lostUpTo: 20, nextEpoch: 1) == Offset(12))
}

/// Epoch 2 begins at offset 22, and its leader deletes everything below 25 before it uploads more.
@Test func recordsThatWereDeletedBeforeTheirUploadAreNoOtherHistory() {
  func successor(of manifest: Manifest, start: Int64, epochs: [(Int32, Int64)]) -> Manifest? {
    let result = claim(manifest, epoch: 3) { log in
      for (epoch, offset) in epochs { log.epochs.assign(LeaderEpoch(epoch), startOffset: Offset(offset)) }
      (log.start, log.localStart) = (Offset(start), Offset(start))
    }
    if case .publish(let next) = result { return next } else { return nil }
  }
  let emptied = successor(of: stored(), start: 25, epochs: [(2, 22)]) ?? stored()
  #expect(emptied.pieces.isEmpty && emptied.end == Offset(25))
  // The next leader has not heard of the deletion yet.
  #expect(successor(of: emptied, start: 10, epochs: [(2, 22)])?.end == Offset(25))
  // After an unclean election, it has other records there.
  #expect(successor(of: emptied, start: 10, epochs: [(3, 21)])?.end == Offset(10))
}

@Test func everyChangedByteOfAManifestIsNoticed() throws {
  let bytes = stored().encoded
  #expect(try Manifest(bytes, of: id) == stored())
  #expect(throws: ObjectFailure.self) { try Manifest(bytes, of: TopicIDPartition(id.topic, PartitionID(1))) }
  for place in bytes.indices {
    var changed = bytes
    changed[place] ^= 1
    #expect(throws: ObjectFailure.self) { try Manifest(changed, of: id) }
    #expect(throws: ObjectFailure.self) { try Manifest(Array(bytes[..<place]), of: id) }
  }
}

/// A batch's own checksum does not cover its offset and its epoch.
@Test func everyChangedByteOfAPieceIsNoticed() throws {
  var builder = RecordBatchBuilder()
  builder.append(key: nil, value: [1, 2, 3], timestamp: 7)
  var (bytes, sealed) = (try builder.build(), piece(0, 1))
  let producers = sealed.seal(&bytes, aborted: [], producers: ProducerStateTable(), producerExpiration: 1)
  #expect(producers != nil && sealed.maxTimestamp == 7)
  #expect(try sealed.check(bytes).blocks.count == 1)
  for place in bytes.indices {
    var changed = bytes
    changed[place] ^= 1
    #expect(throws: ObjectFailure.self, "byte \(place)") { try sealed.check(changed) }
  }
}

@Test func aHoleIsRepairedOnlyWithTheLogsOwnRecords() {
  let hole = Offset(12)..<Offset(25)
  var epochs = stored().epochs
  #expect(stored().repairableRange(of: hole, epochs: epochs) == Offset(12)..<Offset(20))
  // An unclean election has replaced the records from offset 15 on.
  epochs.assign(LeaderEpoch(2), startOffset: Offset(15))
  #expect(stored().repairableRange(of: hole, epochs: epochs) == Offset(12)..<Offset(15))
}

@Test func aBackupThatHasLostObjectsIsIncompleteUntilItsPiecesAreListed() {
  var manifest = stored()
  for index in manifest.pieces.indices { manifest.pieces[index].note(tag: "tag") }
  var uploader = Uploader(id, epoch: LeaderEpoch(1), sweepInterval: .seconds(900), asideMs: -1)
  func isComplete(after change: (inout Uploader) -> Void) -> Bool {
    change(&uploader)
    uploader.noteProgress()
    return uploader.reached != nil
  }
  _ = uploader.published(manifest)
  let states = [
    isComplete { $0.add(Uploader.Goal(.zero..<Offset(20), at: 1)) },
    isComplete { $0.verifyBackup() },
    isComplete { _ = $0.published(manifest) },
    isComplete { _ = $0.listed([], at: .zero) },
    isComplete { _ = $0.listed(manifest.pieces.map { piece in (piece.name, "tag") }, at: .zero) },
  ]
  #expect(states == [true, false, false, false, true])
}

@Test(arguments: [nil, Offset(5)]) func aMergePreservesWhatCompactionHasNotReached(cleanedUpTo: Offset?) {
  var uploader = Uploader(id, epoch: LeaderEpoch(1), sweepInterval: .seconds(900), asideMs: -1)
  _ = uploader.published(stored())
  var log = Uploader.Log()
  log.stableEnd = Offset(30)
  log.cleanedUpTo = cleanedUpTo
  let expected = (cleanedUpTo ?? .zero)..<Offset(20)
  #expect(uploader.rangeToPreserve(in: .zero..<Offset(30), log) == expected)
}
