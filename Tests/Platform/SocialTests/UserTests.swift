import JSON
import Primitives
import Social
import Testing

private let id = EventID(milliseconds: 1_750_000_000_000, random: (1, 2))

private func read(_ fields: String) throws -> Event { try Event(json: Array("{\(fields)}".utf8), withoutID: id) }

@Test func aNumberIsTheSameUserAsItsDigits() throws {
  let users = try ["7", #""7""#, #""\u0037""#].map { try read(#""type":"account_deleted","user_id":\#($0)"#).user }
  #expect(users == [7, 7, 7] && users[1].json == 7 && users[1].partition(of: 3) == 1)
  let snowflakes = try ["18446744073709551615", #""18446744073709551615""#].map {
    try read(#""type":"account_deleted","user_id":\#($0)"#).user
  }
  #expect(snowflakes[0] == snowflakes[1] && snowflakes[0].json == "18446744073709551615")
  #expect(UserID("007") != 7 && UserID("caf\u{e9}") != UserID("cafe\u{301}") && UserID("ada") != UserID("Ada"))
}

@Test(arguments: [
  "ada", "did:plc:z72i7hd", "0190b5a2-7c3e-4abc-8def-0123456789ab", #"a "b"/é"#, String(repeating: "é", count: 64),
])
func namesAreUsers(_ name: String) throws {
  let user = try #require(UserID(name))
  let event = Event(id: id, user: user, .comment(PostID(author: user, id: id), text: "x"))
  #expect(try Event(json: event.json) == event)
  #expect(
    event.route(.standard)
      == Route(topic: .userActions, key: Array(name.utf8), partition: Murmur2.partition(of: name.utf8, count: 3)))
}

@Test(arguments: ["", "0", ".", "..", "a\tb", String(repeating: "é", count: 64) + "x"])
func someTextsAreNoUsers(_ name: String) { #expect(UserID(name) == nil) }

@Test func postsArePublic() throws {
  for value in [#""public""#, #""PUBLIC""#, "null"] {
    _ = try read(#""type":"post","user_id":1,"text":"a","visibility":\#(value)"#)
  }
  for value in [#""private""#, #""unlisted""#, #""""#, "false", "0", #"["public"]"#] {
    let error = #expect(throws: EventError.self) {
      try read(#""type":"post","user_id":1,"text":"a","visibility":\#(value)"#)
    }
    #expect(error?.description.hasPrefix("visibility: ") == true)
  }
}

@Test func attachmentsStayAsTheyCameAndNeedNoText() throws {
  let event = try read(#""type":"post","user_id":1,"attachments": [1.50, {"a": "\u00e9"}] "#)
  #expect(event.action == .post(text: "") && event.attachments == Array(#"[1.50, {"a": "\u00e9"}]"#.utf8))
  #expect(try Event(json: event.json) == event)
  #expect(throws: EventError.self) { try read(#""type":"post","user_id":1,"attachments":null"#) }
}

@Test func onlyTheAuthorEditsAndAProfileHasAPart() throws {
  #expect(throws: EventError.self) { try read(#""type":"edit","user_id":1,"post_id":"2-\#(id)","text":"a""#) }
  #expect(throws: EventError.self) { try read(#""type":"profile","user_id":1"#) }
  #expect(
    try read(#""type":"profile","user_id":1,"handle":"@ada","bio":null"#).action
      == .profile([.handle: "ada", .bio: ""]))
}

@Test func createdIDsAscend() {
  var source = AscendingIDs(seed: 1)
  let ids = [5000, 5000, 4990, 5001].flatMap { time in (0..<2000).map { _ in source.next(at: time) } }
  #expect(zip(ids, ids.dropFirst()).allSatisfy { $0 < $1 } && ids.last?.milliseconds == 5001)
  #expect(source.next(at: 1000).milliseconds == 1000)
}

@Test func trafficNeverActsAsThePagesUser() throws {
  let traffic = Traffic(seed: 1, run: 1, startMilliseconds: 1_750_000_000_000, rate: 1000)
  let events = (0..<60_000).map { traffic.event($0).event }
  let byHand: [EventType] = [
    .report, .hide, .unhide, .markRead, .takeDown, .restore, .suspend, .unsuspend, .dismiss, .lock, .unlock,
    .acceptFollower, .removeFollower, .dismissSuggestion, .limitReplies, .muteThread, .unmuteThread, .bookmark, .unsave,
  ]
  #expect(!events.contains { $0.user == 7 || $0.other == 7 })
  #expect(Set(events.map(\.type)) == Set(EventType.allCases).subtracting(byHand))
  for number: Int64 in 1...64 {
    let profile = traffic.introduction(of: UserID(number: number))
    #expect(try Event(json: profile.json) == profile)
  }
}
