import BackupRounds
import Metadata
import Primitives
import Testing
import Wire

@testable import Backup
@testable import Broker

@Suite struct RestoredSettings {
  private static let standby = [
    "streamsocial.mirror.east.state": "following", "streamsocial.mirror.east.servers": "[::1]:9092",
    "streamsocial.mirror.east.complete": "123", "streamsocial.mirror.east.login": "sasl.password=hunter2",
    "streamsocial.mirror.ended.state": "promoted", "streamsocial.mirror.ended.complete": "456",
    "streamsocial.mirror.ended.login": "sasl.password=hunter2",
  ]

  /// The catalog may be newer than the logs.
  @Test func aRestoredStandbyForgetsUntilWhenItWasComplete() throws {
    let old = try OldCluster(Self.standby)
    try old.restore()
    #expect(try old.restoredImage().mirrors.map(\.completeUntil) == [nil, 456])
  }

  @Test func secretsStayOutOfTheBucketAndAreAskedForAgain() throws {
    let others = ["ssl.key.password", "listener.name.a.plain.sasl.jaas.config", "rsm.config.key"]
    let secrets = Dictionary(uniqueKeysWithValues: others.map { ($0, "hunter2") })
    let old = try OldCluster(Self.standby.merging(secrets) { $1 })
    try old.addNode(1, file: secrets)
    #expect(!old.bucket.objects.values.contains { $0.bytes.firstRange(of: Array("hunter2".utf8)) != nil })
    let missing = try old.restore().missingSecrets
    #expect(missing.map(\.setting).sorted() == (others + ["streamsocial.mirror.east.login"]).sorted())
    #expect(missing.compactMap(\.source) == ["[::1]:9092"])
    let image = try old.restoredImage()
    #expect(image.mirror("east")?.login == MissingSecret.placeholder)
    #expect(others.allSatisfy { image.configs[.clusterDefault]?[$0] == nil })
  }

  @Test func topicsKeepTheOldDefaultsThatDeleteLeast() throws {
    let old = try OldCluster()
    try old.addNode(1, file: ["log.retention.hours": "1", "offsets.retention.minutes": "99999"])
    try old.addNode(2, file: ["log.retention.ms": "-1"])
    try old.addNode(3, file: ["log.cleanup.policy": "compact"])
    try old.addTopic("posts", on: [1, 2])
    try old.addTopic("profiles", on: [3])
    try old.addTopic("clicks", ["retention.ms": "5000000"])
    #expect(try old.restore().missingLines == ["log.retention.hours=1", "offsets.retention.minutes=99999"])
    let settings = try old.restoredImage().configs
    #expect(settings[.topic("posts")] == ["retention.ms": "-1"])
    #expect(settings[.topic("profiles")] == ["cleanup.policy": "compact"])
    #expect(settings[.topic("clicks")] == ["retention.ms": "5000000"])
  }

  @Test(arguments: [("", true), ("log.retention.hours=24", true), ("log.retention.hours=240", false)])
  func withoutTheOldDefaultsOnlyAStatedAndHarmlessRetentionApplies(line: String, keepsAll: Bool) throws {
    let old = try OldCluster()
    try old.addNode(1, file: nil)
    try old.addTopic("posts", age: 3 * day)
    try old.restore(line)
    #expect(try old.restoredImage().configs[.topic("posts")]?["retention.ms"] == (keepsAll ? "-1" : nil))
  }

  @Test func recordsThatHaveExpiredSinceTheBackupAreNamedAndCanBeKept() throws {
    let old = try OldCluster()
    try old.addNode(1, file: [:])
    try old.addTopic("posts")
    old.now += 30 * day
    let first = try old.restore()
    #expect(first.expiringTopics == ["posts"])
    old.disks = [:]
    let second = try old.restore { $0.keepsExpired = true }
    #expect(second.completeAt == first.completeAt)
    #expect(try old.restoredImage().configs[.topic("posts")] == ["retention.ms": "-1"])
  }
}

@Suite struct RestoredClusters {
  @Test(arguments: ["", "cluster.id=old", "cluster.id=made-up"])
  func nodesWithoutAnIdOfTheirOwnTakeTheOldOneOver(lines: String) throws {
    let old = try OldCluster()
    for _ in 1...2 {
      old.disks = [:]
      let findings = try old.restore(lines) { $0.madeUpID = "made-up" }
      #expect(findings.newCluster == "old" && findings.copiedFrom == nil)
    }
    #expect(old.bucket.objects.keys.allSatisfy { $0.hasPrefix("old/") })
  }

