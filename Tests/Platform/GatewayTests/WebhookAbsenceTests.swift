import Testing

@testable import Gateway

@Suite final class WebhookAbsenceTests {
  private var absence = WebhookAbsence(timeout: 2000)

  /// Makes calls at the same time, which all fail. Returns the number of texts that are published unchecked.
  private func published(calls: Int = 1, texts: Int = 1, _ failure: WebhookAbsence.Failure, at now: Int64) -> Int {
    let begun = (0..<calls).compactMap { _ in absence.beginCall(texts: texts, at: now) }
    return begun.filter { absence.note(failure, of: $0, at: now) }.reduce(0) { $0 + $1.texts }
  }

  @Test(arguments: [WebhookAbsence.Failure.timeout, .refused, .other], [(150, 1), (1, 150)])
  func aBurstPublishesNothing(_ failure: WebhookAbsence.Failure, _ burst: (calls: Int, texts: Int)) {
    #expect(published(calls: burst.calls, texts: burst.texts, failure, at: 0) == 0)
    #expect(published(failure, at: 1000) == 0, "a single text right after the burst")
  }

  @Test func aWebhookThatStillFailsAfterItsRestIsAwayUntilItAnswers() {
    #expect(published(calls: 150, .timeout, at: 0) == 0)
    #expect(published(calls: 150, .timeout, at: 59_000) == 0)
    #expect(published(calls: 150, texts: 5, .timeout, at: 60_000) == 1)
    #expect(published(calls: 150, .timeout, at: 62_000) == 150)
    _ = absence.beginCall(texts: 1, at: 63_000)
    absence.noteAnswer()
    #expect(published(calls: 150, .timeout, at: 63_000) == 0)
  }

  @Test func anOldAbsenceExcusesNoBurst() {
    #expect(published(calls: 2, .other, at: 0) == 0)
    #expect(published(.other, at: 2000) == 1)
    #expect(published(calls: 150, .other, at: 100_000) == 0)
  }

  @Test func aClosedPortPublishesOnlyItsOwnTexts() {
    #expect(published(calls: 150, .unreachable, at: 0) == 150)
    #expect(published(calls: 150, .other, at: 1) == 0)
  }

  @Test func aBurstThroughAnotherGatewayPublishesNothing() {
    for second in Int64(0)..<60 { #expect(published(.timeout, at: second * 1000) == 0) }
    #expect(published(.timeout, at: 60_000) == 1)
  }

  @Test func aRateLimitIsNoAbsence() {
    for minute in Int64(0)..<3 { #expect(published(.refused, at: minute * 60_000) == 0) }
  }
}
