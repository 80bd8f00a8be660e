import Metadata
import Primitives

/// Defers automatic unclean elections while the whole cluster starts. Otherwise the first broker to return would lead,
/// even with an empty disk, although the replicas with all records are about to register.
extension ActiveController {
  struct StartupGrace: Sendable {
    /// A broker with at least this epoch has registered with this controller.
    let firstOffset: Offset
    let deadline: Instant
  }

  mutating func beginStartupGrace(at now: Instant) {
    let isNeeded = image.topics.values.contains { uncleanElectionAllowed($0.name) }
    guard isNeeded, configuration.lastLeaderPatience > .zero else { return }
    startupGrace = StartupGrace(firstOffset: nextOffset, deadline: now + configuration.lastLeaderPatience)
  }

  /// False if a replica has outlived the previous controller, as in an ordinary failover.
  func defersUncleanElection(of partition: PartitionRegistration) -> Bool {
    guard let startupGrace, partition.replicas.count > 1 else { return false }
    return partition.replicas.allSatisfy { id in
      guard let broker = image.broker(id), !broker.fenced, !partition.isr.contains(id) else { return true }
      return Offset(broker.epoch.rawValue) >= startupGrace.firstOffset
    }
  }

  mutating func endStartupGrace(at now: Instant, into effects: inout [ControllerEffect]) {
    guard let deadline = startupGrace?.deadline, now >= deadline else { return }
    startupGrace = nil
    for broker in image.sortedBrokers where image.isActive(broker.id) { takeIn(broker.id, at: now, into: &effects) }
  }
}
