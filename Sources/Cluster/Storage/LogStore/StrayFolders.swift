import CommitLog
import Primitives

/// Folders that were set aside because the metadata did not know their partitions (`…-stray`).
struct StrayFolders {
  private(set) var folders: [LogDirectory.PartitionFolder] = []

  mutating func add(_ folder: LogDirectory.PartitionFolder) { folders.append(folder) }

  /// Takes the newest folder of a partition that the metadata knows again, and returns its name.
  mutating func take(_ id: TopicIDPartition) -> String? {
    let found = folders.indices.filter {
      folders[$0].topicID == id.topic && folders[$0].partition.partition == id.partition
    }
    return found.max { folders[$0].strayedAt ?? 0 < folders[$1].strayedAt ?? 0 }.map { folders.remove(at: $0).name }
  }

  /// Takes the folders that were set aside more than `retention` milliseconds ago, to be removed. None if `retention`
  /// is negative. Folders whose names contain no time stay, such as those of Apache Kafka.
  mutating func takeOld(now: Int64, retention: Int64) -> [String] {
    guard retention >= 0 else { return [] }
    func isOld(_ folder: LogDirectory.PartitionFolder) -> Bool {
      folder.strayedAt.map { $0 <= now && now - $0 > retention } ?? false
    }
    let old = folders.filter(isOld)
    if !old.isEmpty { folders.removeAll(where: isOld) }
    return old.map(\.name)
  }
}
