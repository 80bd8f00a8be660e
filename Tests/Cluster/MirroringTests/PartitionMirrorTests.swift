import Mirroring
import Primitives
import Testing
import Wire

/// A log by the first offsets of its epochs.
private struct Log: MirroredLog {
  var epochs: [(epoch: Int32, start: Int64)] = [(0, 0)]
  var start = Offset.zero
  var end = Offset(100)
  var highWatermark = Offset(100)
  var lastEpoch: LeaderEpoch? { epochs.last.map { LeaderEpoch($0.epoch) } }

  func endOffset(for epoch: LeaderEpoch) -> (epoch: LeaderEpoch, offset: Offset)? {
    guard epoch != .none, epoch <= lastEpoch ?? .none else { return nil }
    let own = epochs.last { $0.epoch <= epoch.rawValue }.map { LeaderEpoch($0.epoch) }
    return (own ?? epoch, epochs.first { $0.epoch > epoch.rawValue }.map { Offset($0.start) } ?? end)
  }
}

/// The mirror of `local` when it has compared it with `source`.
private func compared(_ local: Log, with source: Log) -> PartitionMirror {
  var mirror = PartitionMirror()
  mirror.learn(leader: BrokerID(1), epoch: source.lastEpoch ?? .zero, askedAt: .zero, isWitness: true)
  while case .compare(let epoch) = mirror.step(local, below: LeaderEpoch(1000), at: .zero) {
    var answer = PartitionMirror.Comparison()
    (answer.start, answer.epochStart) = (source.start, Offset(source.epochs.last?.start ?? 0))
    (answer.epoch, answer.epochEnd) = source.endOffset(for: epoch) ?? (.none, .none)
    _ = mirror.compared(answer, about: epoch, local, at: .zero)
  }
  return mirror
}

@Test func aSourceThatLostRecordsStopsTheMirrorAtTheFork() {
  #expect(compared(Log(), with: Log(epochs: [(0, 0), (1, 100)], end: Offset(150))).isVerified)
  let mirror = compared(Log(), with: Log(epochs: [(0, 0), (1, 90)], end: Offset(150)))
  #expect(mirror.trouble == .diverged && mirror.ownFrom == Offset(90) && mirror.resumeAt == Offset(90))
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
  #expect(compared(Log(), with: source).trouble == .overtaken)
  #expect(compared(Log(epochs: [], end: .zero, highWatermark: .zero), with: source).isVerified)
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
