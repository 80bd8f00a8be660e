import Sinks
import Social
import Testing

@testable import Gateway

@Suite struct KnownFactsTests {
  private func results(at next: Int64) -> [UserID: SocialReader.Progress] {
    [7: .init(next: next, time: 0, asides: 0, partitions: 3)]
  }

  @Test func onlyReactionsToSharesAreLookedUp() throws {
    let now: Int64 = 1_766_000_000_000
    let posts = (0..<1000).map { PostID(author: 8, id: EventID(milliseconds: now, random: (0, $0))) }
    var (shares, stored, ids) = (ShareFilter(), ShareFilter(), AscendingIDs(seed: 1))
    shares.insert(posts[3])
    stored.insert(posts[5])
    shares.formUnion(stored)
    let body = Array(posts.map { #"{"type":"like","user_id":7,"post_id":"\#($0)"}"# }.joined(separator: "\n").utf8)
    let list = try body.withUnsafeBufferPointer { try EventList($0, maximum: 1000) }
    var batch = Batch(body, list, EventCheck(counts: .standard, now: now), shares: shares, ids: &ids)
    #expect(batch.references == [3: .id(posts[3]), 5: .id(posts[5])])
    batch.putOffReferences(besides: [.id(posts[3]): posts[0]], shares: shares)
    #expect(batch.entries.indices.filter { (try? batch.entries[$0].result.get()) == nil } == [5])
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
