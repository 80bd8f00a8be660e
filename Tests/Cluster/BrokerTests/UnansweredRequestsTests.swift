import Primitives
import Testing

@testable import Broker

/// The queues of unanswered requests, ISR proposals and changed partitions.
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

@Suite struct PendingProposalsTests {
  private let start = Instant.milliseconds(1000)
  private func partition(_ number: Int) -> TopicIDPartition {
    TopicIDPartition(UUID128(high: 1, low: 1), PartitionID(Int32(number)))
  }

  @Test func oneRequestCarriesAllThatArePending() {
    var pending = PendingProposals()
    pending.add(partition(1))
    #expect(pending.take(at: start) == [partition(1)])
    for number in [5, 3, 4, 3] { pending.add(partition(number)) }
    #expect(pending.take(at: start).isEmpty, "one request is in flight at a time")
    pending.answered()
    #expect(pending.take(at: start) == [3, 4, 5].map(partition))
  }

  @Test func aRequestHasALimit() {
    var pending = PendingProposals()
    for number in 0..<(PendingProposals.mostAtOnce + 1) { pending.add(partition(number)) }
    #expect(pending.take(at: start).count == PendingProposals.mostAtOnce)
    pending.answered()
    #expect(pending.take(at: start).count == 1)
  }

  @Test func failuresAreTriedAgainLessAndLessOften() {
    var pending = PendingProposals()
    pending.add(partition(1))
    var now = start
    var waits: [TimeSpan] = []
    for _ in 0..<8 {
      #expect(pending.take(at: now) == [partition(1)])
      pending.add(partition(1))
      let again = pending.failed(at: now)
      waits.append(again - now)
      #expect(pending.take(at: again - .nanoseconds(1)).isEmpty)
      now = again
    }
    #expect(waits.map(\.milliseconds) == [50, 100, 200, 400, 800, 1000, 1000, 1000])
    #expect(pending.take(at: now) == [partition(1)])
    pending.answered()
    pending.add(partition(2))
    _ = pending.take(at: now)
    #expect(pending.failed(at: now) - now == .milliseconds(50), "a response ends the back-off")
  }
}

@Suite struct ChangedPartitionsTests {
  private func partition(_ number: Int) -> TopicIDPartition {
    TopicIDPartition(UUID128(high: 1, low: 1), PartitionID(Int32(number)))
  }

  @Test func eachWaitsOnceAndInOrderUnlessItIsAskedFor() {
    var changed = ChangedPartitions()
    for number in [3, 1, 3, 2] { changed.add(partition(number)) }
    #expect(changed.take(partition(1)) && !changed.take(partition(1)))
    changed.add(partition(1))
    #expect([changed.takeNext(), changed.takeNext(), changed.takeNext()].compactMap { $0 }.count == 3)
    #expect(changed.takeNext() == nil && changed.isEmpty)
    changed.add(partition(7))
    #expect(!changed.isEmpty && changed.takeNext() == partition(7) && changed.takeNext() == nil)
  }

  @Test func whatIsUrgentComesFirstAndOnce() {
    var changed = ChangedPartitions()
    for number in 1...3 { changed.add(partition(number)) }
    for number in [5, 3, 5] { changed.add(partition(number), isUrgent: true) }
    #expect(changed.count == 4 && changed.hasUrgent)
    #expect([changed.takeNext(), changed.takeNext()] == [partition(5), partition(3)])
    #expect([changed.takeNext(), changed.takeNext()] == [partition(1), partition(2)])
    #expect(changed.takeNext() == nil && changed.isEmpty && !changed.hasUrgent)
  }
}
