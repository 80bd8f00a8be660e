import Machine
import Metadata
import Primitives
import Security
import SimulatedMachine
import Testing

@testable import Broker

/// Goal: a request that names very many topics does not hold the loop until all rights are known, and the outcome is
/// the same. Method: a client without any rights names 35,000 topics, one of them very often.
@Test func veryManyRightsAreDecidedInSteps() {
  let world = SimulatedWorld(seed: 1)
  defer { world.end() }
  let process = SimulatedHost("a", in: world).start()
  let control = AccessControl(Authorizer(), process.data, Logger(level: .error, node: 1) { _ in })
  let access = Access(Principal(user: "eve"), host: "10.0.0.1", at: NoMetadata(), control)
  let names = (0..<35_000).map { "topic-\($0)" } + [String](repeating: "topic-7", count: 5000)
  var steps = 0
  var denied = 0
  process.data.nextTurn("a request") {
    access.decideInTurns {
      steps += 1
      return names.count { !access.allows(.describe, topic: $0) }
    } then: {
      denied = $0
    }
  }
  // This client disconnects after the second step.
  var stepsForNobody = 0
  process.data.nextTurn("a request of a client that leaves") {
    access.decideInTurns {
      stepsForNobody += 1
      return names.count { !access.allows(.describe, topic: $0) }
    } unless: {
      stepsForNobody == 2
    } then: { _ in
      stepsForNobody = 0
    }
  }
  world.run(for: .seconds(10))
  #expect(steps == 4 && denied == 40_000)
  #expect(stepsForNobody == 2)
  #expect(control.counts.denied == 35_000 + 20_000)
}

/// Goal: a stranger who names very many topics does not slow down others. Method: uses up the limit for remembered
/// decisions. A client with few of them may still remember another one.
@Test func fewDecisionsAreAlwaysRemembered() {
  let world = SimulatedWorld(seed: 1)
  defer { world.end() }
  let process = SimulatedHost("a", in: world).start()
  let control = AccessControl(Authorizer(), process.data, Logger(level: .error, node: 1) { _ in })
  var count = 0
  while control.mayRemember(after: 999), count < 1_000_000 { count += 1 }
  #expect(count < 1_000_000)
  #expect(control.mayRemember(after: 0))
  control.forgot(count + 1)
  #expect(control.mayRemember(after: 999))
}

private final class NoMetadata: MetadataSource {
  let image = MetadataImage()
  let securityGeneration = 0
  let hasQuotas = false
}
