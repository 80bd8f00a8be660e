import Testing

@testable import CommandLineTool

@Suite struct SavedLinesTests {
  private static let clean = "ada:上 🌧\nbob:a b\n"

  private static func plain(_ bytes: [UInt8], piecesOf size: Int) throws -> [UInt8] {
    var lines = SavedLines()
    var result: [UInt8] = []
    for start in stride(from: 0, to: bytes.count, by: size) {
      result += try lines.add(Array(bytes[start...].prefix(size)))
    }
    return try result + lines.add([])
  }

  private static func bytes(_ units: [some FixedWidthInteger], bigEndian: Bool) -> [UInt8] {
    units.flatMap { unit in withUnsafeBytes(of: bigEndian ? unit.bigEndian : unit.littleEndian) { Array($0) } }
  }

  @Test(arguments: ["\n", "\r\n"], ["", "\u{FEFF}"])
  func everyEncodingGivesTheSameLines(ending: String, mark: String) throws {
    let text = mark + Self.clean.replacing("\n", with: ending)
    var forms = [Array(text.utf8)]
    for bigEndian in [false, true] {
      forms.append(Self.bytes(Array(text.utf16), bigEndian: bigEndian))
      forms.append(Self.bytes(text.unicodeScalars.map(\.value), bigEndian: bigEndian))
    }
    for form in forms {
      for size in [1, 3, 1000] { #expect(try Self.plain(form, piecesOf: size) == Array(Self.clean.utf8)) }
    }
  }

  @Test func theLastLineNeedsNoEnding() throws {
    #expect(try Self.plain([0xFF, 0xFE, 0x68, 0, 0x69, 0], piecesOf: 1) == Array("hi".utf8))
    #expect(try Self.plain(Array("a\rb".utf8), piecesOf: 1) == Array("a\nb".utf8))
  }

  @Test func otherBytesPassUnchanged() throws {
    let inputs: [[UInt8]] = [
      [0xFF, 0xFE, 0x0A], [0xFF, 0xFE, 1, 0x0A], [0x61, 0, 0x62, 0, 0x0A], [0x0A, 0xE4, 0x0D, 0x0A],
    ]
    for input in inputs { #expect(try Self.plain(input, piecesOf: 1) == input) }
  }

  @Test func aCompleteLineIsNotHeldBack() throws {
    var lines = SavedLines()
    #expect(try lines.add([0x61, 0x0A]) == [0x61, 0x0A])
  }

  @Test func brokenUTF16IsAnError() {
    let inputs: [[UInt8]] = [[0xFF, 0xFE, 0x0A, 0, 0x61], [0xFF, 0xFE, 0x00, 0xD8, 0x0A, 0]]
    for input in inputs { #expect(throws: RecordInputError.self) { try Self.plain(input, piecesOf: 100) } }
  }

  @Test func onlyFormatsOfTextLinesAreDecoded() throws {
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
