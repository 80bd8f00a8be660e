import Testing
import WebTokens

/// Some providers charge for each token, and a wrong audience makes brokers refuse them all.
@Test func refusedTokensAreReplacedAtLongerAndLongerIntervals() throws {
  var cache = TokenCache(longestUse: .infinity)
  var requests: [Int] = []
  for second in 0..<200 {
    let now = Double(second)
    if cache.isDue(at: now) {
      requests.append(second)
      _ = cache.apply(.success(try ClientToken("opaque", lifetime: 3600, now: now)), at: now)
    }
    cache.noteRefusal()
    #expect(try cache.token(at: now).text == "opaque")
  }
  #expect(requests == [0, 1, 3, 7, 15, 31, 63, 123, 183])
}
