import Mirroring
import Primitives
import Settings
import Testing
import Wire

@Suite struct ShareGroupPlans {
  private let place = TopicPartition("jobs", PartitionID(0))

  private func resets(to start: Int64, over local: OffsetPlan.Position, _ state: MirrorState) -> Bool {
    let plan = OffsetPlan(
      source: [place: OffsetPlan.Position(start)], local: [place: local], copied: [:], state: state, renews: true,
      areStarts: true)
    return !plan.commits.isEmpty
  }

  @Test(arguments: [MirrorState.following, .switching]) func aStartIsSetOnlyIfItDiffersOrWasUsed(state: MirrorState) {
    #expect(!resets(to: 5, over: OffsetPlan.Position(5), state))
    #expect(resets(to: 5, over: OffsetPlan.Position(7), state))
    #expect(resets(to: 5, over: OffsetPlan.Position(5, wasFetched: true), state))
  }

  @Test func afterASwitchAStartOnlyRises() {
    #expect(!resets(to: 5, over: OffsetPlan.Position(5, wasFetched: true), .switched))
    #expect(resets(to: 6, over: OffsetPlan.Position(5, wasFetched: true), .switched))
  }

  private func plan(
    own: [String: String], defaults: [String: String] = [:], local: [String: String], copied: Set<String> = []
  ) -> GroupSettingsPlan {
    let rows = own.merging(defaults) { $1 }.map { name, value in
      var row = DescribeConfigsResponse.DescribeConfigsResourceResult()
      row.name = name
      row.value = value
      row.configSource = own[name] == nil ? 5 : 8
      return row
    }
    let limits = GroupSettingLimits(SettingSources(allBrokers: [:], file: [:]))
    return GroupSettingsPlan(source: rows, local: local, copied: copied, limits: limits)
  }

  @Test func aGroupGetsItsOwnSettingsWithinTheLimitsOfThisCluster() {
    let plan = plan(
      own: ["share.isolation.level": "read_committed", "share.record.lock.duration.ms": "2000", "unknown": "1"],
      defaults: ["share.delivery.count.limit": "5"], local: ["share.delivery.count.limit": "3"])
    #expect(plan.changes.map(\.value) == [nil, "read_committed", "15000"])
    #expect(plan.hasNearestValue && !plan.keepsLocalSetting)
  }

  @Test func aSettingThatTheSourceDoesNotShowStaysUnlessItCameFromThere() {
    let local = [GroupSettings.deadLetterTopic.name: "dlq.jobs"]
    #expect(plan(own: [:], local: local).changes.isEmpty)
    #expect(plan(own: [:], local: local).keepsLocalSetting)
    #expect(plan(own: [:], local: local, copied: Set(local.keys)).changes.map(\.value) == [nil])
  }
}
