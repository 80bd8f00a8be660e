import Primitives
import Wire

extension PartitionRegistration {
  /// Whether the broker of its only replica has started with another disk. `directories` then names the missing one.
  package var awaitsDisk: Bool { replicas.count == 1 && isLastResort && lastKnownElr.isEmpty }
}

extension MetadataImage {
  /// Whether the replica's broker has the disk that the partition names. False also if the disk was replaced while
  /// others led, or if the replica was added later.
  package func keepsItsDisk(_ id: BrokerID, _ partition: PartitionRegistration) -> Bool {
    guard let index = partition.replicas.firstIndex(of: id), partition.directories.indices.contains(index) else {
      return false
    }
    return broker(id)?.logDirs.contains(partition.directories[index]) == true
  }

  /// The partitions whose only replica is on a missing disk, sorted by broker and topic.
  package var losses: [ClusterReport.Loss] {
    let places = leaderless.compactMap { id -> (broker: Int32, topic: String, partition: Int32)? in
      guard let state = partition(id), state.awaitsDisk, !keepsItsDisk(state.preferredLeader, state) else { return nil }
      return (state.preferredLeader.rawValue, topic(id.topic)?.name ?? "", id.partition.rawValue)
    }
    var losses: [ClusterReport.Loss] = []
    for place in places.sorted(by: { $0 < $1 }) {
      if losses.last?.broker != place.broker || losses.last?.topic != place.topic {
        var loss = ClusterReport.Loss()
        (loss.broker, loss.topic) = (place.broker, place.topic)
        losses.append(loss)
      }
      losses[losses.count - 1].partitions.append(place.partition)
    }
    return losses
  }
}

/// What has taken the place of a broker's disk. The raw values are stored.
package enum DiskChange: UInt8, Sendable {
  case otherDisk = 1
  case olderCopy = 2
}

/// Flags in the records of partitions and brokers. Apache Kafka ignores the fields.
extension UnknownTags {
  private static let lossTag: UInt32 = 10_001
  private static let replacedDiskTag: UInt32 = 10_002
  private static let diskChangeTag: UInt32 = 10_003

  var marksLoss: Bool { fields.contains { $0.tag == Self.lossTag } }
  var marksReplacedDisk: Bool { fields.contains { $0.tag == Self.replacedDiskTag } }
  var diskChange: DiskChange? { fields.first { $0.tag == Self.diskChangeTag }?.bytes.first.flatMap(DiskChange.init) }

  package mutating func markLoss() { mark(Self.lossTag) }
  mutating func markReplacedDisk() { mark(Self.replacedDiskTag) }
  mutating func mark(_ change: DiskChange) { mark(Self.diskChangeTag, bytes: [change.rawValue]) }

  private mutating func mark(_ tag: UInt32, bytes: [UInt8] = []) {
    fields = (fields + [.init(tag: tag, bytes: bytes)]).sorted { $0.tag < $1.tag }
  }
}
