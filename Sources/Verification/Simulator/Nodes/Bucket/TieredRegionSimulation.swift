/// A history of `RegionSimulation` in which both clusters keep their old records in buckets that fail. Its invariants
/// read through both tiers, and `RegionBuckets` adds two.
package struct TieredRegionSimulation: FlawedSimulation {
  package let seed: UInt64
  package var world: RegionWorld
  package var narrates = false

  package init(seed: UInt64) {
    (self.seed, world) = (seed, RegionSimulation(seed: seed).world)
    world.hasBuckets = true
  }

  package func run() -> SimulationOutcome<RegionCounters> {
    var base = RegionSimulation(seed: seed)
    (base.world, base.narrates) = (world, narrates)
    return base.run()
  }

  package static let flaws = [
    RegionFlaw("pieces keep the aborts from before a cut", noticedBy: ["B7"]) {
      ($0.ending, $0.incident) = (.cutOff, nil)
    },
    RegionFlaw("a cut gives up the whole bucket", noticedBy: ["B8"]) { ($0.ending, $0.incident) = (.cutOff, nil) },
    RegionFlaw("a mirror compares only local batches", noticedBy: ["M1", "M6", "M7"]) { $0.incident = .restore },
  ]
}
