import CommitLog
import Metadata
import Primitives
import Testing

@testable import LogStore

/// Goal: a start does not delete logs that are missing in the metadata, but sets them aside.
/// Method: a broker starts with the logs of three partitions. It still has a replica of the first. The second one's
/// replica has moved, and the third does not exist any more.
@Test func logsThatTheMetadataDoesNotKnowAreSetAside() throws {
  let (store, files) = try foundLogs(partitions: 3)
  #expect(try files.list("logs") == ["posts-0", "posts-1", "posts-2"])
  store.removeStrays(keeping: try postsImage([[2, 1], [2, 3]]), deleted: [])
  let left = try files.list("logs")
  #expect(left.map { $0.prefix(7) } == ["posts-0", "posts-1", "posts-2"])
  #expect(left.map { $0.hasSuffix("-stray") } == [false, true, true])
  #expect(store.open.keys.map(\.description) == ["posts-0"])
  #expect(store.claim(TopicIDPartition(postsID, PartitionID(0)), topic: "posts", config: LogConfig()) != nil)
  #expect(store.claim(TopicIDPartition(postsID, PartitionID(1)), topic: "posts", config: LogConfig()) == nil)
}

/// Goal: a copy of a partition's folder that somebody left beside it never takes its place. Method: an older copy,
/// which has none of the records, but the same topic's id.
@Test func aCopyOfAPartitionsFolderIsNotUsed() throws {
  let (_, files) = try foundLogs(partitions: 1, records: 3)
  try files.makeDirectory("logs/zz-0")
  for name in try files.list("logs/posts-0") {
    let bytes = try name.hasSuffix(".log") ? [] : files.contents(of: "logs/posts-0/" + name)
    try files.replace("logs/zz-0/" + name, with: bytes, durable: true)
  }
  let store = try openLogs(files)
  #expect(store.unclaimedCount == 2)
  store.removeStrays(keeping: try postsImage([[1]]), deleted: [])
  let log = store.claim(TopicIDPartition(postsID, PartitionID(0)), topic: "posts", config: LogConfig())
  #expect(log?.logEndOffset == Offset(3) && store.unclaimedCount == 0)
  #expect(try files.list("logs").contains { $0.hasPrefix("zz-0.") && $0.hasSuffix("-stray") })
}

/// Goal: retention and compaction ignore a log until its topic's settings are known.
@Test func logsWithoutTheirSettingsAreLeftAlone() throws {
  let (store, _) = try foundLogs(partitions: 2)
  #expect(store.open.count == 2 && store.claimed.isEmpty)
  #expect(store.claim(TopicIDPartition(postsID, PartitionID(1)), topic: "posts", config: LogConfig()) != nil)
  #expect(store.claimed == [TopicPartition("posts", PartitionID(1))])
}

/// Goal: a topic that is created again never gets the old one's log. Method: the old partition is
/// still there when a client already writes to the new one; then it goes.
@Test func aNewTopicWaitsUntilTheOldOnesLogIsGone() throws {
  let (store, _) = try foundLogs(partitions: 1, records: 3)
  let old = TopicIDPartition(postsID, PartitionID(0))
  let new = TopicIDPartition(TopicID(high: 7, low: 2), PartitionID(0))
  #expect(!store.hasEarlierLog(than: old, topic: "posts"))
  let log = try #require(store.claim(old, topic: "posts", config: LogConfig()))
  #expect(store.hasEarlierLog(than: new, topic: "posts"))
  #expect(!store.hasEarlierLog(than: new, topic: "others"))
  store.remove(log, id: old, name: TopicPartition("posts", PartitionID(0)))
  #expect(!store.hasEarlierLog(than: new, topic: "posts"))
  let made = try store.plan(new, topic: "posts", config: LogConfig()).make(wallClock: 0).result.get()
  #expect(made.logEndOffset == .zero)
}

/// Goal: a new topic never gets the records of a deleted one, even if the old folder is still there. Method: the disk
/// fails when the folder must be renamed.
@Test func aFolderThatCouldNotBeRemovedIsNotUsed() throws {
  let (store, files) = try foundLogs(partitions: 1, records: 3)
  let old = TopicIDPartition(postsID, PartitionID(0))
  let log = try #require(store.claim(old, topic: "posts", config: LogConfig()))
  files.operationsUntilPowerCut = 0
  store.remove(log, id: old, name: TopicPartition("posts", PartitionID(0)))
  files.operationsUntilPowerCut = nil
  #expect(try files.list("logs").contains("posts-0"))
  let new = TopicIDPartition(TopicID(high: 7, low: 2), PartitionID(0))
  let made = try store.plan(new, topic: "posts", config: LogConfig()).make(wallClock: 0).result.get()
  #expect(made.logEndOffset == .zero)
  #expect(try LogDirectory(path: "logs", fileSystem: files).partitions().contains { $0.state == .stray })
}

/// Goal: if a topic requires it, recovered records are synced before anybody reads them. Method: the log has records
/// that were never synced. Its partition can get it only after a sync.
@Test func recoveredRecordsAreSyncedWhereTheTopicAsksForIt() throws {
  let (store, files) = try foundLogs(partitions: 1, records: 3)
  let id = TopicIDPartition(postsID, PartitionID(0))
  var config = LogConfig()
  config.flushMessages = 1
  #expect(store.claim(id, topic: "posts", config: config) == nil)
  let syncs = files.syncCount
  let log = try store.plan(id, topic: "posts", config: config).make(wallClock: 0).result.get()
  #expect(files.syncCount > syncs && log.unflushedRecords == 0 && log.logEndOffset == Offset(3))
}

