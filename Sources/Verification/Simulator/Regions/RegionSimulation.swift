import Primitives

/// One history of two clusters and a slow link that fails. West follows east, takes over by a switch or a promotion, and
/// is then followed by east. `RegionHistory` has the steps and the invariants.
package struct RegionSimulation: FlawedSimulation {
  package let seed: UInt64
  package var world = RegionWorld()
  package var narrates = false

  package init(seed: UInt64) {
    self.seed = seed
    var draw = RandomSource(seed: seed).stream("regions")
    world.delay = .milliseconds(1) ... .milliseconds(Int64.random(in: 2...100, using: &draw))
    world.loss = draw.chance(0.7) ? 0 : 0.02
    (world.killsNodes, world.cutsLink) = (draw.chance(0.7), draw.chance(0.7))
    world.ending = RegionWorld.Ending.allCases.randomElement(using: &draw) ?? .planned
    world.steps = Int.random(in: 10...50, using: &draw)
  }

  package func run() -> SimulationOutcome<RegionCounters> {
    let pair = RegionPair(world, seed: seed, narrates: narrates)
    defer { pair.end() }
    let history = RegionHistory(pair: pair)
    var violation: String?
    do throws(RegionHistory.Violation) {
      try history.follow(steps: world.steps)
      if world.ending == .planned {
        try history.switchOver()
      } else {
        try history.failOver(eastSurvives: world.ending == .cutOff)
      }
      try history.rejoin()
    } catch { violation = error.text }
    var hash = ContentHash()
    hash.add("\(pair.world.time) \(pair.counters.all)".utf8)
    return SimulationOutcome(
      seed: seed, traceHash: hash.value, violation: violation, counters: pair.counters, story: pair.story)
  }

  package static let flaws = [
    RegionFlaw("a mirror skips a record", noticedBy: ["M1"]),
    RegionFlaw("clients write to a mirror", noticedBy: ["M2"]),
    RegionFlaw("a mirror copies after its promotion", noticedBy: ["M2"]) { $0.ending = .cutOff },
    RegionFlaw("a switch does not wait for the last records", noticedBy: ["M3"]) { $0.ending = .planned },
    RegionFlaw("a mirror claims what it has not copied", noticedBy: ["M3"]) { $0.ending = .lost },
    RegionFlaw("copied offsets pass the end", noticedBy: ["M4"]) { $0.ending = .lost },
    RegionFlaw("copied transactions stay open", noticedBy: ["M5"]) { $0.ending = .lost },
    RegionFlaw("a mirror keeps its producer ids", noticedBy: ["M5", "M7"]),
    RegionFlaw("a mirror ignores a fork", noticedBy: ["M6"]) { $0.ending = .cutOff },
    RegionFlaw("a cut leaves the old records", noticedBy: ["M6"]) { $0.ending = .cutOff },
  ]
}

package typealias RegionFlaw = SimulatedFlaw<RegionWorld>

/// The conditions and faults for two regions.
package struct RegionWorld: Sendable {
  package enum Ending: Sendable, CaseIterable {
    case planned, lost
    /// East goes on taking writes after west was promoted.
    case cutOff
  }

  /// Of the link between the regions, in each direction.
  package var delay: ClosedRange<TimeSpan> = .milliseconds(1) ... .milliseconds(40)
  package var loss = 0.0
  package var killsNodes = true
  package var cutsLink = true
  package var ending = Ending.planned
  /// For how long west follows. A step takes about 0.15 s.
  package var steps = 30
}

/// Counts events, to check that all kinds happen in a series of runs.
package struct RegionCounters: SimulationCounters {
  package var kills = 0
  package var cuts = 0
  package var resets = 0
  package var copiedBatches = 0
  package var transactions = 0
  package var commits = 0
  package var switches = 0
  package var promotions = 0
  package var reportedMoments = 0
  package var abortedTransactions = 0
  package var lostRecords = 0
  package var forks = 0

  package init() {}

  package static var paths: [WritableKeyPath<RegionCounters, Int>] {
    [
      \.kills, \.cuts, \.resets, \.copiedBatches, \.transactions, \.commits, \.switches, \.promotions,
      \.reportedMoments,
      \.abortedTransactions, \.lostRecords, \.forks,
    ]
  }
}
