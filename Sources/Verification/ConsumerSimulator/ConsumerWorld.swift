import Simulator
import Sinks

/// The conditions for simulated consumers. `ConsumerSimulation` selects them according to the seed.
package struct ConsumerWorld: Sendable {
  /// Mistakes outside of the store.
  package enum Mistake: Sendable { case none, startAtKafkasOffset, retriesByRoundRobin }

  /// Choosing one chooses a history of its tables.
  package var sink: Sink { didSet { checksAnswers = false } }
  package var mistake = Mistake.none
  /// Whether the results are in PostgreSQL, and not in files.
  package var usesDatabase = false
  /// Whether the history checks pages and streams, and not one sink's tables.
  package var checksAnswers = false
  /// Whether the people of such a history also lock their accounts, limit replies and mute threads.
  package var hasPrivacy = false
}

/// Counts events, to check that all kinds happen in a series of runs.
package struct ConsumerCounters: SimulationCounters {
  package var claims = 0
  package var pauses = 0
  package var fencedOwners = 0
  package var repeatedReads = 0
  package var lostRecords = 0
  package var crashes = 0
  package var powerLosses = 0
  package var lostLogEnds = 0

  package init() {}
}
