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

  @Test func theRateIsLimitedOnAverage() {
    var limit = RateLimit()
    // One second's events at once, and then only at the allowed rate.
    for number in 0..<20 { #expect(limit.wait(7, events: 1, now: 0) == 0, "\(number)") }
    #expect(limit.wait(7, events: 1, now: 0) == 1)
    #expect(limit.wait(8, events: 1, now: 0) == 0)
    #expect(limit.wait(7, events: 1, now: 50_000_000) == 0)
    #expect(limit.wait(7, events: 1, now: 50_000_000) == 1)
    // A large batch, for example after an outage, is accepted as a whole. It delays later events.
    #expect(limit.wait(9, events: 1000, now: 0) == 0)
    #expect(limit.wait(9, events: 1, now: 0) == 50)
    #expect(limit.wait(9, events: 1, now: 49_100_000_000) == 0)
  }
}
