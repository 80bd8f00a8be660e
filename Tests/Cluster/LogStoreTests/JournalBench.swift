import CommitLog
import Machine
import Primitives
import Records
import Settings
import SimulatedMachine

@testable import LogStore

/// The logs of a broker on a simulated machine. All of them sync each append, and a test stands in for their partitions.
final class JournalBench {
  let world: SimulatedWorld
  let host: SimulatedHost
  private(set) var store: LogStore!
  private let settings: [String: String]

  var disk: MemoryFileSystem { host.disk }
  var directory: LogDirectory { LogDirectory(path: "logs", fileSystem: disk) }
  var folder: String { directory.journalFolder }
  var journalFiles: [String] { (try? disk.list(folder))?.map { "\(folder)/\($0)" } ?? [] }

  init(seed: UInt64 = 1, settings: [String: String] = [:]) throws {
    self.settings = settings
    world = SimulatedWorld(seed: seed)
    host = SimulatedHost("node", in: world)
    try disk.makeDirectory("logs")
    _ = try directory.open(clusterID: "ours", nodeID: BrokerID(1), newDirectoryID: UUID128(high: 1, low: 1))
    disk.losesNewFolders = true
    try start()
  }

  deinit {
    store.journal?.release()
    world.end()
  }

  /// Starts a process. One that still runs is killed.
  func start() throws {
    store?.journal?.release()
    let process = host.start()
    let directory = LogDirectory(path: "logs", fileSystem: process.files)
    store = LogStore(
      directory: directory, files: process.files, nodeID: BrokerID(1), configuration: SettingSources(file: settings),
      wasCleanShutdown: try directory.takeCleanShutdown() != nil, boot: host.bootIdentity,
      random: RandomSource(seed: world.random.next()), log: Logger(level: .error, node: 1) { _ in })
    store.loop = process.data
    try store.load(wallClock: 0)
  }

  /// A clean shutdown.
  func stop() {
    run()
    store.close(brokerEpoch: BrokerEpoch(1)) {}
    world.run(for: .seconds(1))
  }

  func cutPowerAndStart() throws {
    host.losePower()
    try start()
  }

  func makeLog(_ index: Int32 = 0, topic: TopicID = postsID) throws -> PartitionLog {
    var config = LogConfig()
    config.flushMessages = 1
    let plan = store.plan(TopicIDPartition(topic, PartitionID(index)), topic: "posts", config: config)
    let log = try plan.make(wallClock: 0).result.get()
    log.hasLostItsEnd = false
    store.adopt(log, name: plan.name)
    store.connectJournal(to: log, topic: topic, name: plan.name)
    return log
  }

  /// The log that the start has found.
  func foundLog(_ index: Int32 = 0) -> PartitionLog? { store.open[TopicPartition("posts", PartitionID(index))] }

  /// Lets time pass, with the broker's ticks.
  func run(milliseconds: Int64 = 20) {
    for _ in 0..<milliseconds / 20 {
      world.run(for: .milliseconds(20))
      store.tick(at: world.time, wallClock: 0)
    }
  }
}

extension PartitionLog {
  /// Appends a batch for each text.
  func add(_ texts: String..., epoch: Int32 = 0) throws {
    for text in texts {
      var builder = RecordBatchBuilder()
      builder.append(key: nil, value: Array(text.utf8), timestamp: 0)
      var batch = try builder.build()
      _ = try batch.withUnsafeMutableBytes { try append($0, leaderEpoch: LeaderEpoch(epoch), now: 0) }
    }
  }
}
