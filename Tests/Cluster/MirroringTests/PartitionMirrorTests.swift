import Mirroring
import Primitives
import Records
import Testing
import Wire

/// A log by the first offsets of its epochs.
private struct Log: MirroredLog {
  var epochs: [(epoch: Int32, start: Int64)] = [(0, 0)]
  var start = Offset.zero
  var end = Offset(100)
  var highWatermark = Offset(100)
  /// From here on, it has other records than a log without this value.
  var otherFrom = Int64.max
  /// The batches that compaction has removed, and those that it has only shortened.
  var removed: Range<Int64> = 0..<0
  var shortened: Range<Int64> = 0..<0
  var lastEpoch: LeaderEpoch? { epochs.last.map { LeaderEpoch($0.epoch) } }

  /// Each batch has two records.
  func batch(from offset: Offset) -> RecordBatchHeader? {
    let base = removed.contains(offset.rawValue) ? removed.upperBound : offset.rawValue / 2 * 2
    guard base < end.rawValue, let epoch = epochs.last(where: { $0.start <= base })?.epoch else { return nil }
    let isShort = shortened.contains(base)
    return RecordBatchHeader(
      baseOffset: Offset(base), batchLength: 100, leaderEpoch: LeaderEpoch(epoch), magic: 2,
      crc: isShort ? 3 : base < otherFrom ? 1 : 2, attributes: 0, lastOffsetDelta: 1, baseTimestamp: 0, maxTimestamp: 0,
      producerID: .none, producerEpoch: -1, baseSequence: -1, recordCount: isShort ? 1 : 2)
  }

  func endOffset(for epoch: LeaderEpoch) -> (epoch: LeaderEpoch, offset: Offset)? {
    guard epoch != .none, epoch <= lastEpoch ?? .none else { return nil }
    let own = epochs.last { $0.epoch <= epoch.rawValue }.map { LeaderEpoch($0.epoch) }
    return (own ?? epoch, epochs.first { $0.epoch > epoch.rawValue }.map { Offset($0.start) } ?? end)
  }
}

/// The mirror of `local` when it has compared it with `source`.
private func compared(_ local: Log, with source: Log, by earlier: PartitionMirror = PartitionMirror())
  -> PartitionMirror
{
  var mirror = earlier
  mirror.lose(nil, local)
  mirror.learn(leader: BrokerID(1), epoch: source.lastEpoch ?? .zero, askedAt: .zero, isWitness: true)
  while case .compare(let epoch) = mirror.step(local, below: LeaderEpoch(1000), at: .zero) {
    var answer = PartitionMirror.Comparison()
    (answer.start, answer.epochStart) = (source.start, Offset(source.epochs.last?.start ?? 0))
    (answer.epoch, answer.epochEnd) = source.endOffset(for: epoch) ?? (.none, .none)
    _ = mirror.compared(answer, about: epoch, local, at: .zero)
  }
  while case .sample(let offset) = mirror.step(local, below: LeaderEpoch(1000), at: .zero) {
    mirror.sampled(source.batch(from: offset), local, at: .zero)
  }
  return mirror
}

@Test func aSourceThatLostRecordsStopsTheMirrorAtTheFork() {
  #expect(compared(Log(), with: Log(epochs: [(0, 0), (1, 100)], end: Offset(150))).isVerified)
  let mirror = compared(Log(), with: Log(epochs: [(0, 0), (1, 90)], end: Offset(150)))
  #expect(mirror.problem == .diverged && mirror.ownFrom == Offset(90) && mirror.resumeAt == Offset(90))
}

@Test func historiesWhoseEpochsOverlapCannotBeCut() {
  let mirror = compared(
    Log(epochs: [(0, 0), (3, 80)]), with: Log(epochs: [(0, 0), (2, 70), (5, 120)], end: Offset(150)))
  #expect(mirror.ownFrom == Offset(70) && mirror.resumeAt == .none)
  let promoted = compared(Log(epochs: [(0, 0), (500, 60)]), with: Log(end: Offset(150)))
  #expect(promoted.ownFrom == Offset(60) && promoted.resumeAt == .none)
}

@Test func onlyANewLogMayBeginAtTheSourcesStart() {
  let source = Log(start: Offset(120), end: Offset(150))
  #expect(compared(Log(), with: source).problem == .overtaken)
  #expect(compared(Log(epochs: [], end: .zero, highWatermark: .zero), with: source).isVerified)
}

@Test func aRejoinedLogIsNotDeletedBecauseItsSourceBeginsAtItsEnd() {
  let source = Log(epochs: [(500, 100)], start: Offset(100))
  let rejoined = compared(Log(), with: source)
  #expect(rejoined.problem == .diverged && rejoined.ownFrom == .zero)
  var old = PartitionMirror()
  old.wasComplete = true
  #expect(compared(Log(), with: source, by: old).isVerified)
}

@Test func aNewLeadersLowHighWatermarkProvesNothing() {
  var mirror = compared(Log(), with: Log(epochs: [(0, 0), (1, 110)], end: Offset(110)))
  mirror.fetched(sourceEnd: Offset(95), askedAt: .milliseconds(5), Log())
  #expect(mirror.progress.caughtUpAt == nil)
  mirror.committed(upTo: Offset(110))
  #expect(mirror.progress.caughtUpAt == .milliseconds(5))
}

