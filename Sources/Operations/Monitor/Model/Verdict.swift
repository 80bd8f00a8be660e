/// One word for the whole cluster, a sentence with the facts, and a list of reasons.
public struct Verdict: Codable, Sendable, Equatable {
  public enum Word: String, Codable, Sendable, CaseIterable {
    /// All expected brokers serve, all partitions are fully replicated, and test events succeed.
    case healthy
    /// Reads and writes continue, but with less redundancy or more slowly than usual. Or the platform's results are stale
    /// or lack events.
    case degraded
    /// A partition refuses acks=all writes or has no leader, there is no controller, or test events fail through every
    /// broker. Or the platform's users cannot write or read.
    case unavailable
    /// No broker answered.
    case unknown
  }

  public var word: Word
  /// What happened and what it means, in short sentences: "Broker 2 is down. Writes continue. One more failure stops
  /// them."
  public var headline = ""
  /// For example: "DEGRADED for 14 s: broker 2 (leader of 3 partitions) has not responded since 23:41:07; 7 of 57
  /// partitions under-replicated, 0 offline; writes continue; no further failure tolerated".
  public var sentence: String
  /// The start of the present verdict.
  public var since: Int64
  /// Most severe first.
  public var reasons: [Reason]

  public struct Reason: Codable, Sendable, Equatable {
    /// Stable, for scripts: `broker-down`, `broker-starting`, `no-controller`, `offline-partitions`,
    /// `under-min-isr`, `at-min-isr`, `under-replicated`, `canary-failing`, `canary-slow`, `unreachable`,
    /// `stale-metrics`, `disk-space`, `log-directory-offline`, `group-stalled`, `broker-address`,
    /// `controller-down`, `replication-factor`, `long-transaction`, `too-few-replicas`, `lost-replica`, `mirror`,
    /// `bucket`, `power-cut`, `quorum-denied`, `disk-full`, `disk-hung`, `data-loss`, `data-corrupt`,
    /// `loss-unknown`, `events-expire`, and those of `PlatformProblem.Kind`.
    public var code: String
    public var severity: Severity
    public var text: String
    /// The start of this reason.
    public var since: Int64
  }
}

/// The severity of a reason or an alert.
public enum Severity: String, Codable, Sendable, CaseIterable, Comparable {
  case info, warning, critical

  public static func < (a: Severity, b: Severity) -> Bool { a.rank < b.rank }
  private var rank: Int {
    switch self {
    case .info: 0
    case .warning: 1
    case .critical: 2
    }
  }
}

/// How many more brokers can fail before acks=all writes to some partition are refused.
public struct FailureTolerance: Codable, Sendable, Equatable {
  /// The number of brokers that can fail, whichever they are. Absent if unknown.
  public var failures: Int?
  /// Whether a partition already refuses acks=all writes.
  public var writesBlocked: Bool?
  /// For example: "7 partitions have 2 in-sync replicas and need 2", "the quorum has 2 of 3 voters and needs 2".
  public var reason: String
  /// The number of whole racks that can fail, whichever they are. Absent if unknown, or if no broker has a rack.
  public var racks: Int?
  /// The same for machines. Absent if unknown, if each node has its own machine, or if all share one.
  public var machines: Int?
  /// The topics that tolerate no failure even with all their replicas. Absent if there are none.
  public var topicsWithoutSpare: [String]?
  /// If there are such topics: what `failures` would be without them.
  public var failuresOfOtherTopics: Int?
  /// Present if the cluster has brokers for more replicas than topics have.
  public var remedy: NextCommand?
}
