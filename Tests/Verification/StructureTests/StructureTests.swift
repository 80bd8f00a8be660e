import Foundation
import Testing

/// Pure cores: value types that make decisions from events.
private let cores: Set<String> = [
  "Visibility",
  "Consensus", "Controller", "Replication", "Groups", "Transactions", "Social", "Checker", "BrokerMetrics",
  "Mirroring", "Redundancy", "Tiering", "Sharing",
]
/// Formats and storage. Cores and shells use them.
private let formats: Set<String> = [
  "Primitives", "WireFormat", "Wire", "Settings", "Patterns", "Signatures", "Security", "Records", "CommitLog",
  "Machine",
  "Metadata", "JSON", "WebTokens", "Histories",
]
/// The other modules of a broker.
private let broker: Set<String> = [
  "BrokerProcess", "EventLoop", "PosixFiles", "ProcessResources", "TLS", "streamsocial-broker",
]
/// Modules that connect the cores to a node, on any machine. They must be as pure as the cores.
private let composition: Set<String> = [
  "Backup", "BackupRounds",
  "LogStore", "Peers", "Quorum", "Partitions", "Coordination", "Broker", "SimulatedMachine", "Simulator", "Takeover",
  "MirrorLinks", "ClusterQueries", "Erasure/Cluster", "Journaling", "NodeConfiguration",
]
private let system: Set<String> = ["Libc", "Glibc", "Darwin", "MachO", "Synchronization"]
private let foundation: Set<String> = ["Foundation", "FoundationEssentials"]

private func table() throws -> ModuleTable {
  let package = SourceText.root.appendingPathComponent("Package.swift")
  return ModuleTable(packageText: try String(contentsOf: package, encoding: .utf8))
}

/// The system modules that a module may import, in addition to its dependencies in `Package.swift`.
private func toolchain(for module: ModuleTable.Module) -> Set<String> {
  if module.kind == .tests { return system.union(foundation).union(["Testing", "Dispatch", "ProjectFiles"]) }
  if cores.contains(module.name) || composition.contains(module.name) { return [] }
  if formats.contains(module.name) { return module.name == "Primitives" ? system : [] }
  if broker.contains(module.name) { return system }
  // Foundation itself is used only where `FoundationEssentials` does not exist, as on Apple's systems.
  return system.union(foundation)
}

/// Modules import only what `Package.swift` allows them.
@Test func everyImportIsInTheModuleTable() throws {
  let table = try table()
  #expect(table.modules.count > 25)
  var seen = 0
  for module in table.modules where module.kind == .library || module.kind == .executable || module.kind == .tests {
    let allowed = table.allowedImports(of: module).union(toolchain(for: module))
    for file in try SourceText.files(of: module.name) {
      seen += 1
      for name in file.imports {
        #expect(allowed.contains(name), "\(file.path) imports \(name), which \(module.name) may not")
      }
    }
  }
  #expect(seen > 50)
}

/// Cores do not import one another. Only shells and simulators connect them.
@Test func coresDoNotDependOnOneAnother() throws {
  let table = try table()
  for name in cores {
    let module = try #require(table.module(name), "\(name) is not in Package.swift")
    // `Social` is also the vocabulary of the platform's rules.
    #expect(cores.subtracting(name == "Visibility" ? ["Social"] : []).isDisjoint(with: module.dependencies), "\(name) depends on another core")
  }
}

/// Logs, partitions and coordinators cannot name their server, its connections or the controller.
@Test func partitionsDoNotKnowTheirServer() throws {
  for name in ["LogStore", "Partitions", "Coordination"] {
    let module = try #require(try table().module(name))
    #expect(Set(module.dependencies).isDisjoint(with: ["Broker", "Quorum", "Controller", "Groups"]), "\(name)")
  }
}

/// Only the node knows the objects that put a broker and a controller together.
@Test func nothingPointsBackAtTheRoles() throws {
  let owners = ["Node.swift", "Node+Inspection.swift", "Role.swift", "Snapshot.swift"]
  for file in try SourceText.files(of: "Broker") where !owners.contains(where: file.path.hasSuffix) {
    #expect(file.lines(with: "BrokerRole").isEmpty && file.lines(with: "ControllerRole").isEmpty, "\(file.path)")
  }
}

/// Mirrors and the running backup reach their broker only through `MirrorHost` and `QuorumLink`.
@Test func mirrorsAndTheBackupDoNotKnowTheirBroker() throws {
  for name in ["MirrorLinks", "BackupRounds", "Backup"] {
    let module = try #require(try table().module(name))
    #expect(!module.dependencies.contains("Broker"), "\(name)")
  }
}

