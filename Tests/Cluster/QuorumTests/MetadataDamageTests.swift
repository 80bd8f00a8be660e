import CommitLog
import Consensus
import Machine
import Primitives
import Quorum
import Records
import SimulatedMachine
import Testing
import Wire

/// Damages a file of a stopped voter's metadata log. At the next start, the voter must have all records, or be marked
/// as incomplete before it removes any.
@Suite struct MetadataDamage {
  @Test(arguments: 0..<400) func nothingCommittedIsGivenUpSilently(seed: Int) throws {
    var random = RandomSource(seed: UInt64(seed))
    let files = MemoryFileSystem()
    try files.makeDirectory("meta")
    let state = QuorumStateFile(
      path: "meta/quorum-state", files: files, voters: [BrokerID(1), BrokerID(2), BrokerID(3)])
    let voted = QuorumState(epoch: LeaderEpoch(3), leaderID: nil, votedFor: ReplicaKey(id: BrokerID(2)))
    do {
      let log = try open(files, state)
      try state.write(voted)
      for index in 0..<30 {
        _ = try log.append(try batch(index)[...], epoch: LeaderEpoch(Int32(1 + index / 10)))
        if random.chance(0.7) || index == 29 { try log.flush() }
        if index == 15, random.chance(0.5) {
          let id = SnapshotID(offset: log.endOffset, epoch: log.lastEpoch)
          try log.createSnapshot(id, content: try MetadataSnapshot.encode([], now: 0))
          if random.chance(0.5) { try log.deletePrefix(before: id.offset) }
        }
      }
    }
    let before = try everything(in: try open(files, state))
    #expect(before.last?.next == Offset(30))

    let name = try #require(try files.list("meta").randomElement(using: &random))
    let path = "meta/" + name
    let size = try files.open(path, create: false).size()
    switch size == 0 ? 3 : Int.random(in: 0..<5, using: &random) {
    case 0: try files.open(path, create: false).truncate(to: Int.random(in: 0..<size, using: &random))
    case 1 where name != "quorum-state", 3 where name != "quorum-state": try files.unlink(path)
    default:
      if size > 0 {
        files.flipBit(
          of: path, at: Int.random(in: 0..<size, using: &random), bit: Int.random(in: 0..<8, using: &random))
      }
    }

    let log = try open(files, state)
    let after = try everything(in: log)
    let kept = try state.read()
    if kept?.isIncomplete != true {
      #expect(kept == voted)
      #expect(log.endOffset == Offset(30), "\(name): ends at \(log.endOffset) without being marked as incomplete")
      #expect(after.suffix(10).map(\.bytes) == before.suffix(10).map(\.bytes))
    }
    // The log can be continued.
    try log.truncate(to: log.endOffset)
    _ = try log.append(try batch(99)[...], epoch: LeaderEpoch(9))
    try log.flush()
  }

  @Test func recordsOfAFailedFsyncAreDurableOnceTheNextStartCountsThem() throws {
    var random = RandomSource(seed: 1)
    let files = MemoryFileSystem()
    try files.makeDirectory("meta")
    let state = QuorumStateFile(path: "meta/quorum-state", files: files, voters: [BrokerID(1)])
    let log = try open(files, state)
    for index in 0..<30 {
      _ = try log.append(try batch(index)[...], epoch: LeaderEpoch(1))
      if index == 10 { try log.flush() }
    }
    files.failNextSync = true
    #expect(throws: RaftLogError.self) { try log.flush() }

    try open(files, state).flush()
    files.crash(using: &random)
    #expect(try open(files, state).endOffset == Offset(30))
  }

  /// Both the log and the file that says how far it was synced are damaged. Then the voter must count as incomplete.
  @Test(arguments: 0..<100) func withoutItsMarkADamagedLogIsBelievedNothing(seed: Int) throws {
    var random = RandomSource(seed: UInt64(seed))
    let files = MemoryFileSystem()
    try files.makeDirectory("meta")
    let state = QuorumStateFile(
      path: "meta/quorum-state", files: files, voters: [BrokerID(1), BrokerID(2), BrokerID(3)])
    var places: [Int] = []
    do {
      let log = try open(files, state)
      try state.write(QuorumState(epoch: LeaderEpoch(3), leaderID: nil, votedFor: nil))
      for index in 0..<30 {
        places.append(log.sizeInBytes)
        _ = try log.append(try batch(index)[...], epoch: LeaderEpoch(1))
        try log.flush()
      }
    }
    try files.unlink("meta/synced-offset")
    let whole = try open(files, state)
    #expect(try whole.endOffset == Offset(30) && state.read()?.isIncomplete == false, "only the mark is missing")

    let log = "meta/00000000000000000000.log"
    if random.chance(0.1) {
      try files.unlink(log)
    } else {
      // After the checksum, because it covers only what follows.
      let place = try #require(places.randomElement(using: &random)) + Int.random(in: 21..<60, using: &random)
      files.flipBit(of: log, at: place, bit: Int.random(in: 0..<8, using: &random))
    }
    _ = try open(files, state)
    #expect(try state.read()?.isIncomplete == true)
  }

