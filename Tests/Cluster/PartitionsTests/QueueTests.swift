import Primitives
import Testing

@testable import Partitions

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