/// Shipped code builds these requests only in `Wire/Requests`.
@Test func sharedQuestionsAreBuiltOnce() throws {
  let requests = ["DescribeConfigs", "Metadata", "DescribeQuorum", "ListPartitionReassignments", "DescribeProducers"]
  for module in try table().modules where module.kind == .library || module.kind == .executable {
    guard !["Wire", "Simulator"].contains(module.name) else { continue }
    for file in try SourceText.files(of: module.name) where file.path.hasPrefix("Sources/") {
      let code = file.code
      for name in requests where code.contains("\(name)Request()") {
        Issue.record("\(file.path) builds its own \(name) request")
      }
    }
  }
}

/// The checker does not share code with the code that it checks.
@Test func theCheckerStandsAlone() throws {
  #expect(try table().module("Checker")?.dependencies == ["Primitives"])
}

/// Each C library is used in exactly one module.
@Test func everySystemLibraryHasOneOwner() throws {
  let table = try table()
  for library in table.modules where library.kind == .system {
    let owners = table.modules.filter { $0.kind != .tests && $0.dependencies.contains(library.name) }.map(\.name)
    #expect(owners.count <= 1, "\(library.name) is used by \(owners)")
  }
}

/// Cores use no clock, no unseeded random numbers, no tasks and no output. Otherwise a simulated history could not be
/// repeated.
@Test func coresArePure() throws {
  let banned = [
    "Date", "SystemRandomNumberGenerator", "Task", "async", "await", "actor", "ContinuousClock", "SuspendingClock",
    "DispatchQueue", "Thread", "print", "getenv", "fatalError", "try!", "as!",
  ]
  for core in cores.sorted() + composition.sorted() + ["Machine", "Settings", "Security", "Metadata", "WebTokens", "Erasure"] {
    for file in try SourceText.files(of: core) {
      for word in banned {
        let lines = file.lines(with: word)
        #expect(lines.isEmpty, "\(file.path):\(lines.first ?? 0) uses \(word)")
      }
      #expect(unseeded(file).isEmpty, "\(file.path):\(unseeded(file).first ?? 0) draws without a seeded source")
    }
  }
}

/// Input must never cause a trap. So shipped code has no forced tries or casts, and `fatalError` only in `invariant`.
@Test func shippedCodeDoesNotForce() throws {
  for module in try table().modules where module.kind == .library || module.kind == .executable {
    for file in try SourceText.files(of: module.name) {
      if file.path == "Sources/Base/Primitives/Invariant.swift" { continue }
      for word in ["try!", "as!", "fatalError"] {
        let lines = file.lines(with: word)
        #expect(lines.isEmpty, "\(file.path):\(lines.first ?? 0) uses \(word)")
      }
    }
  }
}

