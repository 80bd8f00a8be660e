import Checker
import KafkaClient

/// The topic with the entries of transfers. The key is the account, and the value is `RUN TRANSFER CHANGE`.
struct LedgerTopic: Sendable {
  static let name = "demo-ledger"

  let servers: String
  /// Tells this run's entries from those of earlier ones.
  let run: Int64
  private let partitions: [TopicPartition]

  /// Creates the topic if it is missing, and waits until all its replicas are in sync.
  init(servers: String, partitions count: Int32) async throws {
    self.servers = servers
    run = WallClock.milliseconds
    let admin = try await Admin.connect(to: servers)
    let replicas = min(3, try await admin.broker.clusterState(ofTopics: []).brokers.count)
    do throws(BrokerError) {
      try await admin.createTopic(
        Self.name, partitions: count, replicationFactor: Int16(replicas),
        settings: [("min.insync.replicas", "\(max(1, replicas - 1))")])
    } catch {
      guard case .refused(code: .topicAlreadyExists, _) = error else { throw error }
    }
    let watch = ClusterWatch(servers: ServerAddress.list(servers) ?? [], limit: DemoRun.limit, names: [Self.name])
    guard await watch.allInSync() != nil else { throw LabError("the replicas of \(Self.name) did not get in sync") }
    partitions = try await admin.topics(named: [Self.name]).flatMap(\.partitions).map {
      TopicPartition(Self.name, PartitionID($0.id))
    }
  }

  func entry(ofTransfer number: Int, account: Int, change: Int) -> ProducerRecord {
    ProducerRecord(topic: Self.name, key: "\(account)", value: "\(run) \(number) \(change)")
  }

  /// Reads the entries with a new client. A commit is answered before its markers are written, so it waits for these.
  func read(into ledger: Ledger) async throws -> Ledger {
    let deadline = ContinuousClock.now + DemoRun.limit
    while await isHeldBack() {
      guard .now < deadline else { throw LabError("a transaction in \(Self.name) did not end within a minute") }
      try await Task.sleep(for: .milliseconds(50))
    }
    return try await WorkerThread.run { () throws(ClientError) in
      var ledger = ledger
      try LogRead.each(named: partitions.map { ($0.topic, $0.partition.rawValue) }, bootstrapServers: servers) {
        record in
        let fields = record.text.split(separator: " ").map { Int($0) ?? -1 }
        guard fields.count == 3, fields[0] == run else { return true }
        let account = Int(String(decoding: record.key ?? [], as: UTF8.self)) ?? -1
        ledger.read(transfer: fields[1], account: account, change: fields[2])
        return true
      }
      return ledger
    }
  }

  private func isHeldBack() async -> Bool {
    guard let held = try? await Admin.connect(to: servers).heldPartitions(of: partitions) else { return true }
    return !held.rows.isEmpty || !held.failures.isEmpty
  }
}
