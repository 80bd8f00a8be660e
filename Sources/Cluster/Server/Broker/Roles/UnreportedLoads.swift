import Metadata
import Primitives

/// The loads that this broker's heartbeats have yet to bring to the active controller.
struct UnreportedLoads {
  private var all: [TopicIDPartition: ReplicaLoad] = [:]
  private var unreported: Set<TopicIDPartition> = []
  /// The newest report of the disk. Nil once it is sent.
  private var disk: LoadReport?

  mutating func note(_ report: LoadReport) {
    for load in report.replicas {
      all[load.id] = load
      unreported.insert(load.id)
    }
    disk = report
  }

  /// A new controller knows nothing, and a heartbeat without a response may not have arrived.
  mutating func reportAgain(for node: BrokerID, _ image: MetadataImage) {
    all = all.filter { id, load in
      guard let partition = image.partition(id) else { return false }
      return load.isLeader ? partition.leader == node : partition.addingReplicas.contains(node)
    }
    unreported = Set(all.keys)
  }

  /// What the next heartbeat carries.
  mutating func take() -> LoadReport? {
    guard var report = disk else { return nil }
    let next = Array(unreported.prefix(LoadReport.mostReplicas))
    unreported.subtract(next)
    (report.replicas, report.isComplete) = (next.compactMap { all[$0] }, unreported.isEmpty)
    if report.isComplete { disk = nil }
    return report
  }
}
