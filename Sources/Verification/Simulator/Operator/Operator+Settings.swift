import Broker
import Primitives

/// The deeds that change settings and clocks.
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
    stop(storm.present)
    for index in storm.clients.brokers {
      try storm.runCommand(on: cluster.hosts[index], of: cluster) { bench in
        _ = try Node.download(cluster.configuration(index), from: bucket, bench)
      }
    }
    cluster.nodesWithoutBucket = Set(cluster.hosts.indices)
    try start(storm.present)
    try write()
    try lookAway()
    stop(storm.present)
    cluster.nodesWithoutBucket = []
    try start(storm.present)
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
