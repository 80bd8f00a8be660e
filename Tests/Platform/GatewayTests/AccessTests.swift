import Foundation
import Social
import Testing

@testable import Gateway

private let key = Array("0123456789abcdef0123456789abcdef".utf8)

@Suite struct AccessTests {
  @Test func aTokenIdentifiesItsUserUntilItExpires() {
    let token = AccessToken.make(for: 7, expires: 1000, key: key)
    #expect(AccessToken.caller(of: token, key: key, now: 999) == .user(7))
    #expect(AccessToken.caller(of: token, key: key, now: 1000) == nil)
    #expect(AccessToken.caller(of: token, key: key + [0x61], now: 999) == nil)
    for forged in [
      token.replacing("7.1000", with: "8.1000"), token.replacing("7.1000", with: "7.9000"), String(token.dropLast()),
      token + "0", token.uppercased(), "", "..", "7.1000.", "7.1000",
    ] where forged != token {
      #expect(AccessToken.caller(of: forged, key: key, now: 999) == nil, "\(forged)")
    }
    // The signature is valid, but 0 is not a user.
    #expect(AccessToken.caller(of: AccessToken.make(for: 0, expires: 1000, key: key), key: key, now: 1) == nil)
  }

  @Test func aServersTokenIsForAllUsers() {
    #expect(AccessToken.caller(of: AccessToken.make(for: nil, expires: 9, key: key), key: key, now: 1) == .anyone)
    #expect(Caller(nil) == .anyone && Caller("7") == .user(7))
  }

  @Test(arguments: ["any", "did:web:a.example", "é; x"]) func aNameIsOneUser(_ name: String) throws {
    let user = try #require(UserID(name))
    let token = AccessToken.make(for: user, expires: 9, key: key)
    #expect(AccessToken.caller(of: token, key: key, now: 1) == .user(user) && Caller(Caller.user(user).owner) == .user(user))
  }

  @Test func theKeyIsCreatedOnceAndPrivate() throws {
    let path = FileManager.default.temporaryDirectory.appending(path: "token-key-\(UUID().uuidString)").path
    defer { try? FileManager.default.removeItem(atPath: path) }
    let key = try TokenKey.load(path)
    #expect(key.count == 64)
    #expect(try TokenKey.load(path) == key)
    let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
    #expect(mode == 0o600)
    try Data("short".utf8).write(to: URL(filePath: path))
    #expect(throws: TokenKey.Trouble.self) { try TokenKey.load(path) }
    #expect(throws: TokenKey.Trouble.self) { try TokenKey.load("\(path)/below/a/file") }
  }

  @Test func theRateLimitCountsEachEventOfARequest() {
    var limit = RateLimit()
    func stored(_ count: Int, by user: UserID = 7, at now: Int64) -> [Int] {
      let refusals = limit.charge(user, for: Array(repeating: .post, count: count), now: now)
      return (0..<count).filter { refusals[$0] == nil }
    }
    #expect(stored(1000, at: 0) == Array(0..<20))
    #expect(stored(1, at: 0) == [] && stored(1, by: 8, at: 0) == [0])
    #expect(stored(2, at: 50_000_000) == [0])
    // Refused events cost nothing, so the rest of a batch gets through at the full rate.
    #expect(stored(980, at: 1_050_000_000) == Array(0..<20))
  }

  @Test func viewsAndClicksHaveABudgetOfTheirOwn() {
    var limit = RateLimit()
    let types: [EventType?] = Array(repeating: .view, count: 200) + [.click] + Array(repeating: .like, count: 20) + [nil]
    #expect(limit.charge(7, for: types, now: 0).keys.sorted() == [200, 221])
  }
}
