import CommandLineTool
import Libc
import Primitives
import Simulator

/// The part of the work that one process does. It prints its results as lines for the process that started it: `seed N`
/// before each history, `broken …` or `found …`, `new …` with a line for `FlawSeeds`, and at the end `count NAME N`.
struct Share {
  var number: Int
  var of: Int
  var remembered: FlawSeeds

  static var executable: String {
    #if os(Linux)
      "/proc/self/exe"
    #else
      CommandLine.arguments[0]
    #endif
  }

  // MARK: in each process

  func run<Simulation: SeededSimulation>(
    _: Simulation.Type, _ seeds: Range<UInt64>, _ change: (inout Simulation.World) -> Void
  ) -> ExitCode {
    var total = Simulation.Counters()
    defer { for (name, value) in total.all { Terminal.print("count \(name) \(value)") } }
    for seed in seeds where Int(seed % UInt64(of)) == number {
      Terminal.print("seed \(seed)")
      var simulation = Simulation(seed: seed)
      change(&simulation.world)
      let outcome = simulation.run()
      total += outcome.counters
      guard let violation = outcome.violation else { continue }
      Terminal.print("broken seed \(seed): \(violation)")
      return .invariantViolated
    }
    return .success
  }

  func findFlaws(of simulations: [any FlawedSimulation.Type], in seeds: Range<UInt64>) -> ExitCode {
    let areFound = simulations.map { findFlaws(of: $0, in: seeds) }
    return areFound.contains(false) ? .invariantViolated : .success
  }

  private func findFlaws<Simulation: FlawedSimulation>(of _: Simulation.Type, in seeds: Range<UInt64>) -> Bool {
    var areFound = true
    for (index, flaw) in Simulation.flaws.enumerated() where index % of == number {
      areFound = find(flaw, of: Simulation.self, in: seeds) && areFound
    }
    return areFound
  }

  /// Whether a seed finds the flaw: it must break one of the promises that this rule protects, and no other promise
  /// before that. With the rule in force, the same history must break none. The remembered seed is tried first.
  func find<Simulation: SeededSimulation>(
    _ flaw: SimulatedFlaw<Simulation.World>, of _: Simulation.Type, in seeds: Range<UInt64>
  ) -> Bool {
    let key = Simulation.key(ofFlaw: flaw.name)
    let first = remembered[key].map { [$0] } ?? []
    for seed in [AnySequence(first), AnySequence(seeds)].joined() {
      var simulation = Simulation(seed: seed)
      flaw.change(&simulation.world)
      var flawed = simulation
      flaw.fault(&flawed.world)
      Terminal.print("seed \(seed)")
      Self.plant(flaw.name)
      let found = flawed.run().violation
      Self.plant("")
      guard let violation = found else { continue }
      if let other = simulation.run().violation {
        Terminal.print("broken \(flaw.name): seed \(seed) breaks a promise without the flaw, too: \(other)")
        return false
      }
      guard flaw.noticedBy.contains(String(violation.prefix { $0 != ":" })) else {
        Terminal.print("broken \(flaw.name): seed \(seed) breaks a promise that the rule does not protect: \(violation)")
        return false
      }
      Terminal.print("found \(flaw.name): \(Simulation.self), seed \(seed): \(violation)")
      if seed != remembered[key] { Terminal.print("new \(seed) \(key)") }
      return true
    }
    Terminal.print("broken \(flaw.name): not found with \(seeds.count) seeds")
    return false
  }

  static var canPlant: Bool {
    #if PlantedFlaws
      true
    #else
      false
    #endif
  }

  /// Breaks the rule with this name in the code. An empty name breaks none.
  static func plant(_ name: String) {
    #if PlantedFlaws
      PlantedFlaw.plant(name)
    #endif
  }

  // MARK: in the first process

  /// Starts one process for each job, and adds up their results. `options` are passed on to them.
  static func runAll(
    _ jobs: Int, _ seeds: Range<UInt64>, findsFlaws: Bool, _ options: [String], onNewSeed: (String) throws -> Void
  ) rethrows -> ExitCode {
    let began = time(nil)
    // All processes run in parallel. Their output fits into the pipes until we read it.
    let processes = (0..<jobs).map { number in
      popen(
        "'\(path)' --share \(number) --shares \(jobs) --from \(seeds.lowerBound) --seeds \(seeds.count)"
          + options.map { " '\($0.replacing("'", with: "'\\''"))'" }.joined(), "r")
    }
    var total: [(name: String, value: Int)] = []
    var isWell = true
    for process in processes {
      var last = ""
      var isTold = false
      while let process, let line = readLine(from: process) {
        let words = line.split(separator: " ", maxSplits: 1).map(String.init)
        guard let kind = words.first, let text = words.dropFirst().first else { continue }
        switch kind {
        case "seed": last = text
        case "count": add(text, to: &total)
        case "new": try onNewSeed(text)
        case "found": Terminal.print(text)
        default:
          isTold = true
          Terminal.print(text)
        }
      }
      let status = process.map { pclose($0) } ?? -1
      if status != 0, !isTold { Terminal.print("seed \(last): the process ended with status \(status)") }
      isWell = isWell && status == 0
    }
    if !findsFlaws { Terminal.print(total.map { "\($0.name) \($0.value)" }.joined(separator: ", ")) }
    Terminal.print("\(isWell ? "passed" : "FAILED") in \(time(nil) - began) s")
    return isWell ? .success : .invariantViolated
  }

  /// The path of this program for a shell, because there `/proc/self` would be the shell itself.
  private static var path: String { resolvedPath(executable) ?? executable }

  private static func add(_ text: String, to total: inout [(name: String, value: Int)]) {
    let words = text.split(separator: " ")
    guard words.count == 2, let value = Int(words[1]) else { return }
    if let place = total.firstIndex(where: { $0.name == words[0] }) {
      total[place].value += value
    } else {
      total.append((String(words[0]), value))
    }
  }

  private static func readLine(from file: UnsafeMutablePointer<FILE>) -> String? {
    var line: UnsafeMutablePointer<CChar>?
    var room = 0
    defer { free(line) }
    let count = getline(&line, &room, file)
    guard count > 0, let line else { return nil }
    return String(decoding: UnsafeRawBufferPointer(start: line, count: count - 1), as: UTF8.self)
  }
}
