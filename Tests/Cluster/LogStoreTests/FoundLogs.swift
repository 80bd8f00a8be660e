import CommitLog
import Machine
import Metadata
import Primitives
import Records
import Settings
import SimulatedMachine
import Wire

@testable import LogStore

/// The id of the topic `posts`.
let postsID = TopicID(high: 7, low: 1)

/// Creates a log on a disk in memory for each partition, then starts a broker that finds them.
func foundLogs(partitions: Int, records: Int = 0, topic: String = "posts") throws -> (LogStore, MemoryFileSystem) {
  let files = MemoryFileSystem()
  let directory = LogDirectory(path: "logs", fileSystem: files)
  try files.makeDirectory("logs")
  for index in 0..<partitions {
    let name = TopicPartition(topic, PartitionID(Int32(index)))
    try directory.createFolder(of: name, topicID: postsID)
    let log = try PartitionLog.create(
      directory: directory.folder(of: name), config: LogConfig(), fileSystem: files, now: 0)
    for _ in 0..<records {
      var builder = RecordBatchBuilder()
      builder.append(key: nil, value: [1, 2, 3], timestamp: 0)
      var batch = try builder.build()
      _ = try batch.withUnsafeMutableBytes { try log.append($0, leaderEpoch: .zero, now: 0) }
    }
  }
  return (try openLogs(files), files)
}

/// Opens the logs as a starting broker does.
func openLogs(_ files: MemoryFileSystem, wasCleanShutdown: Bool = false) throws -> LogStore {
  let store = LogStore(
    directory: LogDirectory(path: "logs", fileSystem: files), files: files, nodeID: BrokerID(1),
    configuration: SettingSources(), wasCleanShutdown: wasCleanShutdown, random: RandomSource(seed: 1),
    log: Logger(level: .error, node: 1) { _ in })
  try store.load(wallClock: 0)
  return store
}

/// Metadata with the topic `posts`. `replicas` has the replicas of each partition.
func postsImage(_ replicas: [[Int32]]) throws -> MetadataImage {
  var image = MetadataImage()
  var topic = TopicRecord()
  topic.name = "posts"
  topic.topicId = postsID
  try image.apply(.topic(topic), at: Offset(0))
  for (index, ids) in replicas.enumerated() {
    var partition = PartitionRecord()
    partition.topicId = postsID
    partition.partitionId = Int32(index)
    partition.replicas = ids
    partition.isr = ids
    partition.leader = ids[0]
    partition.leaderEpoch = 0
    try image.apply(.partition(partition), at: Offset(Int64(index + 1)))
  }
  return image
}
