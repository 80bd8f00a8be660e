import Machine
import Primitives

/// A checkpoint that one thread writes to a temporary file. Another thread then replaces the real checkpoint with it.
///
/// `@unchecked` is safe: the two threads never use it at the same time, and the real file system has no state of its
/// own.
public struct CheckpointDraft: @unchecked Sendable {
  let path: String
  let offsets: [TopicPartition: Offset]
  let fileSystem: any FileSystem

  private var draft: String { path + ".draft" }

  /// Writes the temporary file. Returns the error if this fails.
  public func write() -> LogError? {
    do throws(LogError) {
      try io { () throws(FileError) in
        let file = try fileSystem.open(draft, create: true)
        try file.truncate(to: 0)
        try file.write(bytes: LogDirectory.text(of: offsets), at: 0)
        // XFS may make the rename durable before the content, which would leave an empty checkpoint.
        try file.sync()
      }
      return nil
    } catch { return error }
  }

  /// The file that `publish` will replace. Freeing its space waits for the disk, and happens only when it is closed.
  package func holdPrevious() -> (any StoredFile)? { fileSystem.isShortOfFiles ? nil : try? fileSystem.openToRead(path) }

  /// Replaces the checkpoint with the temporary file.
  public func publish() throws(LogError) {
    try io { () throws(FileError) in try fileSystem.rename(draft, to: path) }
  }

  /// Lets the published file outlive a power failure. Any thread may call it.
  public func syncDirectory() -> LogError? {
    do throws(LogError) {
      try io { () throws(FileError) in try fileSystem.syncDirectory(fileSystem.parent(of: path)) }
      return nil
    } catch { return error }
  }
}

extension LogDirectory {
  public func draft(_ checkpoint: Checkpoint, _ offsets: [TopicPartition: Offset]) -> CheckpointDraft {
    CheckpointDraft(path: path + "/" + checkpoint.rawValue, offsets: offsets, fileSystem: fileSystem)
  }

  /// The content of a checkpoint file.
  static func text(of offsets: [TopicPartition: Offset]) -> [UInt8] {
    // An offset that is too high does harm, most of all a log start: it hides records, and retention then deletes them.
    // So each row is written twice, and if the two differ, the lower offset counts. Kafka can read such a file.
    //
    // A broker writes this on the loop that serves its clients, and may have ten thousand partitions. Comparing names
    // is slow, so this sorts topics by name, and their partitions by number.
    var topics: [String: [(partition: Int32, offset: Int64)]] = [:]
    for (name, offset) in offsets {
      topics[name.topic, default: []].append((name.partition.rawValue, offset.rawValue))
    }
    var text = Array("0\n\(offsets.count * 2)\n".utf8)
    text.reserveCapacity(text.count + offsets.count * 48)
    for (topic, rows) in topics.sorted(by: { $0.key < $1.key }) {
      for (partition, offset) in rows.sorted(by: { $0.partition < $1.partition }) {
        let numbers = " \(partition) \(offset)\n"
        for _ in 0..<2 {
          text.append(contentsOf: topic.utf8)
          text.append(contentsOf: numbers.utf8)
        }
      }
    }
    return text
  }
}
