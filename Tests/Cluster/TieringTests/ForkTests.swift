import CommitLog
import Histories
import Primitives
import Testing

@testable import Tiering

private let id = TopicIDPartition(TopicID(high: 1, low: 2), PartitionID(0))

/// A cluster with one partition. Assigning it to another variable copies its directories.
private struct Cluster {
  var log = Uploader.Log()
  private var epoch: Int32 = 0

  init() { restart(term: 1) }

  var leader: Uploader { Uploader(id, epoch: LeaderEpoch(epoch), sweepInterval: .seconds(1), asideMs: 1000) }

  mutating func restart(term: UInt64) {
    log.lineage.beginTerm(term, at: log.stamp.end)
    epoch += 1
    log.epochs.assign(LeaderEpoch(epoch), startOffset: log.end)
    passTime()
  }

  mutating func passTime() { log.stamp = log.lineage.stamp(at: log.stamp.end + 1) }
  mutating func writeTenRecords() { log.end = log.end + 10 }
  mutating func removeSegments() { log.localStart = log.end }

  func claim(_ stored: Manifest?) -> Uploader.Claim {
    var leader = leader
    return leader.claim(stored, log, wallClock: 0)
  }

  /// Returns the manifest as the next reader finds it.
  mutating func uploadTenRecords(after stored: Manifest = Manifest(id, start: .zero)) throws -> Manifest {
    writeTenRecords()
    passTime()
    var leader = leader
    _ = leader.published(try #require(claim(stored).manifest))
    let number = log.stamp.term * 100 + UInt64(log.end.rawValue)
    let piece = Piece(stored.end..<log.end, writer: leader.epoch, number: number, now: 0)
    let next = leader.uploaded(piece, asked: stored.end..<log.end, log)
    return try Manifest(#require(next).encoded, of: id)
  }

  mutating func choose(_ choice: Int64, over stored: Manifest, earlier: [Manifest] = []) -> Manifest? {
    log.lineage.choice = choice
    passTime()
    #expect(claim(stored) == .abandoned(stored))
    return leader.takeOver(stored, earlier: earlier, log, wallClock: 0)
  }
}

extension Uploader.Claim {
  fileprivate var manifest: Manifest? { if case .publish(let next) = self { next } else { nil } }
}

/// Two histories with ten records in common. The original has uploaded ten more.
private struct Fork {
  var original = Cluster()
  var copy: Cluster
  var stored: Manifest

  init(originalRestarts: Bool = true) throws {
    stored = try original.uploadTenRecords()
    copy = original
    if originalRestarts { original.restart(term: 2) }
    stored = try original.uploadTenRecords(after: stored)
    copy.restart(term: 3)
  }
}

@Test(arguments: [true, false]) func aCopyTakesNoRecordsOfItsOriginal(originalRestarts: Bool) throws {
  var fork = try Fork(originalRestarts: originalRestarts)
  #expect(fork.copy.claim(fork.stored) == .foreign)
  let chosen = fork.copy.choose(1, over: fork.stored)
  #expect(chosen?.end == Offset(10))
  #expect(chosen?.setAside == fork.stored.pieces)
  #expect(fork.original.claim(chosen) == .foreign)
}

@Test func aCrashIsNoFork() throws {
  var cluster = Cluster()
  let stored = try cluster.uploadTenRecords()
  cluster.log.end = Offset(5)
  cluster.restart(term: 2)
  #expect(cluster.claim(stored) == .adopt(stored))
}

@Test func aChosenSnapshotTakesNoRecordsFromTheSecondAfterIt() throws {
  var fork = try Fork(originalRestarts: false)
  let lastCommonStamp = fork.stored.provenance.authors[0].stamp
  fork.stored.provenance.stamp = lastCommonStamp
  let chosen = fork.copy.choose(1, over: fork.stored)
  #expect(chosen?.end == Offset(10) && chosen?.asideReason == .otherHistory)
}

@Test func equalEpochsAndOffsetsDoNotProveEqualRecords() throws {
  var fork = try Fork()
  fork.copy.writeTenRecords()
  #expect(fork.copy.log.epochs == fork.stored.epochs && fork.copy.log.end == fork.stored.end)
  #expect(fork.stored.shared(with: fork.copy.log.lineage).end == Offset(10))
  let chosen = fork.copy.choose(1, over: fork.stored)
  #expect(chosen?.end == Offset(10))
}

@Test func aChoiceCanBeTakenBackWithTheAbandonedManifest() throws {
  var fork = try Fork()
  fork.original.removeSegments()
  let chosen = fork.copy.choose(1, over: fork.stored)
  let ofCopy = try fork.copy.uploadTenRecords(after: #require(chosen))
  let without = fork.original.choose(2, over: ofCopy)
  #expect(without == nil)
  let back = fork.original.choose(2, over: ofCopy, earlier: [fork.stored])
  #expect(back?.pieces == fork.stored.pieces)
}

@Test func whatTheOtherHistoryHasDeletedIsUploadedAgain() throws {
  var fork = try Fork()
  fork.stored.advanceStart(to: Offset(15))
  let chosen = fork.copy.choose(1, over: fork.stored)
  #expect(chosen?.start == .zero && chosen?.end == .zero)
}

@Test func aManifestWithoutStampsCountsOnlyForRecordsThatHaveLeftTheDisk() throws {
  var fork = try Fork()
  fork.stored.provenance = Provenance(numbers: [])
  fork.copy.removeSegments()
  fork.copy.writeTenRecords()
  let chosen = fork.copy.choose(1, over: fork.stored)
  #expect(chosen?.end == Offset(10))
}

@Test func manyElectionsNeitherMakeAForkNorEndOne() throws {
  var fork = try Fork()
  let owner = fork.original.log.stamp
  for term in UInt64(10)..<300 {
    fork.original.restart(term: term)
    fork.copy.restart(term: term + 1000)
  }
  #expect(fork.stored.relation(to: fork.original.log.lineage) == .own)
  #expect(fork.copy.log.lineage.relation(to: owner) == .foreign)
}

@Test func piecesOfALostManifestAreSetAsideAndLeftoversDeleted() throws {
  var cluster = Cluster()
  let precious = try cluster.uploadTenRecords().pieces[0]
  cluster.restart(term: 2)
  var leader = cluster.leader
  _ = leader.published(try #require(cluster.claim(Manifest(id, start: Offset(10))).manifest))
  let leftover = Piece(Offset(10)..<Offset(20), writer: leader.epoch, number: 7, now: 0)
  let deleted = leader.listed([(precious.name, ""), (leftover.name, ""), ("notes.txt", "")], at: .zero)
  #expect(deleted == [leftover.name])
  guard case .publish(let next) = leader.step(cluster.log, at: .zero, wallClock: 0, pendingBytes: { _ in 0 }) else {
    return #expect(Bool(false), "no manifest is written")
  }
  #expect(next.setAside.map(\.name) == [precious.name])
}

@Test func aPieceThatMayHaveReplacedAMissingOneIsSetAside() throws {
  var cluster = Cluster()
  let older = try cluster.uploadTenRecords()
  cluster.removeSegments()
  var leader = cluster.leader
  _ = leader.published(older)
  let merged = Piece(Offset(0)..<Offset(20), writer: leader.epoch, number: 7, now: 0)
  let deleted = leader.listed([(merged.name, "")], at: .zero)
  #expect(deleted == [])
  leader.giveUp(older.pieces[0])
  guard case .publish(let next) = leader.step(cluster.log, at: .zero, wallClock: 0, pendingBytes: { _ in 0 }) else {
    return #expect(Bool(false), "no manifest is written")
  }
  #expect(next.setAside.map(\.name) == [merged.name])
}

@Test func aLateUploadDoesNotOutliveTheDeletionOfItsRecords() throws {
  var cluster = Cluster()
  var stored = try cluster.uploadTenRecords()
  var leader = cluster.leader
  _ = leader.published(stored)
  _ = leader.listed([], at: .zero)
  #expect(!leader.mayHaveLeftovers)
  let late = Piece(Offset(0)..<Offset(10), writer: leader.epoch, number: 7, now: 0)
  stored.advanceStart(to: Offset(10))
  _ = leader.published(stored)
  let step = leader.step(cluster.log, at: .zero, wallClock: 0) { _ in 0 }
  #expect(leader.mayHaveLeftovers && step == .sweep)
  let deleted = leader.listed([(late.name, "")], at: .zero)
  #expect(deleted == [late.name])
}

@Test(arguments: [true, false]) func onlyRecordsThatNobodyHasDiscardedCountAsLost(isOrdered: Bool) throws {
  var cluster = Cluster()
  let stored = try cluster.uploadTenRecords()
  cluster.log.end = Offset(5)
  cluster.restart(term: 2)
  cluster.writeTenRecords()
  if isOrdered { cluster.log.orderedCut = (Offset(5), LeaderEpoch(1)) }
  #expect(cluster.claim(stored).manifest?.asideReason == (isOrdered ? .discarded : .lost))
}
