import CommitLog
import LogStore
import Machine
import Primitives
import Settings
import SimulatedMachine

/// What a node would find if its machine lost power now. It works on a copy of the disk, so the history goes on as if
/// nothing had happened.
final class PowerCutTrial {
  static let directory = "/data"
  static let journal = "\(directory)/\(LogDirectory.journalName)"

  let disk: MemoryFileSystem
  private let host: SimulatedHost
  private var random: RandomSource
  /// What the starts have written to the broker's log.
  private(set) var lines: [String] = []

  init(of host: SimulatedHost, seed: UInt64) {
    self.host = host
    disk = host.disk.copy()
    random = RandomSource(seed: seed)
  }

  /// The paths of the journal's files, the oldest first.
  var journalFiles: [String] {
    let numbers = ((try? disk.list(Self.journal)) ?? []).compactMap { Int($0.dropLast(".log".count)) }
    return numbers.sorted().map { "\(Self.journal)/\($0).log" }
  }

  func hasSaid(_ text: String) -> Bool { lines.contains { $0.contains(text) } }

  func cutPower() { disk.crash(using: &random) }

  /// Starts, and loses power before the start has ended. Returns false if it was over before.
  func interruptStart(hasKeptPageCache: Bool) -> Bool {
    disk.operationsUntilPowerCut = Int.random(in: 0...80, using: &random)
    let isInterrupted = (try? start(hasKeptPageCache: hasKeptPageCache)) == nil
    cutPower()
    return isInterrupted
  }

  /// Opens the logs as a node does.
  @discardableResult
  func start(hasKeptPageCache: Bool = false) throws -> LogStore {
    // A whole world runs on one thread.
    nonisolated(unsafe) weak let trial = self
    let store = LogStore(
      directory: LogDirectory(path: Self.directory, fileSystem: disk), files: disk, nodeID: BrokerID(1),
      configuration: SettingSources(), wasCleanShutdown: false, boot: hasKeptPageCache ? host.bootIdentity : nil,
      random: random, log: Logger(level: .info, node: 0) { trial?.lines.append($0) })
    try store.load(wallClock: host.process?.control.wallClock ?? 0)
    return store
  }
}
