import Primitives
import Simulator
import Sinks

/// One history of a sink's consumers with one of the shipped stores, controlled by a seed. First there are faults. Then all
/// faults end, one process reads every partition to its end, and these promises must hold:
///
/// - C1: no operation on the store fails.
/// - C2: the results reach the end of the log.
/// - C3: every table equals the one that the checker computes from the log.
/// - C4: only records that were made invalid on purpose are invalid. This is a promise of the clients.
/// - C5: after a claim, the former owner writes nothing.
///
/// Every sixth seed runs an `AnswerHistory` instead:
///
/// - C6: every page equals the checker's. With lagging consumers, none shows what an applied block or deletion hides.
/// - C7: a stream sends exactly what its user may see, with the present content, or else a gap.
/// - C8: a gateway refuses exactly the events that the results forbid.
package struct ConsumerSimulation: SeededSimulation {
  package let seed: UInt64
  package var world: ConsumerWorld
  package var narrates = false

  package init(seed: UInt64) {
    self.seed = seed
    world = ConsumerWorld(sink: Sink.allCases[Int(seed % UInt64(Sink.allCases.count))])
    world.checksAnswers = seed % 6 == 5
    world.hasPrivacy = seed % 12 == 11
  }

  package func run() -> SimulationOutcome<ConsumerCounters> {
    if world.checksAnswers { return checkAnswers() }
    let store: any SimulatedStore
    do { store = world.usesDatabase ? try SimulatedDatabase(world.sink) : SimulatedFiles(world.sink, seed: seed) } catch {
      return SimulationOutcome(seed: seed, traceHash: 0, violation: "C1: \(error)", counters: ConsumerCounters(), story: [])
    }
    let consumers = SimulatedConsumers(world, store, seed: seed, narrates: narrates)
    let violation = consumers.run()
    return SimulationOutcome(
      seed: seed, traceHash: consumers.trace.value, violation: violation, counters: consumers.counters,
      story: consumers.story)
  }

  private func checkAnswers() -> SimulationOutcome<ConsumerCounters> {
    var history: AnswerHistory?
    var violation: String?
    do {
      history = try AnswerHistory(seed: seed, usesDatabase: world.usesDatabase, hasPrivacy: world.hasPrivacy)
      try history?.run()
    } catch { violation = (error as? Broken)?.promise ?? "C1: \(error)" }
    let story = history?.story ?? []
    var trace = ContentHash()
    for line in story { trace.add(line.utf8) }
    return SimulationOutcome(
      seed: seed, traceHash: trace.value, violation: violation, counters: ConsumerCounters(), story: narrates ? story : [])
  }
}

/// The same with PostgreSQL.
package struct DatabaseSimulation: SeededSimulation {
  private var simulation: ConsumerSimulation

  package var seed: UInt64 { simulation.seed }
  package var world: ConsumerWorld { get { simulation.world } set { simulation.world = newValue } }
  package var narrates: Bool { get { simulation.narrates } set { simulation.narrates = newValue } }

  package init(seed: UInt64) {
    simulation = ConsumerSimulation(seed: seed)
    world.usesDatabase = true
  }

  package func run() -> SimulationOutcome<ConsumerCounters> { simulation.run() }
}
