import Broker
import Machine
import Primitives
import Records
import Redundancy
import SimulatedMachine
import Wire

/// Writes records, damages all their replicas, and goes on with reads, writes and restarts.
///
/// - D1: the bucket keeps every batch that it had before the damage.
/// - D2: a batch that the bucket has is served again.
/// - D3: every other acknowledged batch is served or reported as lost, until the loss is acknowledged. Neither a
///   replaced disk nor a broker that misses the acknowledgement changes that.
/// - D4: a consumer gets only batches that were written.
/// - D5: all replicas get back in sync, writes succeed, and consumers reach the log's end.
/// - D6: a batch that is intact on any replica is served again.
final class CorruptionHistory {
  let cluster: NodeCluster
  private(set) var counters = CorruptionSimulation.Counters()
  private let world: CorruptionSimulation.World
  private var random: RandomSource
  private var written = 0

  private static let name = TopicPartition("events", PartitionID(0))
  private static let folder = "/data/events-0"

  init(_ simulation: CorruptionSimulation) throws {
    world = simulation.world
    random = RandomSource(seed: simulation.seed).stream("damage")
    let settings = """
      log.roll.ms=\(random.chance(0.5) ? 200 : 600_000)
      remote.log.storage.system.enable=true
      streamsocial.remote.url=http://bucket/simulated
      streamsocial.remote.keys.location=/keys
      streamsocial.backup.interval.ms=300
      """
    cluster = try NodeCluster(seed: simulation.seed, narrates: simulation.narrates, settings: settings)
    cluster.bucket = SimulatedBucket(in: cluster.world, random: random.stream("requests"))
    cluster.nodeEnded = { [unowned cluster] index, _ in
      cluster.world.schedule(after: .zero) {
        cluster.hosts[index].kill()
        cluster.forget(index)
      }
    }
  }

  func run() throws {
    useBucket(world.backup != .none)
    let policy = [("cleanup.policy", world.compacts ? "compact" : "delete")]
    let creation = CreateTopicsRequest([(Self.name.topic, 1, policy)], replicas: world.replicas)
    try wait("the topic exists") { cluster.ask(0, creation, version: 7) != nil && leader != nil }
    try write(batches: 8)
    try awaitBackup()
    cluster.bucket?.isAway = world.backup == .lagging
    if world.backup == .lagging { try write(batches: 3) }
    let acknowledged = try consume()
    let backedUp = batchesInBucket

    try damageAllReplicas()
    let intact = try intactBatches(among: acknowledged)
    useBucket(world.backup == .complete || world.backup == .lagging)
    try pass(.seconds(3))
    cluster.bucket?.isAway = false
    let remaining = try consume()
    try require(remaining.allSatisfy(acknowledged.contains), "D4: a consumer got a corrupt batch")
    let isAcknowledged = world.backup == .detached && world.acknowledgesEarly
    if isAcknowledged { try checkReports(missing: acknowledged.filter { !remaining.contains($0) }) }
    try stopAll()
    useBucket(world.backup != .none)
    // So much that the leader merges the old pieces with the new records.
    try write(batches: 3, valueBytes: 4000)
    try awaitBackup()
    try require(backedUp.allSatisfy(batchesInBucket.contains), "D1: the bucket has lost a batch")
    let served = try consume()
    try require(intact.allSatisfy(served.contains), "D6: a batch that a replica had was given up")
    guard !isAcknowledged else { return }
    try require(backedUp.allSatisfy(served.contains), "D2: a batch was not repaired")
    try checkReports(missing: acknowledged.filter { !served.contains($0) })
  }

