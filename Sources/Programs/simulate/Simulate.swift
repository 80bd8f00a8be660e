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
  static let quorum = Option<Bool>.flag("quorum", help: "Simulate only the metadata quorum, which is much faster")
  static let consumers = Option<Bool>.flag(
    "consumers", help: "Simulate only the platform's consumers and their result files")
  static let database = Option<Bool>.flag("postgres", help: "The same with a PostgreSQL server, which it starts")
  static let erasure = Option<Bool>.flag("erasure", help: "Simulate erasures that are killed or overtake each other")
  static let growth = Option<Bool>.flag("growth", help: "Simulate up to nine nodes that join, leave and change votes")
  static let regions = Option<Bool>.flag("regions", help: "Simulate two clusters, a mirror, and a link that fails")
  static let bucket = Option<Bool>.flag("bucket", help: "Simulate a bucket that fails, and a restore; with --regions, tiered mirrors")
  static let flaw = Option<String>.text(
    "flaw", "NAME", help: "Break this rule on purpose, and stop when the simulation finds it")
  static let troubles = Option<String>.text(
    "troubles-of", "NAME", help: "Run with the faults that make this flaw matter, but break no rule")
  static let flaws = Option<Bool>.flag("flaws", help: "Break one rule after the other; the simulations must find each")
  static let renew = Option<Bool>.flag("renew", help: "With --flaws: remember the seeds that had to be searched")
  static let seedFile = Option<String>.text(
    "flaw-seeds", "FILE", help: "The seed to try first for each flaw (default: scripts/flaw-seeds.txt)")
  static let jobs = Option<Int>.integer(
    "jobs", in: 1...256, default: max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))), showsDefault: false,
    help: "Number of processes; by default one for each processor")
  /// The number of this process's share of the work.
  static let share = Option<Int>.integer("share", default: 0, showsDefault: false, help: "").hidden()
  static let shares = Option<Int>.integer("shares", in: 1...256, default: 1, showsDefault: false, help: "").hidden()

  static let command = Command(
    "simulate",
    summary: "Simulate three nodes in virtual time with crashes, network cuts and lost disks, and check all promises",
    discussion: "Exit code 11: a promise was broken, or the simulation did not find a rule that was broken on purpose.",
    options: [
      seeds.spec, from.spec, seed.spec, trace.spec, quorum.spec, consumers.spec, database.spec, growth.spec, flaw.spec, flaws.spec, troubles.spec,
      regions.spec, erasure.spec, bucket.spec, renew.spec, seedFile.spec, jobs.spec, share.spec, shares.spec,
    ],
    examples: [
      Example("simulate --seeds 1000", "a thousand histories"),
      Example("simulate --seed 7 --trace", "one history, with all its events"),
      Example("simulate --quorum --seeds 10000", "ten thousand histories of the metadata quorum alone"),
      Example("simulate --consumers --seeds 1000", "a thousand histories of the platform's consumers"),
      Example("simulate --growth --seeds 200", "two hundred histories of a cluster that grows and shrinks"),
      Example("simulate --flaws", "checks that the simulations find all planted flaws"),
      Example("simulate --flaws --renew", "the same, and remembers the seed that finds each"),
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

  @Sendable private static func run(_ arguments: Arguments) async throws -> ExitCode {
    let kinds = [quorum, consumers, database, growth, regions, erasure, bucket].count(where: { arguments[$0] })
    if kinds == 2, arguments[regions], arguments[bucket] { return try run(TieredRegionSimulation.self, arguments) }
    guard kinds < 2 else {
      throw UsageError("use only one of --quorum, --consumers, --postgres, --erasure, --growth, --regions and --bucket")
    }
    if arguments[regions] { return try run(RegionSimulation.self, arguments) }
    if arguments[erasure] { return try run(ErasureSimulation.self, arguments) }
    if arguments[bucket] { return try run(BucketSimulation.self, arguments) }
    if arguments[growth] { return try run(GrowthSimulation.self, arguments) }
    if arguments[database] { return try run(DatabaseSimulation.self, arguments) }
    if arguments[quorum] { return try run(RaftSimulation.self, arguments) }
    if arguments[consumers] { return try run(ConsumerSimulation.self, arguments) }
    return try run(NodeSimulation.self, arguments)
  }

  private static func run<Simulation: FlawedSimulation>(
    _: Simulation.Type, _ arguments: Arguments
  ) throws -> ExitCode {
    if arguments[renew], !arguments[flaws] { throw UsageError("--renew needs --flaws") }
    if arguments.has(seed) { return try tell(Simulation.self, arguments) }
    let first = UInt64(arguments[from])
    // The search for a flaw ends at the first seed that shows it, and some are rare.
    let isSearch = (arguments[flaws] || arguments.has(flaw)) && !arguments.has(seeds)
    let range = first..<(first + UInt64(isSearch ? 1000 : arguments[seeds]))
    var remembered = try FlawSeeds(path: arguments.has(seedFile) ? arguments[seedFile] : "scripts/flaw-seeds.txt")
    let share = Share(number: arguments[Self.share], of: arguments[shares], remembered: remembered)
    let troubled = arguments.has(troubles) ? try named(arguments[troubles], in: Simulation.self) : nil
    if arguments.has(shares) {
      if arguments[flaws] { return share.findFlaws(of: simulations(arguments), in: range) }
      return share.run(Simulation.self, range) { troubled?.change(&$0) }
    }
    if arguments.has(flaw) {
      let flaw = try named(arguments[flaw], in: Simulation.self)
      return share.find(flaw, of: Simulation.self, in: range) ? .success : .invariantViolated
    }
    if arguments[flaws], !Share.canPlant { throw Unbuilt() }
    let options =
      [flaws, quorum, consumers, database, growth, regions, erasure, bucket].filter { arguments[$0] }.map { "--\($0.spec.name)" }
      + (arguments.has(troubles) ? ["--troubles-of", arguments[troubles]] : [])
    if arguments[renew] {
      remembered.forgetFlaws(notIn: allSimulations)
      try remembered.save()
    }
    var searched = 0
    let passedOn = options + ["--flaw-seeds", remembered.path]
    let code = try Share.runAll(arguments[jobs], range, findsFlaws: arguments[flaws], passedOn) { line in
      searched += 1
      try remembered.add(line)
      // After each flaw, so that an interrupted search keeps the seeds that it has printed.
      if arguments[renew] { try remembered.save() }
    }
    if searched > 0 {
      let advice = arguments[renew] ? "\(remembered.path) has their seeds now" : "Add --renew to remember their seeds"
      Terminal.print("Flaws that needed a search: \(searched). \(advice).")
    }
    return code
  }

  /// The simulations whose flaws `--flaws` plants.
  private static func simulations(_ arguments: Arguments) -> [any FlawedSimulation.Type] {
    if arguments[quorum] { return [RaftSimulation.self] }
    if arguments[consumers] { return [ConsumerSimulation.self] }
    if arguments[database] { return [DatabaseSimulation.self] }
    if arguments[erasure] { return [ErasureSimulation.self] }
    if arguments[growth] { return [GrowthSimulation.self] }
    if arguments[regions] { return [arguments[bucket] ? TieredRegionSimulation.self : RegionSimulation.self] }
    if arguments[bucket] { return [BucketSimulation.self] }
    return allSimulations
  }

  private static var allSimulations: [any FlawedSimulation.Type] {
    [
      RaftSimulation.self, NodeSimulation.self, GrowthSimulation.self, RegionSimulation.self, ConsumerSimulation.self, DatabaseSimulation.self,
      ErasureSimulation.self,
      BucketSimulation.self, TieredRegionSimulation.self,
    ]
  }

  private struct Unbuilt: Error, CustomStringConvertible {
    let description = "this build cannot break rules on purpose; use scripts/simulate"
  }

  private static func named<Simulation: FlawedSimulation>(
    _ name: String, in _: Simulation.Type
  ) throws -> SimulatedFlaw<Simulation.World> {
    guard let flaw = Simulation.flaws.first(where: { $0.name == name }) else {
      func list(_ names: [String]) -> String { names.map { "\n  \($0)" }.joined() }
      throw UsageError(
        "no such flaw; the flaws are:\(list(NodeSimulation.flaws.map(\.name)))\n"
          + "with --quorum:\(list(RaftSimulation.flaws.map(\.name)))\n"
          + "with --growth:\(list(GrowthSimulation.flaws.map(\.name)))\n"
          + "with --regions:\(list(RegionSimulation.flaws.map(\.name)))\n"
          + "with --erasure:\(list(ErasureSimulation.flaws.map(\.name)))\n"
          + "with --bucket:\(list(BucketSimulation.flaws.map(\.name)))\n"
          + "with --regions --bucket:\(list(TieredRegionSimulation.flaws.map(\.name)))\n"
          + "with --consumers:\(list(ConsumerSimulation.flaws.map(\.name)))\n"
          + "and with --postgres:\(list(DatabaseSimulation.flaws.map(\.name)))")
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

extension SimulationCounters {
  /// Every counter by its name.
  var summary: String { all.map { "\($0.name) \($0.value)" }.joined(separator: ", ") }
}
