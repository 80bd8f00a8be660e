import Broker
import Libc
import Primitives
import ProcessResources

/// Kafka brokers for tests. They run in the test's own process, on free ports of this machine, and store their data in
/// a temporary folder.
///
///     let cluster = try await KafkaTestCluster.start()
///     let producer = try Producer(bootstrapServers: cluster.bootstrapServers)
///     try await cluster.kill(1)
///     // … all acknowledged records are still there …
///
/// Any Kafka client can use them. They are the same brokers as in `streamsocial-broker`, except that they do not wait
/// for the disk. So data survives `kill`, but not a power failure.
public actor KafkaTestCluster {
  /// The brokers' ids: 1, 2, 3.
  public nonisolated let brokers: [Int]
  /// The addresses of all brokers, for clients.
  public nonisolated let bootstrapServers: String

  private let addresses: [BrokerAddress]
  private let folder: TemporaryFolder
  private let settings: [String: String]
  private let log: @Sendable (String) -> Void
  /// The brokers that were started and not stopped or killed since.
  private var lives: [Int: BrokerLife] = [:]

  /// Starts the brokers. Returns when all of them serve clients.
  ///
  /// - Parameters:
  ///   - settings: for all brokers, with Kafka's names, such as `"num.partitions": "6"`.
  ///   - log: receives each line of the brokers' logs, on any thread.
  public static func start(
    brokers: Int = 3, settings: [String: String] = [:], log: @escaping @Sendable (String) -> Void = { _ in }
  ) async throws -> KafkaTestCluster {
    guard (1...99).contains(brokers) else {
      throw TestClusterError("a test cluster has 1 to 99 brokers, not \(brokers)")
    }
    // Otherwise a write to a closed connection would end the test's process.
    signal(SIGPIPE, SIG_IGN)
    ProcessLimits.raiseOpenFiles()
    let cluster = try KafkaTestCluster(brokers, settings, log)
    do {
      try await withThrowingTaskGroup { group in
        for broker in cluster.brokers { group.addTask { try await cluster.start(broker) } }
        try await group.waitForAll()
      }
    } catch {
      await cluster.stop()
      throw error
    }
    return cluster
  }

  private init(_ count: Int, _ settings: [String: String], _ log: @escaping @Sendable (String) -> Void) throws {
    brokers = Array(1...count)
    addresses = try brokers.map { _ in try BrokerAddress() }
    #if !os(Linux)
      for address in addresses { address.letGo() }
    #endif
    bootstrapServers = addresses.map(\.clients.text).joined(separator: ",")
    folder = try TemporaryFolder()
    let copies = min(count, 3)
    let standard = [
      "default.replication.factor": "\(copies)", "offsets.topic.replication.factor": "\(copies)",
      "min.insync.replicas": "\(max(1, copies - 1))", "offsets.topic.num.partitions": "3", "log.level": "info",
      "transaction.state.log.replication.factor": "\(copies)", "transaction.state.log.num.partitions": "3",
      "transaction.state.log.min.isr": "\(max(1, copies - 1))", "log.flush.interval.messages": "\(Int64.max)",
    ]
    self.settings = standard.merging(settings) { $1 }
    self.log = log
  }

  /// Ends the brokers if the test did not call `stop()`.
  deinit { for life in lives.values { life.kill() } }

  /// The address of one broker.
  public nonisolated func address(of broker: Int) throws -> String { try place(of: broker).clients.text }

  private nonisolated func place(of broker: Int) throws -> BrokerAddress {
    guard brokers.contains(broker) else {
      throw TestClusterError("there is no broker \(broker); the brokers are 1 to \(brokers.count)")
    }
    return addresses[broker - 1]
  }

  /// Starts a stopped or killed broker again, with its old data. Returns when it serves clients, which needs a majority
  /// of the brokers. So if fewer run, start several at the same time.
  public func start(_ broker: Int) async throws {
    _ = try place(of: broker)
    if lives[broker]?.hasEnded ?? true {
      lives[broker] = try BrokerLife(properties(of: broker), in: folder, name: "broker-\(broker)", log: log)
    }
    try await lives[broker]?.waitUntilRunning()
  }

  /// Kills a broker at once, like `kill -9`: its connections break, and it writes nothing more.
  public func kill(_ broker: Int) async throws { try await end(broker) { $0.kill() } }

  /// Shuts a broker down cleanly: its partitions get other leaders first.
  public func stop(_ broker: Int) async throws { try await end(broker) { $0.stop() } }

  private func end(_ broker: Int, _ how: (BrokerLife) -> Void) async throws {
    _ = try place(of: broker)
    guard let life = lives[broker] else { return }
    how(life)
    await life.waitUntilEnded()
    if lives[broker] === life { lives[broker] = nil }
  }

  /// Cuts a broker off from clients and other brokers. Nothing reaches it and nothing leaves it, but no connection
  /// breaks.
  public func cutOff(_ broker: Int) async throws { try await connect(broker, false) }

  /// Connects a broker again after `cutOff`.
  public func rejoin(_ broker: Int) async throws { try await connect(broker, true) }

  private func connect(_ broker: Int, _ isConnected: Bool) async throws {
    _ = try place(of: broker)
    guard let life = lives[broker] else { throw TestClusterError("broker \(broker) is not running; start it first") }
    await life.connect(isConnected)
  }

  /// Ends all brokers at once and removes their data.
  public func stop() async {
    let all = lives.values
    lives = [:]
    for life in all { life.kill() }
    for life in all { await life.waitUntilEnded() }
    folder.remove()
  }

  private func properties(of broker: Int) -> String {
    let place = addresses[broker - 1]
    let voters = zip(brokers, addresses).map { "\($0)@\($1.controllers.text)" }.joined(separator: ",")
    return """
      node.id=\(broker)
      cluster.id=test-cluster
      streamsocial.founding.wait.ms=0
      listeners=PLAINTEXT://\(place.clients.text),CONTROLLER://\(place.controllers.text)
      controller.quorum.voters=\(voters)
      \(PropertiesFile.line("log.dirs", "\(folder.path)/broker-\(broker)"))

      """ + settings.sorted { $0.key < $1.key }.map { PropertiesFile.line($0.key, $0.value) + "\n" }.joined()
  }
}

/// An error of a test cluster. The text says what went wrong.
public struct TestClusterError: Error, CustomStringConvertible {
  public let description: String
  init(_ description: String) { self.description = description }
}
