import LogStore
import Primitives
import Redundancy
import SimulatedMachine
import Testing

@Suite struct LossLedgerTests {
  private let disk = MemoryFileSystem()
  private let posts = TopicPartition("posts", PartitionID(0))

  init() throws { for path in ["/data", "/other"] { try disk.makeDirectory(path) } }

  private func open(broker: Int32 = 1) -> LossLedger {
    LossLedger(in: broker == 1 ? "/data" : "/other", disk, broker: BrokerID(broker), origin: Int64(broker))
  }

  private func loss(_ start: Int64, _ end: Int64, _ cause: DataLoss.Cause = .corrupt) -> DataLoss {
    DataLoss(cause, posts, Offset(start)..<Offset(end), at: 1)
  }

  @Test func onlyWhatTheOperatorHasSeenIsAcknowledged() throws {
    for range in [loss(4, 5), loss(4, 5), loss(8, 9)] { try open().record(range) }
    let seen = open().unacknowledged
    #expect(open().ranges == [4..<5, 8..<9])
    try open().record(loss(9, 12))
    try open().acknowledge(seen.map(\.version))
    #expect(open().ranges == [8..<12])
  }

  @Test func aLossOfASourceIsInheritedOnceAndDoesNotReturnToIt() throws {
    let source = open()
    let mirror = open(broker: 1000)
    for range in [loss(4, 5), loss(8, 9)] { try source.record(range) }
    for entry in source.unacknowledged.reversed() { mirror.inherit(entry) }
    #expect(mirror.unacknowledged.map(\.cause) == [.source, .source])

    for entry in mirror.unacknowledged { source.inherit(entry) }
    #expect(source.ranges == [4..<5, 8..<9])

    try mirror.acknowledge(mirror.unacknowledged.map(\.version))
    for entry in source.unacknowledged { mirror.inherit(entry) }
    #expect(mirror.unacknowledged.isEmpty)
  }

  @Test func suspectedRecordsAreLostOnlyIfTheLeaderLacksThem() throws {
    try open().suspect([loss(0, 10, .truncated)])
    let follower = open()
    follower.dismissSuspected(posts)
    #expect(follower.unacknowledged.isEmpty && !follower.isSuspected(posts))
    let leader = open()
    leader.confirmSuspected(posts, logEnd: Offset(3))
    #expect(leader.ranges == [3..<10])
    leader.noteRestored(Offset(3)..<Offset(8), of: posts)
    #expect(leader.ranges == [8..<10])
  }

  @Test func aStaleCopyAddsItsNewLossesButNoAcknowledgedOne() throws {
    let stale = open(broker: 2)
    stale.recordSoon(loss(4, 5))
    let ledger = open()
    ledger.merge(stale.replicated)
    try ledger.acknowledge(ledger.unacknowledged.map(\.version))
    stale.recordSoon(loss(8, 9))
    let restarted = open()
    restarted.merge(stale.replicated)
    stale.merge(ledger.replicated)
    #expect(restarted.ranges == [8..<9] && stale.ranges == [8..<9])
  }

  @Test func aRangeIsListedOnce() {
    let ledger = open()
    for one in [loss(0, 3, .journal), loss(5, 7, .journal), loss(0, 7, .truncated)] { ledger.recordSoon(one) }
    #expect(ledger.ranges == [0..<7])
    let other = open(broker: 2)
    other.recordSoon(loss(0, 7, .truncated))
    let copies = [ledger.replicated, other.replicated]
    #expect(LossSet(merging: copies).lost.count == 1)
    #expect(LossSet(merging: copies) == LossSet(merging: copies.reversed()))
  }

  @Test func aRangeStaysLostUntilEveryReplicaHasItBack() {
    let replicas = [BrokerID(1), BrokerID(2)]
    let leader = open()
    leader.recordSoon(loss(0, 10))
    leader.noteFilled(Offset(0)..<Offset(10), in: posts)
    leader.forgetGaps(in: posts, filledBy: replicas)
    #expect(leader.ranges == [0..<10] && leader.gaps(in: posts).isEmpty)
    let follower = open(broker: 2)
    follower.merge(leader.replicated)
    follower.noteFilled(Offset(0)..<Offset(6), in: posts)
    leader.merge(follower.replicated)
    leader.forgetGaps(in: posts, filledBy: replicas)
    #expect(leader.ranges == [6..<10])
  }

  @Test func manyRangesAreMergedButStillCounted() {
    let ledger = open()
    for start in stride(from: Int64(0), to: 1000, by: 2) { ledger.recordSoon(loss(start, start + 1)) }
    #expect(ledger.unacknowledged.count == 100)
    #expect(ledger.unacknowledged.map(\.count).reduce(0, +) == 500)
  }

  @Test func aCorruptLedgerIsItselfALoss() throws {
    try open().record(loss(4, 5))
    disk.flipBit(of: "/data/.data_loss", at: 12, bit: 0)
    #expect(open().unacknowledged.map(\.cause) == [.unknown])
  }
}

extension LossLedger {
  fileprivate var ranges: [Range<Int64>] {
    unacknowledged.map { $0.offsets.lowerBound.rawValue..<$0.offsets.upperBound.rawValue }
  }
}
