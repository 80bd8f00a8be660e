import Primitives

/// One history of whole nodes. They form a cluster, and the features' workloads begin. Then there are accidents and the
/// operator's actions, and no promise may be broken. Finally the cluster must become healthy and serve everybody.
struct WorldHistory {
  private let storm: NodeStorm
  private let person: Operator?
  private var world: NodeWorld { storm.world }

  init(_ world: NodeWorld, seed: UInt64, narrates: Bool) throws {
    storm = try NodeStorm(world, seed: seed, narrates: narrates)
    person = world.actions.isEmpty ? nil : Operator(storm)
    // Growth is first, because it may begin with a single node. The mirror is last, because it leaves the cluster.
    if world.features.contains(.growth) { storm.workloads.append(GrowthWorkload(storm)) }
    if let person { storm.workloads.append(person) }
    if world.features.contains(.rights) { storm.workloads.append(RightsWorkload(storm)) }
    if world.features.contains(.erasure) { storm.workloads.append(ErasureWorkload(storm)) }
    if world.features.contains(.journal) { storm.workloads.append(PowerWorkload(storm)) }
    if world.features.contains(.queues) { storm.workloads.append(QueueWorkload(storm)) }
    if world.hasBucket { storm.workloads.append(BucketWorkload(storm)) }
    if let mirror = world.mirror { storm.workloads.append(try MirrorWorkload(storm, mirror)) }
  }

  func run() -> SimulationOutcome<WorldCounters> {
    defer { storm.end() }
    storm.cluster.narrate(
      "features: \(world.features.map { "\($0)" }.sorted()); actions: \(world.actions.map { "\($0)" })")
    do { try live() } catch { storm.invariants.broken((error as? Violation)?.text ?? "S1: \(error)") }
    var counters = WorldCounters()
    counters.nodes = storm.invariants.counters
    for workload in storm.workloads { workload.count(into: &counters) }
    var outcome = SimulationOutcome(
      seed: storm.seed, traceHash: storm.traceHash.value, violation: storm.invariants.violation, counters: counters,
      story: storm.cluster.story)
    outcome.encounters = Encounter.all.filter {
      world.features.contains($0.feature) && $0.feature.hasWorked(counters) && storm.accidents.contains($0.accident)
    }
    return outcome
  }

  private func live() throws {
    if world.hasClients { storm.found() }
    try tellWorkloads { try $0.begin() }
    if world.hasClients {
      try haveAccidents()
      try tellWorkloads { try $0.endAccidents() }
      try tellWorkloads { try $0.recover() }
      storm.recover()
      try tellWorkloads { try $0.finish() }
      storm.judge()
      storm.cluster.client.end()
      storm.clients.slowness = world.slowness.otherwise
    }
    try tellWorkloads { try $0.conclude() }
  }

  private func haveAccidents() throws {
    storm.scheduleDisturbances()
    storm.standby?.scheduleDisturbances()
    try tellWorkloads { try $0.work() }
    let stretch = TimeSpan(nanoseconds: world.safetyPhase.nanoseconds / Int64(world.actions.count + 1))
    storm.run(for: stretch)
    for action in world.actions {
      try person?.perform(action)
      storm.run(for: stretch)
    }
  }

  private func tellWorkloads(_ step: (any Workload) throws -> Void) throws {
    try storm.stopIfBroken()
    for workload in storm.workloads {
      try step(workload)
      try storm.stopIfBroken()
    }
  }
}
