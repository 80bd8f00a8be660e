import Sinks
import Social
import Testing

@testable import Gateway

@Suite struct KnownFactsTests {
  private func results(at next: Int64) -> [UserID: SocialReader.Progress] {
    [7: .init(next: next, time: 0, asides: 0, partitions: 3)]
  }

  @Test func aShareIsNeverRuledOutWhileTheResultsLackIt() {
    let ids = (0...2 * RecentShares.generationCount + 1).map { PostID(author: 8, id: EventID(atLeast: Int64($0))) }
    let post = ids[0]
    var shares = RecentShares()
    #expect(!shares.rulesOut(post, applied: 10, start: nil, areCurrent: true), "the log is not read yet")
    #expect(!shares.rulesOut(post, applied: 9, start: 10, areCurrent: true), "nobody has read offset 9")
    #expect(shares.rulesOut(post, applied: 10, start: 10, areCurrent: false))
    for share in ids.dropFirst() { shares.add(share, of: post) }
    #expect(shares.original(of: ids[1]) == nil && shares.original(of: ids[ids.count - 1]) == post)
    #expect(!shares.rulesOut(ids[1], applied: 10, start: 10, areCurrent: false), "it was dropped from memory")
  }

  @Test func aRequestWaitsForALogEndThatWasRequestedAfterIt() {
    let log = PartitionName(.userActions, 0)
    var barrier = ReadBarrier()
    func passes(applied: Int64 = 0) -> Bool { barrier.hasPassed(log, since: 100, applied: applied) }
    barrier.restart(log, at: 10)
    _ = barrier.learn(ends: [log: 10], askedAt: 100)
    #expect(!passes())
    _ = barrier.learn(ends: [log: 12], askedAt: 101)
    _ = barrier.learn(ends: [log: 20], askedAt: 102)
    barrier.noteRead(log, upTo: 11)
    #expect([passes(), passes(applied: 12)] == [false, true])
    barrier.noteRead(log, upTo: 12)
    #expect(passes())
  }

  @Test func aDeletionHoldsUntilResultsHavePassedItWithoutHavingIt() {
    var gone = DeletedAccounts()
    gone.began(1, at: 10)
    gone.add(7, partition: 1, offset: 20)
    gone.review(living: results(at: 20))
    #expect(gone.users == [7], "the results are only late")
    gone.began(1, at: 15)
    gone.review(living: results(at: 15))
    #expect(gone.users.isEmpty, "the log has lost it")
  }

  @Test func aDeletionInTheResultsOfAnotherLogEndsWithTheirRebuild() {
    var gone = DeletedAccounts()
    gone.add(stored: [7, 8])
    gone.review(living: results(at: 5))
    gone.began(1, at: 10)
    gone.review(living: results(at: 9))
    #expect(gone.users == [7, 8])
    gone.review(living: results(at: 10))
    #expect(gone.users == [8])
  }
}
