import Testing

@testable import CommandLineTool

@Suite struct RecordInputTests {
  private let json = RecordInput.Form.json(JSONLines(allowsMissingValue: false))
  private let keyed = RecordInput.Form.keyed(delimiter: Array(":".utf8))

  private func records(
    _ bytes: some Collection<UInt8>, _ form: RecordInput.Form, isBinary: Bool = false, piecesOf size: Int = 1000
  ) throws -> [RecordFields] {
    var input = try RecordInput(form, isBinary: isBinary)
    var result: [RecordFields] = []
    for start in stride(from: 0, to: bytes.count, by: size) {
      result += try input.records(Array(bytes.dropFirst(start).prefix(size)))
    }
    result += try input.records([])
    return result
  }

  private func pairs(_ records: [RecordFields]) -> [String] {
    records.map { record in
      [record.key, record.value].map { $0.map { String(decoding: $0, as: UTF8.self) } ?? "null" }.joined(separator: "|")
    }
  }

  @Test(arguments: ["\n", "\r\n"], ["", "\u{FEFF}"])
  func marksAndLineEndingsBelongToNoRecord(ending: String, mark: String) throws {
    let inputs: [(RecordInput.Form, [String])] = [
      (json, [#"{"key": "ada", "value": "上"}"#, #"{"key": "bob", "value": "a b"}"#]), (keyed, ["ada:上", "bob:a b"]),
      (.format(try RecordFormat(parsing: "%k,%v\\n")), ["ada,上", "bob,a b"]),
    ]
    for (form, lines) in inputs {
      for (size, last) in [(1, ending), (3, ""), (1000, ending)] {
        let text = mark + lines.joined(separator: ending) + last
        #expect(try pairs(records(text.utf8, form, piecesOf: size)) == ["ada|上", "bob|a b"])
      }
    }
  }

  @Test func otherBytesPassUnchanged() throws {
    let lines: [[UInt8]] = [[0xFF, 0xFE, 0x61, 0], [0, 0xE4, 0x0D], [], [0xEF, 0xBB, 0xBF]]
    #expect(try records(lines.flatMap { $0 + [0x0A] }, .values, piecesOf: 1).compactMap(\.value) == lines)
    #expect(try pairs(records("\u{FEFF}a\r\n".utf8, .values, isBinary: true)) == ["null|\u{FEFF}a\r"])
  }

  @Test func linesThatEndWithReturnAloneAreRefused() throws {
    #expect(throws: RecordInputError.self) { try records("ada:a\rbob:b\r".utf8, keyed) }
    #expect(try pairs(records("ada:a\rb\n".utf8, keyed)) == ["ada|a\rb"])
    #expect(try pairs(records("ada:a\rb".utf8, keyed, isBinary: true)) == ["ada|a\rb"])
  }

  @Test func onlyAnUnfinishedLineIsHeldBack() throws {
    for form in [json, keyed, .values, .format(try RecordFormat(parsing: "%v;"))] {
      var input = try RecordInput(form, isBinary: false)
      #expect(try input.records(Array("a\n;bcd".utf8)).count == 1)
      #expect((3...4).contains(input.unfinishedBytes))
    }
  }

  @Test func aLineWithoutTheDelimiterIsAValue() throws {
    #expect(try pairs(records("a:1:2\nplain\n\n:x".utf8, keyed)) == ["a|1:2", "null|plain", "null|", "|x"])
  }

  @Test(arguments: [
    "# exported\n{\"value\": 1}", "```json\n{\"value\": 1}\n```", "{\"value\": 1}\nTotal: 1", "[\n{\"value\": 1}\n]",
    #"[{"value": 1}]"#, #"{"topic": "sports", "value": 3}"#, #"{"offset": 2, "value": 3}"#, #"{"key": "ada"}"#, "{}",
  ])
  func jsonThatWouldBeMisreadIsRefused(text: String) throws {
    let error = #expect(throws: RecordInputError.self) { try records(text.utf8, json) }
    #expect(error?.reason.contains("--raw") == true)
  }

  @Test func jsonInAnotherEncodingIsRefused() {
    let bytes: [UInt8] = [0xFF, 0xFE] + #"{"value": 1}"#.utf8.flatMap { [$0, 0] }
    let error = #expect(throws: RecordInputError.self) { try records(bytes, json) }
    #expect(error?.reason.contains("iconv") == true)
  }

  @Test func aTombstoneIsStated() throws {
    #expect(try pairs(records(#"{"key": "a", "value": null}"#.utf8, json)) == ["a|null"])
    #expect(try pairs(records(#"{"key": "a"}"#.utf8, .json(JSONLines(allowsMissingValue: true)))) == ["a|null"])
  }

  @Test func aFieldSpansLinesOnlyInBinaryInput() throws {
    let form = RecordInput.Form.format(try RecordFormat(parsing: "%k %v\\n"))
    let error = #expect(throws: RecordInputError.self) { try records("a 1\nada\nbob 2\n".utf8, form) }
    #expect(error?.reason.contains("record 2") == true)
    #expect(try pairs(records("ada\nbob 2\n".utf8, form, isBinary: true)) == ["ada\nbob|2"])
  }

  @Test(arguments: [("%k,%v\\r\\n", "a,1\r\nb\r\nc,3\r\n"), ("%k,%v;", "a,1;b;c,3;")])
  func aRecordThatLacksADelimiterIsRefusedInEveryFormat(format: String, text: String) throws {
    let form = RecordInput.Form.format(try RecordFormat(parsing: format))
    #expect(throws: RecordInputError.self) { try records(text.utf8, form) }
    #expect(try pairs(records(text.replacing("b", with: "b,2").utf8, form)) == ["a|1", "b|2", "c|3"])
  }

  @Test func onlySomeFormatsAreLinesOfText() throws {
    for format in ["%v\\n", "%p,%k,%v{hex}\\n"] { #expect(try RecordFormat(parsing: format).isLines) }
    for format in ["%v", "%V %v\\n", "%p{big4}%v\\n", "%v\\r\\n"] {
      #expect(try !RecordFormat(parsing: format).isLines)
    }
  }

  @Test func onlyOurOwnStylesControlTheTerminal() {
    let word = Terminal.styled("PASS", .green, when: true)
    #expect(Terminal.escapedExceptStyles("\(word) \u{1B}[2J\u{9B}") == "\(word) \\u001b[2J\\u009b")
  }
}
