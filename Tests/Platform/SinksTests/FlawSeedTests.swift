import ConsumerSimulator
import Foundation
import ProjectFiles
import Simulator
import Testing

/// Whether the seeds still find their flaws needs a build of its own: `scripts/simulate --flaws`.
@Test func everyPlantedFlawHasAStoredSeed() throws {
  func keys<Simulation: FlawedSimulation>(of _: Simulation.Type) -> [String] {
    Simulation.flaws.map { "\(Simulation.self): \($0.name)" }
  }
  let simulations: [any FlawedSimulation.Type] = [
    RaftSimulation.self, ErasureSimulation.self, ConsumerSimulation.self, DatabaseSimulation.self, NodeSimulation.self,
    GrowthSimulation.self, BucketSimulation.self, RegionSimulation.self, TieredRegionSimulation.self,
    PowerSimulation.self, CorruptionSimulation.self, WorldSimulation.self,
  ]
  let planted = Set(simulations.flatMap { keys(of: $0) })
  let lines = try String(contentsOf: projectFile("scripts/flaw-seeds.txt"), encoding: .utf8).split(separator: "\n")
  let stored = Set(lines.filter { $0.first?.isNumber == true }.map { String($0.drop { $0.isNumber }.dropFirst()) })
  let (missing, unknown) = (planted.subtracting(stored).sorted(), stored.subtracting(planted).sorted())
  #expect(missing.isEmpty, "run `scripts/simulate --flaws --renew`, and commit the seeds that it finds")
  #expect(unknown.isEmpty, "delete these lines of scripts/flaw-seeds.txt, or add their simulation to this test")
}
