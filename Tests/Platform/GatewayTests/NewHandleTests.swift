import Social
import Testing
import Visibility

@testable import Gateway

@Test func recentHandlesCountBeforeTheResultsHaveThem() {
  let now: Int64 = 1_766_000_000_000
  func wish(_ user: UserID, _ handle: String) -> Event {
    Event(id: EventID(milliseconds: now, random: (0, 0)), user: user, .profile([.handle: handle]))
  }
  var stored = HandleFacts()
  stored.learn(wish(1, "mayor"), arrival: now - 1000)
  stored.learn(wish(3, "old style"), arrival: now - 1000)
  var recent = HandleFacts()
  recent.learn(wish(1, "citizen"), arrival: now)
  func code(_ event: Event, asServer: Bool = false) -> String? {
    var facts = stored
    facts.adopt(recent, for: event)
    return facts.refusal(of: event, from: asServer ? .anyone : .user(event.user), now: now)?.code
  }
  #expect(code(wish(2, "\u{441}itizen"), asServer: true) == "handle_taken")
  #expect(code(wish(2, "mayor")) == "handle_taken")
  #expect(code(wish(2, "mayor"), asServer: true) == nil)
  #expect(code(wish(1, "mayor")) == nil)
  #expect(code(wish(3, "old style")) == nil)
  #expect(code(wish(3, "new style")) == "invalid")
  #expect(code(wish(3, "")) == nil)
}
