import Primitives
import Records

/// The preset of three nodes with their clients, and frequent faults of machines and the network.
package struct NodeSimulation: WorldPreset {
  package typealias Counters = WorldCounters
  package static let ownCounters = "nodes."

  package let seed: UInt64
  package var world: NodeWorld
  package var narrates = false

  package init(seed: UInt64) {
    self.seed = seed
    world = Self.world(seed: seed)
  }

  /// Swarm testing: each seed selects some kinds of faults, and how frequent they are.
  private static func world(seed: UInt64) -> NodeWorld {
    var draw = RandomSource(seed: seed).stream("world")
    func any(_ range: ClosedRange<Int64>) -> Int64 { Int64.random(in: range, using: &draw) }
    var world = NodeWorld()
    world.delay = .microseconds(100) ... .microseconds(any(300...5000))
    world.loss = draw.chance(0.7) ? 0 : Double.random(in: 0...0.01, using: &draw)
    world.clockRates = (0..<3).map { _ in any(900...1100) }
    world.wallClockSkews = (0..<3).map { _ in any(-100_000...100_000) }
    world.settings = [
      "broker.heartbeat.interval.ms=100", "broker.session.timeout.ms=600", "replica.lag.time.max.ms=500",
      "controller.quorum.fetch.timeout.ms=800", "controller.quorum.request.timeout.ms=800",
      "leader.imbalance.check.interval.seconds=1", "offsets.topic.num.partitions=1", "group.min.session.timeout.ms=100",
      "metadata.log.max.record.bytes.between.snapshots=\(any(2000...20_000))", "log.roll.ms=\(any(20...1500))",
      "log.retention.check.interval.ms=\(any(100...600))", "log.cleaner.min.cleanable.ratio=0.1",
      "log.flush.offset.checkpoint.interval.ms=\(any(50...1500))",
      "log.flush.start.offset.checkpoint.interval.ms=\(any(50...1500))",
      "replica.high.watermark.checkpoint.interval.ms=\(any(50...1500))", "log.cleaner.dedupe.buffer.size=1048576",
    ]
    if draw.chance(0.3) { world.batchBytes = 512 }
    if draw.chance(0.5) { world.snapshotDamage = 0.3 }
    world.add(.produce, every: any(3...30))
    let troubles: [(NodeDisturbance, ClosedRange<Int64>)] = [
      (.kill, 300...2000), (.powerLoss, 300...2000), (.stop, 500...3000), (.loseDisk, 1000...4000), (.cut, 300...2000),
      (.slowLink, 200...1000), (.reset, 100...1000), (.pause, 300...2000), (.diskFull, 500...3000),
      (.syncFailure, 500...3000), (.accidentsInARow, 300...2000), (.reassign, 100...1000), (.changeTopics, 100...1000),
      (.deleteRecords, 200...1000), (.killAll, 1000...4000), (.powerLossAfterCut, 200...2000),
      (.powerLossAfterElection, 200...2000), (.powerLossOfJoiner, 300...2000),
    ]
    for (kind, range) in troubles where draw.chance(0.4) { world.add(kind, every: any(range)) }
    // A follower that asks for nothing holds writes up for that long.
    if draw.chance(0.3) { world.settings.append("replica.lag.time.max.ms=5000") }
    // New choices come last. Then seeds for which they change nothing keep their histories.
    if draw.chance(0.3) {
      world.codecs = Array(CompressionCodec.allCases.shuffled(using: &draw).prefix(2))
      if draw.chance(0.7) { world.topicCodec = CompressionCodec.allCases.randomElement(using: &draw) }
    }
    if draw.chance(0.25) {
      world.add(.changeQuotas, every: any(100...1000))
      // With the default of 11, short bursts stay below a quota.
      if draw.chance(0.7) { world.settings.append("quota.window.num=2") }
    }
    world.settings += [
      "transaction.state.log.num.partitions=1", "transaction.abort.timed.out.transaction.cleanup.interval.ms=100",
      "transaction.remove.expired.transaction.cleanup.interval.ms=200",
    ]
    if draw.chance(0.4) {
      world.add(.startTransactor, every: any(30...300))
      if draw.chance(0.3) { world.settings.append("transactional.id.expiration.ms=\(any(200...1000))") }
    }
    world.settings.append("group.consumer.session.timeout.ms=\(SimulatedConsumer.timeoutMs)")
    if draw.chance(0.4) { world.add(.startConsumer, every: any(50...500)) }
    return world
  }
}
