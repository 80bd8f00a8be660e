import Checker
import Testing

struct LedgerTests {
  typealias Entry = (transfer: Int, account: Int, change: Int)

  /// Transfer 0 is committed, 1 is aborted, and the result of 2 is unknown.
  private func check(_ entries: [Entry]) -> Ledger.Findings {
    var ledger = Ledger()
    ledger.record(.init(from: 1, to: 2, amount: 5), number: 0, .committed)
    ledger.record(.init(from: 2, to: 3, amount: 7), number: 1, .aborted)
    ledger.record(.init(from: 3, to: 1, amount: 9), number: 2, .unknown)
    for entry in entries { ledger.read(transfer: entry.transfer, account: entry.account, change: entry.change) }
    return ledger.check()
  }

  private let committed: [Entry] = [(0, 2, 5), (0, 1, -5)]

  @Test func aTransferWithAnUnknownResultIsWholeOrAbsent() {
    let absent = check(committed)
    #expect(absent.isRight && (absent.committed, absent.aborted, absent.unknown) == (1, 1, 1))
    #expect(check(committed + [(2, 3, -9), (2, 1, 9)]).isRight)
    let half = check(committed + [(2, 3, -9)])
    #expect(!half.isRight && (half.partial, half.wrongBalances, half.total) == (1, 1, -9))
  }

  @Test func aLostTransferIsFoundAlthoughTheTotalIsRight() {
    let found = check([])
    #expect(!found.isRight && (found.lost, found.wrongBalances, found.total) == (1, 2, 0))
  }

  @Test func halfOfACommittedTransferIsFound() {
    let found = check([committed[0]])
    #expect(!found.isRight && (found.partial, found.total) == (1, 5))
  }

  @Test func aRepeatedTransferIsFound() {
    let found = check(committed + committed)
    #expect(!found.isRight && (found.duplicated, found.wrongBalances) == (1, 2))
  }

  @Test func anAbortedTransferMustNotBeRead() {
    let found = check(committed + [(1, 2, -7), (1, 3, 7)])
    #expect(!found.isRight && (found.abortedButRead, found.wrongBalances) == (1, 2))
  }

  @Test func entriesOfNoTransferAreFound() {
    #expect(check(committed + [(3, 1, 0)]).corrupted == 1)
    #expect(check([(0, 2, 6), (0, 1, -5)]).corrupted == 1)
    #expect(!check(committed + [(0, 4, 0)]).isRight)
  }
}
