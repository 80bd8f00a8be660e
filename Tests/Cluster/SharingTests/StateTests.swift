import Primitives
import Sharing
import Testing

@Suite final class StateTests {
  private let key = ShareKey(group: "jobs:all", TopicIDPartition(TopicID(high: 7, low: 7), PartitionID(0)))
  private var shard = StateShard(pruneInterval: .seconds(60)) { _ in true }
  private var log: [StateRecord] = []

  init() {
    var effects: [StateShard.Effect] = []
    shard.loaded(in: .zero, at: .zero, into: &effects)
    ask(.initialize(stateEpoch: 0, start: .zero))
    ask(.read(LeaderEpoch(1)))
  }

  /// Each append is replicated at once.
  @discardableResult
  private func send(_ request: StateShard.Request) -> StateAnswer? {
    var effects: [StateShard.Effect] = []
    shard.receive(1, request, wallClockMs: 0, into: &effects)
    while let effect = effects.popLast() {
      if case .reply(_, let answer) = effect { return answer }
      guard case .append(let token, let records) = effect else { continue }
      log += records
      shard.appendEnded(token, .none, wallClockMs: 0, into: &effects)
    }
    return nil
  }

  @discardableResult
  private func ask(_ action: StateRequest.Action) -> StateAnswer? { send(.state(StateRequest(key, action))) }

  @discardableResult
  private func write(start: Int64, leader: Int32 = 1) -> ErrorCode? {
    let finished = StoredRange(offsets(start + 1..<start + 3), deliveries: 1, .acknowledged)
    return ask(.write(stateEpoch: 0, LeaderEpoch(leader), start: Offset(start), [finished]))?.error
  }

  private func replay(from first: Int = 0) throws -> ShareStates {
    var states = ShareStates()
    for record in log[first...] { try states.replay(record) }
    return states
  }

  @Test func aReadFencesEarlierLeaders() {
    #expect(write(start: 5) == ErrorCode.none)
    #expect(ask(.read(LeaderEpoch(2)))?.start == Offset(5))
    #expect(write(start: 9) == .fencedLeaderEpoch)
    #expect(ask(.read(LeaderEpoch(1)))?.error == .fencedLeaderEpoch)
  }

