import Primitives

/// The preset of three nodes with tiers and a backup in a bucket that fails.
package struct BucketSimulation: WorldPreset {
  package typealias Counters = WorldCounters
  package static let ownCounters = "bucket."

  package let seed: UInt64
  package var world: NodeWorld
  package var narrates = false

  package init(seed: UInt64) {
    self.seed = seed
    var draw = RandomSource(seed: seed).stream("bucket")
    world = NodeSimulation(seed: seed).world
    world.disturbances.removeAll { [.changeQuotas, .startConsumer, .produce].contains($0.kind) }
    world.disturbances = world.disturbances.map { ($0.kind, $0.mean * 2) }
    world.add(.produce, every: 25)
    if !world.hasTransactions, draw.chance(0.5) { world.add(.startTransactor, every: 200) }
    world.features.formUnion([.tiers, .backup])
    world.leaveOutExcludedAccidents()
    (world.codecs, world.topicCodec, world.snapshotDamage, world.safetyPhase) = ([], nil, 0, .seconds(6))
    world.addBucket(backupIntervalMilliseconds: 300, using: &draw)
  }

  package static let flaws = [
    NodeFlaw("segments are removed before their upload", noticedBy: ["B1", "S1"]),
    NodeFlaw("objects are not checked before segments are removed", noticedBy: ["B1"]),
    NodeFlaw("objects are deleted before the manifest drops them", noticedBy: ["B1", "B2"]),
    NodeFlaw("manifests are written without a condition", noticedBy: ["B1", "B2"]),
    NodeFlaw("a failed download is out of range", noticedBy: ["B3"]),
    NodeFlaw("deleted records stay in the bucket", noticedBy: ["B4"]),
    NodeFlaw("deleted topics stay in the bucket", noticedBy: ["B4"]),
    NodeFlaw("a backup claims what it has not uploaded", noticedBy: ["B5"]) {
      // Otherwise the end of a segment causes the upload before a round of the backup does.
      $0.settings.append("log.roll.ms=60000")
    },
    NodeFlaw("a restore leaves transactions open", noticedBy: ["B6"], manyTransactions),
    NodeFlaw("a restore keeps offsets beyond the logs", noticedBy: ["B6"]) {
      $0.disturbances.removeAll { $0.kind != .produce }
      $0.safetyPhase = .seconds(2)
    },
    NodeFlaw("a restore keeps later commits", noticedBy: ["B6"]) {
      $0.disturbances.removeAll { $0.kind != .produce }
      $0.safetyPhase = .seconds(4)
      // Compaction would remove the commits to return to.
      $0.settings.append("log.cleaner.min.compaction.lag.ms=60000")
    },
    NodeFlaw("pieces lack their aborted transactions", noticedBy: ["T1", "T2", "B6"], manyTransactions),
    NodeFlaw("uploads pass open transactions", noticedBy: ["T1", "T2", "B6"], manyTransactions),
    NodeFlaw("a new follower forgets the producers", noticedBy: ["P14"]) { $0.replace(.loseDisk, every: 500) },
  ]

  @Sendable private static func manyTransactions(_ world: inout NodeWorld) {
    world.replace(.startTransactor, every: 100)
  }
}

extension NodeWorld {
  func bucketSettings(backupIntervalMilliseconds: Int) -> [String] {
    [
      "remote.log.storage.system.enable=true", "streamsocial.remote.url=http://bucket/simulated",
      "streamsocial.remote.keys.location=/keys", "streamsocial.remote.new.topics=\(features.contains(.tiers))",
      "streamsocial.backup.interval.ms=\(features.contains(.backup) ? backupIntervalMilliseconds : -1)",
    ]
  }

  mutating func addBucket(backupIntervalMilliseconds: Int, using draw: inout RandomSource) {
    settings += bucketSettings(backupIntervalMilliseconds: backupIntervalMilliseconds)
    settings += [
      "log.roll.ms=\(Int.random(in: 100...600, using: &draw))",
      "log.local.retention.\(draw.chance(0.5) ? "ms" : "bytes")=\(Int.random(in: 0...600, using: &draw))",
    ]
  }
}

/// Counts events, to check that all kinds happen in a series of runs.
package struct BucketCounters: SimulationCounters {
  package var outages = 0
  package var lostAnswers = 0
  package var lateWrites = 0
  package var swallowedObjects = 0
  package var manifests = 0
  package var offloads = 0
  package var batchesReadFromBucket = 0
  package var timesFound = 0
  package var claimsOfRestores = 0
  package var offsetsOfRestores = 0
  package var transactionsEndedByRestores = 0

  package init() {}
}
