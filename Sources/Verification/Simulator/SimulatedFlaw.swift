/// A rule that is broken on purpose, in the shipped code (`flaw("…")`) or by the simulated machines. Some seed must
/// find it.
package struct SimulatedFlaw<World: Sendable>: Sendable {
  /// The name in `flaw("…")`.
  package var name: String
  /// The invariants that may find it.
  package var noticedBy: Set<String>
  /// Changes the world so that the rule matters often.
  package var change: @Sendable (inout World) -> Void
  /// Breaks the rule if the machines do it and not the code.
  package var fault: @Sendable (inout World) -> Void

  package init(
    _ name: String, noticedBy: Set<String>, _ change: @escaping @Sendable (inout World) -> Void = { _ in }
  ) {
    self.name = name
    self.noticedBy = noticedBy
    self.change = change
    fault = { _ in }
  }

  package init(ofMachines name: String, noticedBy: Set<String>, _ fault: @escaping @Sendable (inout World) -> Void) {
    self.name = name
    self.noticedBy = noticedBy
    self.fault = fault
    change = { _ in }
  }
}

/// A simulation of shipped code that has flaws.
package protocol FlawedSimulation: SeededSimulation {
  static var flaws: [SimulatedFlaw<World>] { get }
}
