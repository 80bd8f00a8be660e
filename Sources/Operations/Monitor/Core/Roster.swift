import KafkaClient
import Wire

/// Decides which nodes are not expected to serve, because they have left on purpose or have not joined yet. Pure.
///
/// | a node without replicas and without a vote is left out | when |
/// |---|---|
/// | it has left | the controller's report calls it removed or draining |
/// | it has not joined yet | the report calls it joining, and it was never seen as a member |
/// | it was unregistered | it is neither a member nor fenced, does not answer, and has no process on this machine |
struct Roster: Sendable {
  private var hasJoined: Set<Int32> = []
  /// The nodes with replicas and those with a vote, when they were last known.
  private var holders: Set<Int32> = []
  private var voters: Set<Int32> = []

  /// Sets `outsiders`, and takes these nodes out of the rest of the observation.
  mutating func leaveOutsidersOut(of observation: inout ClusterObservation) {
    let members = Set(observation.metadata?.brokers.map(\.id) ?? [])
    if let metadata = observation.metadata { holders = metadata.replicaHolders }
    if let quorum = observation.quorum { voters = Set(quorum.voters.map(\.id)) }
    let beginning = observation.metrics.filter(\.isBeginning).map(\.broker)
    hasJoined.formUnion(members.intersection(observation.answers.map(\.broker)).subtracting(beginning))
    let nodes = observation.report?.nodes ?? []
    // One that has reported its disk was running, also if that was before this monitor began.
    hasJoined.formUnion(nodes.filter { !$0.isLive && $0.diskBytes > 0 }.map(\.id))
    var out = Set(nodes.filter { $0.isLeaving || $0.isJoining && !hasJoined.contains($0.id) }.map(\.id))
    if let fenced = observation.fencedBrokers, observation.metadata != nil {
      let silent = Set(observation.answers.filter { !$0.answered }.map(\.broker))
      out.formUnion(
        silent.subtracting(members).subtracting(fenced).subtracting(observation.processes?.map(\.broker) ?? []))
    }
    out = out.subtracting(holders).subtracting(voters)
    observation.outsiders = out
    guard !out.isEmpty else { return }
    observation.metadata?.brokers.removeAll { out.contains($0.id) }
    observation.answers.removeAll { out.contains($0.broker) }
    observation.processes?.removeAll { out.contains($0.broker) }
    observation.fencedBrokers?.removeAll(where: out.contains)
  }
}

extension ClusterState {
  var replicaHolders: Set<Int32> {
    var found: Set<Int32> = []
    for topic in topics { for partition in topic.partitions { found.formUnion(partition.replicas) } }
    return found
  }
}

extension ClusterReport.Node {
  var isJoining: Bool { standing == "joining" }
  var isLeaving: Bool { standing == "draining" || isRemoved }
  /// A voter that has never registered may also be a broker.
  var isOnlyController: Bool { isController && !isBroker && incarnation != .zero }
}