/// `exit` clears memory that other threads still use. `endProcess` does not.
@Test func processesEndWithoutExitHandlers() throws {
  for module in try table().modules where module.kind == .library || module.kind == .executable {
    for file in try SourceText.files(of: module.name) where file.path.hasPrefix("Sources/") {
      let calls = file.code.matches(of: /(^|[^.\w])exit\(/)
      #expect(calls.isEmpty, "\(file.path) calls exit; use endProcess")
    }
  }
}

/// The modules of a broker that handle numbers from outside.
private let reached = [
  "Backup", "BackupRounds",
  "Wire", "Records", "CommitLog", "Consensus", "Controller", "Replication", "Groups", "Transactions", "Metadata",
  "LogStore", "Journaling", "Peers", "MirrorLinks", "Histories", "Sharing", "NodeConfiguration",
  "Quorum", "Partitions", "Coordination", "Broker", "WireFormat", "Mirroring", "Tiering",
]

/// Numbers from outside may have any value. Plain arithmetic with them traps, and `&+` can turn the future into the
/// past. So calculations with a message's fields or with raw values must use `clamping` functions
/// (`ClampedArithmetic.swift`), or `Offset`, `LeaderEpoch`, `Instant` and `TimeSpan`, which use them.
@Test func numbersFromOutsideAreNotComputedPlainly() throws {
  let files = try reached.flatMap { try SourceText.files(of: $0) }.map { (path: $0.path, code: $0.code) }
  // Skip names that other code also uses for a checked type, such as `highWatermark`.
  let checked: Set<Substring> = ["Offset", "TimeSpan", "Instant", "LeaderEpoch", "Int", "UInt16"]
  let numbers: Set<Substring> = ["Int8", "Int16", "Int32", "Int64", "UInt16", "UInt32"]
  var fields: Set<Substring> = []
  var others: Set<Substring> = []
  for file in files {
    let isMessage = file.path.contains("/Messages/") || file.path.hasPrefix("Sources/Protocol/Wire/Records/")
    for (name, type) in declarations(in: file.code) {
      if isMessage, numbers.contains(type) { fields.insert(name) }
      if !isMessage, checked.contains(type) { others.insert(name) }
    }
  }
  fields.subtract(others)
  fields.insert("rawValue")
  #expect(fields.count > 50)
  // Java's hash of a text wraps around on purpose.
  for file in files where file.path != "Sources/Cluster/Coordinators/Groups/CoordinatorPartition.swift" {
    for line in plainArithmetic(file.code, fields) {
      Issue.record("\(file.path):\(line) computes with a number from outside; use adding(clamping:) or its like")
    }
  }
}

/// The names after `var` and `let`, each with its type or with the start of its value.
private func declarations(in code: String) -> [(name: Substring, type: Substring)] {
  code.split(separator: "\n").flatMap { line -> [(name: Substring, type: Substring)] in
    guard line.contains("var ") || line.contains("let ") else { return [] }
    let words = line.split(separator: " ")
    return words.indices.compactMap { index in
      guard words[index] == "var" || words[index] == "let", index + 2 < words.count else { return nil }
      let name = words[index + 1].prefix { $0 != ":" }
      let type = words[words[index + 2] == "=" ? min(index + 3, words.count - 1) : index + 2]
      return (name, type.prefix { $0.isLetter || $0.isNumber })
    }
  }
}

/// The lines with `&+`, `&-` or `&*`, and those with `+`, `-`, `*` or a narrowing conversion next to one of the fields.
private func plainArithmetic(_ code: String, _ fields: Set<Substring>) -> [Int] {
  let signs: Set<Substring> = ["+", "-", "*", "+=", "-=", "*="]
  func isField(_ word: Substring) -> Bool {
    guard let dot = word.lastIndex(of: "."), dot > word.startIndex else { return false }
    return fields.contains(word[word.index(after: dot)...])
  }
  return code.split(separator: "\n", omittingEmptySubsequences: false).enumerated().compactMap { number, line in
    guard line.utf8.contains(where: { $0 == 38 || $0 == 42 || $0 == 43 || $0 == 45 }) || line.contains("Int") else {
      return nil
    }
    let words = line.split(separator: " ")
    let isPlain = words.indices.contains { index in
      let word = words[index]
      if ["&+", "&-", "&*", "&+=", "&-=", "&*="].contains(word) { return true }
      if signs.contains(word) {
        // The contents of strings were removed, so two quotes are a text and not a number.
        let before = index > 0 ? words[index - 1] : ""
        let after = index + 1 < words.count ? words[index + 1] : ""
        // The result of a call does not count: `+ .milliseconds(request.timeoutMs)`.
        let operand = after.drop { $0 == "(" || $0 == "-" }.prefix { !",):;".contains($0) }
        return isField(before) || (!before.hasSuffix("\u{22}") && !operand.contains("(") && isField(operand))
      }
      return ["Int8(", "Int16(", "Int32("].contains { type in
        guard let start = word.range(of: type) else { return false }
        return word.hasSuffix(")") && isField(word[start.upperBound...].prefix { !",):;".contains($0) })
      }
    }
    return isPlain ? number + 1 : nil
  }
}

/// The lines with `.random(`, `.shuffled(` and similar calls without `using:`.
private func unseeded(_ file: SourceText) -> [Int] {
  file.code.split(separator: "\n", omittingEmptySubsequences: false).enumerated().compactMap { number, line in
    let draws = [".random(", ".shuffled(", ".shuffle(", ".randomElement("].contains { line.contains($0) }
    return draws && !line.contains("using:") && !line.contains("func ") ? number + 1 : nil
  }
}

/// Each flaw in shipped code must be in a simulation's list, and the other way round.
@Test func everyPlantedFlawIsLookedFor() throws {
  func names(after opening: String, in module: String) throws -> Set<String> {
    var names: Set<String> = []
    for file in try SourceText.files(of: module) where module != "Erasure" || !file.path.contains("/Cluster/") {
      for rest in SourceText.withoutComments(file.text).components(separatedBy: opening).dropFirst() {
        let argument: Substring = rest.drop { $0.isWhitespace }
        guard argument.first == "\"" else { continue }
        let name: Substring = argument.dropFirst().prefix { $0 != "\"" }
        names.insert(String(name))
      }
    }
    return names
  }
  let cluster = reached + ["Takeover", "ClusterQueries", "Erasure/Cluster", "Redundancy"]
  let platform = ["Social", "Sinks", "SQLiteResults", "PostgresResults", "Visibility", "Feeds", "Erasure"]
  for (modules, simulator) in [(cluster, "Simulator"), (platform, "ConsumerSimulator")] {
    let planted = try modules.reduce(into: Set<String>()) { all, module in
      all.formUnion(try names(after: "flaw(", in: module))
    }
    #expect(planted.count > 5)
    #expect(try names(after: "Flaw(", in: simulator) == planted)
  }
}

/// The two walks in docs/internals/walks.md have twelve steps, and each names functions that are in its file.
@Test func theWalksThroughTheCodeLeadSomewhere() throws {
  let page = try String(contentsOf: SourceText.root.appendingPathComponent("docs/internals/walks.md"), encoding: .utf8)
  var steps: [Int] = []
  for line in page.split(separator: "\n") {
    guard let number = Int(line.prefix { $0.isNumber }) else { continue }
    steps.append(number)
    // Every second part stands between backquotes.
    let names = line.prefix { $0 != ":" }.split(separator: "`", omittingEmptySubsequences: false).enumerated()
      .filter { $0.offset % 2 == 1 }.map { String($0.element) }
    let path = try #require(names.first)
    let module = path.prefix { $0 != "/" }
    let file = SourceText.root.appendingPathComponent(
      try SourceText.folder(of: String(module)) + path.dropFirst(module.count))
    let code = SourceText(path: path, text: try String(contentsOf: file, encoding: .utf8)).code
    #expect(names.count > 1, "step \(number) names no function of \(path)")
    for name in names.dropFirst() {
      #expect(code.contains("func \(name)(") || code.contains("func \(name)<"), "\(path) has no function \(name)")
    }
  }
  #expect(steps == Array(1...12) + Array(1...12))
}

// MARK: the rules find violations

@Test func aModuleWithoutAFolderIsAnError() {
  #expect(throws: SourceText.MissingModule.self) { try SourceText.files(of: "Nowhere") }
}

@Test func sourcesAreReadAsSwiftReadsThem() {
  let file = SourceText(
    path: "x",
    text: """
      import Foundation // why
      @testable import Wire
      import struct Records.Record
      // import Hidden
      /* await */ let a = "Task { }" ; let taskList = 1
      let b = Task { await x }
      let c = Int.random(in: 0...1)
      let d = Int.random(in: 0...1, using: &source)
      """)
  #expect(file.imports == ["Foundation", "Wire", "Records"])
  #expect(file.lines(with: "Task") == [6])
  #expect(file.lines(with: "await") == [6])
  #expect(unseeded(file) == [7])
}

@Test func plainArithmeticIsSeen() {
  let file = SourceText(
    path: "x",
    text: """
      let a = request.timeoutMs + 1
      let b = now &- then
      let c = 5 * request.timeoutMs
      let d = end.rawValue - start
      let e = Int16(request.timeoutMs)
      let f = Int64(request.timeoutMs).multiplied(clamping: 3)
      let g = count + 1 // request.timeoutMs + 1
      let i = now + .milliseconds(Int64(request.timeoutMs))
      let h = items.count - 1 + other.timeoutMsOfAnother
      """)
  #expect(plainArithmetic(file.code, ["timeoutMs", "rawValue"]) == [1, 2, 3, 4, 5])
}

@Test func onlyTestsMayImportTransitiveDependencies() {
  let table = ModuleTable(packageText: #"library("A"), library("B", ["A"]), library("C", ["B"]), tests("T", ["B"])"#)
  let expected: [Set<String>] = [[], ["A"], ["B"], ["A", "B"]]
  #expect(table.modules.map(table.allowedImports) == expected)
}

@Test func theModuleTableIsReadAsSwiftPMReadsIt() {
  let table = ModuleTable(
    packageText: """
      func library(_ name: String, _ dependencies: [Target.Dependency] = []) -> Target { .target(name: name) }
      let a = [library("One"), library("Two", ["One", "CZ"]), // library("Three")
        .executableTarget(name: "tool", dependencies: ["Two"], swiftSettings: strict),
        system("CZ", pkgConfig: "z", apt: "z", brew: "z"), tests("OneTests", ["One"]),
        library(
          "Four",
          ["Two"])]
      """)
  #expect(table.modules.map(\.name) == ["One", "Two", "tool", "CZ", "OneTests", "Four"])
  #expect(table.module("Two")?.dependencies == ["One", "CZ"])
  #expect(table.module("tool")?.dependencies == ["Two"])
  #expect(table.module("One")?.dependencies == [])
  #expect(table.module("Four")?.dependencies == ["Two"])
}
