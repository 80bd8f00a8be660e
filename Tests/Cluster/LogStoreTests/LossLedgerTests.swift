import LogStore
import Primitives
import Redundancy
import SimulatedMachine
import Testing

@Suite struct LossLedgerTests {
  private let disk = MemoryFileSystem()
  private let posts = TopicPartition("posts", PartitionID(0))

  init() throws { try disk.makeDirectory("/data") }

  private func open() -> LossLedger { LossLedger(in: "/data", disk) }

  private func loss(_ start: Int64, _ end: Int64, _ cause: DataLoss.Cause = .corrupt) -> DataLoss {
    DataLoss(cause, posts, Offset(start)..<Offset(end), at: 1)
  }

  @Test func onlyWhatTheOperatorHasSeenIsAcknowledged() throws {
    for range in [loss(4, 5), loss(4, 5), loss(8, 9)] { try open().record(range) }
    let seen = open().unacknowledged
    #expect(seen == [loss(4, 5), loss(8, 9)])
    try open().record(loss(9, 12))
    try open().acknowledge(seen)
    #expect(open().unacknowledged == [loss(8, 12)])
  }

  @Test func suspectedRecordsAreLostOnlyIfTheLeaderLacksThem() throws {
    try open().suspect([loss(0, 10, .truncated)])
    let follower = open()
    follower.dismissSuspected(posts)
    #expect(follower.unacknowledged.isEmpty && !follower.isSuspected(posts))
    let leader = open()
    leader.confirmSuspected(posts, logEnd: Offset(3))
    #expect(leader.unacknowledged == [loss(3, 10, .truncated)])
    leader.noteRestored(Offset(3)..<Offset(8), of: posts)
    #expect(leader.unacknowledged == [loss(8, 10, .truncated)])
  }

  @Test func anAcknowledgedLossDoesNotReturnFromTheBackup() throws {
    let ledger = open()
    ledger.inherit([loss(4, 5)])
    #expect(ledger.unacknowledged == [loss(4, 5)])
    try ledger.acknowledge([loss(4, 5)])
    ledger.inherit([loss(4, 5)])
    #expect(ledger.unacknowledged.isEmpty)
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
