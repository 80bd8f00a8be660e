import CommitLog
import Histories
import Machine
import Primitives
import Records
import Testing

@testable import Tiering

private let posts = TopicIDPartition(TopicID(high: 7, low: 7), PartitionID(0))

/// A piece with one record of leader epoch 0.
private func found(at offset: Int64) throws -> FoundPiece {
  var batch = RecordBatchBuilder(baseOffset: Offset(offset), leaderEpoch: .zero)
  batch.append(key: nil, value: Array("precious".utf8), timestamp: 1)
  var bytes = try batch.build()
  var piece = Piece(Offset(offset)..<Offset(offset + 1), writer: .zero, number: UInt64(offset), now: 1)
  _ = piece.seal(&bytes, aborted: [], producers: ProducerStateTable(), producerExpiration: 1000)
  return try #require(FoundPiece(named: piece.name, ObjectAnswer(bytes: bytes, tag: "tag"), now: 1))
}

/// The new manifest of a log whose first three records have left the disk.
private func replacement(from offsets: [Int64], _ change: (inout Uploader.Log) -> Void = { _ in }) throws -> Manifest? {
  var log = Uploader.Log()
  log.localStart = Offset(3)
  log.end = Offset(5)
  log.epochs.assign(.zero, startOffset: .zero)
  change(&log)
  let uploader = Uploader(posts, epoch: LeaderEpoch(1), sweepInterval: .seconds(1), asideMs: -1)
  return uploader.replaceLostManifest(from: try offsets.map(found(at:)), log, wallClock: 1)
}

@Test func aLeaderReplacesALostManifestOnlyFromAllOfItsOwnRecords() throws {
  #expect(try replacement(from: [0, 1, 2, 3])?.pieces.map(\.base.rawValue) == [0, 1, 2])
  for offsets: [Int64] in [[], [1, 2], [0, 2], [0, 1]] { #expect(try replacement(from: offsets) == nil) }
  #expect(try replacement(from: [0, 1, 2]) { $0.epochs.assign(LeaderEpoch(1), startOffset: Offset(2)) } == nil)
  #expect(try replacement(from: [0, 1, 2]) { $0.lineage.choice = 1 } == nil)
}

@Test func aReportForgetsTheMomentsOfAClockThatWasAhead() {
  func report(at moment: Int64) -> BackupReport {
    var report = BackupReport()
    report.writtenAt = moment
    report.reached[posts] = Uploader.Goal(.zero..<Offset(1), at: moment)
    return report
  }
  var stored = report(at: 600)
  stored.forgetMoments(after: 10)
  stored.merge(report(at: 10))
  #expect(stored == report(at: 10))
}
