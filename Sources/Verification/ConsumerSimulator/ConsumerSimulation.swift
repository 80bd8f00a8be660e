import Primitives
import Simulator
import Sinks

/// One history of a sink's consumers with the shipped files, controlled by a seed. First there are faults. Then all
/// faults end, one process reads every partition to its end, and these promises must hold:
///
/// - C1: no operation on the files fails.
/// - C2: the results reach the end of the log.
/// - C3: every table equals the one that the checker computes from the log.
/// - C4: only records that were made invalid on purpose are invalid. This is a promise of the clients.
package struct ConsumerSimulation: SeededSimulation {
  package let seed: UInt64
  package var world: ConsumerWorld
  package var narrates = false

  package init(seed: UInt64) {
    self.seed = seed
    world = ConsumerWorld(sink: Sink.allCases[Int(seed % UInt64(Sink.allCases.count))])
  }

  package func run() -> SimulationOutcome<ConsumerCounters> {
    let consumers = SimulatedConsumers(world, seed: seed, narrates: narrates)
    let violation = consumers.run()
    return SimulationOutcome(
      seed: seed, traceHash: consumers.trace.value, violation: violation, counters: consumers.counters,
      story: consumers.story)
  }
}
