import Social
import Testing

@testable import Gateway

private let now: Int64 = 1_766_000_000_000
private let made = EventID(milliseconds: now, random: (1, 2))

private func check(_ text: String, caller: Caller = .anyone) -> Result<EventCheck.Accepted, Refusal> {
  let bytes = Array(text.utf8)
  return bytes.withUnsafeBufferPointer {
    EventCheck(counts: .standard, now: now, caller: caller).check($0, newID: made)
  }
}

private func refusal(_ text: String, caller: Caller = .anyone) -> Refusal? {
  if case .failure(let refusal) = check(text, caller: caller) { refusal } else { nil }
}

private func id(_ offset: Int64) -> String { EventID(milliseconds: now + offset, random: (3, 4)).description }

@Suite struct EventCheckTests {
  @Test func anEventIsWrittenUnchanged() throws {
    let accepted = try check(#"{"id":"\#(id(0))","type":"post","user_id":7,"text":"hi","meta":{"extra":[]}}"#).get()
    #expect(accepted.value == nil)
    #expect(accepted.route == Route(topic: .userActions, key: Array("7".utf8), partition: 1))
  }

  @Test(arguments: [
    ("to", "2"), ("repliers", #""nobody""#), ("options", #"{"private":true}"#), ("target_id", "2"), ("lang", "null"),
    ("post_id", #""12""#), ("gateway_stamp", "1"), ("Text", #""a""#),
  ])
  func aFieldThatItsTypeLacksIsRefused(_ name: String, _ value: String) throws {
    let found = try #require(refusal(#"{"type":"post","user_id":7,"text":"hi","\#(name)":\#(value)}"#))
    #expect(found.status == 400 && found.field == name && found.message.contains("“meta”"))
  }

  @Test(arguments: [
    ("meta", #""type":"unlock","meta":"text""#), ("imported", #""type":"unlock","imported":{"to":2}"#),
    ("app_id", #""type":"post","text":"a","app_id":5"#), ("to", #""type":"unlock","t\u006f":2"#),
    ("means", #""type":"suspend","means":"lock","target_id":7,"reason":"a""#),
    ("reporter_id", #""type":"dismiss","target_id":8,"reporter_id":9,"reason":"a""#),
  ])
  func aValueWithoutEffectIsRefused(_ field: String, _ members: String) {
    #expect(refusal(#"{"user_id":7,\#(members)}"#)?.field == field)
  }

  @Test func theRecordOfALockKeepsItsMeta() throws {
    let accepted = try check(#"{"type":"lock","meta":{"by":"app"},"user_id":7}"#).get()
    let value = try #require(accepted.value)
    #expect(String(decoding: value, as: UTF8.self).hasSuffix(#","meta":{"by":"app"}}"#))
    #expect(try Event(json: value) == accepted.event)
  }

  @Test func onlyAnImportedTextMayHaveTooManyEntities() {
    let post = #"{"type":"post","user_id":7,"text":"\#(String(repeating: "@a ", count: 101))""#
    #expect(refusal(post + "}")?.code == "too_many_entities")
    #expect(refusal(post + #","imported":true}"#) == nil)
  }

  @Test func anEventWithoutAnIDGetsOne() throws {
    let accepted = try check(#"{"type":"post","user_id":7,"text":"hi"}"#).get()
    let value = try #require(accepted.value)
    #expect(accepted.event.id == made)
    #expect(try Event(json: value) == accepted.event)
  }

  @Test func refusalsNameTheField() {
    #expect(refusal(#"{"type":"post","user_id":true,"text":"hi"}"#)?.field == "user_id")
    #expect(refusal(#"{"type":"like","user_id":7}"#)?.field == "post_id")
    #expect(refusal(#"{"type":"dance","user_id":7}"#)?.field == "type")
    #expect(refusal(#"{"id":7,"type":"post","user_id":7,"text":"hi"}"#)?.field == "id")
    #expect(refusal("[]")?.status == 400)
    #expect(refusal(#"{"type":"post","user_id":7,"text":"\#(String(repeating: "a", count: 65_536))"}"#)?.status == 413)
    // The event becomes too large when the missing id is added.
    let text = #"{"type":"post","user_id":7,"text":""}"#
    let full = text.replacing("\"\"", with: "\"\(String(repeating: "a", count: 65_536 - text.utf8.count))\"")
    #expect(refusal(full)?.status == 413)
  }

  /// Consumers remember ids for 7 days by the records' timestamps. An older one could count twice.
  @Test(
    arguments: [(-604_800_000, true), (-604_800_001, false), (300_000, true), (300_001, false), (-now, false)] as [(Int64, Bool)])
  func idsMustBeRecent(_ offset: Int64, isAccepted: Bool) {
    let refusal = refusal(#"{"id":"\#(id(offset))","type":"post","user_id":7,"text":"hi"}"#)
    #expect((refusal == nil) == isAccepted)
    if let refusal { #expect(refusal.status == 409 && refusal.code == "id_time" && refusal.time == now) }
  }

  @Test func onlyServersImport() {
    let old = #"{"id":"\#(id(-now / 2))","type":"post","user_id":7,"text":"hi","imported":true}"#
    #expect(refusal(old) == nil && refusal(old, caller: .user(7))?.field == "imported")
  }

  @Test func aTokenActsForItsUser() {
    let post = #"{"type":"post","user_id":7,"text":"hi"}"#
    #expect(refusal(post, caller: .user(7)) == nil)
    #expect(refusal(post, caller: .user(8))?.status == 403)
    #expect(refusal(#"{"type":"job_failed","host":"a","detail":"b"}"#, caller: .user(7))?.status == 403)
  }
}
