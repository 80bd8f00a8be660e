import CommitLog
import Machine
import Primitives

/// Keeps the records that `log download` has fetched on the disk, until their topic is no longer tiered or the download
/// is undone.
enum DownloadHold {
  case unchecked
  case holding
  /// Only a stopped node gets a mark, so nothing looks for it again.
  case ended

  /// Looks at the partition's `DownloadMark`. Call it before each check of the local retention.
  mutating func update(_ partition: HostedPartition, _ files: any FileSystem) {
    if flaw("downloaded records leave the disk again") { self = .ended }
    guard self != .ended else { return }
    let mark = DownloadMark(in: partition.log.directory, files)
    if !partition.log.config.isTiered { try? mark.remove() }
    let isFirstLook = self == .unchecked
    self = mark.exists ? .holding : .ended
    guard isFirstLook, self == .holding else { return }
    partition.data.log.warn(
      "downloaded records stay on the disk",
      "partition=\(partition.name) next=\"turn the topic's tiering off, or run `streamsocial log download --undo`\"")
  }
}
