import Primitives
import Records

/// One history of three nodes with the shipped code and their clients, controlled by a seed. First the nodes form a
/// cluster. Then there are faults, and no promise may be broken. Finally all faults end, and the cluster must become
/// healthy and respond to everybody.
package struct NodeSimulation: SeededSimulation {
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

  package func run() -> SimulationOutcome<NodeCounters> {
    do {
      let storm = try NodeStorm(world, seed: seed, narrates: narrates)
      defer { storm.end() }
      begin(storm)
      if storm.invariants.violation == nil {
        for disturbance in world.disturbances { storm.schedule(disturbance.kind, mean: disturbance.mean) }
        storm.run(for: world.safetyPhase)
      }
      if storm.invariants.violation == nil { recover(storm) }
      return SimulationOutcome(
        seed: seed, traceHash: storm.traceHash.value, violation: storm.invariants.violation,
        counters: storm.invariants.counters, story: storm.cluster.story)
    } catch {
      return SimulationOutcome(
        seed: seed, traceHash: 0, violation: "S1: cannot start: \(error)", counters: NodeCounters(), story: [])
    }
  }

  /// P15: starts with empty directories. The founders must run, and the topics must exist.
  func begin(_ storm: NodeStorm) {
    for index in storm.present { storm.start(index) }
    let runs = storm.run(for: .seconds(20)) { storm.present.allSatisfy { storm.cluster.nodes[$0]?.isRunning == true } }
    if runs { storm.createTopics() }
    let isReady = runs && storm.run(for: .seconds(20)) { storm.areTopicsThere && storm.isWhole }
    if !isReady { storm.invariants.broken("P15: the cluster did not start: \(storm.unfinished ?? ""); \(storm.state)") }
    storm.startClients()
  }

  /// P16 to P20: without faults, the cluster becomes healthy, every producer gets its responses and can continue, and
  /// the group reads all records.
  func recover(_ storm: NodeStorm) {
    storm.heal()
    // Replicas must agree even if nobody writes any more.
    guard storm.run(for: .seconds(30), until: { storm.producers.allSatisfy(\.isIdle) && storm.isWhole }) else {
      return complain(storm)
    }
    let answers = storm.producers.map(\.answers)
    let isWhole = storm.run(for: .seconds(30)) {
      // Every producer must be able to continue.
      let silent = zip(storm.producers, answers).filter { $0.0.answers == $0.1 }.map(\.0)
      for producer in silent where producer.isIdle { producer.produce() }
      return silent.isEmpty && storm.producers.allSatisfy(\.isIdle) && storm.isWhole
    }
    guard isWhole else { return complain(storm) }
    storm.transactions?.finish()
    storm.groups?.finish()
    let invariants = storm.invariants
    if world.disturbances.contains(where: { $0.kind == .reassign }) { reassign(storm) }
    guard invariants.violation == nil else { return }
    let hasRead = storm.run(for: .seconds(20)) {
      let positions = storm.members.reduce(into: [Int32: Int64]()) { all, member in
        all.merge(member.committedTo) { max($0, $1) }
      }
      return invariants.isReadToEnd(positions, partitions: NodeStorm.eventPartitions) && storm.isWhole
    }
    guard invariants.violation == nil else { return }
    guard hasRead else {
      return invariants.broken("G1: the group did not read everything; \(storm.unfinished ?? "whole"); \(storm.state)")
    }
    invariants.judge(storm.cluster.nodes.compactMap { $0 })
  }

  private func complain(_ storm: NodeStorm) {
    guard let unfinished = storm.unfinished else {
      return storm.invariants.broken("P17: producers got no response; \(storm.state)")
    }
    storm.invariants.broken("P20: unhealthy: \(unfinished); \(storm.state)")
  }

  /// P19: a reassignment that begins without faults must be completed. Then the replicas are where they should be, in
  /// sync, and nowhere else.
  private func reassign(_ storm: NodeStorm) {
    let before = storm.invariants.counters.reassignments
    for _ in 0..<50 where storm.invariants.counters.reassignments == before && storm.invariants.violation == nil {
      storm.reassign()
      storm.run(for: .milliseconds(100)) { storm.invariants.counters.reassignments > before }
    }
    guard storm.invariants.violation == nil else { return }
    guard storm.invariants.counters.reassignments > before else {
      return storm.invariants.broken("P19: no reassignment was accepted; \(storm.state)")
    }
    storm.run(for: .milliseconds(100))
    let isDone = storm.run(for: .seconds(20)) { storm.isWhole }
    guard storm.invariants.violation == nil, !isDone else { return }
    storm.invariants.broken("P19: \(storm.unfinished ?? ""); \(storm.state)")
  }
}
