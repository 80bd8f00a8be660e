import Mirroring
import Primitives
import Security
import Settings
import Testing
import Wire

private func topic(partitions: Int, epoch: Int32 = 0) -> MetadataResponse.MetadataResponseTopic {
  var (topic, partition) = (MetadataResponse.MetadataResponseTopic(), MetadataResponse.MetadataResponsePartition())
  (partition.leaderEpoch, partition.replicaNodes) = (epoch, [1, 2, 3])
  (topic.name, topic.partitions) = ("posts", Array(repeating: partition, count: partitions))
  return topic
}

private func row(_ name: String, _ value: String, isOwn: Bool) -> DescribeConfigsResponse.DescribeConfigsResourceResult
{
  var row = DescribeConfigsResponse.DescribeConfigsResourceResult()
  (row.name, row.value, row.configSource) = (name, value, isOwn ? 1 : 4)
  return row
}

@Test func aCopyGetsOwnSettingsAndTheDefaultsThatKeepRecords() {
  var plan = TopicPlan(mirror: "east", defaults: SettingSources(), brokers: 3)
  let described = [
    row("retention.ms", "-1", isOwn: false), row("cleanup.policy", "delete", isOwn: false),
    row("segment.ms", "5", isOwn: true),
    row("flush.ms", "5", isOwn: false), row("leader.replication.throttled.replicas", "*", isOwn: true),
    row("message.format.version", "2.3", isOwn: true),
  ]
  plan.add(topic(partitions: 2), described: described, local: nil)
  #expect(
    plan.creations.topics.flatMap(\.configs).map(\.name) == ["retention.ms", "segment.ms", "streamsocial.mirror"])
  #expect(!plan.isComplete)
}

@Test func theEpochIsRaisedWhenHalfOfItsMarginIsUsed() {
  let mark = MirrorMark(.following, mirror: "east", epoch: MirrorMark.epoch(above: 0))
  let local = TopicPlan.Local(partitions: 1, settings: [MirrorMark.setting.name: mark.description])
  var plan = TopicPlan(mirror: "east", defaults: SettingSources(), brokers: 3)
  plan.add(topic(partitions: 1, epoch: 50_000), described: nil, local: local)
  #expect(plan.changes.resources.isEmpty && plan.isComplete)
  plan.add(topic(partitions: 1, epoch: 50_001), described: nil, local: local)
  #expect(MirrorMark(plan.changes.resources.first?.configs.first?.value)?.epoch == LeaderEpoch(150_001))
}

@Test func aLocalTopicOfTheSameNameIsLeftAlone() {
  var plan = TopicPlan(mirror: "east", defaults: SettingSources(), brokers: 3)
  plan.add(topic(partitions: 2), described: [], local: .init(partitions: 1, settings: ["retention.ms": "5"]))
  #expect(plan.conflicts == ["posts"] && plan.growth.topics.isEmpty && plan.changes.resources.isEmpty)
}

@Test func onlyRightsOfTheSourceAreRevokedAndItsFenceStaysThere() {
  let entries = ["ada", "bob"].map {
    AccessControlEntry(ResourcePattern(.topic, "posts"), principal: "User:\($0)", operation: .read, permission: .allow)
  }
  let first = RightsPlan(source: [entries[0]], local: [entries[1]], copied: [])
  #expect(first.creations.creations.map(\.principal) == ["User:ada"] && first.deletions.filters.isEmpty)
  let fence = AccessControlEntry.fence(ofTopic: "posts")
  let second = RightsPlan(source: fence, local: entries, copied: first.fingerprints)
  #expect(second.creations.creations.isEmpty && second.deletions.filters.map(\.principalFilter) == ["User:ada"])
  let operators = RightsPlan(source: [fence[0]], local: [], copied: [])
  #expect(operators.creations.creations.map(\.principal) == ["User:*"])
}

