import Primitives

/// The preset of two regions that keep their old records in buckets that fail.
package struct TieredRegionSimulation: WorldPreset {
  package typealias Counters = WorldCounters
  package static let ownCounters = "mirror."

  package let seed: UInt64
  package var world: RegionWorld
  package var narrates = false

  package init(seed: UInt64) {
    (self.seed, world) = (seed, RegionSimulation(seed: seed).world)
    var draw = RandomSource(seed: seed).stream("tiers")
    world.localRetention = draw.chance(0.4) ? Self.untilTheEnd : draw.span(in: .zero ... .milliseconds(2500))
  }

  /// Then a cut falls into the segments, and shortens a piece.
  private static let untilTheEnd = TimeSpan.seconds(600)

  package static let flaws = [
    RegionFlaw("pieces keep the aborts from before a cut", noticedBy: ["B7"]) { calm(&$0, nil, keeping: untilTheEnd) },
    RegionFlaw("a cut gives up the whole bucket", noticedBy: ["B8"]) { calm(&$0, nil, keeping: .zero) },
    RegionFlaw("a mirror compares only local batches", noticedBy: ["M1", "M6", "M7"]) {
      calm(&$0, .restore, keeping: .zero)
    },
  ]

  private static func calm(_ world: inout RegionWorld, _ incident: RegionWorld.Incident?, keeping retention: TimeSpan) {
    (world.ending, world.incident, world.localRetention) = (.cutOff, incident, retention)
    (world.killsNodes, world.killsCommands, world.steps) = (false, false, 12)
  }
}