  @Test func aCopyMustBeAskedForAndIsListedAsOne() throws {
    let old = try OldCluster()
    let writtenAt = old.now
    #expect(try old.refusal("cluster.id=new") == .otherID(old: "old", own: "new"))
    #expect(try old.refusal("cluster.id=old") { $0.makesCopy = true } == .idIsTaken("old"))
    let first = try old.restore("cluster.id=new") { $0.makesCopy = true }
    #expect(first.newCluster == "new" && first.copiedFrom == "there")

    // All nodes of one cluster get the same, even if a later command lacks the option.
    old.disks = [:]
    #expect(try old.restore("cluster.id=new") { $0.cluster = "old" } == first)

    old.disks = [:]
    let copy = RestoreRefusal.Choice(cluster: "new", writtenAt: nil, original: "old")
    let original = RestoreRefusal.Choice(cluster: "old", writtenAt: writtenAt, original: nil)
    #expect(try old.refusal() == .severalBackups([copy, original]))
  }

  @Test(arguments: [0, 120_000, day]) func aClusterThatRunsIsNotTakenOver(clockAhead: Int64) throws {
    let old = try OldCluster()
    old.runs = true
    old.now += clockAhead
    #expect(try old.refusal() == .stillRuns(cluster: "old"))
  }

  @Test func aClusterThatHasJustStartedWithALongerIntervalIsNotTakenOver() throws {
    let old = try OldCluster()
    old.bucket.objects["old/reports/1"] = nil
    _ = old.bucket.perform(.put("old/owner", [1]))
    let firstWrite = old.now + 12_000
    old.failure = { [unowned old] _ in
      if old.now > firstWrite { _ = old.bucket.perform(.put("old/owner", [2])) }
      return nil
    }
    #expect(try old.refusal() == .stillRuns(cluster: "old"))
  }

  private func grownCluster() throws -> OldCluster {
    let old = try OldCluster()
    try old.addNode(1, file: ["controller.quorum.voters": "1@node-1:2"])
    try old.addNode(2, file: [:])
    try old.addNode(3, file: [:])
    try old.addTopic("posts", on: [1, 2, 3])
    return old
  }

  @Test(arguments: [[1, 2, 3], [3, 2, 1]]) func aGrownClusterReturnsWithAllItsVoters(order: [Int]) throws {
    let old = try grownCluster()
    for node in order {
      let nodes = try old.restore(node: node, voters: node == 1 ? [1] : []).nodes
      #expect(nodes.voters.map(\.host) == ["node-1", "node-2", "node-3"] && nodes.storesVoters)
      #expect(try old.restoredOffsets("posts", node: node) == [0, 1, 2])
    }
  }

  @Test func aCopyNeverGetsTheOldVotersAndNamesItsLostReplicas() throws {
    let findings = try grownCluster().restore("cluster.id=new") { $0.makesCopy = true }
    #expect(findings.nodes.ids == [BrokerID(1)])
    #expect(findings.topicsWithFewerReplicas == ["posts"])
  }

  @Test func aGroupReturnsToItsCommitBeforeTheMomentOrIsNamed() throws {
    let old = try OldCluster()
    try old.addTopic("in")
    try old.addTopic(InternalTopics.offsets, records: 0, ["cleanup.policy": "compact"])
    try old.commit(1, of: "in", by: "copier", at: old.now - 1)
    try old.commit(3, of: "in", by: "copier", at: old.now + 1)
    try old.commit(2, of: "in", by: "newcomer", at: old.now + 1)
    let findings = try old.restore()
    #expect(findings.rewoundGroups == ["copier"])
    #expect(findings.groupsAhead == ["newcomer"])
    let correction = try #require(try old.restoredRecords(InternalTopics.offsets).last)
    #expect(try OffsetCommitValue.decodeWithVersionPrefix(correction.value).offset == 1)
  }
}

@Test func aRestoreOfTheOwnIDNamesTheOtherBackups() throws {
  let old = try OldCluster()
  old.bucket.objects["new/catalog"] = old.bucket.objects["old/catalog"]
  try old.addTopic("posts")
  let restoration = try old.restoration("cluster.id=new")
  let others = try restoration.otherBackups(than: restoration.check(knowsNodes: false))
  #expect(others == [RestoreRefusal.Choice(cluster: "old", writtenAt: old.now, original: nil, topics: 1, offsets: 3)])
}
