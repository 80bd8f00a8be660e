import Simulator
import Testing

@Test func theShippedEraserErasesBesideAMirrorAndABucket() {
  var simulation = WorldSimulation(seed: 1)
  simulation.world.keepOnlyErasure(with: [.mirror, .backup, .tiers])
  let outcome = simulation.run()
  #expect(outcome.violation == nil)
  #expect(outcome.counters.eraser.erasuresWithMirrorAndBucket > 0)
}
