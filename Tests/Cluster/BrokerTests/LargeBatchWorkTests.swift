import Primitives
import SimulatedMachine
import Testing

@testable import Broker

/// Goal: a client with thousands of large batches does not delay others, waiting batches need no open files, and those
/// of an ended connection are freed. Method: notes the order in which the work of three clients begins and ends. One
/// client has added all of its work first, another one leaves before its turn.
@Test func clientsTakeTurnsWithLargeBatches() {
  let world = SimulatedWorld(seed: 1)
  defer { world.end() }
  let process = SimulatedHost("a", in: world).start()
  let work = LargeBatchWork(process.data)
  var story: [String] = []
  func add(_ client: Int, _ name: String, isWanted: Bool = true) {
    work.prepare(for: client) { () -> (@Sendable () -> String)? in
      story.append("begin \(name)")
      guard isWanted else { return nil }
      return { name }
    } then: {
      story.append("end \($0)")
    }
  }
  for name in ["a", "b", "c", "d"] { add(1, name) }
  add(2, "x", isWanted: false)
  add(2, "y")
  add(3, "z")
  work.forget(3)
  #expect(story == ["begin a"])
  _ = withExtendedLifetime(work) { world.run(for: .seconds(10)) }
  #expect(
    story == [
      "begin a", "end a", "begin b", "end b", "begin x", "begin c", "end c", "begin y", "end y", "begin d", "end d",
    ])
}
