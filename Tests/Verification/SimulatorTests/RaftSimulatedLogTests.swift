import Consensus
import Primitives
import Quorum
import Records
import SimulatedMachine
import Simulator
import Testing

/// Goal: for `RaftNode`, the log of the quorum's simulation is like the shipped one. Otherwise the simulation would
/// prove little. Method: both get the same random calls and lose power, and must agree after each call. In the end, an
/// empty log copies each of them, as a follower does.
@Test(arguments: 0..<100) func theSimulatedLogIsLikeTheShippedOne(seed: Int) throws {
  var random = RandomSource(seed: UInt64(seed))
  var logs = try TwinLogs()
  var epoch = LeaderEpoch(1)
  var committed = Offset.zero
  try logs.begin(epoch)
  for _ in 0..<40 {
    // Committed records are never truncated, and only they are in snapshots.
    let offset = Offset(Int64.random(in: committed.rawValue...logs.shipped.endOffset.rawValue, using: &random))
    switch Int.random(in: 0..<10, using: &random) {
    case 0, 1:
      epoch = epoch.next
      try logs.begin(epoch)
    case 2, 3: try logs.truncate(to: offset)
    case 4:
      committed = offset
      try logs.createSnapshot(at: offset)
    case 5:
      try logs.append(epoch)
      try logs.losePower(&random)
    default: try logs.append(epoch)
    }
    logs.compare(upTo: epoch)
  }
  var copies = try TwinLogs()
  try follow(logs.simulated, with: &copies.simulated, in: epoch)
  try follow(logs.shipped, with: &copies.shipped, in: epoch)
  copies.compare(upTo: epoch)
  #expect(copies.shipped.end == logs.shipped.end)
}

/// Copies a whole log, one batch after the other. Each batch fits only once.
private func follow<Log: RaftLog>(_ leader: Log, with log: inout Log, in epoch: LeaderEpoch) throws {
  if let id = leader.latestSnapshot {
    let content = try leader.readSnapshot(id, position: 0, maxBytes: 1 << 20)
    try log.writeSnapshot(id, position: 0, bytes: content[...])
    try log.installSnapshot(id)
  }
  while log.endOffset < leader.endOffset {
    let batch = try leader.read(from: log.endOffset, maxBytes: 1)
    try log.appendFetched(batch[...], leaderEpoch: epoch)
    try log.flush()
    do throws(RaftLogError) {
      try log.appendFetched(batch[...], leaderEpoch: epoch)
      Issue.record("the batch before \(log.endOffset) was appended again")
      return
    } catch {
      guard case .corrupt = error else { throw error }
    }
  }
}

/// The simulated and the shipped log of one node.
private struct TwinLogs {
  var simulated = RaftSimulatedLog()
  var shipped: MetadataLog
  private let disk = MemoryFileSystem()

  init() throws {
    try disk.makeDirectory("log")
    shipped = try Self.open(disk)
  }

  private static func open(_ disk: MemoryFileSystem) throws -> MetadataLog {
    try MetadataLog(directory: "log", files: disk, wasCleanShutdown: false, wallClock: { 0 }, beforeLoss: {})
  }

  mutating func begin(_ epoch: LeaderEpoch) throws {
    let change = LeaderChange(leader: ReplicaKey(id: BrokerID(1)), voters: [], grantingVoters: [])
    _ = try simulated.appendLeaderChange(change, epoch: epoch)
    _ = try shipped.appendLeaderChange(change, epoch: epoch)
    try flush()
  }

  mutating func append(_ epoch: LeaderEpoch) throws {
    var batch = RecordBatchBuilder()
    batch.append(key: nil, value: [1], timestamp: 0)
    _ = try simulated.append([1], epoch: epoch)
    _ = try shipped.append(try batch.build()[...], epoch: epoch)
    try flush()
  }

  mutating func truncate(to offset: Offset) throws {
    try simulated.truncate(to: offset)
    try shipped.truncate(to: offset)
    try flush()
  }

  private mutating func flush() throws {
    try simulated.flush()
    try shipped.flush()
  }

  /// Then deletes the records before the previous snapshot, as `QuorumNode` does.
  mutating func createSnapshot(at offset: Offset) throws {
    guard let id = simulated.createSnapshot(at: offset) else { return }
    try shipped.createSnapshot(id, content: try MetadataSnapshot.encode([], now: 0))
    guard let previous = shipped.snapshots.dropLast().last else { return }
    try simulated.deletePrefix(before: previous.offset)
    try shipped.deletePrefix(before: previous.offset)
  }

  /// After a start, the shipped log begins at its newest snapshot.
  mutating func losePower(_ random: inout RandomSource) throws {
    _ = simulated.crash(&random)
    disk.crash(using: &random)
    shipped = try Self.open(disk)
    if let snapshot = simulated.latestSnapshot { try simulated.deletePrefix(before: snapshot.offset) }
    try flush()
  }

  /// Checks everything that `RaftNode` reads, for all epochs.
  func compare(upTo newest: LeaderEpoch) {
    #expect(simulated.startOffset == shipped.startOffset)
    #expect(simulated.startEpoch == shipped.startEpoch)
    #expect(simulated.end == shipped.end)
    #expect(simulated.flushedOffset == shipped.flushedOffset)
    #expect(simulated.latestSnapshot == shipped.latestSnapshot)
    for number in 0...newest.rawValue + 1 {
      let epoch = LeaderEpoch(number)
      #expect(simulated.endOffset(for: epoch) == shipped.endOffset(for: epoch), "epoch \(epoch)")
    }
  }
}
