import Primitives
import Settings
import Sharing
import Testing
import Wire

func offsets(_ range: Range<Int64>) -> Range<Offset> { Offset(range.lowerBound)..<Offset(range.upperBound) }

@Suite final class SharePartitionTests {
  private let ann: Holder = 1
  private let bob: Holder = 2
  private var now = Instant.zero
  private var partition = SharePartition(start: .zero, [], rules: ShareRules([:], GroupSettingLimits(SettingSources())))
  private var state = ShareState(stateEpoch: 0, start: .zero)
  private var counts = ShareCounts()

  init() { store() }

  private func store() {
    let changes = partition.takeChanges()
    state.merge(start: changes.start, changes.ranges)
    counts += changes.counts
    partition.stored(changes)
  }

  private func changeLeader() {
    store()
    partition = SharePartition(start: state.start, state.ranges, rules: partition.rules)
    store()
  }

  /// Reads from a log of 1,000 records in batches of ten. Each range is told as `first-last x deliveries`.
  @discardableResult
  private func fetch(_ holder: Holder, _ count: Int64 = 10, isExact: Bool = false) -> [String] {
    var delivery = Delivery(to: holder, wanted: count, isExact: isExact)
    guard let wanted = partition.wanted(count, below: Offset(1000)) else { return [] }
    for base in stride(from: wanted.lowerBound.rawValue / 10 * 10, to: wanted.upperBound.rawValue, by: 10)
    where !delivery.isFull {
      _ = partition.acquire(offsets(base..<base + 10), for: &delivery, at: now)
    }
    return delivery.ranges.map { "\($0.firstOffset)-\($0.lastOffset) x\($0.deliveryCount)" }
  }

  @discardableResult
  private func say(_ verdict: Acknowledgement.Verdict, _ range: Range<Int64>, by holder: Holder) -> ErrorCode {
    defer { store() }
    return partition.acknowledge([Acknowledgement(offsets(range), verdict)], by: holder, at: now)
  }

  private func wait(_ seconds: Int64) {
    now = now + .seconds(seconds)
    partition.expire(at: now)
    store()
  }

  @Test func nothingIsDeliveredBeforeTheStartIsStored() {
    partition = SharePartition(start: Offset(20), [], rules: partition.rules)
    #expect(fetch(ann).isEmpty)
    store()
    #expect(fetch(ann) == ["20-29 x1"])
  }

  @Test func membersGetWholeBatchesUnlessTheyAskForAnExactNumber() {
    #expect(fetch(ann, 3) == ["0-9 x1"])
    #expect(fetch(bob, 3, isExact: true) == ["10-12 x1"])
    #expect(fetch(ann, 3) == ["13-19 x1"])
  }

  @Test func oneWrongAcknowledgementFailsThemAll() {
    fetch(ann)
    fetch(bob)
    #expect(say(.accept, 0..<11, by: ann) == .invalidRecordState)
    #expect(say(.accept, 10..<21, by: bob) == .invalidRecordState)
    #expect(counts.accepted == 0)
    #expect(say(.accept, 0..<10, by: ann) == .none)
    #expect(say(.accept, 0..<10, by: bob) == .none, "they are below the start")
    #expect(counts.accepted == 10)
  }

  @Test func aNewLeaderDeliversOnlyWhatIsUnfinished() {
    fetch(ann)
    say(.accept, 0..<2, by: ann)
    say(.release, 2..<3, by: ann)
    say(.reject, 4..<6, by: ann)
    changeLeader()
    #expect(fetch(bob, 6) == ["2-2 x2", "3-3 x1", "6-9 x1"])
  }

  @Test func aLockEndsUnlessItIsRenewed() {
    fetch(ann)
    wait(20)
    say(.renew, 0..<4, by: ann)
    wait(10)
    #expect(fetch(bob, 6) == ["4-9 x2"])
    #expect(counts.expiredLocks == 6)
    #expect(say(.accept, 0..<4, by: ann) == .none)
  }

  @Test func aQuotaDoesNotUseUpANewLock() {
    fetch(ann)
    partition.extendLocks(of: ann, from: now, to: now + .seconds(100))
    wait(129)
    #expect(say(.accept, 0..<10, by: ann) == .none)
  }

  @Test func aNewConnectionEndsWhatAQuotaHasAddedToALock() {
    fetch(ann)
    partition.extendLocks(of: ann, from: now, to: now + .seconds(100))
    partition.limitLocks(of: ann, at: now)
    wait(30)
    #expect(fetch(bob) == ["0-9 x2"])
  }

  @Test func aMemberThatAlwaysWaitsForItsQuotaCannotKeepARecordForEver() {
    fetch(ann)
    for _ in 0..<40 {
      wait(1)
      partition.extendLocks(of: ann, from: now, to: now + .seconds(1))
    }
    #expect(fetch(bob) == ["0-9 x2"])
  }

  @Test func recordsThatOftenFailComeInSmallerPortionsAndAreGivenUp() {
    var seen: [String] = []
    for _ in 0..<5 {
      seen += fetch(ann, 1)
      partition.release(ann, at: now)
    }
    store()
    #expect(seen == ["0-9 x1", "0-9 x2", "0-9 x3", "0-4 x4", "0-0 x5"])
    #expect(counts.givenUp == 1)
    #expect(state.start == Offset(1))
  }

