import CommitLog
import Metadata
import Primitives

/// Follows the partitions of an internal topic on this broker, as a coordinator does.
package protocol PartitionObserver: AnyObject {
  /// Its metadata has changed, and perhaps its leader.
  func partitionChanged(_ partition: HostedPartition)
  func highWatermarkAdvanced(_ partition: HostedPartition)
  func partitionGone(_ partition: HostedPartition)
  /// Whether markers may be appended now. Not while the observer reads the log, because it would hear of them twice.
  func takesMarkers(in partition: HostedPartition) -> Bool
  /// A marker is replicated. This comes in the order of the log, among the results of the observer's own appends.
  func transactionEnded(in partition: HostedPartition, by producer: ProducerID, isCommit: Bool)
  /// Any topics of the cluster were deleted.
  func topicsDeleted(_ names: Set<String>)
}

/// The partitions that this broker replicates, by id.
final class PartitionTable {
  /// By the name of their topic.
  var observers: [String: any PartitionObserver] = [:]
  // Requests look their partitions up here. No use contains another one.
  @exclusivity(unchecked) private var partitions: [TopicIDPartition: HostedPartition] = [:]
  private let data: DataLoop
  private let parts: ReplicationParts

  init(_ data: DataLoop, _ parts: ReplicationParts) {
    self.data = data
    self.parts = parts
  }

  subscript(id: TopicIDPartition) -> HostedPartition? { partitions[id] }
  var values: Dictionary<TopicIDPartition, HostedPartition>.Values { partitions.values }
  /// By id.
  var sorted: [HostedPartition] { partitions.values.sorted { $0.id < $1.id } }

  /// The partition was assigned to this broker, and its log is there.
  func add(_ id: TopicIDPartition, topic: String, _ registration: PartitionRegistration, _ log: PartitionLog) {
    let partition = HostedPartition(id, topic: topic, log: log, data, parts, observer: observers[topic])
    partitions[id] = partition
    partition.apply(registration)
  }

  /// The partition no longer belongs to this broker: its topic was deleted, or its replica moved away.
  func remove(_ id: TopicIDPartition) {
    guard let partition = partitions.removeValue(forKey: id) else { return }
    partition.remove()
    data.storage.remove(partition.log, id: id, name: partition.name)
  }

  /// Removes the partition, but keeps its log under another name.
  func setAside(_ partition: HostedPartition, reason: String) {
    partitions[partition.id] = nil
    partition.remove()
    data.storage.setAside(partition.log, name: partition.name, topicID: partition.id.topic, reason: reason)
  }

  /// The node has ended. From now on no request may reach the partitions.
  func close() {
    for partition in partitions.values {
      partition.isServed = false
      partition.watchers = Watchers()
      partition.sync = SyncWait()
    }
    (partitions, observers) = ([:], [:])
  }
}
