import Database
import Primitives
import Sinks
import Social

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// Two processes of one group use real files and a log in memory. A seed selects who reads when, rebalances, pauses,
/// crashes between any two steps, power losses, and records that the client loses. In the end every table must match
/// the log.
final class SimulatedConsumers {
  private struct Owner {
    var file: PartitionFile
    /// The next offset that the client reads.
    var position: Int64
    /// Records that were read before a pause and are written after it.
    var held: [LogRecord]?
  }

  private let sink: Sink
  private let mistake: ConsumerWorld.Mistake
  private let narrates: Bool
  private let root: String
  private var directory: String
  private var random: RandomSource
  private var log = MemoryLog()
  private var crowd: Crowd
  private var owners: [[PartitionName: Owner]] = [[:], [:]]
  /// The offsets committed to Kafka.
  private var committed: [PartitionName: Int64] = [:]
  private var lostOffsets: [PartitionName: Set<Int64>] = [:]
  /// The number of steps until the next crash. `snapshot` is the copy of the files from that moment.
  private var fuse: Int?
  private var snapshot: String?
  private var snapshots = 0
  private var stepNumber = 0
  private(set) var counters = ConsumerCounters()
  private(set) var trace = ContentHash()
  /// A description of all events. Empty unless `narrates` is true.
  private(set) var story: [String] = []

  private let partitions: [PartitionName]

  init(_ world: ConsumerWorld, seed: UInt64, narrates: Bool) {
    sink = world.sink
    mistake = world.mistake
    self.narrates = narrates
    random = RandomSource(seed: seed).stream("consumers")
    crowd = Crowd(seed: seed)
    crowd.retriesByRoundRobin = world.mistake == .retriesByRoundRobin
    partitions = world.sink.topics.flatMap { topic in (0..<2).map { PartitionName(topic, $0) } }
    // Use memory if possible, because this does not test the disk.
    let manager = FileManager.default
    let base = manager.fileExists(atPath: "/dev/shm") ? "/dev/shm" : manager.temporaryDirectory.path
    root = "\(base)/streamsocial-sinks-\(UUID().uuidString)"
    directory = "\(root)/0"
  }

  deinit { try? FileManager.default.removeItem(atPath: root) }

  /// Runs all steps. Returns the first broken promise, or nil.
  func run() -> String? {
    do {
      for _ in 0..<150 { try step() }
      narrate("all faults end")
      owners = [[:], [:]]
      fuse = nil
      for partition in partitions {
        guard try readToTheEnd(partition) else { return "C2: \(partition) does not come to its end" }
        if let violation = try Verdict.violation(sink, partition, log, in: directory) { return violation }
      }
      return nil
    } catch {
      return "C1: \(error)"
    }
  }

  private func narrate(_ text: @autoclosure () -> String) {
    if narrates { story.append("[step \(stepNumber)] \(text())") }
  }

  private func step() throws {
    stepNumber += 1
    let partition = partitions[Int(random.next() % UInt64(partitions.count))]
    let process = Int(random.next() % 2)
    switch random.next() % 100 {
    case 0..<35: for _ in 0...(random.next() % 12) { crowd.act(on: &log) }
    case 35..<85: try poll(process, partition)
    case 85..<91: try claim(process, partition)
    case 91..<95: fuse = Int(random.next() % 25)
    case 95..<97: try restart(cutsPower: random.chance(0.5))
    case 97: try loseLog()
    default:
      // A former owner learns that it has lost the partition.
      narrate("process \(process + 1) no longer has \(partition)")
      owners[process][partition] = nil
    }
  }

  private func claim(_ process: Int, _ partition: PartitionName) throws {
    counters.claims += 1
    if mistake == .startAtKafkasOffset, let offset = committed[partition],
      let path = try? Verdict.newestFile(sink, partition, in: directory), FileManager.default.fileExists(atPath: path)
    {
      let connection = try Connection(path: path, .write)
      // After a power loss, there may be no tables yet.
      if try connection.integer("SELECT count(*) FROM sqlite_schema WHERE name = 'cursor'") == 1 {
        try connection.execute("UPDATE cursor SET next = \(offset), tail = NULL")
      }
    }
    let file = try PartitionFile.claim(
      sink, of: partition, counts: MemoryLog.counts, log: log.range(partition), in: directory,
      rebuild: random.chance(0.03))
    narrate("process \(process + 1) claims \(partition) and continues at offset \(file.next)")
    file.onStep = { [unowned self] in crashMaybe() }
    owners[process][partition] = Owner(file: file, position: file.position)
  }