  @Test func aRefundedAttemptDoesNotCount() {
    var refund = Acknowledgement(offsets(0..<10), .release)
    refund.isRefund = true
    fetch(ann)
    say(.release, 0..<10, by: ann)
    for _ in 0..<6 {
      #expect(fetch(ann) == ["0-9 x2"])
      #expect(partition.acknowledge([refund], by: ann, at: now) == .none)
    }
    changeLeader()
    #expect(fetch(bob) == ["0-9 x2"])
  }

  @Test func exhaustedAndDeletedRecordsAreLossesButRejectedOnesAreNot() {
    partition.rules.deliveryLimit = 1
    fetch(ann)
    _ = partition.acknowledge([Acknowledgement(offsets(0..<4), .reject)], by: ann, at: now)
    partition.release(ann, at: now)
    partition.follow(logStart: Offset(15))
    let changes = partition.takeChanges()
    #expect(changes.dropped == [offsets(4..<10)] && changes.expired == [offsets(10..<15)])
    #expect(partition.takeChanges().dropped.isEmpty)
  }

  @Test func aReleasedRecordRestsForTheBackoff() {
    partition.rules.backoff = .seconds(5)
    fetch(ann)
    say(.release, 0..<10, by: ann)
    #expect(fetch(bob) == ["10-19 x1"])
    wait(5)
    #expect(fetch(bob) == ["0-9 x2"])
  }

  @Test func theBackoffDoublesUpToItsLimit() {
    partition.rules.backoff = .seconds(2)
    partition.rules.maxBackoff = .seconds(5)
    for (attempt, seconds) in [(1, 2), (2, 4), (3, 5)] as [(Int, Int64)] {
      #expect(fetch(ann, 1, isExact: true) == ["0-0 x\(attempt)"])
      say(.release, 0..<1, by: ann)
      wait(seconds - 1)
      #expect(partition.wanted(1, below: Offset(1)) == nil)
      wait(1)
    }
    #expect(fetch(ann, 1, isExact: true) == ["0-0 x4"])
  }

  @Test func oneSlowRecordHoldsTheWindow() {
    partition.rules.windowLength = 100
    #expect(fetch(ann, 500) == ["0-99 x1"])
    say(.accept, 1..<100, by: ann)
    #expect(fetch(bob).isEmpty)
    #expect(partition.isFull)
    #expect(partition.holderOfStart == ann)
    say(.accept, 0..<1, by: ann)
    #expect(fetch(bob) == ["100-109 x1"])
  }

  @Test func recordsThatRetentionTakesFirstAreCountedAndNotDelivered() {
    fetch(ann)
    partition.follow(logStart: Offset(25))
    #expect(fetch(bob, 1) == ["25-29 x1"])
    say(.accept, 0..<10, by: ann)
    #expect(counts.lost == 15)
    #expect(counts.accepted == 10)
    #expect(state.start == Offset(25))
  }

  @Test func aRecordIsArchivedOnlyAfterItsLetter() {
    partition.rules.deadLetterTopic = "dlq.jobs"
    fetch(ann)
    say(.reject, 0..<2, by: ann)
    #expect(partition.abandoned.map(\.offsets) == [offsets(0..<2)])
    #expect(state.start == .zero)
    partition.archive([offsets(0..<2)], written: 2)
    store()
    #expect(state.start == Offset(2))
    #expect([counts.rejected, counts.deadLetters] == [2, 2])
  }

  @Test func aNewLeaderWritesTheLetterThatTheLastOneOwed() {
    partition.rules.deadLetterTopic = "dlq.jobs"
    partition.rules.deliveryLimit = 2
    fetch(ann)
    say(.release, 0..<10, by: ann)
    for offset in Int64(0)..<10 {
      #expect(fetch(ann) == ["\(offset)-\(offset) x2"], "a last attempt is for one record")
      say(.release, offset..<offset + 1, by: ann)
    }
    changeLeader()
    #expect(fetch(bob).isEmpty)
    #expect(partition.abandoned.map(\.offsets) == [offsets(0..<10)])
  }

  @Test func malformedAcknowledgementsAreRefused() {
    func read(_ batches: (first: Int64, last: Int64, types: [Int8])...) -> [Acknowledgement]? {
      let all = batches.map { given in
        var batch = ShareFetchRequest.AcknowledgementBatch()
        batch.firstOffset = given.first
        batch.lastOffset = given.last
        batch.acknowledgeTypes = given.types
        return batch
      }
      return Acknowledgement.all(in: all, mayRenew: false)
    }
    let expected = [Acknowledgement(offsets(0..<2), .accept), Acknowledgement(offsets(2..<9), .release)]
    #expect(read((0, 2, [1, 1, 2]), (3, 8, [2])) == expected)
    #expect(read((0, 2, [1]), (2, 3, [1])) == nil)
    #expect(read((0, 2, [1, 1])) == nil)
    #expect(read((0, .max, [1])) == nil)
    #expect(read((0, 0, [4])) == nil)
    #expect(read((0, 0, [5])) == nil)
  }
}
