import Primitives
import Signatures
import Testing
import WebTokens

private let secret = Array("a secret with thirty-two bytes in it".utf8)

/// Nil if a token with these further claims is accepted.
private func fault(_ claims: String, type: String = "JWT", audiences: [String] = ["web", "ios"]) throws -> WebTokenRules
  .Fault?
{
  let parts = [#"{"alg":"HS256","typ":"\#(type)"}"#, #"{"iss":"login","sub":"ada","exp":9,\#(claims)}"#]
  let signed = parts.map { Base64.urlText($0.utf8) }.joined(separator: ".")
  let token = signed + "." + Base64.urlText(HashFunction.sha256.hmac(Array(signed.utf8), key: secret))
  let keys = [try LoginKey.secret(in: secret)]
  do throws(WebTokenRules.Fault) {
    _ = try WebTokenRules(issuer: "login", audiences: audiences).user(of: token, keys: keys, now: 1)
    return nil
  } catch { return error }
}

@Test(arguments: ["aud", "client_id", "azp", "cid", "appid"])
func aTokenMustBeForOneOfTheAppsClients(_ claim: String) throws {
  let faults = try ["web", "ios", "other"].map { try fault(#""\#(claim)":"\#($0)""#) }
  #expect(faults == [nil, nil, .audience])
  #expect(try fault(#""\#(claim)":"other""#, audiences: ["none"]) == .audience)
}

@Test func theClientCountsOnlyWithoutAnAudience() throws {
  #expect(try fault(#""aud":"billing","azp":"web""#) == .audience)
  #expect(try fault(#""aud":[],"client_id":"web""#) == nil)
  #expect(try fault(#""sid":1"#) == .audience)
  #expect(try fault(#""sid":1"#, audiences: ["none"]) == nil)
}

@Test func onlyLoginsAreAccepted() throws {
  for claim in [#""token_type":"refresh""#, #""typ":"Offline""#, #""type":"resetPassword""#, #""events":{"urn:a":{}}"#]
  {
    #expect(try fault(#""aud":"web","# + claim) == .purpose, "\(claim)")
  }
  for claim in [#""token_use":"id""#, #""typ":"Bearer""#, #""type":"verified""#, #""scope":"openid offline_access""#] {
    #expect(try fault(#""aud":"web","# + claim) == nil, "\(claim)")
  }
  let faults = try ["application/at+JWT", "logout+jwt", "rt+jwt"].map { try fault(#""aud":"web""#, type: $0) }
  #expect(faults == [nil, .purpose, .purpose])
  #expect(try fault(#""aud":"web","cnf":{"jkt":"a"}"#) == .binding)
  #expect(try fault(#""aud":"web","sub":"bob""#) == .repetition)
}

@Test func aKeyForAnotherOperationVerifiesNothing() throws {
  let keys = ["encrypt", "verify"].map { #"{"kty":"oct","k":"\#(Base64.urlText(secret))","key_ops":["\#($0)"]}"# }
  #expect(try LoginKey.keys(in: Array(#"{"keys":[\#(keys[0]),\#(keys[1])]}"#.utf8)).count == 1)
  let mistake = #expect(throws: LoginKey.Mistake.self) { try LoginKey.keys(in: Array(keys[0].utf8)) }
  #expect(mistake?.isWellFormed == true)
}

@Test func keysOutlastAnOutageButNoWithdrawal() throws {
  let histories: [(readings: [KeyCache.Reading], keys: Int, messages: Int)] = [
    ([.away("a"), .away("b"), .wrong("c")], 1, 1), ([.gone("a")], 0, 1),
    ([.keys([])], 0, 1), ([.unusable("a")], 0, 1),
  ]
  for history in histories {
    var cache = KeyCache(renewingEvery: 30)
    let readings = [.keys([try LoginKey.secret(in: secret)])] + history.readings
    let messages = readings.compactMap { cache.apply($0, at: 0) }
    #expect(cache.keys.count == history.keys && messages.count == history.messages, "\(history)")
  }
}

@Test func anUnknownKeyHastensTheRenewalWithinALimit() throws {
  var cache = KeyCache(renewingEvery: 30)
  _ = cache.apply(.keys([try LoginKey.secret(in: secret)]), at: 0)
  #expect(!cache.isDue(at: 29) && cache.isDue(at: 30))
  cache.noteUnknownKey()
  #expect(!cache.isDue(at: 1) && cache.isDue(at: 2))
}
