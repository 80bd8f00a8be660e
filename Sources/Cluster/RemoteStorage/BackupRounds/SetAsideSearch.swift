import CommitLog
import Partitions
import Primitives
import Wire

/// Finds the places outside of its logs in which a broker keeps records of some topics. No deletion of records reaches
/// them, so an erasure must know.
///
/// Unchecked: the directory has only a path and the file system.
package struct SetAsideSearch: @unchecked Sendable {
  private let topics: Set<String>
  private let directory: LogDirectory
  private let usedFolders: Set<String>
  private let inBucket: [(partition: TopicPartition, path: String)]

  /// Nil without topics.
  package init?(topics: Set<String>, _ partitions: HostedPartitions, bucketAddress: String?) {
    guard !topics.isEmpty else { return nil }
    let hosted = partitions.all.filter { topics.contains($0.name.topic) }
    self.topics = topics
    directory = partitions.data.storage.directory
    usedFolders = Set(hosted.map(\.name.description))
    inBucket = hosted.sorted { $0.name < $1.name }.compactMap { partition in
      let folder = partitions.data.tiers?.folderWithPiecesAside(of: partition)
      return folder.map { (partition.name, "\(bucketAddress ?? "")/\($0)") }
    }
  }

  /// One result for each place. It reads the disk, because an operator may have removed a folder, so it is not for a loop.
  package func results() -> [DescribeLogDirsResponse.DescribeLogDirsResult] {
    var result = DescribeLogDirsResponse.DescribeLogDirsResult()
    guard let folders = try? directory.partitions() else {
      result.errorCode = ErrorCode.kafkaStorageError.rawValue
      return [result]
    }
    let unused = folders.filter { topics.contains($0.partition.topic) && !usedFolders.contains($0.name) }
    let onDisk = unused.map { (partition: $0.partition, path: directory.path + "/" + $0.name) }
    return (onDisk + inBucket).map { partition, path in
      var row = DescribeLogDirsResponse.DescribeLogDirsPartition()
      row.partitionIndex = partition.partition.rawValue
      var topic = DescribeLogDirsResponse.DescribeLogDirsTopic()
      topic.name = partition.topic
      topic.partitions = [row]
      result.logDir = path
      result.topics = [topic]
      return result
    }
  }
}
