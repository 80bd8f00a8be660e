import HTTPServer
import Sinks
import Social
import Testing

@testable import Gateway

private func request(_ query: [(name: String, value: String)] = [], _ parameters: [String: String] = [:]) -> Parameters
{
  Parameters(request: HTTPRequest(method: .get, path: "/", query: query, parameters: parameters))
}

private func read(_ path: String) throws -> Read { try #require(Read.all.first { $0.path == path }) }

@Suite struct QuestionTests {
  @Test func parametersAreChecked() throws {
    #expect(try request().limit() == 50)
    for limit in ["0", "201", "-1", "x", "", "99999999999999999999"] {
      let refusal = #expect(throws: Refusal.self) { try request([("limit", limit)]).limit() }
      #expect(refusal?.status == 400 && refusal?.field == "limit")
    }
    let timeline = try read("/v1/users/{user}/timeline")
    #expect(try timeline.question(request([], ["user": "7"])) == .timeline(7, before: nil))
    for user in ["0", "7\n", String(repeating: "7", count: 129), ""] {
      #expect(throws: Refusal.self) { try timeline.question(request([], ["user": user])) }
    }
    #expect(throws: Refusal.self) { try timeline.question(request([("before", "yesterday")], ["user": "7"])) }
    #expect(try read("/v1/trends").question(request([("minutes", "60")])) == .trends(minutes: 60))
    #expect(throws: Refusal.self) { try read("/v1/trends").question(request([("minutes", "61")])) }
    let byToken = HTTPRequest(method: .get, path: "/", parameters: ["post": "17"], user: "7")
    #expect(try read("/v1/posts/{post}").question(Parameters(request: byToken)) == .post(.app("17"), before: nil, viewer: 7))
  }

  @Test func positionsInTheLogAreParsed() {
    #expect(LogPlace("user-actions-12@1204") == LogPlace(PartitionName(.userActions, 12), offset: 1204))
    for text in [
      "", "@", "user-actions-1", "user-actions@5", "user-actions--1@5", "user-actions-1@-5", "other-1@5",
      "user-actions-1@5@6",
    ] {
      #expect(LogPlace(text) == nil, "\(text)")
    }
  }
}
