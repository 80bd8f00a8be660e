import CommandLineTool
import Simulator

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// The seed that finds each planted flaw. Its file has a line for each: the seed, the simulation and the flaw's name.
struct FlawSeeds {
  let path: String
  private var seeds: [String: UInt64] = [:]

  /// A file that does not exist has no seeds.
  init(path: String) throws {
    self.path = path
    guard FileManager.default.fileExists(atPath: path) else { return }
    let text = String(decoding: try Data(contentsOf: URL(fileURLWithPath: path)), as: UTF8.self)
    for line in text.split(whereSeparator: \.isNewline) where !line.hasPrefix("#") { try add(String(line)) }
  }

  subscript(key: String) -> UInt64? { seeds[key] }

  mutating func add(_ line: String) throws {
    let words = line.split(separator: " ", maxSplits: 1)
    guard words.count == 2, let seed = UInt64(words[0]) else {
      throw UsageError("\(path): the line “\(line)” is not a seed and a flaw; correct it or delete it")
    }
    seeds[String(words[1])] = seed
  }

  mutating func forgetFlaws(notIn simulations: [any FlawedSimulation.Type]) {
    let known = Set(simulations.flatMap { $0.flawKeys })
    seeds = seeds.filter { known.contains($0.key) }
  }

  func save() throws {
    let head = "# The seed that finds each planted flaw. `scripts/simulate --flaws --renew` writes this file.\n"
    let lines = seeds.sorted { $0.key < $1.key }.map { "\($0.value) \($0.key)\n" }
    try Data((head + lines.joined()).utf8).write(to: URL(fileURLWithPath: path), options: .atomic)
  }
}

extension SeededSimulation {
  /// Two simulations may plant the same flaw, and find it with different seeds.
  static func key(ofFlaw name: String) -> String { "\(Self.self): \(name)" }
}

extension FlawedSimulation {
  static var flawNames: [String] { flaws.map(\.name) }
  fileprivate static var flawKeys: [String] { flawNames.map(key(ofFlaw:)) }
}
