import Testing

@testable import Partitions

@Suite struct AnswerGatheringTests {
  /// Returns `mustWait` at the end of each turn. `appended`: the bytes that were appended in each turn.
  private func waits(_ appended: [Int]) -> [Bool] {
    var gathering = AnswerGathering()
    return appended.map { bytes in
      if bytes > 0 { gathering.appended(bytes) }
      return gathering.mustWait()
    }
  }

  @Test func aFewRecordsWaitUntilTheLoopHasReadOnceMore() {
    #expect(waits([0, 100, 100, 0, 0]) == [false, true, true, false, false])
  }

  /// Answers never wait for more than two turns.
  @Test func steadyInputDoesNotHoldUpAnswers() {
    #expect(waits(Array(repeating: 1, count: 300)).filter { !$0 }.count == 100)
  }

  @Test func manyBytesDoNotWait() {
    let enough = AnswerGathering.enoughBytes
    #expect(waits([enough, 1, enough]) == [false, true, false])
  }
}
