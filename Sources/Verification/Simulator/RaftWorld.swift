import Consensus
import Primitives

/// The conditions and faults for a simulated quorum. `RaftSimulation` selects them according to the seed, and a
/// transcript sets them itself.
package struct RaftWorld: Sendable {
  package var voters = 3
  package var observers = 0
  /// Whether observers can become voters. Then their disks count, too.
  package var changesVoters = false
  package var configuration = RaftConfiguration.simulated
  package var delay: ClosedRange<TimeSpan> = .milliseconds(1)...(.milliseconds(1))
  /// The probability that a message is lost. In half of these cases, its sender is notified.
  package var loss = 0.0
  package var duplication = 0.0
  /// The probability that a message takes up to ten times as long, so that later ones overtake it.
  package var detour = 0.0
  /// How long a flush takes.
  package var flush: ClosedRange<TimeSpan> = .zero...(.zero)
  /// The probability that a node is notified at once when another process dies.
  package var deathNotice = 1.0
  /// The mean time between events of each kind.
  package var disturbances: [(kind: RaftDisturbanceKind, mean: TimeSpan)] = []
  package var diskFaults: RaftDiskFaults = []
}

/// Events at random times.
package enum RaftDisturbanceKind: Sendable {
  case crash, partition, pause, propose, snapshot, writeBack, resign, loseDisk, forge, changeVoters
}

/// Faults of the simulated disk. Each breaks a promise on which the core relies.
package struct RaftDiskFaults: OptionSet, Sendable {
  package let rawValue: UInt8
  package init(rawValue: UInt8) { self.rawValue = rawValue }
  /// `flush` does nothing (KAFKA-10533).
  package static let flushesNothing = RaftDiskFaults(rawValue: 1)
  /// A crash loses the vote.
  package static let forgetsVote = RaftDiskFaults(rawValue: 2)
}

/// Counts events, to check that all kinds happen in a series of runs.
package struct RaftCounters: SimulationCounters {
  package var steps = 0
  package var elections = 0
  package var lostElections = 0
  package var truncations = 0
  package var snapshotsCreated = 0
  package var snapshotInstalls = 0
  package var crashes = 0
  package var tornCrashes = 0
  package var partitions = 0
  package var oneWayPartitions = 0
  package var pauses = 0
  package var losses = 0
  package var duplicates = 0
  package var resignations = 0
  package var lostDisks = 0
  package var forgeries = 0
  package var isolatedLeaderResignations = 0
  package var isolatedFollowers = 0
  package var proposalsAcknowledged = 0
  package var proposalsRefused = 0
  package var proposalsUnknown = 0
  package var observerCommits = 0
  package var voterChanges = 0

  package init() {}
}

extension RaftConfiguration {
  /// The times that the faults of a `RaftWorld` are made for.
  package static let simulated = RaftConfiguration(
    electionTimeout: .seconds(1), fetchTimeout: .seconds(2), electionBackoffMax: .seconds(1),
    requestTimeout: .seconds(2))
}
