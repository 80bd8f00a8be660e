import CRelease
import CommandLineTool
import ConsumerSimulator
import Libc
import Primitives
import Simulator

/// Runs seeded histories of three nodes, or of the platform's consumers, with the shipped code and many kinds of faults.
/// `scripts/simulate` builds it.
@main
struct Simulate {
  static let seeds = Option<Int>.integer("seeds", in: 1...(1 << 40), default: 100, help: "Number of seeds to run")
  static let from = Option<Int>.integer("from", in: 0...(1 << 40), default: 1, help: "The first seed")
  static let seed = Option<Int>.integer(
    "seed", in: 0...(1 << 40), default: 1, showsDefault: false, help: "Run only this seed")
  static let trace = Option<Bool>.flag("trace", help: "Print all events")
  static let world = Option<Bool>.flag(
    "world", help: "Simulate whole nodes with any features and accidents, which is the default without --flaws")
  static let complete = Option<Bool>.flag(
    "complete", help: "Fail if a pair of feature and accident, or a kind of event, was never reached")
  static let nodes = Option<Bool>.flag("nodes", help: "Simulate only three nodes and their clients")
  static let quorum = Option<Bool>.flag("quorum", help: "Simulate only the metadata quorum, which is much faster")
  static let consumers = Option<Bool>.flag(
    "consumers", help: "Simulate only the platform's consumers and their result files")
  static let database = Option<Bool>.flag("postgres", help: "The same with a PostgreSQL server, which it starts")
  static let erasure = Option<Bool>.flag("erasure", help: "Simulate erasures that are killed or overtake each other")
  static let growth = Option<Bool>.flag("growth", help: "Simulate up to nine nodes that join, leave and change votes")
  static let regions = Option<Bool>.flag("regions", help: "Simulate two clusters, a mirror, and a link that fails")
  static let bucket = Option<Bool>.flag("bucket", help: "Simulate a bucket that fails, and a restore; with --regions, tiered mirrors")
  static let power = Option<Bool>.flag("power", help: "Simulate nodes that sync, and lose power together")
  static let corruption = Option<Bool>.flag("corruption", help: "Simulate damage to all replicas, and its repair")
  static let flaw = Option<String>.text(
    "flaw", "NAME", help: "Break this rule on purpose, and stop when the simulation finds it")
  static let troubles = Option<String>.text(
    "troubles-of", "NAME", help: "Run with the faults that make this flaw matter, but break no rule")
  static let flaws = Option<Bool>.flag("flaws", help: "Break one rule after the other; the simulations must find each")
  static let jobs = Option<Int>.integer(
    "jobs", in: 1...256, default: max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))), showsDefault: false,
    help: "Number of processes; by default one for each processor")
  /// The number of this process's share of the work.
  static let share = Option<Int>.integer("share", default: 0, showsDefault: false, help: "").hidden()
  static let shares = Option<Int>.integer("shares", in: 1...256, default: 1, showsDefault: false, help: "").hidden()

  static let command = Command(
    "simulate",
    summary: "Simulate clusters in virtual time with crashes, network cuts and lost disks, and check all promises",
    discussion: "Exit code 11: a promise was broken, or the simulation did not find a rule that was broken on purpose.",
    options: [
      seeds.spec, from.spec, seed.spec, trace.spec, complete.spec, world.spec, nodes.spec, quorum.spec, consumers.spec, database.spec, growth.spec, flaw.spec, flaws.spec, troubles.spec,
      regions.spec, erasure.spec, bucket.spec, power.spec, corruption.spec, jobs.spec, share.spec, shares.spec,
    ],
    examples: [
      Example("simulate --seeds 1000", "a thousand histories"),
      Example("simulate --seed 7 --trace", "one history, with all its events"),
      Example("simulate --quorum --seeds 10000", "ten thousand histories of the metadata quorum alone"),
      Example("simulate --consumers --seeds 1000", "a thousand histories of the platform's consumers"),
      Example("simulate --growth --seeds 200", "two hundred histories of a cluster that grows and shrinks"),
      Example("simulate --flaws", "checks that the simulations find all planted flaws"),
      Example("simulate --flaws --nodes", "only the flaws of one simulation"),
    ],
    run: run)

  static func main() async {
    runWithFixedHashes()
    let code = await Program.run(
      command, version: String(cString: release_version()), Array(CommandLine.arguments.dropFirst()))
    endProcess(code.rawValue)
  }

  /// Restarts the process with fixed hashes. Otherwise the order of dictionaries is different in each process.
  private static func runWithFixedHashes() {
    let variable = "SWIFT_DETERMINISTIC_HASHING"
    guard getenv(variable) == nil else { return }
    setenv(variable, "1", 1)
    let words = [Share.executable] + CommandLine.arguments.dropFirst()
    var arguments = words.map { strdup($0) } + [nil]
    execv(Share.executable, &arguments)
  }

  private typealias Choice = (flags: [String], type: any FlawedSimulation.Type)

  /// The quickest come first.
  private static var simulations: [Choice] {
    [
      (["--quorum"], RaftSimulation.self), (["--erasure"], ErasureSimulation.self),
      (["--consumers"], ConsumerSimulation.self), (["--postgres"], DatabaseSimulation.self),
      (["--nodes"], NodeSimulation.self), (["--growth"], GrowthSimulation.self), (["--bucket"], BucketSimulation.self),
      (["--power"], PowerSimulation.self), (["--corruption"], CorruptionSimulation.self),
      (["--regions"], RegionSimulation.self), (["--regions", "--bucket"], TieredRegionSimulation.self),
      (["--world"], WorldSimulation.self),
    ]
  }

  @Sendable private static func run(_ arguments: Arguments) async throws -> ExitCode {
    let kinds = [world, nodes, quorum, consumers, database, erasure, growth, regions, bucket, power, corruption]
    var flags = kinds.filter { arguments[$0] }.map { "--\($0.spec.name)" }
    // A flaw of three nodes needs no flag.
    let names = [flaw, troubles].filter { arguments.has($0) }.map { arguments[$0] }
    if flags.isEmpty, names.contains(where: NodeSimulation.flawNames.contains) { flags = ["--nodes"] }
    guard let chosen = simulations.first(where: { $0.flags == (flags.isEmpty ? ["--world"] : flags) }) else {
      throw UsageError(
        "use only one of --world, --nodes, --quorum, --consumers, --postgres, --erasure, --growth, --power, --corruption, --regions and --bucket")
    }
    if arguments[flaws] || arguments.has(flaw), !Share.canPlant { throw Unbuilt() }
    if arguments[flaws], !arguments.has(seed), !arguments.has(flaw) {
      return findFlaws(of: flags.isEmpty ? simulations : [chosen], arguments)
    }
    return try run(chosen.type, flags, arguments)
  }

  private static func run<Simulation: FlawedSimulation>(
    _: Simulation.Type, _ flags: [String], _ arguments: Arguments
  ) throws -> ExitCode {
    if arguments.has(seed) { return try tell(Simulation.self, arguments) }
    let (range, share) = (seedRange(arguments), Share(number: arguments[Self.share], of: arguments[shares]))
    if arguments.has(flaw) {
      let flaw = try named(arguments[flaw], in: Simulation.self)
      let isFound = Share.find(flaw, of: Simulation.self, in: range)
      return isFound ? .success : .invariantViolated
    }
    let troubled = arguments.has(troubles) ? try named(arguments[troubles], in: Simulation.self) : nil
    if arguments.has(shares) { return share.run(Simulation.self, range) { troubled?.change(&$0) } }
    let options = flags + options(for: range) + (troubled.map { ["--troubles-of", $0.name] } ?? [])
    let tasks = (0..<arguments[jobs]).map { options + ["--share", "\($0)", "--shares", "\(arguments[jobs])"] }
    return Share.runAll(tasks, jobs: tasks.count) { counts in
      let reached = Simulation.Counters().all.map { ($0.name, counts[$0.name] ?? 0) }.filter { $0.1 > 0 }
      Terminal.print(reached.map { "\($0) \($1)" }.joined(separator: ", "))
      let coverage = Coverage(of: Simulation.self, counts: counts)
      for line in coverage.lines { Terminal.print(line) }
      if coverage.gaps.isEmpty { Terminal.print("coverage is complete") }
      guard arguments[complete], !coverage.gaps.isEmpty else { return nil }
      return "never reached: \(coverage.gaps.count). Run more seeds, make them likelier, or exclude a pair with a reason"
    }
  }

  /// Each flaw gets a process of its own, so one that crashes its process does not end the search for the others.
  private static func findFlaws(of chosen: [Choice], _ arguments: Arguments) -> ExitCode {
    let options = options(for: seedRange(arguments))
    let tasks = chosen.flatMap { flags, type in type.flawNames.map { flags + ["--flaw", $0] + options } }
    return Share.runAll(tasks, jobs: arguments[jobs]) { _ in nil }
  }

  private static func seedRange(_ arguments: Arguments) -> Range<UInt64> {
    let first = UInt64(arguments[from])
    // The search for a flaw ends at the first seed that shows it, and some are rare.
    let isSearch = (arguments[flaws] || arguments.has(flaw)) && !arguments.has(seeds)
    return first..<(first + UInt64(isSearch ? 1000 : arguments[seeds]))
  }

  private static func options(for range: Range<UInt64>) -> [String] {
    ["--from", "\(range.lowerBound)", "--seeds", "\(range.count)"]
  }

  private struct Unbuilt: Error, CustomStringConvertible {
    let description = "this build cannot break rules on purpose; use scripts/simulate"
  }

  private static func named<Simulation: FlawedSimulation>(
    _ name: String, in _: Simulation.Type
  ) throws -> SimulatedFlaw<Simulation.World> {
    guard let flaw = Simulation.flaws.first(where: { $0.name == name }) else {
      let lists = simulations.map { flags, type in
        "\nwith \(flags.joined(separator: " ")):" + type.flawNames.map { "\n  \($0)" }.joined()
      }
      throw UsageError("this simulation has no such flaw; the flaws are\(lists.joined())")
    }
    return flaw
  }

  private static func tell<Simulation: FlawedSimulation>(
    _: Simulation.Type, _ arguments: Arguments
  ) throws -> ExitCode {
    var simulation = Simulation(seed: UInt64(arguments[seed]))
    simulation.narrates = arguments[trace]
    if arguments.has(troubles) { try named(arguments[troubles], in: Simulation.self).change(&simulation.world) }
    if arguments.has(flaw) {
      let flaw = try named(arguments[flaw], in: Simulation.self)
      flaw.change(&simulation.world)
      flaw.fault(&simulation.world)
      Share.plant(flaw.name)
    }
    let outcome = simulation.run()
    for line in outcome.story { Terminal.print(line) }
    Terminal.print(outcome.counters.summary)
    Terminal.print("seed \(outcome.seed): \(outcome.violation ?? "all promises were kept"), trace \(outcome.traceHash)")
    return outcome.violation == nil ? .success : .invariantViolated
  }
}

extension FlawedSimulation {
  fileprivate static var flawNames: [String] { flaws.map(\.name) }
}

extension SimulationCounters {
  /// The counters above zero, by their names.
  var summary: String { all.filter { $0.value > 0 }.map { "\($0.name) \($0.value)" }.joined(separator: ", ") }
}
