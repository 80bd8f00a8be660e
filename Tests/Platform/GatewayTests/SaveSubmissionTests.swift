import HTTPServer
import Social
import Testing

@testable import Gateway

@Test(arguments: [true, false], [true, false])
func aSaveIsStoredOnlyTogetherWithItsBookmark(hasSave: Bool, hasBookmark: Bool) {
  func outcome(_ isKept: Bool) -> Submission.Outcome {
    isKept ? .kept(partition: 0, offset: 0) : .refused(Refusal(503, "refused", "it was not stored"))
  }
  let id = EventID(milliseconds: 1, random: (0, 0))
  let submission = Submission(isSingle: true, count: 1)
  submission.add(Event(id: id, user: 7, .save(PostID(author: 8, id: id))), to: .contentInteractions)
  let bookmark = submission.addCopy(of: 0)
  submission.ended(0, outcome(hasSave))
  #expect(submission.missing == 1)
  submission.ended(bookmark, outcome(hasBookmark))
  #expect(submission.missing == 0)
  #expect(submission.response.status == (hasSave && hasBookmark ? 200 : 503))
}
