import Dashboard
import Foundation
import ProjectFiles
import Testing

/// Every file of the page is in the binary, byte for byte: a new one must be added to Sources/Operations/CDashboardWeb.
@Test func theBinaryHasAllFilesOfThePage() throws {
  let folder = projectFile("Sources/Operations/Dashboard/Web")
  let names = try FileManager.default.contentsOfDirectory(atPath: folder.path).filter { !$0.hasPrefix(".") }
  let embedded = Dictionary(uniqueKeysWithValues: WebFiles.assets.map { ($0.path, $0.body) })
  #expect(names.count > 10)
  #expect(Set(embedded.keys) == Set(names.map { $0 == "index.html" ? "/" : "/\($0)" }))
  for name in names {
    let content = try Data(contentsOf: folder.appending(path: name))
    let isSame = embedded[name == "index.html" ? "/" : "/\(name)"] == Array(content)
    #expect(isSame, "\(name): rebuild after a change of Sources/Operations/Dashboard/Web")
  }
}