  private func checkReports(missing: [StoredBatch]) throws {
    if world.replicas > 1, let detector = try reportedLosses().first?.broker { try replaceDisk(of: Int(detector) - 1) }
    let losses = try reportedLosses()
    for offset in missing.map(\.header.baseOffset) {
      try require(losses.contains { $0.offsets.contains(offset) }, "D3: offset \(offset) is lost, but not reported")
    }
    try require(world.backup != .complete || losses.isEmpty, "D3: repaired records are reported as lost")
    counters.reportedLosses = losses.count
    counters.fullRepairs = losses.isEmpty ? 1 : 0
    guard !losses.isEmpty else { return }
    // Only one broker gets the acknowledgement, so a replaced one must first have received the ledger.
    try pass(.seconds(2))
    var request = DescribeLogDirsRequest.forMirrors
    request.acknowledgedLosses = losses.map(\.version)
    let index = Int.random(in: cluster.nodes.indices, using: &random)
    try wait("a broker takes the acknowledgement") { cluster.ask(index, request, version: 4)?.errorCode == 0 }
    try stopAll()
    _ = try reportedLosses()
    try pass(.seconds(2))
    try require(try reportedLosses().isEmpty, "D3: an acknowledged loss is reported again")
  }

  // MARK: Damage

  private func intactBatches(among batches: [StoredBatch]) throws -> [StoredBatch] {
    let segments = try cluster.hosts.map(\.disk).filter { $0.exists(Self.folder) }.flatMap { disk in
      try disk.list(Self.folder).filter { $0.hasSuffix(".log") }.map { try disk.contents(of: "\(Self.folder)/\($0)") }
    }
    return batches.filter { batch in segments.contains { $0.contains(batch.bytes) } }
  }

  /// Removes what a new disk would lack: the replica and the ledger.
  private func replaceDisk(of index: Int) throws {
    try stopAll()
    try deleteReplica(on: cluster.hosts[index].disk)
    try cluster.hosts[index].disk.unlink("/data/.data_loss")
  }

  private func deleteReplica(on disk: MemoryFileSystem) throws {
    for name in try disk.list(Self.folder) { try disk.unlink("\(Self.folder)/\(name)") }
    try disk.removeDirectory(Self.folder)
  }

  private func damageAllReplicas() throws {
    // A running broker verifies only batches that it has not just written.
    try pass(.seconds(1))
    let isOnline = world.backup != .detached && random.chance(0.25)
    if !isOnline { try stopAll() }
    // Without its bucket, an empty leader would reuse the offsets of the backup.
    let deletesFolders = !isOnline && world.backup != .detached && random.chance(0.15)
    let commonSeed = random.next()
    for disk in cluster.hosts.map(\.disk) where disk.exists(Self.folder) {
      var draw = RandomSource(seed: world.isCorrelated ? commonSeed : random.next())
      if deletesFolders {
        try deleteReplica(on: disk)
        counters.deletedFolders += 1
      } else {
        try damageSegment(on: disk, onlyFlips: isOnline, using: &draw)
      }
    }
  }

  private func damageSegment(on disk: MemoryFileSystem, onlyFlips: Bool, using draw: inout RandomSource) throws {
    let paths = try disk.list(Self.folder).filter { $0.hasSuffix(".log") }.sorted().map { "\(Self.folder)/\($0)" }
    guard let path = try paths.filter({ try !disk.contents(of: $0).isEmpty }).randomElement(using: &draw) else {
      return
    }
    let sizes = StoredBatch.all(in: try disk.contents(of: path)).map(\.bytes.count)
    let index = Int.random(in: sizes.indices, using: &draw)
    // Within the part of the batch that its checksum covers.
    let position = sizes[..<index].reduce(0, +) + Int.random(in: 17..<sizes[index], using: &draw)
    if onlyFlips || draw.chance(0.4) {
      cluster.narrate("a bit flips in \(path) at \(position)")
      disk.flipBit(of: path, at: position, bit: Int.random(in: 0..<8, using: &draw))
      counters.flippedBits += 1
    } else if draw.chance(0.5) {
      cluster.narrate("\(path) is deleted")
      try disk.unlink(path)
      counters.deletedSegments += 1
    } else {
      cluster.narrate("\(path) is truncated at \(position)")
      try disk.open(path, create: false).truncate(to: position)
      counters.truncatedSegments += 1
    }
  }

  // MARK: Clients

  /// Nil unless all replicas are in sync.
  private var leader: (index: Int, replica: Node.Replica)? {
    for (index, node) in cluster.nodes.enumerated() where node?.isRunning == true {
      guard let replica = node?.replica(named: Self.name), replica.isLeader else { continue }
      if replica.isr.count == world.replicas { return (index, replica) }
    }
    return nil
  }

