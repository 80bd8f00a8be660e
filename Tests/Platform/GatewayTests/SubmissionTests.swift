import Social
import Testing

@testable import Gateway

private let id = EventID("0199a3a2-7c3e-7abc-8def-0123456789ab")

@Suite struct SubmissionTests {
  @Test func aSingleEventIsAnsweredAsAnObject() throws {
    let id = try #require(id)
    let submission = Submission(isSingle: true, count: 1)
    submission.add(Event(id: id, user: 7, .post(text: "hi")), to: .userActions)
    #expect(submission.missing == 1)
    submission.ended(0, .kept(partition: 1, offset: 1204))
    #expect(submission.missing == 0 && submission.response.status == 200)
    #expect(
      String(decoding: submission.response.body, as: UTF8.self)
        == #"{"id":"\#(id)","post_id":"7-\#(id)","at":"user-actions-1@1204"}"#)
  }

  @Test func severalEventsAreAnsweredInOrder() throws {
    let id = try #require(id)
    let post = PostID(author: 9, id: id)
    let submission = Submission(isSingle: false, count: 3)
    submission.add(Event(id: id, user: 7, .click(post)), to: .contentInteractions)
    submission.add(.invalid("text", "is missing"))
    submission.add(Event(id: id, user: 7, .like(post)), to: .userActions)
    // Results can come in any order, and each counts once.
    submission.ended(2, .kept(partition: 1, offset: 5))
    submission.ended(2, .refused(.busy("late")))
    submission.ended(1, .kept(partition: 1, offset: 6))
    submission.ended(9, .kept(partition: 1, offset: 6))
    #expect(submission.missing == 1)
    submission.ended(0, .kept(partition: 0, offset: 0))
    let response = submission.response
    #expect(response.status == 207)
    #expect(
      String(decoding: response.body, as: UTF8.self)
        == #"[{"id":"\#(id)","at":"content-interactions-0@0"},{"error":{"code":"invalid","message":"is missing","field":"text"}},"#
        + #"{"id":"\#(id)","at":"user-actions-1@5"}]"#)
  }

  @Test func anEmptyListIsAnswered() {
    let response = Submission(isSingle: false, count: 0).response
    #expect(response.status == 200 && response.body == Array("[]".utf8))
  }

  @Test func aBatchSaysWhenToSendTheRestAgain() {
    let submission = Submission(isSingle: false, count: 2)
    submission.add(.invalid("text", "is missing"))
    #expect(!submission.response.headers.contains { $0.name == "Retry-After" })
    submission.add(.busy("full"))
    #expect(submission.response.headers.contains { $0.name == "Retry-After" && $0.value == "1" })
  }

  /// The gateway may have created the id.
  @Test func errorsNameTheIDForARetry() throws {
    let id = try #require(id)
    let submission = Submission(isSingle: true, count: 1)
    submission.add(Event(id: id, user: 7, .post(text: "hi")), to: .userActions)
    submission.ended(0, .refused(Refusal(503, "unknown_outcome", "late")))
    #expect(
      String(decoding: submission.response.body, as: UTF8.self)
        == #"{"error":{"code":"unknown_outcome","message":"late","id":"\#(id)"}}"#)
  }

  @Test func aSingleRefusalHasItsStatus() {
    let submission = Submission(isSingle: true, count: 1)
    submission.add(.busy("full"))
    #expect(submission.response.status == 429)
    #expect(submission.response.headers.contains { $0.name == "Retry-After" && $0.value == "1" })
  }
}
