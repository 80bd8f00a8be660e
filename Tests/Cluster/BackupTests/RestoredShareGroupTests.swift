import Metadata
import Primitives
import Sharing
import Testing

@testable import Backup

@Suite struct RestoredShareGroups {
  private let old: OldCluster

  init() throws {
    old = try OldCluster()
    try old.addTopic("jobs", records: 6)
    try old.addTopic(InternalTopics.shareStates, records: 0, ["cleanup.policy": "delete", "retention.ms": "-1"])
  }

  private func range(_ offsets: Range<Int64>, _ outcome: StoredRange.Outcome) -> StoredRange {
    StoredRange(Offset(offsets.lowerBound)..<Offset(offsets.upperBound), deliveries: 1, outcome)
  }

  private func key(_ group: String) throws -> ShareKey { ShareKey(group: group, try old.partition(of: "jobs")) }

  private func store(_ group: String, start: Int64, _ ranges: [StoredRange] = [], epoch: Int32 = 3, isLate: Bool) throws
  {
    var state = ShareState(stateEpoch: epoch, start: Offset(start))
    state.leaderEpoch = LeaderEpoch(900_000)
    state.merge(start: state.start, ranges)
    let record = state.snapshot(of: try key(group), wallClockMs: 0)
    try old.store(record, at: old.now + (isLate ? 1 : -1))
  }

  private func restored(_ group: String) throws -> ShareState {
    var states = ShareStates()
    for record in try old.restoredRecords(InternalTopics.shareStates) { try states.replay((record.key, record.value)) }
    return try #require(states[key(group)])
  }

  @Test func whatWasFinishedAfterTheMomentComesAgain() throws {
    try store("mail", start: 1, [range(2..<3, .acknowledged)], isLate: false)
    try store("mail", start: 4, [range(5..<6, .archived)], isLate: true)
    try store("idle", start: 2, isLate: false)
    let findings = try old.restore()
    #expect(findings.rewoundShareGroups == ["mail"])
    #expect(findings.shareGroupsAhead == [])
    #expect(RestoreFindings(findings.json()).rewoundShareGroups == ["mail"])
    #expect(try restored("mail").start == Offset(1))
    #expect(try restored("mail").ranges == [range(2..<3, .acknowledged)])
  }

  @Test func noNewRecordCountsAsFinishedAndNoOldLeaderFences() throws {
    try store("far", start: 9, isLate: false)
    try store("near", start: 3, [range(4..<8, .acknowledged)], isLate: false)
    try old.restore()
    #expect(try restored("far").start == Offset(6))
    let near = try restored("near")
    #expect(near.ranges == [range(4..<6, .acknowledged)])
    #expect(near.stateEpoch == 4 && near.leaderEpoch < .zero)
  }

  /// Otherwise a leader that has lost the restored records could not tell new ones from them.
  @Test func aStateKnowsNoEpochOfTheNewCluster() throws {
    try store("mail", start: 4, isLate: false)
    try old.restore()
    let first = try #require(try old.restoredImage().partition(old.partition(of: "jobs"))).leaderEpoch
    #expect(try restored("mail").leaderEpoch.resetMark.rawValue == first.rawValue - 1)
  }

  @Test func aLateChoiceOfTheStartAndALateResetBackwardsHold() throws {
    try store("new", start: -1, isLate: true)
    try store("new", start: 2, isLate: true)
    try store("new", start: 5, isLate: true)
    try store("reset", start: 4, isLate: false)
    try store("reset", start: 1, epoch: 4, isLate: true)
    try store("reset", start: 5, epoch: 4, isLate: true)
    #expect(try old.restore().shareGroupsAhead == [])
    #expect(try restored("new").start == Offset(2))
    #expect(try restored("reset").start == Offset(1))
  }

  @Test func recordsThatHaveTakenLostOffsetsAfterTheMomentAreNotFinished() throws {
    try store("mail", start: 1, [range(4..<6, .acknowledged)], isLate: false)
    try store("mail", start: 3, epoch: 4, isLate: true)
    try old.restore()
    #expect(try restored("mail").start == Offset(1))
    #expect(try restored("mail").ranges == [])
  }

  @Test func aGroupWithoutAStateBeforeTheMomentIsNamed() throws {
    try store("pruned", start: 2, [range(3..<5, .acknowledged)], isLate: true)
    #expect(try old.restore().shareGroupsAhead == ["pruned"])
    #expect(try restored("pruned").ranges == [])
  }

  @Test func recordsWhoseDeadLettersAreLostComeAgain() throws {
    try old.addTopic("dlq.jobs")
    try old.configure(group: "mail", "errors.deadletterqueue.topic.name", "dlq.jobs")
    let ranges = [range(2..<3, .archived), range(3..<4, .acknowledged)]
    for group in ["mail", "other"] { try store(group, start: 1, ranges, isLate: false) }
    old.damage("dlq.jobs", at: 1)
    let findings = try old.restore { $0.allowsLoss = true }
    #expect(findings.rewoundShareGroups == ["mail"] && findings.shareGroupsAhead == ["mail"])
    #expect(try restored("mail").ranges == [ranges[1]])
    #expect(try restored("other").ranges == ranges)
  }
}
