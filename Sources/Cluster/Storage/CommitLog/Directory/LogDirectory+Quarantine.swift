import Machine
import Primitives

extension LogDirectory {
  /// `log recover` reads each file into memory.
  private static let quarantineSegmentBytes = 32 << 20

  /// Stores batches durably in a new `-stray` folder, where retention, erasure and `log recover` find them. The folder
  /// has no topic id, so it never becomes the partition's log.
  package func quarantine(
    _ batches: [(baseOffset: Offset, bytes: ArraySlice<UInt8>)], of partition: TopicPartition, unique: UInt64,
    now: Int64
  ) throws(LogError) -> PartitionFolder {
    let name = Self.name(of: partition, unique: UUID128(high: UInt64(clamping: now), low: unique), suffix: "-stray")
    let folder = "\(path)/\(name)"
    do throws(FileError) {
      try fileSystem.makeDirectory(folder)
      var rest = batches[...]
      while let first = rest.first {
        var bytes: [UInt8] = []
        while bytes.count < Self.quarantineSegmentBytes, let batch = rest.popFirst() { bytes += batch.bytes }
        let file = try fileSystem.open("\(folder)/\(LogSegment.name(first.baseOffset)).log", create: true)
        try file.write(bytes: bytes, at: file.size())
        try file.sync()
      }
      try fileSystem.syncDirectory(folder)
      try fileSystem.syncDirectory(path)
    } catch {
      try? removeFolder(named: name)
      throw .file(error)
    }
    return PartitionFolder(name: name, partition: partition, state: .stray, topicID: nil, strayedAt: now)
  }
}
