import Backup
import Broker
import NodeConfiguration
import Primitives

/// The actions that change settings, the bucket and clocks.
extension Operator {
  var offSettings: [String] { WorldFeature.allCases.filter(storm.world.features.contains).flatMap(\.offSettings) }

  func giveOneNodeOtherSettings() throws {
    let index = storm.anyPresent()
    // A node whose old records are only in the bucket refuses to start without it.
    if !storm.world.features.contains(.tiers), random.chance(0.5) { cluster.nodesWithoutBucket = [index] }
    try turnOffAndOn([index])
  }

  func turnOffAndOn(_ nodes: [Int]) throws {
    for index in nodes { cluster.ownSettings[index] = offSettings }
    try restartInTurn(nodes)
    try lookAway()
    cluster.ownSettings = [:]
    cluster.nodesWithoutBucket = []
    try restartInTurn(nodes)
  }

  func leaveBucketAndReturn() throws {
    guard let bucket = cluster.bucket else { return }
    func stopAndDownload() throws {
      stop(storm.present)
      for index in storm.clients.brokers {
        try storm.runCommand(on: cluster.hosts[index], of: cluster) { bench in
          _ = try Download.run(cluster.configuration(index), from: bucket, bench)
        }
      }
    }
    do { try stopAndDownload() } catch let refusal as ConfigurationError where "\(refusal)".contains("another lineage")
    {
      // A new disk learns of an earlier claim only after a while. The refusal asks for this.
      try start(storm.present)
      storm.run(for: storm.world.timeToOwnBucket + .seconds(1))
      try stopAndDownload()
    }
    try start(storm.present)
    storm.run(for: storm.world.timeToOwnBucket + .seconds(1))
    if let replica = cluster.nodes.flatMap({ $0?.replicas ?? [] }).first(where: \.log.hasOffloadedRecords) {
      throw Violation(text: "O4: the downloaded records of \(replica.name) have left a disk again")
    }
    stop(storm.present)
    cluster.nodesWithoutBucket = Set(cluster.hosts.indices)
    try start(storm.present)
    try write()
    try lookAway()
    stop(storm.present)
    cluster.nodesWithoutBucket = []
    for index in storm.clients.brokers {
      try Download.undoDownload(cluster.configuration(index), cluster.hosts[index].disk)
    }
    try start(storm.present)
  }

  func deleteManifest() throws {
    try awaitBackup()
    guard let bucket = cluster.bucket, let id = region.leader(of: Self.drafts)?.replica.id else { return }
    stop(storm.present, timeout: .zero)
    // Requests may still be on their way to the bucket.
    storm.run(for: .seconds(1))
    let keys = (cluster.manifest(of: id)?.pieces ?? []).map { cluster.layout.key(of: $0, in: id) }
    storm.bucket?.deleteManifest(of: id)
    try start(storm.present)
    try awaitBackup()
    storm.invariants.require(keys.allSatisfy { bucket.objects[$0] != nil }, "O5: objects of a lost manifest are gone")
  }

  func setClockWrong() throws {
    let host = cluster.hosts[storm.anyPresent()]
    let errorMilliseconds = Int64.random(in: -10_000...10_000, using: &random)
    cluster.narrate("the clock of \(host.name) jumps by \(errorMilliseconds) ms")
    storm.clockLeadMilliseconds = max(0, errorMilliseconds)
    host.wallClockSkew += errorMilliseconds
    try lookAway()
    host.wallClockSkew -= errorMilliseconds
  }
}
