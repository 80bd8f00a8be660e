import Primitives
import Testing

@testable import Peers

/// The queue of unanswered requests.
@Suite struct UnansweredRequestsTests {
  private func moment(_ milliseconds: Int64) -> Instant { .milliseconds(milliseconds) }

  /// Method: random requests and responses. A simple list, searched each time, gives the expected deadline.
  @Test func theEarliestDeadlineIsKnownWithoutLooking() {
    var random = RandomSource(seed: 1)
    var requests = UnansweredRequests<Int>()
    var model: [(id: Int32, deadline: Instant)] = []
    var answered: [Int32] = []
    for id in Int32(1)...20_000 {
      if random.chance(0.5) || model.isEmpty {
        let deadline = moment(Int64.random(in: 0..<1000, using: &random))
        requests.append(id: id, deadline: deadline) { _ in answered.append(id) }
        model.append((id, deadline))
      } else {
        let first = model.removeFirst()
        requests.takeFirst(id: first.id)?(0)
        #expect(answered.last == first.id)
      }
      #expect(requests.earliestDeadline == model.map(\.deadline).min() ?? .distantFuture)
      #expect(requests.count == model.count && requests.isEmpty == model.isEmpty)
    }
  }

  @Test func onlyTheOldestRequestCanBeAnswered() {
    var requests = UnansweredRequests<Int>()
    requests.append(id: 1, deadline: moment(5)) { _ in }
    requests.append(id: 2, deadline: moment(3)) { _ in }
    #expect(requests.takeFirst(id: 2) == nil)
    #expect(requests.takeFirst(id: 1) != nil && requests.earliestDeadline == moment(3))
    #expect(requests.takeAll().count == 1 && requests.isEmpty && requests.earliestDeadline == .distantFuture)
  }

  @Test func whatWasAnsweredIsLetGo() {
    final class Witness {}
    var requests = UnansweredRequests<Int>()
    weak var seen: Witness?
    do {
      let witness = Witness()
      seen = witness
      requests.append(id: 1, deadline: moment(1)) { _ in _ = witness }
    }
    requests.append(id: 2, deadline: moment(1)) { _ in }
    #expect(seen != nil)
    _ = requests.takeFirst(id: 1)
    #expect(seen == nil)
  }
}
