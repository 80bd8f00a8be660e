import JSON
import Testing

@Test func jsonSurvivesWritingAndReading() throws {
  let value: JSON = [
    "text": "a\"\\\n\u{1}ü🙂", "whole": -42, "part": 0.5, "list": [true, false, nil, [:], []],
  ]
  #expect(try JSON(parsing: value.text()) == value)
  #expect(try JSON(parsing: #" "😀\/" "#) == "😀/")
  #expect(try JSON(parsing: "1e3").double == 1000)
  #expect(try JSON(parsing: "-1e999").double == -Double.greatestFiniteMagnitude)
}

@Test(arguments: [
  "", "{", "[1,]", "{\"a\" 1}", "01", "1.", "-", "nul", "\"\\ud800\"", "\"\u{1}\"", "1 2", "\"", "\"\\u12", "+1", ".5",
  "1.e5",
])
func invalidJSONIsRejected(text: String) {
  #expect(throws: JSONError.self) { try JSON(parsing: text) }
}

/// Deep nesting is rejected before it can exhaust the stack.
@Test func deepNestingIsRefused() {
  #expect(throws: JSONError.self) { try JSON(parsing: String(repeating: "[", count: 100_000)) }
}

@Test func numbersKeepTheirDigits() throws {
  let members = try JSON.members(of: Array(#"{"value": {"x": 1.0, "y":52.123456789012}, "key" : 1e3 }"#.utf8))
  #expect(members.map { String(decoding: $0.text, as: UTF8.self) } == [#"{"x": 1.0, "y":52.123456789012}"#, "1e3"])
  #expect(throws: JSONError.self) { try JSON.members(of: Array(#"{"a": 1} x"#.utf8)) }
  #expect(throws: JSONError.self) { try JSON.members(of: Array("[1]".utf8)) }
}

@Test func textsAreQuoted() {
  #expect("a\"b\\c\n\r\t\u{1}\u{1f}é".json.text() == #""a\"b\\c\n\r\t\u0001\u001fé""#)
}

/// Stored files and the output of commands have the spaces. Events and the answers of servers do not.
@Test func bothLayoutsAreExact() {
  let value: JSON = ["a\n": [Int.min.json, 0.1234567, 2.0, Double.nan.json, Int?.none.json], "b": [:], "c": true]
  #expect(value.text() == #"{"a\n": [-9223372036854775808, 0.123457, 2, null, null], "b": {}, "c": true}"#)
  var writer = JSONWriter()
  writer.open("{")
  writer.member("value", value)
  writer.splice([])
  writer.splice(#""more":1"#.utf8)
  writer.close("}")
  #expect(
    String(decoding: writer.bytes, as: UTF8.self)
      == #"{"value":{"a\n":[-9223372036854775808,0.123457,2,null,null],"b":{},"c":true},"more":1}"#)
}
