import Machine
import Metadata
import Primitives
import Quorum
import Settings
import SimulatedMachine
import Testing
import Tiering
import Wire

@testable import Broker

/// A bucket with the backup of the cluster `old`, which has only settings.
private final class Backup {
  let world = SimulatedWorld(seed: 1)
  let bucket: SimulatedBucket
  var now: Int64 = 1_000_000
  /// Whether the old cluster writes a report every 30 seconds.
  var runs = false

  init(_ settings: [String: String] = [:]) throws {
    bucket = SimulatedBucket(in: world, random: RandomSource(seed: 1))
    let records = settings.map { MissingSecret.hidden(in: MetadataImage.config(.clusterDefault, $0.key, $0.value)) }
    let all = records + [MetadataImage.config(.clusterDefault, "log.retention.ms", "1000")]
    let catalog = Catalog(end: Offset(100), topics: [], snapshot: try MetadataSnapshot.encode(all, now: now))
    _ = bucket.perform(.put("old/catalog", catalog.encoded))
    report()
  }

  private func report() {
    var report = BackupReport()
    (report.writtenAt, report.interval) = (now, 60_000)
    _ = bucket.perform(.put("old/reports/1", report.encoded))
  }

  /// Restores a node with an empty disk, and with a shorter interval than the old cluster had.
  func restore(_ lines: String, _ change: (inout Restoration) -> Void = { _ in }) throws -> RestoreFindings {
    let disk = MemoryFileSystem()
    try disk.makeDirectory("/data")
    let bench = Workbench(files: disk, random: RandomSource(seed: 2)) { [self] in
      now
    } sleep: { [self] in
      now += $0.milliseconds
      if runs, $0 >= .seconds(30) { report() }
    } tell: { _ in
    }
    var restoration = Restoration(try nodeSettings("streamsocial.backup.interval.ms=1000\n" + lines), bucket, bench)
    restoration.address = "there"
    change(&restoration)
    return try restoration.run()
  }

  private var tags: [String: String] { bucket.objects.filter { $0.key != "old/reports/1" }.mapValues(\.tag) }

  /// A refusal changes nothing in the bucket.
  func refusal(_ lines: String, _ change: (inout Restoration) -> Void = { _ in }) -> String {
    let before = tags
    defer { #expect(tags == before) }
    do { _ = try restore(lines, change) } catch { return "\(error)" }
    return ""
  }

  func image(of cluster: String) throws -> MetadataImage {
    try MetadataImage(Catalog(bucket.perform(.get(cluster + "/catalog")).get().bytes))
  }
}

@Suite struct Restorations {
  private static let standby = [
    "streamsocial.mirror.east.state": "following", "streamsocial.mirror.east.servers": "[::1]:9092",
    "streamsocial.mirror.east.complete": "123", "streamsocial.mirror.east.login": "sasl.password=hunter2",
    "streamsocial.mirror.ended.state": "promoted", "streamsocial.mirror.ended.complete": "456",
    "streamsocial.mirror.ended.login": "sasl.password=hunter2",
  ]

  /// The catalog may be newer than the logs.
  @Test func aRestoredStandbyForgetsUntilWhenItWasComplete() throws {
    let backup = try Backup(Self.standby)
    _ = try backup.restore("")
    #expect(try backup.image(of: "old").mirrors.map(\.completeUntil) == [nil, 456])
  }

  @Test func secretsStayOutOfTheBucketAndAreAskedForAgain() throws {
    let others = ["ssl.key.password", "listener.name.a.plain.sasl.jaas.config", "rsm.config.key"]
    let backup = try Backup(Self.standby.merging(others.map { ($0, "hunter2") }) { $1 })
    #expect(!backup.bucket.objects.values.contains { $0.bytes.firstRange(of: Array("hunter2".utf8)) != nil })
    let findings = try backup.restore("")
    #expect(findings.missingSecrets.map(\.setting).sorted() == (others + ["streamsocial.mirror.east.login"]).sorted())
    #expect(
      findings.text(CommandForm()).contains(
        "streamsocial mirror create east --from '[::1]:9092' --source-config FILE_FOR_THE_SOURCE -b HOST:PORT"))
    let image = try backup.image(of: "old")
    #expect(image.mirror("east")?.login == MissingSecret.placeholder)
    #expect(others.allSatisfy { image.configs[.clusterDefault]?[$0] == nil })
  }

  @Test(arguments: ["", "cluster.id=old", "cluster.id=made-up"])
  func nodesWithoutAnIdOfTheirOwnTakeTheOldOneOver(lines: String) throws {
    let backup = try Backup()
    for _ in 1...2 {
      let findings = try backup.restore(lines) { $0.madeUpID = "made-up" }
      #expect(findings.newCluster == "old" && findings.copiedFrom == nil)
    }
    #expect(backup.bucket.objects.keys.allSatisfy { $0.hasPrefix("old/") })
  }

  @Test func aCopyMustBeAskedFor() throws {
    let backup = try Backup()
    let refusal = backup.refusal("cluster.id=new")
    #expect(refusal.contains("cluster.id=old") && refusal.hasSuffix("streamsocial restore --copy"))
    #expect(backup.refusal("cluster.id=old") { $0.makesCopy = true }.contains("a new id"))
    let first = try backup.restore("cluster.id=new") { $0.makesCopy = true }
    #expect(first.newCluster == "new" && first.copiedFrom == "there")
    // All nodes of one cluster get the same, even if a later command lacks the option.
    let second = try backup.restore("cluster.id=new") { ($0.madeUpID, $0.cluster) = ("new", "old") }
    #expect(second.newCluster == "new" && second.restoredAt == first.restoredAt)
    #expect(backup.refusal("").contains("streamsocial restore --cluster old"))
  }

  @Test func aClusterThatRunsIsNotTakenOver() throws {
    let backup = try Backup()
    backup.runs = true
    let refusal = backup.refusal("cluster.id=made-up") { $0.madeUpID = "made-up" }
    #expect(refusal.contains("still runs") && refusal.hasSuffix("streamsocial restore --copy"))
  }
}
