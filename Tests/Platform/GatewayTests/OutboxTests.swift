import Feeds
import Sinks
import Social
import Testing

/// An outbox with so many follows of user 1, which were read at the time 0. Each has its offset as its arrival.
private func outbox(follows count: Int) -> Outbox {
  var outbox = Outbox()
  outbox.begin(at: [0: 0])
  for offset in 0..<Int64(count) {
    let follow = Event(id: EventID(atLeast: offset), user: 2, .follow(1))
    outbox.read(follow, partition: 0, offset: offset, arrival: offset, now: 0)
  }
  return outbox
}

extension Outbox {
  /// Tries all due events, and returns their number.
  fileprivate mutating func tryAll(at now: Int64, _ outcome: Outcome) -> Int {
    let due = take(horizon: now, now: now)
    for (ticket, _) in due {
      for user in address(ticket, to: [1], now: now) { note(outcome, of: ticket, for: user, now: now) }
    }
    return due.count
  }
}

@Suite struct OutboxTests {
  @Test func aReceiverThatIsAwayGetsSingleRequestsUntilOneSucceeds() {
    var outbox = outbox(follows: 100)
    let tried = [
      outbox.tryAll(at: 1, .failed), outbox.tryAll(at: 1000, .failed), outbox.tryAll(at: 1100, .failed),
      outbox.tryAll(at: 5000, .accepted), outbox.tryAll(at: 5001, .accepted),
    ]
    #expect(tried == [100, 1, 0, 1, 99])
    #expect(outbox.finished == [0: 100])
  }

  @Test func aSecondTryLeavesOutThoseWhoWereServed() {
    var outbox = outbox(follows: 1)
    let first = outbox.take(horizon: 1, now: 1)[0].ticket
    _ = outbox.address(first, to: [3, 4], now: 1)
    outbox.note(.accepted, of: first, for: 3, now: 1)
    outbox.note(.failed, of: first, for: 4, now: 1)
    let second = outbox.take(horizon: 1000, now: 1000)[0].ticket
    let open = outbox.address(second, to: [3, 4], now: 1000)
    #expect(open == [4])
    #expect(outbox.finished == [0: 0])
  }

  @Test func expiredEventsMakeRoomAndFreeThePosition() {
    var outbox = outbox(follows: Outbox.capacity)
    #expect(outbox.isFull)
    let expired = outbox.expire(before: 15_000)
    #expect(expired == 15_000)
    #expect(outbox.isHalfEmpty)
    #expect(outbox.finished == [0: 15_000])
  }

  @Test func resultsAreCompleteOnlyIfEveryPartitionIsKnownAndPassed() {
    let first = PartitionName(.userActions, 0)
    let second = PartitionName(.userActions, 1)
    let progress = SocialReader.Progress(next: 5, time: 0, asides: 0, partitions: 2)
    let results = [[first: progress, second: progress]]
    var horizon = ResultHorizon(partitions: 2)
    horizon.learn(ends: [first: 5], askedAt: 100)
    horizon.learn(ends: [first: 5, second: 6], askedAt: 200)
    #expect(horizon.time(reachedBy: results, now: 300) == nil)
    horizon.learn(blank: 5..<6, of: second)
    #expect(horizon.time(reachedBy: results, now: 300) == 200)
    #expect(horizon.time(reachedBy: results, now: 300 + ResultHorizon.longestLag) == nil)
  }
}