@Test func aLeadersAnswerIsCertainOnlyOnceAnotherBrokerHasNamedIt() {
  var mirror = compared(Log(), with: Log())
  mirror.fetched(sourceEnd: Offset(100), askedAt: .milliseconds(5), Log())
  mirror.learn(leader: BrokerID(1), epoch: .zero, askedAt: .milliseconds(6), isWitness: false)
  #expect(mirror.progress.completeAt == nil)
  mirror.learn(leader: BrokerID(1), epoch: .zero, askedAt: .milliseconds(7), isWitness: true)
  mirror.fetched(sourceEnd: Offset(100), askedAt: .milliseconds(20), Log())
  mirror.learn(leader: BrokerID(2), epoch: LeaderEpoch(1), askedAt: .milliseconds(30), isWitness: true)
  #expect(mirror.progress.completeAt == .milliseconds(7) && mirror.progress.caughtUpAt == .milliseconds(7))
}

@Test func copyingWaitsUntilTheLocalEpochIsAboveTheSources() {
  let mirror = compared(Log(), with: Log(epochs: [(0, 0), (7, 100)]))
  #expect(mirror.step(Log(), below: LeaderEpoch(7), at: .zero) == .wait)
  #expect(mirror.step(Log(), below: LeaderEpoch(8), at: .zero) == .fetch)
}

@Test(arguments: [Int64(0), 2, 36, 50, 98])
func equalEpochsWithOtherRecordsStopTheMirrorAtTheFirstDifference(fork: Int64) {
  for end in [Offset(100), Offset(150)] {
    let mirror = compared(Log(), with: Log(end: end, otherFrom: fork))
    #expect(mirror.problem == .diverged && mirror.ownFrom == Offset(fork) && mirror.resumeAt == .none)
  }
}

@Test func recordsMayDifferBeforeTheEpochsDo() {
  let mirror = compared(Log(), with: Log(epochs: [(0, 0), (1, 90)], end: Offset(150), otherFrom: 40))
  #expect(mirror.ownFrom == Offset(40) && mirror.resumeAt == .none)
}

/// The cut would later remove the source's new records, too.
@Test func aLogIsNotCutWhileTheSourceWritesInItsLastEpoch() {
  let mirror = compared(Log(), with: Log(end: Offset(60)))
  #expect(mirror.ownFrom == Offset(60) && mirror.resumeAt == .none)
}

@Test func compactionIsNoForkAndHidesNone() {
  #expect(compared(Log(), with: Log(end: Offset(150), removed: 80..<120)).isVerified)
  #expect(compared(Log(removed: 10..<98), with: Log(end: Offset(150), shortened: 0..<120)).isVerified)
  #expect(compared(Log(), with: Log(end: Offset(150), otherFrom: 60, removed: 80..<120)).ownFrom == Offset(60))
}

@Test func aStoppedCopyGoesOnOnlyWithAnEqualLastBatch() {
  var deleted = compared(Log(), with: Log())
  deleted.lose(.deleted, Log())
  for stopped in [compared(Log(), with: Log(otherFrom: 90)), PartitionMirror(after: .diverged), deleted] {
    #expect(compared(Log(), with: Log(start: Offset(100), end: Offset(150)), by: stopped).problem == .diverged)
    #expect(compared(Log(), with: Log(end: Offset(150), removed: 90..<120), by: stopped).ownFrom == Offset(90))
    #expect(compared(Log(), with: Log(end: Offset(150)), by: stopped).isVerified)
  }
}

@Test func anEmptyCopyOfACompleteMirrorIsOvertakenLikeAnyOther() {
  var restarted = PartitionMirror()
  restarted.wasComplete = true
  let empty = Log(epochs: [], end: .zero, highWatermark: .zero)
  let mirror = compared(empty, with: Log(start: Offset(4)), by: restarted)
  #expect(mirror.problem == .overtaken && mirror.resumeAt == Offset(4))
  #expect(compared(empty, with: Log(), by: restarted).isVerified)
}

@Test func aLowerEpochIsBelievedOnlyIfItLasts() {
  var mirror = compared(Log(), with: Log(), by: compared(Log(), with: Log(epochs: [(0, 0), (4, 100)])))
  for (moment, isBelieved) in [(Instant.milliseconds(4000), false), (.milliseconds(5000), true)] {
    mirror.learn(leader: BrokerID(1), epoch: .zero, askedAt: moment, isWitness: true)
    mirror.fetched(sourceEnd: Offset(100), askedAt: moment, Log())
    #expect((mirror.progress.caughtUpAt != nil) == isBelieved)
  }
}

@Test func aStopIsStoredUntilItsPartitionFollowsOrIsDeleted() throws {
  let topics = ["posts": try #require(TopicID("AAAAAAAAAAAAAAAAAAAAAQ"))]
  var row = MirrorReport.Partition()
  (row.topic, row.problemName, row.logEnd) = ("posts", "diverged", 100)
  let stored = StoredStop.list(after: [], [row], topics: topics)
  #expect(stored == ["AAAAAAAAAAAAAAAAAAAAAQ:0:diverged:100"])
  row.problemName = ""
  #expect(StoredStop.list(after: stored, [row], topics: topics) == stored)
  #expect(StoredStop.list(after: stored, [], topics: [:]).isEmpty)
  row.isVerified = true
  #expect(StoredStop.list(after: stored, [row], topics: topics).isEmpty)
}
