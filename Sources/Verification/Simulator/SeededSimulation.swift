import Primitives

/// A history that is controlled by a seed. The same seed and world always give the same history.
package protocol SeededSimulation: Sendable {
  associatedtype World: Sendable
  associatedtype Counters: SimulationCounters

  var seed: UInt64 { get }
  /// The conditions and possible faults, according to the seed. They can be changed before the run, for example to
  /// plant a flaw.
  var world: World { get set }
  /// Whether the outcome describes all events.
  var narrates: Bool { get set }

  init(seed: UInt64)

  /// Runs the history to its end, or to the first violation.
  func run() -> SimulationOutcome<Counters>

  /// The pairs of feature and accident that a long run must reach, unless they are excluded.
  static var encounters: [Encounter] { get }
  /// A long run must reach the counters whose names begin like this.
  static var ownCounters: String { get }
  /// The counters that no history can reach, each with the reason.
  static var excludedCounters: [String: String] { get }
}

extension SeededSimulation {
  package static var encounters: [Encounter] { [] }
  package static var ownCounters: String { "" }
  package static var excludedCounters: [String: String] { [:] }
}

/// The result of one history.
package struct SimulationOutcome<Counters: SimulationCounters>: Sendable {
  package var seed: UInt64
  /// Always the same for the same seed, in every process and on every machine.
  package var traceHash: UInt64
  /// The first broken invariant, by its number: "P4: …".
  package var violation: String?
  package var counters: Counters
  /// A description of all events. Empty unless `narrates` is true.
  package var story: [String]
  /// The pairs of feature and accident that it has reached.
  package var encounters: [Encounter] = []

  package init(seed: UInt64, traceHash: UInt64, violation: String?, counters: Counters, story: [String]) {
    self.seed = seed
    self.traceHash = traceHash
    self.violation = violation
    self.counters = counters
    self.story = story
  }
}

/// Counts events, to check that all kinds happen in a series of runs. It may only have `Int`s and other counters.
package protocol SimulationCounters: Hashable, Sendable {
  init()
}

extension SimulationCounters {
  /// All counters with their names.
  package var all: [(name: String, value: Int)] {
    Mirror(reflecting: self).children.flatMap { child -> [(name: String, value: Int)] in
      guard let name = child.label else { return [] }
      if let value = child.value as? Int { return [(name, value)] }
      return (child.value as? any SimulationCounters)?.all.map { ("\(name).\($0.name)", $0.value) } ?? []
    }
  }

  package static func += (a: inout Self, b: Self) {
    let values = b.all.map(\.value)
    // Reflection cannot write. But a struct of `Int`s lies in memory like an array of them.
    invariant(MemoryLayout<Self>.size == values.count * MemoryLayout<Int>.size, "\(Self.self) may only have Ints")
    withUnsafeMutableBytes(of: &a) { bytes in
      let sums = bytes.assumingMemoryBound(to: Int.self)
      for (index, value) in values.enumerated() { sums[index] += value }
    }
  }
}
