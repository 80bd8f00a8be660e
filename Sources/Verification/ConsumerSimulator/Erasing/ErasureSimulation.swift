import Primitives
import Simulator
import Sinks

package struct ErasureWorld: Sendable {
  /// Its results are checked beside the timeline's.
  package var sink: Sink
  /// How many changes the second eraser makes before it is killed. A whole erasure has about 50.
  package var killedAfter: Int
  /// Whether the evidence of all reports expires before the last erasure.
  package var outlivesEvidence = false
}

package struct ErasureCounters: SimulationCounters {
  package var blankedRecords = 0
  package var deletions = 0
  package var kills = 0
  package var overtakings = 0
  package var refusals = 0
  package var rebuilds = 0
  package var promotions = 0

  package init() {}
}

/// One `ErasureHistory`, controlled by a seed. Any 60 seeds in a row kill an erasure at each of its steps.
///
/// - E1: after every erasure, also a killed one, history and log have every committed record once.
/// - E2: a rebuild gives the results of the original log, and the running results equal the erased log.
/// - E3: after a whole erasure, no deleted or replaced text is in a segment or a result file.
/// - E4: no group and no mirror loses a record.
/// - E5: the evidence of reports goes when it must, and not before (`EvidencePromise`).
package struct ErasureSimulation: FlawedSimulation {
  package let seed: UInt64
  package var world: ErasureWorld
  package var narrates = false

  package static let flaws: [SimulatedFlaw<ErasureWorld>] = [
    SimulatedFlaw("interleaved editions count", noticedBy: ["E1"]),
    SimulatedFlaw("an older cut replaces a newer one", noticedBy: ["E1"]),
    SimulatedFlaw("the edition of another log counts", noticedBy: ["E1"]),
    SimulatedFlaw("an edition ends at an open transaction", noticedBy: ["E1"]),
    SimulatedFlaw("an invalid deletion erases", noticedBy: ["E2"]),
    SimulatedFlaw("a repeated id erases", noticedBy: ["E2"]),
    SimulatedFlaw("a late edit erases a newer one", noticedBy: ["E2"]),
    SimulatedFlaw("an edit leaves the first text", noticedBy: ["E3"]),
    SimulatedFlaw("a deletion keeps its own fields", noticedBy: ["E3"]),
    SimulatedFlaw("a deletion erases the evidence", noticedBy: ["E5"]),
    SimulatedFlaw("a final takedown leaves the evidence", noticedBy: ["E5"]),
    SimulatedFlaw("evidence is kept for ever", noticedBy: ["E5"]) { $0.outlivesEvidence = true },
    SimulatedFlaw("the results keep erased evidence", noticedBy: ["E5"]) { $0.outlivesEvidence = true },
    SimulatedFlaw("segments do not end at the cut", noticedBy: ["E3"]),
    SimulatedFlaw("a group may lose records", noticedBy: ["E4"]),
    SimulatedFlaw("a mirror may lack the edition", noticedBy: ["E1", "E4"]),
  ]

  package init(seed: UInt64) {
    self.seed = seed
    world = ErasureWorld(sink: Sink.allCases[Int(seed % UInt64(Sink.allCases.count))], killedAfter: Int(seed % 60))
    world.outlivesEvidence = seed % 4 == 3
  }

  package func run() -> SimulationOutcome<ErasureCounters> {
    let history = ErasureHistory(world, seed: seed)
    var violation: String?
    do { try history.run() } catch { violation = (error as? Broken)?.promise ?? "E1: \(error)" }
    var trace = ContentHash()
    for line in history.story { trace.add(line.utf8) }
    return SimulationOutcome(
      seed: seed, traceHash: trace.value, violation: violation, counters: history.counters,
      story: narrates ? history.story : [])
  }
}
