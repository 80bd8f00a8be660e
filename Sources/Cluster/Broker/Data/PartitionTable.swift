import CommitLog
import Controller
import Primitives

/// The partitions that this broker replicates. Applies the metadata to them.
final class PartitionTable {
  // Requests look their partitions up here. No use contains another one.
  @exclusivity(unchecked) private var partitions: [TopicIDPartition: HostedPartition] = [:]
  /// Log ends of partitions without in-sync replicas, for the controller to compare.
  private var logEnds: [ReplicaLogEnd] = []
  private var nextLagCheck = Instant.zero

  subscript(id: TopicIDPartition) -> HostedPartition? { partitions[id] }
  var count: Int { partitions.count }
  var values: Dictionary<TopicIDPartition, HostedPartition>.Values { partitions.values }
  /// By id.
  var sorted: [HostedPartition] { partitions.values.sorted { $0.id < $1.id } }

  /// The partition was assigned to this broker, and its log is there.
  func add(
    _ id: TopicIDPartition, topic: String, _ registration: PartitionRegistration, _ log: PartitionLog,
    on plane: DataPlane
  ) {
    let partition = HostedPartition(plane, id: id, topic: topic, log: log)
    partitions[id] = partition
    apply(registration, to: partition, on: plane)
  }

  func apply(_ registration: PartitionRegistration, to partition: HostedPartition, on plane: DataPlane) {
    do throws(LogError) {
      if try plane.storage.settleDoubt(
        of: partition.log, partition.name, registration, foundBy: partition.damageFinder)
      {
        plane.restart?("log of \(partition.name) is damaged, and another replica may have its records")
      }
    } catch {
      return plane.logFailures.storageFailed(partition, error)
    }
    partition.apply(registration, at: plane.now)
    if registration.isLastResort { logEnds.append(partition.logEnd) }
    plane.settle(partition)
    plane.groups?.partitionChanged(partition)
  }

  /// The partition no longer belongs to this broker: its topic was deleted, or its replica moved away.
  func remove(_ id: TopicIDPartition, on plane: DataPlane) {
    guard let partition = partitions[id] else { return }
    leave(partition, on: plane)
    plane.storage.remove(partition.log, id: id, name: partition.name)
  }

  /// Removes the partition, but keeps its log under another name.
  func setAside(_ partition: HostedPartition, reason: String, on plane: DataPlane) {
    leave(partition, on: plane)
    plane.storage.setAside(partition.log, name: partition.name, topicID: partition.id.topic, reason: reason)
  }

  private func leave(_ partition: HostedPartition, on plane: DataPlane) {
    partitions[partition.id] = nil
    plane.groups?.partitionGone(partition)
    plane.metrics.leave(partition.id.topic)
    partition.remove(at: plane.now)
    plane.settle(partition)
  }

  /// Looks for followers that lag behind.
  func tick(at moment: Instant, on plane: DataPlane) {
    guard moment >= nextLagCheck else { return }
    nextLagCheck = moment + min(.seconds(1), plane.replicaLagTimeMax / 4)
    var moved: [HostedPartition] = []
    for partition in partitions.values where partition.isLeader {
      partition.tick(at: moment)
      if !partition.effects.isEmpty { moved.append(partition) }
    }
    for partition in moved.sorted(by: { $0.id < $1.id }) { plane.settle(partition) }
  }

  /// The log ends that the controller has not been told yet.
  func takeLogEnds() -> [ReplicaLogEnd] {
    defer { logEnds = [] }
    return logEnds
  }

  /// The node has ended. From now on no request may reach the partitions.
  func close() { partitions = [:] }

  /// Forgets the partitions, because they hold the data plane.
  func release() {
    for partition in partitions.values { partition.watchers = [] }
    partitions = [:]
  }
}
