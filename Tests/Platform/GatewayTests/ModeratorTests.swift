import Primitives
import Social
import Testing
import WebTokens

@testable import Gateway

private let now: Int64 = 1_750_000_000_000
private let post = PostID(author: 8, id: EventID(atLeast: now))

private func checked(_ fields: String, by caller: Caller = .anyone, _ limits: TextLimits = TextLimits())
  -> Result<EventCheck.Accepted, Refusal>
{
  Array("{\(fields)}".utf8).withUnsafeBufferPointer {
    EventCheck(counts: .standard, now: now, caller: caller, limits: limits).check($0, newID: EventID(atLeast: now))
  }
}

private func code(_ result: Result<EventCheck.Accepted, Refusal>) -> String {
  if case .failure(let refusal) = result { refusal.code } else { "accepted" }
}

@Test func onlyAModeratorDecidesAndOnlyInTheirOwnName() throws {
  let takedown = #""type":"take_down","user_id":3,"post_id":"\#(post)","reason":"spam""#
  let callers: [Caller] = [.anyone, .moderator(3), .moderator(4), .user(3), .user(8)]
  #expect(
    callers.map { code(checked(takedown, by: $0)) } == ["accepted", "accepted", "forbidden", "forbidden", "forbidden"])
  #expect(try checked(takedown).get().route == Route(topic: .userActions, key: Array("8".utf8), partition: 2))
  #expect(code(checked(#""type":"suspend","user_id":3,"target_id":8"#)) == "invalid", "it needs a reason")
  #expect(code(checked(#""type":"post","user_id":8,"text":"a""#, by: .moderator(3))) == "forbidden")
}

@Test(arguments: ["3", "m-3", "any"]) func aTokensRoleIsSigned(_ name: String) throws {
  let user = try #require(UserID(name))
  let (plain, moderator) = (
    AccessToken.make(for: user, expires: 9, key: [1]),
    AccessToken.make(for: user, isModerator: true, expires: 9, key: [1])
  )
  let callers = [plain, moderator, "m-" + plain].map { AccessToken.caller(of: $0, key: [1], now: 0) }
  #expect(callers == [.user(user), .moderator(user), nil])
  #expect(Caller(Caller.moderator(user).owner) == .moderator(user) && Caller(Caller.user(user).owner) == .user(user))
}

@Test(arguments: [
  ("roles=mod", #"{"roles":["a","mod"]}"#, true), ("roles=mod", #"{"roles":["mods"]}"#, false),
  ("role=mod", #"{"role":"no mod"}"#, false), ("scope=mod", #"{"scope":"read mod"}"#, true),
  ("realm_access.roles=mod", #"{"realm_access":{"roles":["mod"]}}"#, true), ("staff=true", #"{"staff":true}"#, true),
  ("https://app.example/roles=mod", #"{"https://app.example/roles":["mod"]}"#, true), ("staff=true", "{}", false),
]) func aClaimMakesAModerator(_ rule: String, _ claims: String, _ holds: Bool) throws {
  #expect(RoleClaim.isAny(of: [try #require(RoleClaim(rule))], in: "a.\(Base64.urlText(claims.utf8)).b") == holds)
}

@Test func limitsCountCharactersAndEveryMention() {
  let codes = ["äöüäöüäöüä", "äöüäöüäöüäö", "@a @a", "@a @a @a"].map {
    code(checked(#""type":"post","user_id":8,"text":"\#($0)""#, TextLimits(length: 10, mentions: 2)))
  }
  #expect(codes == ["accepted", "too_long", "accepted", "too_many_mentions"])
}

@Test(arguments: ["", "{}", #"{"verdicts":[]}"#, #"{"verdicts":[{"allow":"true"}]}"#, #"{"verdicts":[true]}"#])
func anUnclearAnswerOfTheWebhookAllowsNothing(_ body: String) {
  #expect(throws: TextWebhook.Failure.self) { try TextWebhook.refusals(in: Array(body.utf8), count: 1) }
}

@Test(arguments: ["take_down", "restore", "dismiss"]) func nobodyDecidesAnOwnCase(_ type: String) {
  let decision = #""type":"\#(type)","user_id":8,"post_id":"\#(post)","reason":"fine by me""#
  for caller in [Caller.anyone, .moderator(8)] { #expect(code(checked(decision, by: caller)) == "own_case") }
}

@Test(arguments: [
  #""type":"suspend","until":1750003600"#, #""type":"suspend","until":"tomorrow""#, #""type":"suspend","erase":true"#,
  #""type":"take_down","until":1750003600000"#, #""type":"take_down","erase":"yes""#,
  #""type":"restore","statement":7"#,
]) func aWishThatWouldBeIgnoredIsRefusedButStaysValidInTheLog(_ wish: String) throws {
  let target = wish.contains("suspend") ? #""target_id":8"# : #""post_id":"\#(post)""#
  let fields = #"\#(wish),"user_id":3,\#(target),"reason":"spam""#
  #expect(code(checked(fields)) == "invalid")
  let ruling = try #require(Event(json: Array("{\(fields)}".utf8), withoutID: post.id).ruling)
  #expect(ruling == Ruling(ruling.kind, ruling.target, by: 3, reason: "spam"))
}
