import CommandLineTool
import Libc
import Primitives
import Simulator

/// The part of the work that one process does. It prints its results as lines for the process that started it: `seed N`
/// before each history, `broken …` or `found …`, and at the end `count N NAME`.
struct Share {
  var number: Int
  var of: Int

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
    var total: [String: Int] = [:]
    defer { for (name, value) in total { Terminal.print("count \(value) \(name)") } }
    var code = ExitCode.success
    for seed in seeds where Int(seed % UInt64(of)) == number {
      Terminal.print("seed \(seed)")
      var simulation = Simulation(seed: seed)
      change(&simulation.world)
      let outcome = simulation.run()
      total.merge(outcome.counts, uniquingKeysWith: +)
      guard let violation = outcome.violation else { continue }
      Terminal.print("broken seed \(seed): \(violation)")
      code = .invariantViolated
    }
    return code
  }

  /// Whether a seed finds the flaw: it must break one of the promises that this rule protects, and no other promise
  /// before that. With the rule in force, the same history must break none.
  static func find<Simulation: SeededSimulation>(
    _ flaw: SimulatedFlaw<Simulation.World>, of _: Simulation.Type, in seeds: Range<UInt64>
  ) -> Bool {
    for seed in seeds {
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

  /// Runs this program once with each list of arguments, `jobs` at a time, and adds up the results. `judge` gets the
  /// sums, and returns a failure.
  static func runAll(_ tasks: [[String]], jobs: Int, judge: ([String: Int]) -> String?) -> ExitCode {
    let began = time(nil)
    var progress = Progress(since: began)
    var waiting = tasks[...]
    var workers: [Worker] = []
    var total: [String: Int] = [:]
    var failures: [String] = []
    while true {
      while workers.count < jobs, let task = waiting.popFirst() {
        if let worker = Worker(task) { workers.append(worker) } else { failures.append("cannot start a process") }
      }
      guard let worker = Worker.nextWithOutput(of: workers) else { break }
      guard let line = worker.readLine() else {
        workers.removeAll { $0 === worker }
        if let failure = worker.end() { failures.append(failure) }
        continue
      }
      let words = line.split(separator: " ", maxSplits: 1).map(String.init)
      guard let kind = words.first, let text = words.dropFirst().first else { continue }
      switch kind {
      case "seed":
        worker.seed = text
        progress.countHistory()
      case "count": add(text, to: &total)
      case "found": Terminal.print(text)
      default:
        worker.failure = text
        Terminal.print(text)
      }
    }
    if let failure = judge(total) { failures.append(failure) }
    Terminal.print("\(failures.isEmpty ? "passed" : "FAILED") in \(time(nil) - began) s")
    for failure in failures { Terminal.print("  \(failure)") }
    return failures.isEmpty ? .success : .invariantViolated
  }

  /// Prints a line each minute.
  private struct Progress {
    let since: time_t
    var histories = 0
    var minutes = 0

    mutating func countHistory() {
      histories += 1
      let passed = (time(nil) - since) / 60
      guard passed > minutes else { return }
      minutes = passed
      Terminal.printError("\(histories) histories begun in \(minutes) min")
    }
  }

  private static func add(_ text: String, to total: inout [String: Int]) {
    let words = text.split(separator: " ", maxSplits: 1)
    guard words.count == 2, let value = Int(words[0]) else { return }
    total[String(words[1]), default: 0] += value
  }
}
