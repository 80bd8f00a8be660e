import PostgresResults
import Primitives
import Sinks
import Social

/// The results of a simulation: SQLite files or PostgreSQL.
protocol SimulatedStore: AnyObject {
  /// For a new process.
  func writer() throws -> any ResultWriter
  /// A write crashes after so many steps. Nil for never.
  func planCrash(after steps: Int?)
  /// Whether this has happened. Then call `crash`.
  var hasCrashed: Bool { get }
  func crash(losesCommits: Bool, endProcesses: () -> Void) throws
  /// True once after a new generation has begun, for which the processes need new writers.
  var isReplaced: Bool { get }
  func rebuild() throws
  func upkeep() throws
  func moveCursor(of partition: PartitionName, to offset: Int64) throws
  func violation(_ partitions: [PartitionName], _ log: MemoryLog) throws -> String?
}

/// A promise of the simulation does not hold.
struct Broken: Error {
  var promise: String
}

/// Two processes of one group use a real store and a log in memory. A seed selects who reads when, rebalances, pauses,
/// crashes between any two steps, lost commits, and records that the client loses. In the end every table must match
/// the log.
final class SimulatedConsumers {
  private struct Process {
    var writer: any ResultWriter
    /// The next offset that the client reads from each claimed partition.
    var positions: [PartitionName: Int64] = [:]
    /// Records that were read and are not written yet.
    var held: [PartitionName: [LogRecord]] = [:]
  }

  private let world: ConsumerWorld
  private let store: any SimulatedStore
  private let narrates: Bool
  private let partitions: [PartitionName]
  private var random: RandomSource
  private var log = MemoryLog()
  private var crowd: Crowd
  private var processes: [Process] = []
  /// The process with the last claim of each partition, unless the store may have lost that claim.
  private var owners: [PartitionName: Int] = [:]
  /// The offsets committed to Kafka.
  private var committed: [PartitionName: Int64] = [:]
  private var lostOffsets: [PartitionName: Set<Int64>] = [:]
  private var stepNumber = 0
  private(set) var counters = ConsumerCounters()
  private(set) var trace = ContentHash()
  /// A description of all events. Empty unless `narrates` is true.
  private(set) var story: [String] = []

  init(_ world: ConsumerWorld, _ store: any SimulatedStore, seed: UInt64, narrates: Bool) {
    (self.world, self.store, self.narrates) = (world, store, narrates)
    random = RandomSource(seed: seed).stream("consumers")
    crowd = Crowd(seed: seed)
    crowd.retriesByRoundRobin = world.mistake == .retriesByRoundRobin
    partitions = world.sink.topics.flatMap { topic in (0..<2).map { PartitionName(topic, $0) } }
  }

  /// Runs all steps. Returns the first broken promise, or nil.
  func run() -> String? {
    defer { processes = [] }
    do {
      for _ in 0..<150 { try step() }
      narrate("all faults end")
      store.planCrash(after: nil)
      processes = []
      try readToTheEnd()
      return try store.violation(partitions, log)
    } catch {
      return (error as? Broken)?.promise ?? "C1: \(error)"
    }
  }

  private func narrate(_ text: @autoclosure () -> String) {
    if narrates { story.append("[step \(stepNumber)] \(text())") }
  }

  private func startProcesses() throws {
    guard store.isReplaced || processes.isEmpty else { return }
    processes = [Process(writer: try store.writer()), Process(writer: try store.writer())]
    owners = [:]
  }

  private func step() throws {
    stepNumber += 1
    try startProcesses()
    let partition = partitions[Int(random.next() % UInt64(partitions.count))]
    let process = Int(random.next() % 2)
    switch random.next() % 100 {
    case 0..<33: for _ in 0...(random.next() % 12) { crowd.act(on: &log) }
    case 33..<83: try poll(process, partition)
    case 83..<85: try store.upkeep()
    case 85..<91 where random.chance(0.03): try store.rebuild()
    case 85..<91: try claim(process, partition)
    case 91..<95: store.planCrash(after: Int(random.next() % 25))
    case 95..<97: try crash(losesCommits: random.chance(0.5))
    // A database rebuilds all partitions after this, which would hide most earlier mistakes.
    case 97 where world.usesDatabase && random.chance(0.7): try failOver(process, partition)
    case 97: try loseLog()
    default:
      // A former owner learns that it has lost the partition.
      narrate("process \(process + 1) no longer has \(partition)")
      release(process, partition)
    }
  }

  private func release(_ process: Int, _ partition: PartitionName) {
    processes[process].writer.release(partition)
    (processes[process].positions[partition], processes[process].held[partition]) = (nil, nil)
  }

