import Primitives
import Records

/// The conditions and faults of a cluster. A `WorldPreset` selects them according to the seed.
package struct NodeWorld: Sendable {
  package var features: Set<WorldFeature> = [.compaction]
  /// What the operator does, in this order.
  package var actions: [OperatorAction] = []
  /// The standby and the link to it.
  var mirror: RegionWorld?
  /// The cluster's name, if there are two.
  var region: String?
  /// Whether it has producers, a group and the phase with faults. Otherwise only its workloads act.
  var hasClients = true
  /// See `SimulatedNetwork.showsAddresses`.
  var showsAddresses = false
  /// See `SimulatedNetwork.windowUpdateBytes`.
  var windowUpdateBytes = 1
  /// The clients' `slowness` during the accidents, and while only the operator acts or waits.
  var slowness: (amidAccidents: Int64, otherwise: Int64) = (1, 1)
  package var delay: ClosedRange<TimeSpan> = .microseconds(50) ... .microseconds(500)
  /// The probability that a packet is lost and must be sent again.
  package var loss = 0.0
  /// The speed of each machine's clocks in thousandths of the normal speed, and the error of its wall clock in
  /// milliseconds.
  package var clockRates: [Int64] = [1000, 1000, 1000]
  package var wallClockSkews: [Int64] = [0, 0, 0]
  /// Lines of `server.properties`.
  package var settings: [String] = []
  /// The mean time between events of each kind.
  package var disturbances: [(kind: NodeDisturbance, mean: TimeSpan)] = []
  /// If set, each record is a batch of this size, so that batches begin and end with a disk's sectors.
  package var batchBytes: Int?
  /// The producers' codecs. Each batch has one of them. Empty if nothing is compressed. This and `topicCodec` have no
  /// effect if `batchBytes` is set.
  package var codecs: [CompressionCodec] = []
  /// The `compression.type` of the topic `events`. Nil if brokers keep the producers' codecs.
  package var topicCodec: CompressionCodec?
  var syncs = Syncs.none
  /// The probability that a look at a node includes a `PowerCutTrial`.
  var trialsOfPowerCuts = 0.02
  /// Whether a node finally restarts on a copy of its directory that was never synced.
  var copiesDirectory = false
  /// Whether the fsyncs of a leader finally hang.
  var hangsDisk = false
  /// Whether a sync returns without making anything durable.
  package var disksIgnoreSyncs = false
  /// See `MemoryFileSystem.writesReplacements`.
  package var disksWriteReplacements = false
  /// The probability that a starting node finds a producer snapshot missing or damaged.
  package var snapshotDamage = 0.0
  /// The `process.roles` of the nodes that may join, and the number of racks.
  package var joiners: [String] = []
  package var racks = 0
  /// Whether the first node founds the cluster alone, and the other two join it.
  package var hasSingleFounder = false
  /// The length of the phase with faults.
  package var safetyPhase = TimeSpan.seconds(4)

  var hasTransactions: Bool { disturbances.contains { $0.kind == .startTransactor } }

  mutating func add(_ kind: NodeDisturbance, every mean: Int64) { disturbances.append((kind, .milliseconds(mean))) }
  mutating func replace(_ kind: NodeDisturbance, every mean: Int64) {
    disturbances.removeAll { $0.kind == kind }
    add(kind, every: mean)
  }
}

/// Events at random times.
package enum NodeDisturbance: Sendable, CaseIterable {
  /// A client writes records.
  case produce
  /// The end of a process: the page cache survives, is lost, or the shutdown is clean.
  case kill, powerLoss, stop
  /// The machine gets an empty disk.
  case loseDisk
  case cut, slowLink, reset, pause
  /// A machine is cut off, then its process is killed, then it loses power.
  case accidentsInARow
  /// All processes are killed at once.
  case killAll
  /// All machines lose power at once. It strikes only if every log syncs before it acknowledges.
  case powerLossOfAll
  /// The power fails soon after one of the machine's logs was truncated, or after the node became the quorum's leader.
  case powerLossAfterCut, powerLossAfterElection
  /// The power fails on a follower that its leader has just asked the controller to add to the ISR.
  case powerLossOfJoiner
  /// A node's disk is full for a while, or one of its syncs fails.
  case diskFull, syncFailure
  /// An administrator moves replicas, creates and deletes topics, and deletes records.
  case reassign, changeTopics, deleteRecords
  /// An administrator limits how much clients may write or read, or lifts a limit.
  case changeQuotas
  /// A transactional producer starts, perhaps beside the one that it replaces.
  case startTransactor
  /// A member of either protocol joins a group.
  case startConsumer
  /// An administrator adds, removes or restarts a node, or changes the voters.
  case changeNodes
}

/// Counts events, to check that all kinds happen in a series of runs.
package struct NodeCounters: SimulationCounters {
  package var turns = 0
  package var partitionLeaders = 0
  package var activations = 0
  package var kills = 0
  package var powerLosses = 0
  package var stops = 0
  package var emptyDisks = 0
  package var cuts = 0
  package var slowLinks = 0
  package var resets = 0
  package var pauses = 0
  package var diskFailures = 0
  package var accidentsInARow = 0
  package var killsOfAll = 0
  package var untimelyPowerLosses = 0
  package var lostJoiners = 0
  package var damagedSnapshots = 0
  package var reassignments = 0
  package var reassignmentsCancelled = 0
  package var reassignmentsEnded = 0
  package var topicsMade = 0
  package var topicsDeleted = 0
  package var recordsDeleted = 0
  package var quotasSet = 0
  package var quotasLifted = 0
  package var truncations = 0
  package var compactions = 0
  package var retentions = 0
  package var acknowledged = 0
  package var refusedProduces = 0
  package var throttledProduces = 0
  package var recompressed = 0
  package var largeBatches = 0
  package var turnsWithLargeBatch = 0
  package var producersReplaced = 0
  package var producerEpochs = 0
  package var producerGaps = 0
  package var transactionsCommitted = 0
  package var transactionsAborted = 0
  package var transactorsRefused = 0
  package var lateRequests = 0
  package var consumed = 0
  package var consumedFromFollowers = 0
  package var throttledFetches = 0
  package var commits = 0
  package var offsetFetches = 0
  package var generations = 0
  package var membersLeft = 0
  package var partitionsAssigned = 0
  package var classicJoinsOfConsumerGroups = 0

  package init() {}
}
