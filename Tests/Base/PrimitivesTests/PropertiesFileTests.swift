import Foundation
import Primitives
import ProjectFiles
import Testing

private struct Vector: Decodable {
  var text: String
  var entries: [[String]]?
}

/// `PROPERTIES_VECTORS` names a longer output of `PropertiesVectors.java`.
private func vectors() throws -> [Vector] {
  let longer = ProcessInfo.processInfo.environment["PROPERTIES_VECTORS"].map { URL(fileURLWithPath: $0) }
  return try Data(contentsOf: longer ?? projectFile("Tests/Vectors/files/properties.ndjson")).split(separator: 10).map {
    try JSONDecoder().decode(Vector.self, from: Data($0))
  }
}

/// By bytes, because Swift's strings are equal if they look the same. No setting has the empty key.
private func table(_ pairs: [[String]]) -> [[UInt8]: [UInt8]] {
  Dictionary(pairs.filter { !$0[0].isEmpty }.map { (Array($0[0].utf8), Array($0[1].utf8)) }) { _, last in last }
}

private func table(of text: String) -> [[UInt8]: [UInt8]] {
  table(PropertiesFile(text).entries.map { [$0.key, $0.value] })
}

@Test func propertiesAreReadAsJavaReadsThem() throws {
  let vectors = try vectors()
  #expect(vectors.count >= 1500 && vectors.contains { $0.entries == nil })
  for vector in vectors {
    let isRefused = (try? PropertiesFile(vector.text).settings(from: .none) { _ in false }) == nil
    #expect(isRefused == (vector.entries == nil), "\(vector.text.debugDescription)")
    if let entries = vector.entries {
      #expect(table(of: vector.text) == table(entries), "\(vector.text.debugDescription)")
    }
  }
}

@Test func writtenPropertiesAreReadBackUnchanged() throws {
  for vector in try vectors().prefix(1500) {
    let line = PropertiesFile.line(vector.text, vector.text)
    #expect(line.utf8.allSatisfy { (0x20..<0x7f).contains($0) })
    #expect(table(of: line) == table([[vector.text, vector.text]]), "\(line)")
  }
}

@Test func entriesKnowTheirLines() {
  let file = PropertiesFile("# note\r\na=1\\\r\n  2\r\rb 3\n\n!c\nd", name: "f")
  #expect(file.entries.map { "\($0.place) \($0.key)=\($0.value)" } == ["f:2 a=12", "f:5 b=3", "f:8 d="])
}

@Test func changingOneKeyKeepsTheRest() {
  let text = "# note\r\na : 1\\\r\n  2\r\nb=ä\r\nab=3\r\n"
  #expect(PropertiesFile.text(text, setting: "a", to: #"x\y"#) == "# note\na=x\\\\y\nb=\\u00e4\nab=3\n")
  #expect(PropertiesFile.text(text, setting: "a", to: nil) == "# note\nb=\\u00e4\nab=3\n")
  #expect(PropertiesFile.text("b=1", setting: "a", to: "2") == "a=2\nb=1\n")
}

@Test func byteOrderMarksAreNoPartOfAText() throws {
  #expect(try String(savedText: Array("\u{feff}a=pässword 😀\r\n\u{feff}b=2".utf8)) == "a=pässword 😀\r\nb=2")
}

@Test(arguments: [String.Encoding.utf16, .utf16LittleEndian, .utf16BigEndian, .isoLatin1])
func anotherEncodingIsRefused(encoding: String.Encoding) throws {
  let bytes = Array(try #require("a=pässword\r\n".data(using: encoding)))
  #expect(throws: NotUTF8.self) { try String(savedText: bytes) }
}
