/// A part of the product that a history may use. Its clients and invariants are a `Workload`.
package enum WorldFeature: Sendable, CaseIterable {
  case tiers, backup, mirror, growth, transactions, compaction, rights, groups, erasure, journal, queues

  /// Whether it makes a history several times as long.
  var isCostly: Bool { [.mirror, .growth, .erasure].contains(self) }

  /// Whether it has done its work in a history. Only then has it met the history's accidents.
  func hasWorked(_ counters: WorldCounters) -> Bool {
    switch self {
    case .tiers: counters.bucket.offloads > 0
    case .backup: counters.bucket.claimsOfRestores > 0
    case .mirror: counters.mirror.copiedBatches > 0
    case .growth: counters.growth.moves > 0
    case .transactions: counters.nodes.transactionsCommitted > 0
    case .compaction: counters.nodes.compactions > 0
    case .rights: counters.rights.refusedWrites > 0
    case .groups: counters.nodes.partitionsAssigned > 0
    case .erasure: counters.eraser.erasures > 0
    case .journal: counters.power.replaysThatRestored > 0 || counters.power.lossesOfAll > 0
    case .queues: counters.queues.confirmations > 0
    }
  }

  /// The lines of `server.properties` that turn it off. Empty if no line does.
  var offSettings: [String] {
    switch self {
    case .tiers: ["log.local.retention.ms=-2", "log.local.retention.bytes=-2"]
    case .backup: ["streamsocial.backup.interval.ms=-1"]
    case .growth: ["streamsocial.balance=false"]
    case .compaction: ["log.cleaner.min.compaction.lag.ms=86400000"]
    case .journal: ["log.flush.interval.messages=\(Int64.max)"]
    default: []
    }
  }
}