  private func claim(_ process: Int, _ partition: PartitionName) throws {
    counters.claims += 1
    if world.mistake == .startAtKafkasOffset, let offset = committed[partition] {
      try store.moveCursor(of: partition, to: offset)
    }
    release(process, partition)
    let failure = processes[process].writer.claim([partition: log.range(partition)])[partition]
    if let failure, failure != .database(PostgresWriter.aheadOfLog) { throw failure }
    let position = processes[process].writer.offsets(of: partition)?.position
    narrate("process \(process + 1) claims \(partition), and \(position.map { "reads from \($0)" } ?? "must try again")")
    (processes[process].positions[partition], owners[partition]) = (position, process)
  }

  /// Reads some records. They are written with those of other partitions, perhaps much later, when another process may
  /// own the partition.
  private func poll(_ process: Int, _ partition: PartitionName) throws {
    guard let position = processes[process].positions[partition] else {
      // If nobody owns the partition, claim it.
      if !processes.contains(where: { $0.positions[partition] != nil }) { try claim(process, partition) }
      return
    }
    var records = log.read(partition, from: position, limit: 1 + Int(random.next() % 20))
    processes[process].positions[partition] = records.last.map { $0.offset + 1 } ?? position
    // A record that is lost twice cannot be told from a real gap.
    if records.count > 2, random.chance(0.05), case let place = Int(random.next() % UInt64(records.count - 1)),
      lostOffsets[partition, default: []].insert(records[place].offset).inserted
    {
      counters.lostRecords += 1
      let lost = records.remove(at: place)
      narrate("the client of process \(process + 1) loses the record of \(partition) at offset \(lost.offset)")
    }
    processes[process].held[partition, default: []] += records
    guard random.chance(0.25) else { return try write(process) }
    counters.pauses += 1
    narrate("process \(process + 1) pauses with \(records.count) records of \(partition)")
  }

  private func write(_ process: Int) throws {
    let (writer, held) = (processes[process].writer, processes[process].held)
    processes[process].held = [:]
    let before = partitions.map { writer.offsets(of: $0)?.next }
    let outcomes = writer.apply(held)
    if store.hasCrashed { return try crash(losesCommits: random.chance(0.4)) }
    if store.isReplaced { return processes = [] }
    for (partition, was) in zip(partitions, before) {
      guard let outcome = try outcomes[partition]?.get(), let (position, next) = writer.offsets(of: partition) else { continue }
      trace.add(random.state)
      trace.add(UInt64(bitPattern: next))
      narrate("process \(process + 1) writes \(held[partition]?.count ?? 0) records of \(partition): \(outcome) to \(next)")
      if next != was, owners[partition] ?? process != process {
        throw Broken(promise: "C5: a former owner of \(partition) has moved its offset to \(next)")
      }
      switch outcome {
      case .applied: if random.chance(0.3) { committed[partition] = next }
      case .readAgain:
        counters.repeatedReads += 1
        processes[process].positions[partition] = position
      case .fenced:
        counters.fencedOwners += 1
        release(process, partition)
      }
    }
  }

  private func crash(losesCommits: Bool) throws {
    if losesCommits { counters.powerLosses += 1 } else { counters.crashes += 1 }
    narrate("\(losesCommits ? "the store loses commits" : "both processes crash")\(store.hasCrashed ? " during a write" : "")")
    owners = [:]
    try store.crash(losesCommits: losesCommits) { processes = [] }
  }

  /// The standby lacks just the last write.
  private func failOver(_ process: Int, _ partition: PartitionName) throws {
    store.planCrash(after: nil)
    try claim(process, partition)
    if store.isReplaced { return processes = [] }
    try store.upkeep()
    for _ in 0..<20 { crowd.act(on: &log) }
    try poll(process, partition)
    try crash(losesCommits: true)
  }

  /// The brokers lose the log's end, so the results are ahead of the log. Then the log gets other records.
  private func loseLog() throws {
    counters.lostLogEnds += 1
    narrate("the brokers lose the log's end")
    try crash(losesCommits: false)
    for partition in partitions { log.cut(partition, keeping: 0.5 + Double(random.next() % 50) / 100) }
    for partition in committed.keys { committed[partition] = min(committed[partition] ?? 0, log.end(partition)) }
    for _ in 0...(random.next() % 200) { crowd.act(on: &log) }
  }

  private func readToTheEnd() throws {
    // More rounds would mean an endless loop.
    for _ in 0..<2000 {
      try startProcesses()
      let (writer, positions) = (processes[0].writer, processes[0].positions)
      if let partition = partitions.first(where: { positions[$0] == nil }) {
        try claim(0, partition)
        continue
      }
      for (partition, position) in positions {
        let records = log.read(partition, from: position, limit: 100)
        guard let last = records.last else { continue }
        (processes[0].held[partition], processes[0].positions[partition]) = (records, last.offset + 1)
      }
      if processes[0].held.isEmpty, partitions.allSatisfy({ writer.offsets(of: $0)?.next == log.end($0) }) { return }
      try write(0)
    }
    throw Broken(promise: "C2: the results do not come to the log's end")
  }
}
