import Testing

@testable import Broker

private final class Client: RequestGate.Holder {
  var isEnded = false
  private var postponed: [Int: () -> Void] = [:]
  func postpone(_ slot: Int, _ begin: @escaping () -> Void) { postponed[slot] = begin }
  func takePostponed(_ slot: Int) -> (() -> Void)? { postponed.removeValue(forKey: slot) }
}

/// Goal: when a client leaves, its waiting requests are forgotten. Method: two clients send more than the gate lets in,
/// and one of them leaves.
@Test func requestsWaitAtTheGateAndLeaveWithTheirClient() {
  let gate = RequestGate()
  let (staying, leaving) = (Client(), Client())
  var begun: [String] = []
  let size = 1 << 20
  for slot in 0..<6 {
    gate.pass(leaving, slot, bytes: size) { begun.append("leaving \(slot)") }
    gate.pass(staying, slot, bytes: size) { begun.append("staying \(slot)") }
  }
  #expect(begun == ["leaving 0", "staying 0", "leaving 1", "staying 1"])
  leaving.isEnded = true
  gate.left(bytes: size)
  gate.left(bytes: size)
  #expect(begun.dropFirst(4) == ["staying 2", "staying 3"])
}

/// Goal: a request that is larger than the gate's limit still gets its turn, and a request that is answered at once
/// does not begin the next one from within.
@Test func theLargestRequestPassesAlone() {
  let gate = RequestGate()
  let client = Client()
  var begun: [Int] = []
  var depth = 0
  for slot in 0..<2000 {
    gate.pass(client, slot, bytes: 100 << 20) {
      depth += 1
      #expect(depth == 1)
      begun.append(slot)
      gate.left(bytes: 100 << 20)
      depth -= 1
    }
  }
  #expect(begun == Array(0..<2000))
}
