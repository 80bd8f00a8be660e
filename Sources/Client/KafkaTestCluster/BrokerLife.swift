import Broker
import EventLoop
import Machine
import NodeConfiguration
import PosixFiles
import Primitives
import Synchronization

/// A running broker: a node on two threads of this process.
///
/// It stays in memory until both threads have ended, even if nobody else refers to it.
final class BrokerLife: @unchecked Sendable {
  private let control: EventLoop
  private let data: EventLoop
  private let networks: [CuttableLoop]
  private let folder: TemporaryFolder
  private let log: @Sendable (String) -> Void
  /// Created and used on the control loop. Released when both loops have ended.
  private var node: Node?
  private let threads = Atomic(2)
  private let running = Milestone<Result<Void, TestClusterError>>()
  private let ended = Milestone<Void>()
  /// The control loop reports that the broker runs, and the data loop opens its port. Either may come first.
  private let readiness = Mutex((runs: false, listens: false))

  private static let patience = Duration.seconds(30)

  /// Starts a broker that keeps its data in the folder `name`.
  init(_ properties: String, in folder: TemporaryFolder, name: String, log: @escaping @Sendable (String) -> Void) throws
  {
    let configuration = try BrokerConfiguration(parsing: properties, file: name)
    self.folder = folder
    self.log = log
    try folder.make(name)
    control = try EventLoop()
    data = try EventLoop()
    networks = [CuttableLoop(control), CuttableLoop(data)]
    control.runOnNewThread {
      do {
        let node = try self.makeNode(configuration)
        try node.start()
        self.data.runOnNewThread({}, done: self.threadEnded)
      } catch {
        self.running.reach(.failure(TestClusterError("\(name) could not start: \(error)")))
        self.control.stop()
        self.threadEnded()
      }
    } done: {
      self.threadEnded()
    }
  }

  private func makeNode(_ configuration: BrokerConfiguration) throws -> Node {
    let machine = Machine(
      control: networks[0], data: networks[1], files: PosixFileSystem(survivesPowerLoss: false),
      random: RandomSource(seed: .random(in: 0 ... .max)), secrets: SystemRandomNumberGenerator(),
      boot: MachineBoot.identity, log: log
    ) { [weak self] end in
      self?.running.reach(.failure(TestClusterError("the broker has ended: \(end)")))
      self?.kill()
    }
    networks[1].opened = { [weak self] in self?.note(listens: true) }
    let node = try Node(configuration, on: machine) { [weak self] state, _ in self?.note(runs: state == .running) }
    self.node = node
    return node
  }

  private func note(runs: Bool = false, listens: Bool = false) {
    let servesClients = readiness.withLock { known in
      known = (known.runs || runs, known.listens || listens)
      return known.runs && known.listens
    }
    if servesClients { running.reach(.success(())) }
  }

  /// The last thread to end cleans up for both, because the remaining work of one loop may refer to objects of the
  /// other.
  private func threadEnded() {
    guard threads.subtract(1, ordering: .acquiringAndReleasing).newValue == 0 else { return }
    control.end()
    data.end()
    node = nil
    running.reach(.failure(TestClusterError("the broker was stopped before it served clients")))
    ended.reach(())
  }

  /// Ends the broker at once.
  func kill() {
    for loop in [control, data] { loop.submit { loop.stop() } }
  }

  /// Shuts the broker down cleanly.
  func stop() {
    control.submit { self.node?.stop("requested by the test") }
  }

  func waitUntilRunning() async throws {
    let alarm = Task { [running] in
      try await Task.sleep(for: Self.patience)
      running.reach(.failure(TestClusterError("a broker did not serve clients within \(Self.patience)")))
    }
    defer { alarm.cancel() }
    try await running.value.get()
  }

  func waitUntilEnded() async { await ended.value }
  var hasEnded: Bool { ended.isReached }

  /// Connects both loops to the network, or cuts them off. Returns when this is done.
  func connect(_ isConnected: Bool) async {
    for network in networks {
      let done = Milestone<Void>()
      network.submit {
        network.isCut = !isConnected
        done.reach(())
      }
      await done.value
    }
  }
}
