import Machine
import Primitives
import SimulatedMachine
import Testing

/// Goal: much work at once takes several turns of the loop, and keeps its order. Method: pieces of some milliseconds each,
/// the first of which adds another one.
@Test func muchWorkTakesSeveralTurns() {
  let world = SimulatedWorld(seed: 1)
  defer { world.end() }
  let process = SimulatedHost("a", in: world).start()
  let loop = process.data
  let paced = PacedWork(loop, "pieces", longest: .milliseconds(10))
  var done: [Int] = []
  var turns: [Int] = []
  func add(_ number: Int) {
    paced.add {
      done.append(number)
      // Reading the clock takes a microsecond here.
      let end = loop.now + .milliseconds(4)
      while loop.now < end {}
      if number == 0 { add(20) }
    }
  }
  loop.afterOutput = { turns.append(done.count) }
  loop.nextTurn("all pieces") { for number in 0..<20 { add(number) } }
  _ = withExtendedLifetime(paced) { world.run(for: .seconds(10)) }
  #expect(done == [0, 20] + Array(1..<20))
  #expect(zip(turns, turns.dropFirst()).allSatisfy { $1 - $0 <= 3 } && turns.last == 21)
}
