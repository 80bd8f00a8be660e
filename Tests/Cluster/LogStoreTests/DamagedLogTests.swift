import Primitives
import Testing

@testable import LogStore

/// The table in `DamagedLog`'s description, as broker 1 sees it.
@Suite struct DamagedLogTests {
  private let holes = [Offset(100)..<Offset(110), Offset(300)..<Offset(301)]

  private func effects(
    _ log: LogCondition, replicas: [Int32] = [1, 2, 3], isr: [Int32], foundBy finders: [DamagedLog.Finder] = [],
    isReplacement: Bool = false
  ) throws -> [DamagedLog.Effect] {
    var partition = try #require(try postsImage([replicas]).partition(TopicIDPartition(postsID, PartitionID(0))))
    partition.isr = isr.map { BrokerID($0) }
    partition.leader = partition.isr.first ?? .none
    var state = DamagedLog(isReplacement: isReplacement)
    for finder in finders { #expect(state.handle(.damageFound(by: finder), log).isEmpty) }
    return state.handle(.assigned(partition, node: BrokerID(1)), log)
  }

  @Test func aWholeLogNeedsNothing() throws {
    for isr: [Int32] in [[], [1], [2], [1, 2, 3]] { #expect(try effects(LogCondition(), isr: isr).isEmpty) }
  }

  @Test func aReplacedLogDoesNotLeadOthers() throws {
    #expect(try effects(LogCondition(), isr: [1, 2], isReplacement: true) == [.restart(isUnclean: true)])
    #expect(try effects(LogCondition(), isr: [1], isReplacement: true).isEmpty)
  }

  @Test func theMoreUrgentTheReaderTheFewerReplicasARestartNeeds() throws {
    let log = LogCondition(hasNewDamage: true)
    func restarts(_ finders: DamagedLog.Finder...) throws -> [Bool] {
      let isrs: [[Int32]] = [[1, 2, 3], [1, 2], [1]]
      return try isrs.map { try effects(log, isr: $0, foundBy: finders) == [.restart(isUnclean: false)] }
    }
    #expect(try restarts(.upkeep) == [true, false, false])
    #expect(try restarts(.consumer) == [true, true, false])
    #expect(try restarts(.follower, .upkeep) == [true, true, true])
    #expect(try effects(log, replicas: [1], isr: [1], foundBy: [.upkeep]) == [.restart(isUnclean: false)])
  }

  @Test func recordsCountAsLostOnlyWithoutAnotherReplica() throws {
    let log = LogCondition(hasHoles: true)
    #expect(try effects(log, isr: [1, 2]) == [.endMending, .restart(isUnclean: false)])
    #expect(try effects(log, isr: [1]) == [.endMending])
    #expect(try effects(log, replicas: [1], isr: [1]) == [.endMending, .countAsComplete(losesRecords: true)])
    #expect(try effects(log, isr: [2]) == [.beginMending])
    #expect(try effects(log, isr: []).isEmpty)
  }

  @Test func aFollowerWithNewDamageStillFetchesItsHoles() throws {
    #expect(try effects(LogCondition(hasHoles: true, hasNewDamage: true), isr: [2]) == [.beginMending])
  }

  @Test func doubtfulRecordsAreCutOnlyIfAnotherBrokerLeads() throws {
    let log = LogCondition(hasLostItsEnd: true, doubtfulFrom: Offset(7))
    #expect(try effects(log, isr: [2]) == [.truncate(to: Offset(7)), .beginMending])
    #expect(try effects(log, isr: [1]) == [.forgetLostEnd, .endMending, .countAsComplete(losesRecords: false)])
    #expect(try effects(log, isr: []).isEmpty)
  }

  @Test func nobodyReadsAcrossAHole() {
    func end(_ from: Int64) -> Int64 { DamagedLog.end(of: Offset(from), upTo: Offset(500), holes).rawValue }
    #expect([0, 99, 100, 109, 110, 300, 301].map(end) == [100, 100, 100, 109, 300, 300, 500])
    #expect(DamagedLog.end(of: Offset(0), upTo: Offset(50), holes) == Offset(50))
    #expect(DamagedLog.end(of: Offset(0), upTo: Offset(500), []) == Offset(500))
  }

  @Test func theLogGoesOnOnceAllFollowersWaitForTheSameRecords() {
    var state = DamagedLog()
    func waits(_ id: Int32, for hole: Range<Offset>?) -> [DamagedLog.Effect] {
      state.handle(.followerWaits(BrokerID(id), for: hole, others: [BrokerID(2), BrokerID(3)]), LogCondition())
    }
    #expect(waits(2, for: holes[0]).isEmpty)
    // A follower that still copies earlier records, or waits for others, may have these records.
    #expect(waits(3, for: nil).isEmpty)
    #expect(waits(3, for: holes[1]).isEmpty)
    for searched in [nil, holes[0]] {
      #expect(waits(3, for: holes[0]) == [.searchReplicas(holes[0], [BrokerID(2), BrokerID(3)])])
      #expect(waits(3, for: holes[0]).isEmpty)
      _ = state.handle(.replicasSearched(searched), LogCondition())
      #expect(waits(2, for: holes[0]).isEmpty)
    }
    #expect(waits(3, for: holes[0]) == [.continueWithout(holes[0])])
  }
}
