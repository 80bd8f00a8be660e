import Database
import Libc
import Sinks
import Social

extension Sink {
  /// Creates the sink's folder. Throws if it cannot be written, or if its files were made with other partition counts.
  /// Call it when a consumer starts. Otherwise a process that only gets new partitions would not notice the change.
  /// `counts` is nil if the results are in a database.
  public func prepare(_ directory: String, for counts: PartitionCounts?) throws(SinkError) {
    let folder = SinkDirectory(directory, self)
    folder.create()
    guard access(folder.path, W_OK | X_OK) == 0 else {
      throw .database(.unreadable(folder.path, reason: errorText()))
    }
    guard let counts else { return }
    let files: [PartitionName: [Int]]
    do throws(DatabaseError) { files = try folder.generations() } catch { throw .database(error) }
    for (partition, generations) in files {
      // Ignore files that cannot be read. The next claim handles them.
      guard let newest = generations.first,
        let file = try? Connection(path: folder.file(partition, generation: newest), .read),
        let cursor = try? Cursor.read(file)
      else { continue }
      let count = Int64(counts[partition.topic])
      if cursor.partitions != count {
        throw .partitionsChanged(topic: partition.topic.name, was: cursor.partitions, now: count)
      }
    }
  }
}