  @Test func aReadForgetsLostRecordsThatTheLastLeaderHasFinishedMeanwhile() throws {
    write(start: 5)
    let log = LogComparison(of: try #require(ask(.summarize)), end: Offset(8))
    write(start: 20)
    #expect(ask(.read(LeaderEpoch(2), log))?.start == Offset(8))
    let summary = try #require(ask(.summarize))
    #expect((summary.start, summary.finishedCount, summary.knownEpoch) == (Offset(8), 0, LeaderEpoch(2)))
    #expect(try replay() == shard.states)

    ask(.write(stateEpoch: summary.stateEpoch, LeaderEpoch(2), start: Offset(12), []))
    #expect(ask(.read(LeaderEpoch(2), log))?.start == Offset(12))
  }

  @Test func aComparisonFromBeforeAnotherReadOrAResetIsRefused() throws {
    write(start: 20)
    let beforeRead = LogComparison(of: try #require(ask(.summarize)), end: Offset(8))
    ask(.read(LeaderEpoch(2)))
    #expect(ask(.read(LeaderEpoch(3), beforeRead))?.error == .fencedStateEpoch)
    let beforeReset = LogComparison(of: try #require(ask(.summarize)), end: Offset(8))
    ask(.initialize(stateEpoch: 1, start: Offset(30)))
    #expect(ask(.read(LeaderEpoch(3), beforeReset))?.error == .fencedStateEpoch)
    #expect(ask(.summarize)?.start == Offset(30))
  }

  @Test func aResetWhoseEpochALeaderHasTakenIsNotCalledDone() throws {
    write(start: 20)
    let summary = try #require(ask(.summarize))
    ask(.read(LeaderEpoch(2), LogComparison(of: summary, end: Offset(8))))
    #expect(ask(.initialize(stateEpoch: summary.stateEpoch + 1, start: .zero))?.error == .fencedStateEpoch)
    for _ in 0..<2 {
      #expect(ask(.initialize(stateEpoch: summary.stateEpoch + 2, start: .zero))?.error == ErrorCode.none)
    }
  }

  @Test func theEpochsOfTheLastLeadersLogAreStored() throws {
    let epochs = KnownEpochs([(LeaderEpoch(0), .zero), (LeaderEpoch(2), Offset(5))])
    ask(.read(LeaderEpoch(2), nil, epochs))
    write(start: 8, leader: 2)
    #expect(ask(.summarize)?.epochs == epochs)
    #expect(try replay() == shard.states)
  }

  @Test(arguments: [false, true]) func aResetKeepsTheEpochsExceptInAMirror(isMirror: Bool) {
    shard = StateShard(
      pruneInterval: .seconds(60), facts: { _ in PartitionFacts(isMirror: isMirror) }, exists: { _ in true })
    var effects: [StateShard.Effect] = []
    shard.loaded(in: .zero, at: .zero, into: &effects)
    let epochs = KnownEpochs([(LeaderEpoch(2), Offset(5))])
    ask(.initialize(stateEpoch: 0, start: .zero))
    ask(.read(LeaderEpoch(2), nil, epochs))
    ask(.initialize(stateEpoch: 1, start: Offset(7)))
    #expect(ask(.summarize)?.epochs == (isMirror ? KnownEpochs() : epochs))
  }

  @Test func aLogThatLacksAllEpochsOfAShortenedListHasNothingFinished() {
    let epochs = KnownEpochs((0...200).map { (LeaderEpoch(Int32($0)), Offset(Int64(10 * $0))) })
    #expect(epochs.compare(with: LeaderEpoch(150), endingAt: Offset(1505)) == (Offset(1505), nil))
    #expect(epochs.compare(with: LeaderEpoch(3), endingAt: Offset(50)) == (.zero, nil))
  }

  @Test func aComparisonGoesBackToTheLastCommonEpoch() {
    let epochs = KnownEpochs([(LeaderEpoch(0), .zero), (LeaderEpoch(2), Offset(5)), (LeaderEpoch(4), Offset(9))])
    #expect(epochs.compare(with: LeaderEpoch(4), endingAt: Offset(12)) == (Offset(12), nil))
    #expect(epochs.compare(with: LeaderEpoch(6), endingAt: Offset(12)) == (Offset(12), nil))
    #expect(epochs.compare(with: LeaderEpoch(3), endingAt: Offset(12)) == (Offset(9), LeaderEpoch(2)))
    #expect(epochs.compare(with: LeaderEpoch(0), endingAt: Offset(7)) == (Offset(5), nil))
    #expect(epochs.compare(with: LeaderEpoch(0), endingAt: Offset(3)) == (Offset(3), nil))
    #expect(KnownEpochs().compare(with: LeaderEpoch(3), endingAt: Offset(12)) == (Offset(12), nil))
  }

  @Test func aLateWriteOrInitializationUndoesNothing() {
    write(start: 20)
    write(start: 5)
    ask(.initialize(stateEpoch: 0, start: .zero))
    #expect(ask(.summarize)?.start == Offset(20))
    #expect(ask(.summarize)?.finishedCount == 2)
  }

  @Test func aResetFencesTheLeaderThatHasNotHeardOfIt() {
    write(start: 20)
    ask(.initialize(stateEpoch: 1, start: Offset(3)))
    #expect(write(start: 30) == .fencedStateEpoch)
    #expect(ask(.summarize)?.start == Offset(3))
  }

  @Test func afterARewriteNoEarlierRecordIsNeeded() throws {
    write(start: 5)
    let rewriteBegins = log.count
    #expect(send(.rewrite)?.error == ErrorCode.none)
    write(start: 7)
    #expect(try replay() == shard.states)
    #expect(try replay(from: rewriteBegins) == shard.states)
    #expect(shard.states[key]?.start == Offset(7))
  }

  @Test func aDeletedStateStaysDeleted() throws {
    write(start: 5)
    ask(.delete)
    #expect(write(start: 9) == StateAnswer.missing)
    #expect(try replay().all.isEmpty)
  }

  /// The expected value is computed for each offset alone: the higher count wins, and then the higher outcome.
  @Test(arguments: 1...50 as ClosedRange<UInt64>) func theOrderOfWritesDoesNotMatter(_ seed: UInt64) {
    var random = RandomSource(seed: seed)
    let writes = (0..<8).map { _ in
      let first = Int64.random(in: 0..<20, using: &random)
      return StoredRange(
        offsets(first..<first + .random(in: 1...8, using: &random)), deliveries: .random(in: 1...2, using: &random),
        [.available, .acknowledged, .archived].randomElement(using: &random) ?? .available)
    }
    func rank(of offset: Int64, in ranges: [StoredRange]) -> Int? {
      ranges.filter { $0.offsets.contains(Offset(offset)) }.map { Int($0.deliveries) * 10 + Int($0.outcome.rawValue) }
        .max()
    }
    var inOrder = ShareState(stateEpoch: 0, start: .zero)
    var shuffled = inOrder
    inOrder.merge(start: Offset(4), writes)
    shuffled.merge(start: .zero, writes.shuffled(using: &random))
    shuffled.merge(start: Offset(4), [])
    #expect(inOrder == shuffled)
    #expect((4..<30).map { rank(of: $0, in: inOrder.ranges) } == (4..<30).map { rank(of: $0, in: writes) })
    #expect(
      zip(inOrder.ranges, inOrder.ranges.dropFirst()).allSatisfy { $0.offsets.upperBound <= $1.offsets.lowerBound })
  }
}
