import Social
import Testing

private func list(_ text: String, maximum: Int = 10) throws -> (events: [String], isSingle: Bool) {
  let bytes = Array(text.utf8)
  let result = bytes.withUnsafeBufferPointer { bytes in
    Result { () throws(EventError) in try EventList(bytes, maximum: maximum) }
  }
  let list = try result.get()
  return (list.ranges.map { String(decoding: bytes[$0], as: UTF8.self) }, list.isSingle)
}

@Suite struct EventListTests {
  @Test func oneObjectIsOneEvent() throws {
    for text in [#"{"a":1}"#, " \n{\n  \"a\": [1,\n 2]}\r\n "] {
      let found = try list(text)
      #expect(found.isSingle && found.events.count == 1)
    }
    #expect(try list(" {} ").events == ["{}"])
  }

  @Test func arraysKeepTheirOrder() throws {
    let found = try list(#" [ {"a":"]},{"} , 5, {"b":{}} ] "#)
    #expect(found.events == [#"{"a":"]},{"}"#, "5", #"{"b":{}}"#] && !found.isSingle)
    #expect(try list("[]").events.isEmpty)
    #expect(try !list("[{}]").isSingle)
  }

  /// An invalid line does not affect the others.
  @Test func anInvalidLineDoesNotAffectOthers() throws {
    let found = try list("{\"a\":1}\r\n\n  {\"b\":\n{\"c\":3} \n")
    #expect(found.events == ["{\"a\":1}", "{\"b\":", "{\"c\":3}"] && !found.isSingle)
  }

  @Test(arguments: [#"{"a":"\ud83d"}"#, "{\"a\":\"\u{1}\"}", #"{"a":NaN}"#, #"{"a":1,}"#, #"{"a":"\x]"}"#, "oops"])
  func anInvalidEventDoesNotAffectOthers(_ bad: String) throws {
    for events in [[bad, "{}", "{}"], ["{}", bad, "{}"], ["{}", "{}", bad]] {
      #expect(try list("[" + events.joined(separator: ",") + "]").events == events)
      #expect(try list(events.joined(separator: "\n")).events == events)
    }
  }

  @Test(arguments: [
    "", "  ", "5", "\"{}\"", "null", "{", "{} {}", "{},{}", "[{}", "[{},]", "[{} {}]", "[{}] {}", "[{}]\n[{}]",
    "[{\"a\":\"]", "{\"a\"}", "\u{feff}{}",
  ])
  func invalidListsAreRejected(_ text: String) { #expect(throws: EventError.self) { try list(text) } }

  @Test func moreThanAllowedAreRefused() throws {
    #expect(try list("[" + Array(repeating: "{}", count: 10).joined(separator: ",") + "]").events.count == 10)
    #expect(throws: EventError.self) { try list("[" + Array(repeating: "{}", count: 11).joined(separator: ",") + "]") }
    #expect(throws: EventError.self) { try list(String(repeating: "{}\n", count: 11)) }
  }

  /// An event in a list may be nested as deep as a single event.
  @Test func eventsInAListCanBeAsDeepAsSingleOnes() throws {
    let deep = "{\"a\":" + String(repeating: "[", count: 64) + String(repeating: "]", count: 64) + "}"
    #expect(try list(deep).isSingle)
    #expect(try list("[\(deep)]").events == [deep])
    let tooDeep = "{\"a\":" + String(repeating: "[", count: 100_000)
    #expect(throws: EventError.self) { try list(tooDeep) }
    #expect(throws: EventError.self) { try list("[" + tooDeep) }
  }
}
