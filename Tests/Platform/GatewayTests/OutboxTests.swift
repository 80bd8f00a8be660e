import Feeds
import Primitives
import Sinks
import Social
import Testing

@testable import Gateway

/// An outbox with so many follows of user 1, which were read at the time 0. Each has its offset as its arrival.
private func outbox(follows count: Int, seed: UInt64 = 1) -> Outbox {
  var outbox = Outbox(jitter: RandomSource(seed: seed))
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

  /// The receiver takes 20 requests in each second.
  @Test(arguments: [nil, 0, 7000] as [Int64?], 1...3 as ClosedRange<UInt64>)
  func aRateLimitIsRespectedAndNothingIsLost(retryAfter: Int64?, seed: UInt64) {
    var outbox = outbox(follows: 300, seed: seed)
    _ = outbox.tryAll(at: 1, .throttled(milliseconds: retryAfter))
    var refusals: [Int64] = [1]
    var requests: [Int64: Int] = [:]
    for now in stride(from: Int64(20), to: 200_000, by: 20) {
      let due = outbox.take(horizon: now, now: now)
      if !due.isEmpty { #expect(now >= refusals[refusals.count - 1] + max(1000, retryAfter ?? 0)) }
      for (ticket, _) in due {
        _ = outbox.address(ticket, to: [1], now: now)
        requests[now / 1000, default: 0] += 1
        let isRefused = requests[now / 1000, default: 0] > 20
        if isRefused { refusals.append(now) }
        outbox.note(isRefused ? .throttled(milliseconds: retryAfter) : .accepted, of: ticket, for: 1, now: now)
      }
    }
    #expect(outbox.finished == [0: 300])
    #expect(refusals.count < 100)
  }

  @Test func eventsThatFailedTogetherReturnAtDifferentTimes() {
    var outbox = outbox(follows: 30)
    _ = outbox.tryAll(at: 1, .failed)
    let counts = (2...Int64(700)).map { outbox.tryAll(at: $0, .accepted) }
    #expect(counts.reduce(0, +) == 30)
    #expect(counts.allSatisfy { $0 < 5 })
  }

  @Test func responsesAreClassifiedByStatusAndRetryAfter() {
    func outcome(_ status: Int, _ header: String?) -> Outbox.Outcome {
      Outbox.Outcome(status: status, retryAfter: header, now: 784_111_770)
    }
    #expect(outcome(204, "5") == .accepted)
    #expect(outcome(500, nil) == .failed)
    #expect(outcome(504, nil) == .overloaded)
    #expect(outcome(503, "10") == .throttled(milliseconds: 10_000))
    for header in [
      "Sun, 06 Nov 1994 08:49:37 GMT", "Sunday, 06-Nov-94 08:49:37 GMT", "Sun Nov  6 08:49:37 1994", "6.2",
    ] {
      #expect(outcome(429, header) == .throttled(milliseconds: 7000))
    }
    #expect(outcome(429, "Sat, 05 Nov 1994 08:49:37 GMT") == .throttled(milliseconds: 0))
    #expect(outcome(429, "99999999999999999999") == .throttled(milliseconds: 3_600_000))
    for header in [nil, "", "-1", "soon"] { #expect(outcome(429, header) == .throttled(milliseconds: nil)) }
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

@Test func aTruncationIsRememberedWhenTheLogGrowsAgain() {
  let partition = PartitionName(.userActions, 0)
  var horizon = ResultHorizon(partitions: 1)
  for end: Int64 in [100, 100, 10, 200] { horizon.learn(ends: [partition: end], askedAt: 1) }
  #expect(horizon.truncations == 1)
}
