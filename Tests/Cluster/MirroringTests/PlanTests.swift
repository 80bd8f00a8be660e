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
    ["ab", "abb", "a-b-b", "axbb", "posts", "posts2", "__own"].filter(definition.copies(topic:)) == [
      "abb", "a-b-b", "posts",
    ])
  let text = "following east AAAAAAAAAAAAAAAAAAAAAQ 100000 0:90:5 1:150"
  #expect(MirrorMark(text)?.description == text)
  #expect(MirrorMark("following east AAAAAAAAAAAAAAAAAAAAAQ 5 0:90:5") == nil)
}
