import Foundation
import Primitives
import Social
import Testing

private let id = "0190b5a2-7c3e-7abc-8def-0123456789ab"
private let post = "9-0190b5a2-7c3e-7abc-8def-0123456789ac"

private func read(_ json: String) throws(EventError) -> Event { try Event(json: Array(json.utf8)) }

private func problem(_ json: [UInt8]) -> String {
  do throws(EventError) {
    return "no error, but \(try Event(json: json))"
  } catch {
    return error.description
  }
}

@Test func fieldsCanHaveAnyOrderAndUnknownOnesAreIgnored() throws {
  let event = try read(
    """
    {"text" : "a \\"b\\" \\u00e9\\ud83c\\udf27\\n", "new": {"x": [1, {"id": 2}, "]"], "y": null}, "post_id": "\(post)",
     "user_id": 7, "type": "comment", "id": "\(id)", "\\u0066oo": -1.5e+3}
    """)
  let about = try #require(PostID(post))
  #expect(event == Event(id: try #require(EventID(id)), user: 7, .comment(about, text: "a \"b\" é\u{1F327}\n")))
  #expect(about.author == 9 && event.postID.description == "7-\(id)")
}

@Test(
  arguments: [
    ("", "an event must be a JSON object"), ("[]", "an event must be a JSON object"),
    ("{", "not JSON at byte 1: a quote expected"),
    (#"{"id":"ID","type":"like","user_id":7}"#, "post_id: is missing"),
    (
      #"{"id":"ID","type":"like","user_id":7,"post_id":"7"}"#,
      "post_id: must be AUTHOR-ID, a user's id and a version 7 UUID"
    ),
    (#"{"type":"account_deleted","user_id":7}"#, "id: is missing"),
    (#"{"id":7,"type":"account_deleted","user_id":7}"#, "id: must be a string"),
    (#"{"id":"0190b5a2-7c3e-4abc-8def-0123456789ab","type":"post"}"#, "id: must be a version 7 UUID"),
    (#"{"id":"ID","id":"ID","type":"post"}"#, "id: appears twice"),
    (
      #"{"id":"ID","type":"post","user_id":"","text":"a"}"#,
      "user_id: \(UserID.rule)"
    ),
    (
      #"{"id":"ID","type":"post","user_id":7.0,"text":"a"}"#,
      "user_id: \(UserID.rule)"
    ),
    (
      #"{"id":"ID","type":"post","user_id":-7,"text":"a"}"#,
      "user_id: \(UserID.rule)"
    ),
    (#"{"id":"ID","type":"post","user_id":7,"text":""}"#, "text: must not be empty"),
    (#"{"id":"ID","type":"post","user_id":7,"text":"a\u0000b"}"#, "text: has a NUL character"),
    (#"{"id":"ID","type":"follow","user_id":7,"target_id":7}"#, "target_id: must be another user"),
    (#"{"id":"ID","type":"delete","user_id":7,"post_id":"8-ID"}"#, "post_id: only its author can delete a post"),
    (#"{"id":"ID","type":"post.2","user_id":7}"#, "type: post.2 is not in the event catalogue"),
    (#"{"id":"ID","type":"a b"}"#, "type: must be 1 to 64 letters, digits, dots or underscores"),
    (#"{"id":"ID"} x"#, "not JSON at byte 46: nothing may follow the object"),
  ])
func errorsNameTheField(_ row: (json: String, problem: String)) {
  #expect(problem(Array(row.json.replacingOccurrences(of: "ID", with: id).utf8)) == row.problem)
}

/// The parser accepts the same texts as Foundation's, also if they are damaged.
@Test func invalidJSONIsRejectedAsByFoundation() {
  let whole = Array(#"{"a":[1,-0.5e-7,true,{"b":"\u00e9\\ é 🌧"},[]],"c":null,"d":{"e":[false]}}"#.utf8)
  var random = RandomSource(seed: 1)
  var refused = 0
  for _ in 0..<20_000 {
    var bytes = whole
    for _ in 0...(random.next() % 2) {
      let place = Int(random.next() % UInt64(bytes.count))
      switch random.next() % 3 {
      case 0: bytes.remove(at: place)
      case 1: bytes[place] = whole[Int(random.next() % UInt64(whole.count))]
      default: bytes.insert(UInt8(truncatingIfNeeded: random.next()), at: place)
      }
    }
    // Foundation detects UTF-16 and UTF-32 by their zeros, and accepts a comma before a closing bracket. RFC 8259
    // allows neither.
    let closes = [",]", ",}"].contains { String(decoding: bytes, as: UTF8.self).contains($0) }
    if closes || bytes.contains(0) || bytes.first != UInt8(ascii: "{") { continue }
    let isObject = (try? JSONSerialization.jsonObject(with: Data(bytes))) is [String: Any]
    let answer = problem(bytes)
    refused += isObject ? 0 : 1
    #expect(isObject == (answer == "id: is missing"), "\(String(decoding: bytes, as: UTF8.self)): \(answer)")
  }
  #expect(refused > 5000)
}

/// To JSON, an escape is only another way to write a character.
@Test func idsMayHaveEscapes() throws {
  let event = try read(
    #"{"id":"\u0030\#(id.dropFirst())","type":"like","user_id":7,"post_id":"\u0039\#(post.dropFirst())"}"#)
  let usual = try read(#"{"id":"\#(id)","type":"like","user_id":7,"post_id":"\#(post)"}"#)
  #expect(event == usual)
  #expect(problem(Array(#"{"id":"\u0031\#(id)","type":"post"}"#.utf8)) == "id: must be a version 7 UUID")
}

@Test func deepAndHugeValuesAreRejectedQuickly() {
  let deep = [UInt8](repeating: UInt8(ascii: "["), count: 60_000)
  #expect(problem(Array(#"{"a":"#.utf8) + deep).contains("nested more than 64 deep"))
  #expect(problem([UInt8](repeating: 0x20, count: 65_537)) == "65537 bytes are more than 65536")
}

@Test func gatewaysAddMissingIDs() throws {
  let new = try #require(EventID(id))
  let value = Array(#" {"type":"account_deleted","user_id":7}"#.utf8)
  let event = try Event(json: value, withoutID: new)
  #expect(event.id == new)
  #expect(try Event(json: Event.value(value, with: new)) == event)
  // An existing id stays, and a wrong one is still an error.
  #expect(problem(Array(#"{"id":1}"#.utf8)) == "id: must be a string")
}

@Test func idsSortByTimeAndComeBackFromText() throws {
  var random = RandomSource(seed: 2)
  var last = EventID(atLeast: 0)
  for time in stride(from: Int64(1), to: 1 << 48, by: 1 << 40) {
    let id = EventID(milliseconds: time, using: &random)
    #expect(id > last && id.milliseconds == time && EventID(id.description) == id)
    #expect(id >= EventID(atLeast: time))
    last = id
  }
  #expect(EventID(milliseconds: .min, random: (0, 0)).milliseconds == 0)
  #expect(PostID("07-\(id)")?.author.name == "07" && PostID("-\(id)") == nil && PostID("0-\(id)") == nil)
}

@Test func routesFollowThePartitionCounts() throws {
  let about = try #require(PostID(post))
  let id = try #require(EventID(id))
  for count: Int32 in [1, 3, 48] {
    let counts = PartitionCounts(userActions: count, contentInteractions: count, systemEvents: count)
    let like = Event(id: id, user: 100, .like(about)).route(counts)
    #expect(like == Route(topic: .userActions, key: Array("100".utf8), partition: 100 % count))
    let view = Event(id: id, user: 100, .view(about, milliseconds: 5)).route(counts)
    #expect(view.key == Array(post.utf8) && view.partition == Murmur2.partition(of: Array(post.utf8), count: count))
    let system = Event(id: id, user: 0, .system(.jobFailed, host: "a", detail: "b")).route(counts)
    #expect(system.key.isEmpty && (0..<count).contains(system.partition))
  }
}

/// Texts are scanned eight bytes at a time.
@Test func everyByteIsCheckedAtEveryPlaceOfAText() {
  for place in 0..<20 {
    for byte in UInt8.min...UInt8.max {
      var text = [UInt8](repeating: UInt8(ascii: "x"), count: 21)
      text[place] = byte
      let json = Array(#"{"id":"\#(id)","type":"post","user_id":7,"text":""#.utf8) + text + Array(#""}"#.utf8)
      let isPlain = (0x20..<0x80).contains(byte) && byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "\\")
      #expect((try? Event(json: json))?.action == (isPlain ? .post(text: String(decoding: text, as: UTF8.self)) : nil))
    }
  }
}

@Test func anIDIsReadLikeFoundationsUUID() {
  for place in 0..<36 {
    for byte in UInt8.min...UInt8.max {
      var text = Array(id.utf8)
      text[place] = byte
      let isUUID = text[place] == Array(id.utf8)[place] || Character(Unicode.Scalar(byte)).isHexDigit
      let wanted = UUID(uuidString: String(decoding: text, as: UTF8.self)).flatMap {
        isUUID && $0.uuid.6 >> 4 == 7 && $0.uuid.8 >> 6 == 2 ? $0.uuidString.lowercased() : nil
      }
      #expect(EventID(text)?.description == wanted)
    }
  }
}
