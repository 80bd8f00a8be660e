import Broker
import CommitLog
import Machine
import Metadata
import Peers
import Primitives
import Records
import Security
import Settings
import SimulatedMachine
import Wire

/// A cluster as a person uses it, from a machine of their own. Each request runs the world until it has ended.
final class Region {
  unowned let storm: NodeStorm
  let client: SimulatedProcess
  /// From the operator's login.
  var hidesTransactions = false
  private var channels: [Int: PeerChannel] = [:]

  /// - Parameter client: a name for the person's machine.
  init(_ storm: NodeStorm, client: String) {
    self.storm = storm
    self.client = SimulatedHost("\(storm.cluster.id)-\(client)", in: storm.cluster.world).start()
  }

  var cluster: NodeCluster { storm.cluster }
  var name: String { cluster.id }
  var hosts: [SimulatedHost] { cluster.hosts }
  var nodes: [Node?] { cluster.nodes }
  private var world: SimulatedWorld { cluster.world }

  var isRunning: Bool { storm.present.allSatisfy { nodes[$0]?.isRunning == true } }

  /// Does nothing if the node runs, or does not belong to the cluster.
  func start(_ index: Int) { storm.start(index) }

  func kill(_ index: Int, losesPower: Bool = false) {
    cluster.narrate("\(hosts[index].name) \(losesPower ? "loses its power" : "is killed")")
    if losesPower { hosts[index].losePower() } else { hosts[index].kill() }
    cluster.forget(index)
  }

  func killAll() { for index in storm.present { kill(index) } }

  // MARK: requests

  func makeChannel(_ index: Int) -> PeerChannel {
    PeerChannel(
      client.data, peer: BrokerID(Int32(index + 1)), host: hosts[index].name, port: 9092, clientId: "person",
      log: Logger(level: .error, node: 0) { _ in })
  }

  /// Runs the world until the node has answered, or a second is over.
  func ask<Request: RequestMessage>(_ index: Int, _ request: Request, version: Int16) -> Request.Response? {
    guard nodes[index] != nil else { return nil }
    let channel = channels[index] ?? makeChannel(index)
    channels[index] = channel
    var outcome: Result<Request.Response, PeerFailure>?
    channel.send(request, version: version, timeout: .seconds(1)) { outcome = $0 }
    world.run(for: .seconds(2)) { outcome != nil }
    return try? outcome?.get()
  }

  /// Asks one node after the other, until `isGood` accepts a response.
  @discardableResult
  func insist<Request: RequestMessage>(
    _ request: Request, version: Int16, rounds: Int = 100, _ isGood: (Request.Response) -> Bool
  ) -> Request.Response? {
    for _ in 0..<rounds {
      for index in storm.clients.brokers where nodes[index]?.isRunning == true {
        if let response = ask(index, request, version: version), isGood(response) { return response }
      }
      world.run(for: .milliseconds(100))
    }
    return nil
  }

  var mirrorStatus: MirrorStatus? {
    let askedAt = client.data.wallClock
    let reports = storm.clients.brokers.flatMap {
      ask($0, DescribeLogDirsRequest.forMirrors, version: 4)?.mirrors ?? []
    }
    return MirrorStatus.all(reports, askedAt: askedAt).last { $0.word != .promoted }
      ?? MirrorStatus.all(reports, askedAt: askedAt).last
  }

  // MARK: looking inside

  /// The newest metadata that a node has.
  var image: MetadataImage? { nodes.compactMap { $0?.metadata }.max { $0.end < $1.end }?.image }
  var rights: Set<AccessControlEntry> { image.map { Set($0.security.acls.entries.values) } ?? [] }
  var takesWrites: Bool { image.map { $0.mark(ofTopic: RegionPair.topic)?.role ?? .promoted == .promoted } ?? false }

  func hasPassword(of user: String) -> Bool { image?.security.credentials.values.contains { $0[user] != nil } == true }

  private var places: [TopicPartition] {
    (image.map { Array($0.topics.values) } ?? []).flatMap { topic in
      topic.partitions.indices.map { TopicPartition(topic.name, PartitionID(Int32($0))) }
    }
  }

  private var clientsPlaces: [TopicPartition] { places.filter { !MirrorDefinition.belongsToCluster(topic: $0.topic) } }

  /// Whether all nodes run, and all replicas are in sync.
  var isWhole: Bool { isRunning && places.allSatisfy { leader(of: $0)?.replica.isr.count == replicas(of: $0).count } }

  /// Whether all records are committed.
  var isSettled: Bool {
    clientsPlaces.allSatisfy { place in
      leader(of: place).map { $0.replica.highWatermark == $0.replica.log.logEndOffset } ?? false
    }
  }

  /// For each partition, the replica that knows most to be committed. Compacted logs are left out, because each
  /// cluster cleans them at its own times.
  var logs: RegionLogs {
    var logs = RegionLogs()
    for place in clientsPlaces where !NodeInvariants.isCompacted(place.topic) {
      let batches =
        replicas(of: place).map(\.replica).max { $0.highWatermark < $1.highWatermark }.map(self.batches) ?? []
      logs[place] = Dictionary(batches.map { ($0.header.baseOffset, $0) }) { $1 }
    }
    return logs
  }

  /// The committed ones of both tiers.
  func batches(of replica: Node.Replica) -> [StoredBatch] {
    guard replica.log.hasOffloadedRecords else { return replica.localBatches }
    let offloaded = replica.log.logStartOffset..<replica.log.localStartOffset
    return cluster.batchesInBucket(of: replica.id, in: offloaded) + replica.localBatches
  }

  func replicas(of place: TopicPartition) -> [(node: Int, replica: Node.Replica)] {
    nodes.indices.compactMap { index in nodes[index]?.replica(named: place).map { (index, $0) } }
  }

  /// The one with the highest epoch.
  func leader(of place: TopicPartition) -> (node: Int, replica: Node.Replica)? {
    replicas(of: place).filter(\.replica.isLeader).max { $0.replica.leaderEpoch < $1.replica.leaderEpoch }
  }
}

typealias RegionLogs = [TopicPartition: [Offset: StoredBatch]]

/// A batch as it is in a log.
struct StoredBatch: Equatable {
  var header: RecordBatchHeader
  var bytes: [UInt8]

  var isCommit: Bool {
    header.isControl && bytes.withUnsafeBytes { (try? EndTransactionMarker.read(batch: $0))?.isCommit == true }
  }
}

extension Node.Replica {
  /// The committed ones.
  var localBatches: [StoredBatch] {
    var (all, next): ([StoredBatch], Offset) = ([], log.localStartOffset)
    while next < highWatermark,
      let slice = try? log.locate(from: next, maxBytes: 1 << 20, upTo: highWatermark, minOneBatch: true)
    {
      var bytes = [UInt8](repeating: 0, count: slice.length)
      _ = bytes.withUnsafeMutableBytes { try? slice.read(into: $0) }
      all += StoredBatch.all(in: bytes)
      guard let end = all.last?.header.nextOffset, end > next else { break }
      next = end
    }
    return all
  }
}