/// Goal: a stray log is used again when the metadata has its topic. Otherwise it is deleted after its retention, not
/// earlier.
@Test func strayLogsComeBackOrGoInTime() throws {
  let (store, files) = try foundLogs(partitions: 2, records: 3)
  store.removeStrays(keeping: MetadataImage(), deleted: [])
  #expect(store.open.isEmpty && store.retired.strays.folders.count == 2)
  // The next process also finds them.
  let next = try openLogs(files)
  #expect(next.retired.strays.folders == store.retired.strays.folders)
  let id = TopicIDPartition(postsID, PartitionID(1))
  let log = try next.plan(id, topic: "posts", config: LogConfig()).make(wallClock: 0).result.get()
  #expect(log.logEndOffset == Offset(3) && next.retired.strays.folders.map(\.partition.partition) == [PartitionID(0)])
  let week: Int64 = 604_800_000
  next.tick(at: .milliseconds(1), wallClock: week)
  #expect(next.retired.strays.folders.count == 1)
  next.tick(at: .milliseconds(400_000), wallClock: week + 1)
  #expect(next.retired.strays.folders.isEmpty)
}

/// Goal: a folder that cannot be removed does not prevent a broker's start. Method: a deleted partition's folder
/// contains another folder, which an operator may have created.
@Test func whatCannotBeRemovedStays() throws {
  let (_, files) = try foundLogs(partitions: 1, records: 3)
  let deleted = "logs/gone-0.0123456789abcdef-delete"
  try files.makeDirectory(deleted)
  try files.open(deleted + "/00000000000000000000.log", create: true).truncate(to: 0)
  try files.makeDirectory(deleted + "/backup")
  try files.open(deleted + "/backup/notes", create: true).truncate(to: 5)
  #expect(try openLogs(files).unclaimedCount == 1)
}

/// Goal: what lies in the place of a partition's folder does not end a broker. Method: a file lies there. Two of the
/// partitions have logs that were set aside, and one is new.
@Test func aFileInThePlaceOfAFolderIsRenamed() throws {
  let (store, files) = try foundLogs(partitions: 2, records: 3)
  store.removeStrays(keeping: MetadataImage(), deleted: [])
  for index in 0..<3 {
    try files.open("logs/posts-\(index)", create: true).truncate(to: 5)
    let id = TopicIDPartition(postsID, PartitionID(Int32(index)))
    let log = try store.plan(id, topic: "posts", config: LogConfig()).make(wallClock: 0).result.get()
    #expect(log.logEndOffset == Offset(index < 2 ? 3 : 0))
    #expect(files.isFile("logs/posts-\(index).1.not-a-file"))
  }
}

/// Goal: a file that is too long counts as damaged and does not prevent a broker's start. Method: a checkpoint and a
/// `partition.metadata` exceed the limit for files in memory.
@Test func filesThatAreFarTooLongAreDamaged() throws {
  let (_, files) = try foundLogs(partitions: 2, records: 3)
  for name in ["recovery-point-offset-checkpoint", "posts-0/partition.metadata"] {
    try files.open("logs/" + name, create: true).truncate(to: 65 << 20)
  }
  #expect(try openLogs(files).unclaimedCount == 1)
}

/// Goal: the logs of a deleted topic are removed, even if its name is as long as allowed.
@Test func logsOfDeletedTopicsGo() throws {
  let name = String(repeating: "n", count: 249)
  let (store, files) = try foundLogs(partitions: 1, topic: name)
  store.removeStrays(keeping: MetadataImage(), deleted: [postsID])
  #expect(try files.list("logs").map { $0.hasSuffix("-delete") && $0.utf8.count <= 255 } == [true])
  let (other, rest) = try foundLogs(partitions: 1, topic: name)
  other.removeStrays(keeping: MetadataImage(), deleted: [])
  #expect(try rest.list("logs").map { $0.hasSuffix("-stray") && $0.utf8.count <= 255 } == [true])
  let id = TopicIDPartition(postsID, PartitionID(0))
  let log = other.plan(id, topic: name, config: LogConfig()).make(wallClock: 0)
  #expect(try log.result.get().logEndOffset == .zero)
  #expect(try rest.list("logs") == [name + "-0"])
}

/// Goal: a damaged `partition.metadata` loses nothing. The folder is used for the topic with its name.
@Test(arguments: [
  "", "version: 0\n", "version: 0\ntopic_id: AAAAAAAAAAcAAAAAAAAAAQ\ntopic_id: AAAAAAAAAAcAAAAAAAAAAA\n",
])
func aFolderWithoutItsTopicsIDIsUsedByItsName(text: String) throws {
  let (_, files) = try foundLogs(partitions: 1, records: 3)
  try files.replace("logs/posts-0/partition.metadata", with: Array(text.utf8), durable: true)
  let store = try openLogs(files)
  store.removeStrays(keeping: MetadataImage(), deleted: [])
  let id = TopicIDPartition(postsID, PartitionID(0))
  #expect(store.claim(id, topic: "posts", config: LogConfig()) == nil)
  #expect(
    try store.plan(id, topic: "posts", config: LogConfig()).make(wallClock: 0).result.get().logEndOffset == Offset(3))
  #expect(try LogDirectory(path: "logs", fileSystem: files).partitions().map(\.topicID) == [postsID])
}

/// Goal: the quorum's folder needs no `partition.metadata`. Nobody would write it again, so each start would count as
/// unclean.
@Test func theQuorumsFolderNeedsNoTopicID() throws {
  let (_, files) = try foundLogs(partitions: 1)
  try files.makeDirectory("logs/__cluster_metadata-0")
  _ = try files.open("logs/__cluster_metadata-0/00000000000000000000.log", create: true)
  #expect(try openLogs(files).isWhole)
}