  /// Reads some records and writes them, perhaps much later, when another process may own the partition.
  private func poll(_ process: Int, _ partition: PartitionName) throws {
    guard var owner = owners[process][partition] else {
      // If nobody owns the partition, claim it.
      if !owners.contains(where: { $0[partition] != nil }) { try claim(process, partition) }
      return
    }
    var records = owner.held ?? log.read(partition, from: owner.position, limit: 1 + Int(random.next() % 20))
    if owner.held == nil {
      owner.position = records.last.map { $0.offset + 1 } ?? owner.position
      // A record that is lost twice cannot be told from a real gap.
      if records.count > 2, random.chance(0.05), case let place = Int(random.next() % UInt64(records.count - 1)),
        lostOffsets[partition, default: []].insert(records[place].offset).inserted
      {
        counters.lostRecords += 1
        let lost = records.remove(at: place)
        narrate("the client of process \(process + 1) loses the record of \(partition) at offset \(lost.offset)")
      }
      if random.chance(0.15) {
        counters.pauses += 1
        narrate("process \(process + 1) pauses with \(records.count) records of \(partition)")
        owner.held = records
        owners[process][partition] = owner
        return
      }
    }
    owner.held = nil
    let outcome = try owner.file.apply(records)
    trace.add(random.state)
    trace.add(UInt64(bitPattern: owner.file.next))
    narrate("process \(process + 1) writes \(records.count) records of \(partition): \(outcome) to \(owner.file.next)")
    switch outcome {
    case .applied: break
    case .readAgain:
      counters.repeatedReads += 1
      owner.position = owner.file.position
    case .fenced:
      counters.fencedOwners += 1
      owners[process][partition] = nil
      if snapshot != nil { try restart(cutsPower: false) }
      return
    }
    if random.chance(0.3) { committed[partition] = owner.file.next }
    owners[process][partition] = owner
    if snapshot != nil { try restart(cutsPower: random.chance(0.4)) }
  }

  /// Called between any two steps of the files.
  private func crashMaybe() {
    guard let left = fuse else { return }
    fuse = left > 0 ? left - 1 : nil
    if left == 0 { snapshot = copyFiles() }
  }

  /// Copies the databases and their logs in their present state. SQLite creates the log's index (`-shm`) again.
  /// (Copying would release the locks of other processes, but there are none.)
  private func copyFiles() -> String {
    snapshots += 1
    let target = "\(root)/\(snapshots)"
    let manager = FileManager.default
    try? manager.createDirectory(atPath: "\(target)/\(sink.rawValue)", withIntermediateDirectories: true)
    for name in (try? manager.contentsOfDirectory(atPath: "\(directory)/\(sink.rawValue)")) ?? []
    where !name.hasSuffix("-shm") {
      try? manager.copyItem(
        atPath: "\(directory)/\(sink.rawValue)/\(name)", toPath: "\(target)/\(sink.rawValue)/\(name)")
    }
    return target
  }

  /// Both processes crash. The files return to the snapshot, or stay as they are if there is none.
  private func restart(cutsPower: Bool) throws {
    if cutsPower { counters.powerLosses += 1 } else { counters.crashes += 1 }
    narrate("both processes \(cutsPower ? "lose power" : "crash")\(snapshot == nil ? "" : " during a write")")
    let files = snapshot ?? copyFiles()
    snapshot = nil
    fuse = nil
    owners = [[:], [:]]
    try? FileManager.default.removeItem(atPath: directory)
    directory = files
    if cutsPower { try damageLogs() }
  }

  /// After a power loss, only a part of the unsynced data may exist. So each database's log ends at any position, or
  /// lacks a page.
  private func damageLogs() throws {
    let folder = "\(directory)/\(sink.rawValue)"
    for name in try FileManager.default.contentsOfDirectory(atPath: folder).sorted() where name.hasSuffix("-wal") {
      var data = try Data(contentsOf: URL(fileURLWithPath: "\(folder)/\(name)"))
      if data.isEmpty { continue }
      let place = Int(random.next() % UInt64(data.count))
      if random.chance(0.5) {
        data = data.prefix(place)
      } else {
        data.replaceSubrange(place..<min(data.count, place + 4096), with: Data(count: min(4096, data.count - place)))
      }
      try data.write(to: URL(fileURLWithPath: "\(folder)/\(name)"))
    }
  }

  /// The brokers lose the log's end, so the files are ahead of the log. Then the log gets other records.
  private func loseLog() throws {
    counters.lostLogEnds += 1
    narrate("the brokers lose the log's end")
    try restart(cutsPower: false)
    for partition in partitions { log.cut(partition, keeping: 0.5 + Double(random.next() % 50) / 100) }
    for partition in committed.keys { committed[partition] = min(committed[partition] ?? 0, log.end(partition)) }
    for _ in 0...(random.next() % 200) { crowd.act(on: &log) }
  }

  private func readToTheEnd(_ partition: PartitionName) throws -> Bool {
    try claim(0, partition)
    guard var owner = owners[0].removeValue(forKey: partition) else { return false }
    // More rounds would mean an endless loop.
    for _ in 0..<10_000 {
      let records = log.read(partition, from: owner.position, limit: 100)
      if records.isEmpty { return owner.file.next == log.end(partition) }
      owner.position = (records.last?.offset ?? 0) + 1
      if try owner.file.apply(records) != .applied { owner.position = owner.file.position }
    }
    return false
  }
}
