import Sinks
import Social
import Testing

@testable import Gateway

@Suite struct KnownFactsTests {
  private func results(at next: Int64) -> [UserID: SocialReader.Progress] {
    [7: .init(next: next, time: 0, asides: 0, partitions: 3)]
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
