import JSON
import Lab
import Social
import Testing

/// Events with a temporary error are sent again. Events that the gateway never accepts are counted and skipped.
@Test func theGatewaysAnswerDecidesWhatIsSentAgain() throws {
  let kept = #"{"id": "1", "at": "user-actions-1@4"}"#
  func error(_ code: String) -> String { #"{"error": {"code": "\#(code)", "message": "why"}}"# }
  let cases: [(Int, String, isDone: Bool, kept: Int, refused: Int)] = [
    (200, "[\(kept),\(kept)]", true, 2, 0), (207, "[\(kept),\(error("invalid"))]", true, 1, 1),
    (207, "[\(kept),\(error("unknown_outcome"))]", false, 0, 0), (429, error("busy"), false, 0, 0),
    (503, error("not_ready"), false, 0, 0), (401, error("no_token"), true, 0, 2), (502, "<html>", false, 0, 0),
  ]
  for (status, body, isDone, kept, refused) in cases {
    var count = Crowd.Count()
    #expect(Crowd.add(status, try? JSON(parsing: body), of: 2, to: &count) == isDone, "\(status)")
    #expect(count.kept == kept && count.refused == refused, "\(status)")
    #expect((count.trouble == nil) == (kept == 2), "\(status)")
  }
}

@Test func eventsAreSentWhenTheyAreDue() throws {
  let traffic = Traffic(seed: 1, run: 1, startMilliseconds: 0, rate: 200)
  let crowd = Crowd(traffic, count: 1000) { _ in .nothing("") }
  #expect(crowd.first(dueAfter: -1) == 0)
  #expect(crowd.first(dueAfter: 0) == 1)
  #expect(crowd.first(dueAfter: 1000) == 201)
}