@Test func filtersAndMarksAreReadAsTheyWereWritten() {
  var definition = MirrorDefinition(name: "east")
  (definition.topics, definition.excluded) = (["a*b*b", "posts", "__*"], ["*x*"])
  let stored = MirrorDefinition.all(
    in: Dictionary(uniqueKeysWithValues: definition.settings.map { ($0, $1) }).compactMapValues { $0 })
  #expect(stored == [definition])
  #expect(
    ["ab", "abb", "a-b-b", "axbb", "posts", "posts2", "__own", "__consumer_offsets"].filter(definition.copies(topic:))
      == [
        "abb", "a-b-b", "posts", "__own",
      ])
  let text = "following east AAAAAAAAAAAAAAAAAAAAAQ 100000 0:90:5 1:150"
  #expect(MirrorMark(text)?.description == text)
  #expect(MirrorMark("following east AAAAAAAAAAAAAAAAAAAAAQ 5 0:90:5") == nil)
}

@Test func aCopyTakesTheTimestampsThatItsSourceTakes() {
  func limits(_ rows: [String: String]) -> [String] {
    var plan = TopicPlan(mirror: "east", defaults: SettingSources(), brokers: 3)
    plan.add(
      topic(partitions: 1), described: rows.map { row("message.timestamp.\($0).max.ms", $1, isOwn: false) }, local: nil)
    return plan.creations.topics.flatMap(\.configs).dropLast().map {
      "\($0.name.split(separator: ".")[2])=\($0.value ?? "")"
    }
  }
  let none = "\(Int64.max)"
  #expect(limits(["before": none, "after": "3600000"]).isEmpty)
  #expect(limits(["before": none, "after": none]) == ["after=\(none)"])
  #expect(limits(["difference": none]) == ["after=\(none)"])
  #expect(limits(["difference": "9", "before": none, "after": "5"]) == ["after=5", "before=9"])
}

@Test func aGroupThatWasTriedHereGetsTheSourcesOffsetsAgainUntilTheSwitch() {
  let (first, second) = (TopicPartition("posts", PartitionID(0)), TopicPartition("posts", PartitionID(1)))
  let source = [first: OffsetPlan.Position(2)]
  func plan(_ local: OffsetPlan.Positions, _ state: MirrorState) -> OffsetPlan {
    OffsetPlan(source: source, local: local, copied: source, state: state, renews: false)
  }
  #expect(plan(source, .following).commits.isEmpty)
  let tried = plan([first: .init(5)], .following)
  #expect(tried.commits == source && tried.movesBack && !tried.hasOwnOffsets)
  #expect(plan([:], .following).commits == source)
  #expect(plan([first: .init(2), second: .init(7)], .following).hasOwnOffsets)
  #expect(plan([first: .init(5)], .switched).commits.isEmpty && plan([first: .init(0)], .switched).commits.isEmpty)
}

@Test func groupsAreCompleteOnlyIfEachShardsLeaderHasListedThem() {
  func isComplete(before: [Int32], after: [Int32]) -> Bool {
    var census = CoordinatorCensus()
    for broker in [BrokerID(1), BrokerID(2)] {
      census.add(broker, before: before.map { BrokerID($0) }, after: after.map { BrokerID($0) })
    }
    return census.isComplete
  }
  #expect(isComplete(before: [], after: []) && isComplete(before: [1, 2, 1], after: [1, 2, 1]))
  #expect(!isComplete(before: [1, 2, -1], after: [1, 2, -1]) && !isComplete(before: [1, 2, 3], after: [1, 2, 3]))
  #expect(!isComplete(before: [1, 2, 1], after: [1, 2, 2]))
}

@Test func onlyTransactionsThatEndedAfterTheCompleteMomentAreDoubtful() {
  var (report, details) = (MirrorReport(), MirrorDetails())
  (report.state, report.completeUntil) = ("promoted", 9000)
  details.lateTransactions = [Int64(500), 1500].map { age in
    var row = MirrorDetails.Transaction()
    (row.producer, row.endAge) = (age, age)
    return row
  }
  report.details = details
  let sent = DescribeLogDirsResponse(mirrors: [report]).mirrors ?? []
  #expect(MirrorStatus.all(sent, askedAt: 10_000).flatMap(\.doubtfulTransactions).map(\.producer) == [500])
}
