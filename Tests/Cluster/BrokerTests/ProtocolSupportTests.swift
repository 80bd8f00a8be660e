import Broker
import Foundation
import ProjectFiles
import Testing
import Wire

private let page = projectFile("docs/reference/protocol-support.md")

/// An API's row in the table of `docs/reference/protocol-support.md`.
private func row(of api: ServedApi) -> String {
  let range = api.versions
  let versions = range.count == 1 ? "\(range.lowerBound)" : "\(range.lowerBound)–\(range.upperBound)"
  let cells = [
    "\(api.key.rawValue)", api.key.name, api.isForClients ? versions : "–", api.isForControllers ? versions : "–",
    api.without,
  ]
  return "| " + cells.joined(separator: " | ") + " |"
}

/// Goal: the page lists exactly the served APIs. Method: compares its table with rows that are created from
/// `ServedApis`. If they differ, this test fails and corrects the page.
@Test func protocolSupportPageSaysWhatIsServed() throws {
  var lines = try String(contentsOf: page, encoding: .utf8).components(separatedBy: "\n")
  func isRow(_ line: String) -> Bool { line.hasPrefix("| ") && line.dropFirst(2).first?.isNumber == true }
  let served = ServedApis.all.map(row)
  guard lines.filter(isRow) != served else { return }
  let first = lines.firstIndex(where: isRow) ?? lines.endIndex
  lines.removeAll(where: isRow)
  lines.insert(contentsOf: served, at: first)
  try lines.joined(separator: "\n").write(to: page, atomically: true, encoding: .utf8)
  Issue.record(
    "docs/reference/protocol-support.md did not match ServedApis.swift. Its table is corrected now: check and commit it.")
}

/// ApiVersions and the page list APIs in the table's order.
@Test func eachApiIsServedOnceInTheOrderOfKeys() {
  let keys = ServedApis.all.map(\.key.rawValue)
  #expect(zip(keys, keys.dropFirst()).allSatisfy { $0 < $1 })
  #expect(ServedApis.all.allSatisfy { $0.isForClients || $0.isForControllers })
}