  private func write(batches: Int, valueBytes: Int = 10) throws {
    for _ in 0..<batches {
      var builder = RecordBatchBuilder()
      for _ in 0..<Int.random(in: 1...3, using: &random) {
        written += 1
        let value = [UInt8](repeating: 7, count: valueBytes)
        builder.append(key: Array("\(written)".utf8), value: value, timestamp: cluster.client.data.wallClock)
      }
      var request = ProduceRequest()
      request.acks = -1
      request.timeoutMs = 1000
      request.topicData = [.init()]
      request.topicData[0].name = Self.name.topic
      request.topicData[0].partitionData = [.init()]
      request.topicData[0].partitionData[0].records = .owned(try builder.build())
      try wait("a write succeeds") {
        let response = leader.flatMap { cluster.ask($0.index, request, version: 11) }
        return response?.responses.first?.partitionResponses.first?.errorCode == 0
      }
      // A restart begins a new leader epoch.
      if random.chance(0.1) { try stopAll() }
    }
  }

  /// The batches with records, up to the log's end.
  private func consume() throws -> [StoredBatch] {
    var batches: [StoredBatch] = []
    var request = FetchRequest()
    request.topics = [.init()]
    request.topics[0].topic = Self.name.topic
    request.topics[0].partitions = [.init()]
    request.topics[0].partitions[0].partitionMaxBytes = 1 << 20
    try wait("a consumer reaches the end") {
      guard let (index, replica) = leader else { return false }
      let position = batches.last?.header.nextOffset ?? .zero
      request.topics[0].partitions[0].fetchOffset = position.rawValue
      let row = cluster.ask(index, request, version: 12)?.responses.first?.partitions.first
      if case .owned(let bytes)? = row?.records { batches += StoredBatch.all(in: bytes) }
      return position >= replica.log.logEndOffset
    }
    return batches.filter { $0.header.recordCount != 0 }
  }

  /// The entries of all brokers, not merged.
  private func reportedLosses() throws -> [DataLoss] {
    let request = DescribeLogDirsRequest.forMirrors
    var reports: [StorageReport] = []
    try wait("all brokers report") {
      reports = cluster.nodes.indices.compactMap { cluster.ask($0, request, version: 4)?.storage }
      return reports.count == cluster.nodes.count && leader != nil
    }
    return reports.flatMap { $0.losses.lost + $0.underRepair }
  }

  // MARK: The cluster

  private func useBucket(_ isUsed: Bool) { cluster.nodesWithoutBucket = isUsed ? [] : Set(cluster.nodes.indices) }

  private var batchesInBucket: [StoredBatch] {
    leader.map { cluster.batchesInBucket(of: $0.replica.id, in: .zero..<Offset(.max)) } ?? []
  }

  private func awaitBackup() throws {
    guard world.backup != .none else { return }
    try wait("the backup is complete") {
      leader.map { cluster.manifest(of: $0.replica.id)?.end == $0.replica.log.logEndOffset } ?? false
    }
  }

  private func stopAll() throws {
    for (host, node) in zip(cluster.hosts, cluster.nodes) { host.process?.control.submit { node?.stop("asked to") } }
    cluster.world.run(for: .seconds(60)) { [cluster] in cluster.nodes.allSatisfy { $0 == nil } }
    try require(cluster.nodes.allSatisfy { $0 == nil }, "S1: a node does not stop")
  }

  private func pass(_ span: TimeSpan) throws {
    let end = cluster.world.time + span
    try wait("time passes") { cluster.world.time >= end }
  }

  /// Meanwhile starts the nodes that do not run, as a supervisor would.
  private func wait(_ expectation: String, until isMet: () -> Bool) throws {
    let deadline = cluster.world.time + .seconds(40)
    repeat {
      try require(cluster.world.time < deadline, "D5: timed out before \(expectation)")
      for index in cluster.nodes.indices where cluster.nodes[index] == nil { try cluster.start(index) }
      cluster.world.run(for: .milliseconds(80))
    } while !isMet()
  }

  private func require(_ holds: Bool, _ violation: String) throws {
    if !holds { throw Violation(text: violation) }
  }
}
