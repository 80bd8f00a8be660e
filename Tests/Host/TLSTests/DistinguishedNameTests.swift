import Foundation
import Primitives
import ProjectFiles
import TLS
import Testing

@Test func subjectsHaveTheNamesThatJavaGivesThem() throws {
  let lines = try String(contentsOf: projectFile("Tests/Vectors/files/names.txt"), encoding: .utf8).split(
    separator: "\n")
  #expect(lines.count >= 400)
  for line in lines {
    let fields = line.split(separator: ",", omittingEmptySubsequences: false).compactMap { Base64.bytes(String($0)) }
    let name = try #require(DistinguishedName(der: fields[0]), "\(line)").inJavaForm
    #expect(Array(name.utf8) == fields[1], "\(name.debugDescription) for \(line)")
  }
}
