import Consensus
import Primitives
import Quorum
import Records
import SimulatedMachine
import Testing
import Wire

/// Snapshots of the metadata that another thread writes.
@Suite struct SnapshotDraftTests {
  private func topic(_ number: Int) -> MetadataRecord {
    var record = TopicRecord()
    record.name = "topic-\(number)"
    record.topicId = UUID128(high: 1, low: UInt64(number))
    return .topic(record)
  }

  private func open(_ files: MemoryFileSystem) throws -> MetadataLog {
    try MetadataLog(directory: "metadata", files: files, wasCleanShutdown: false) { 1000 }
  }

  /// Goal: a snapshot is complete after a restart, also with large records.
  @Test func aDraftCountsOnceItWasAdopted() throws {
    let files = MemoryFileSystem()
    let log = try open(files)
    let id = SnapshotID(offset: Offset(4000), epoch: LeaderEpoch(2))
    var records = (0..<3500).map(topic)
    var large = ConfigRecord()
    large.resourceType = 32
    large.resourceName = String(repeating: "g", count: 3 << 20)
    records += [.config(large), .config(large)]
    let draft = log.draftSnapshot(id)
    #expect(try draft.write(records, now: 1000).get() == records.count)
    #expect(log.latestSnapshot == nil)
    #expect(try log.adopt(draft))
    log.close()
    let again = try open(files)
    #expect(again.latestSnapshot == id && again.startOffset == id.offset)
    #expect(try MetadataSnapshot.decode(try again.stored(id).content()) == records)
  }

  @Test func aDraftThatIsOlderThanAFetchedSnapshotIsDropped() throws {
    let files = MemoryFileSystem()
    let log = try open(files)
    let draft = log.draftSnapshot(SnapshotID(offset: Offset(10), epoch: LeaderEpoch(1)))
    _ = draft.write([topic(1)], now: 1000)
    let newer = SnapshotID(offset: Offset(20), epoch: LeaderEpoch(1))
    try log.writeSnapshot(newer, position: 0, bytes: try MetadataSnapshot.encode([topic(2)], now: 1000)[...])
    try log.installSnapshot(newer)
    #expect(try !log.adopt(draft))
    #expect(log.snapshots == [newer])
    #expect(try files.list("metadata").allSatisfy { !$0.hasSuffix(".part") })
  }

  /// Goal: a follower keeps its log when the leader's snapshot is damaged, and no damaged record is sent. Method: one
  /// bit of a copied snapshot is wrong, and later one bit of the log.
  @Test func noDamageIsCopiedBetweenNodes() throws {
    let files = MemoryFileSystem()
    let log = try open(files)
    var builder = RecordBatchBuilder()
    builder.append(key: nil, value: topic(1).encoded(), timestamp: 1000)
    _ = try log.append(try builder.build()[...], epoch: LeaderEpoch(1))
    let id = SnapshotID(offset: Offset(20), epoch: LeaderEpoch(1))
    var content = try MetadataSnapshot.encode([topic(2)], now: 1000)
    content[content.count - 1] ^= 1
    try log.writeSnapshot(id, position: 0, bytes: content[...])
    #expect(throws: RaftLogError.self) { try log.installSnapshot(id) }
    #expect(log.latestSnapshot == nil && log.endOffset == Offset(1))

    #expect(try log.read(from: .zero, maxBytes: 1).count == log.sizeInBytes)
    files.flipBit(of: "metadata/00000000000000000000.log", at: log.sizeInBytes - 1, bit: 1)
    #expect(throws: RaftLogError.self) { try log.read(from: .zero, maxBytes: 1) }
  }

  /// Goal: after a start, very many records hold up nobody. Method: more batches than a loop applies in one turn.
  @Test func committedRecordsAreReadInPieces() throws {
    let log = try open(MemoryFileSystem())
    for first in stride(from: 0, to: 10_000, by: 100) {
      var builder = RecordBatchBuilder()
      for number in first..<(first + 100) {
        builder.append(key: nil, value: topic(number).encoded(), timestamp: 1000)
      }
      _ = try log.append(try builder.build()[...], epoch: LeaderEpoch(1))
    }
    var next = Offset.zero
    var found: [MetadataRecord] = []
    while next < log.endOffset {
      let piece = try log.records(from: next, upTo: log.endOffset)
      #expect(piece.records.count < 5000)
      found += piece.records.map(\.record)
      next = piece.next
    }
    #expect(found == (0..<10_000).map(topic))
  }

  /// Goal: a node that copied a snapshot has the same metadata as one that read all records.
  @Test func aSnapshotBecomesAnImage() throws {
    let log = try open(MemoryFileSystem())
    let id = SnapshotID(offset: Offset(100), epoch: LeaderEpoch(1))
    try log.createSnapshot(id, content: try MetadataSnapshot.encode((0..<3).map(topic), now: 1000))
    let image = try log.stored(id).read().get()
    #expect(image.offset == Offset(99) && image.sortedTopics.map(\.name) == ["topic-0", "topic-1", "topic-2"])
    try log.createSnapshot(
      SnapshotID(offset: Offset(200), epoch: LeaderEpoch(1)),
      content: try MetadataSnapshot.encode([topic(1), topic(1)], now: 1000))
    let damaged = log.stored(SnapshotID(offset: Offset(200), epoch: LeaderEpoch(1))).read()
    #expect(throws: RaftLogError.self) { try damaged.get() }
  }
}