  /// Goal: truncated records do not return after a power failure, and a truncation never looks like damage. Method: the
  /// power also fails once before the truncation. From then on, the disk may know how far the log was synced.
  @Test(arguments: 0..<50) func aTruncationSurvivesAPowerFailure(seed: Int) throws {
    var random = RandomSource(seed: UInt64(seed))
    let files = MemoryFileSystem()
    try files.makeDirectory("meta")
    let state = QuorumStateFile(path: "meta/quorum-state", files: files, voters: [BrokerID(1), BrokerID(2)])
    let first = try open(files, state)
    try state.write(QuorumState(epoch: LeaderEpoch(1)))
    for index in 0..<9 { _ = try first.append(try batch(index)[...], epoch: LeaderEpoch(1)) }
    try first.flush()
    files.crash(using: &random)
    let second = try open(files, state)
    try second.flush()
    try second.truncate(to: Offset(4))
    try second.flush()
    files.crash(using: &random)
    #expect(try open(files, state).endOffset == Offset(4))
    #expect(try state.read()?.isIncomplete == false)
  }

  /// Goal: a flipped bit in the last record's epoch costs only a copy of that record. No checksum covers the epoch, and
  /// a voter with a higher one could win elections although it lacks committed records.
  @Test func anEpochThatNobodyReachedIsDamage() throws {
    let files = MemoryFileSystem()
    try files.makeDirectory("meta")
    let state = QuorumStateFile(path: "meta/quorum-state", files: files, voters: [BrokerID(1), BrokerID(2)])
    let first = try open(files, state)
    try state.write(QuorumState(epoch: LeaderEpoch(3)))
    for index in 0..<5 { _ = try first.append(try batch(index)[...], epoch: LeaderEpoch(3)) }
    try first.flush()
    #expect(try open(files, state).endOffset == Offset(5) && state.read()?.isIncomplete == false)
    files.flipBit(of: "meta/00000000000000000000.log", at: first.sizeInBytes / 5 * 4 + 15, bit: 2)
    let log = try open(files, state)
    #expect(log.endOffset == Offset(4) && log.lastEpoch == LeaderEpoch(3))
    #expect(try state.read()?.isIncomplete == true)
  }

  /// Goal: no start gives up a snapshot that may be undamaged, and none is deleted. Method: a newer version has written
  /// it. Then it cannot be opened for a while, and at last one of its bits flips.
  @Test func onlyADamagedSnapshotIsGivenUp() throws {
    let files = MemoryFileSystem()
    try files.makeDirectory("meta")
    let state = QuorumStateFile(path: "meta/quorum-state", files: files, voters: [BrokerID(1)])
    let id = SnapshotID(offset: Offset(1), epoch: LeaderEpoch(1))
    let first = try open(files, state)
    _ = try first.append(try batch(0)[...], epoch: LeaderEpoch(1))
    try first.flush()
    var unknown = RecordBatchBuilder()
    unknown.append(key: nil, value: [1, 99, 0], timestamp: 0)
    var footer = RecordBatchBuilder(baseOffset: Offset(1), isControl: true)
    footer.append(
      key: ControlRecordType.snapshotFooter.key, value: SnapshotFooterRecord().encoded(version: 0), timestamp: 0)
    try first.createSnapshot(id, content: try unknown.build() + footer.build())
    #expect(try open(files, state).latestSnapshot == id)

    let most = files.openFiles
    files.maxOpenFiles = most
    #expect(throws: LogError.self) { _ = try open(files, state) }
    files.maxOpenFiles = nil
    #expect(try open(files, state).latestSnapshot == id)

    files.flipBit(of: first.path(of: id), at: 70, bit: 1)
    let last = try open(files, state)
    #expect(last.latestSnapshot == nil && last.endOffset == Offset(1))
    #expect(try files.list("meta").contains { $0.hasSuffix(".checkpoint.damaged") })
    #expect(try state.read()?.isIncomplete != true)
  }

  private func open(_ files: MemoryFileSystem, _ state: QuorumStateFile) throws -> MetadataLog {
    try MetadataLog(
      directory: "meta", files: files, wasCleanShutdown: false, wallClock: { 0 }, newestEpoch: try state.newestEpoch(),
      beforeLoss: { () throws(FileError) in try state.markIncomplete() })
  }

  private func batch(_ index: Int) throws -> [UInt8] {
    var builder = RecordBatchBuilder()
    builder.append(key: nil, value: Array("record \(index)".utf8), timestamp: 0)
    return try builder.build()
  }

  private func everything(in log: MetadataLog) throws -> [(next: Offset, bytes: [UInt8])] {
    var rows: [(next: Offset, bytes: [UInt8])] = []
    var offset = log.startOffset
    while offset < log.endOffset {
      let bytes = try log.read(from: offset, maxBytes: 1)
      let header = bytes.withUnsafeBytes { $0.baseAddress.map { RecordBatchHeader.read(at: $0) } }
      guard let header else { break }
      offset = header.nextOffset
      rows.append((offset, bytes))
    }
    return rows
  }
}
