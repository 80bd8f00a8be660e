import KafkaClient

/// One broker, as seen by the monitor.
public struct BrokerView: Codable, Sendable, Equatable {
  /// The states of a broker. The dashboard draws them with their transitions. Each second, the state depends on whether
  /// the broker answers, on the controller's information, and on the supervisor's, if there is one:
  ///
  /// | the broker | new state | when |
  /// |---|---|---|
  /// | answers | FAILED or SHUTDOWN, for one round | its process has ended since the last round, and a new one already answers |
  /// | answers | LEADER_ELECTION | it is a member, and one of its in-sync partitions has no leader, or it is a voter and the quorum has no leader |
  /// | answers | RECOVERING | it is a member, and some of its replicas are not in sync |
  /// | answers | RECOVERING | it is a member, but its metrics page says that the controller has not accepted it since its start |
  /// | answers | RUNNING | it is a member, and all its replicas are in sync |
  /// | answers | RECOVERING | it was alive, or is registered, and the controller has fenced it |
  /// | answers | STARTING | it is not a member, and was not alive before |
  /// | is silent | FAILED | its process is paused |
  /// | is silent | STARTING | its process is starting (also according to its metrics page) and it was not alive before; or it was STARTING and its process runs |
  /// | is silent | SHUTDOWN or FAILED | the supervisor reports that its process ended, cleanly or not |
  /// | refuses connections, has no process, or is silent and fenced | SHUTDOWN | within the last 15 s, as a member, it handed over all its leaderships, or reported this (in answer to a long poll or on its metrics page) and leads nothing |
  /// | refuses connections, or has no process | FAILED | otherwise, at once |
  /// | is silent | unchanged | for two rounds in which the monitor itself got no processor time |
  /// | is silent | FAILED | otherwise: no answer for 0.8 s |
  ///
  /// The first matching row counts. SHUTDOWN lasts until the broker answers again. UNKNOWN means expected but not
  /// checked yet.
  public enum State: String, Codable, Sendable, CaseIterable {
    case starting = "STARTING"
    case recovering = "RECOVERING"
    case running = "RUNNING"
    case leaderElection = "LEADER_ELECTION"
    case shutdown = "SHUTDOWN"
    case failed = "FAILED"
    case unknown = "UNKNOWN"
  }

  public var id: Int32
  public var host: String?
  public var port: Int32?
  public var rack: String?
  public var state: State
  public var stateSince: Int64
  /// False if the monitor's first look found this state: it began before `stateSince`.
  public var wasSeenToBegin = true
  /// The reason for the last change, in words: "does not answer and is fenced", "replicas in sync again".
  public var transition: String
  /// The latest states, newest first, at most 20.
  public var history: [Transition] = []
  public var isController = false
  public var isVoter: Bool?
  /// It is also a controller, but has no vote. Absent for other brokers, and with Apache Kafka.
  public var isStandby: Bool?
  /// `joining` until it has its share of the replicas, and `draining` while it is being removed. Otherwise absent.
  public var standing: String?
  /// Registered and not fenced, so clients get its address. Absent if not known yet.
  public var isMember: Bool?
  public var leaders = 0
  /// Without those that a move is still copying.
  public var replicas = 0
  public var inSyncReplicas = 0
  /// From the metrics page, if there is one.
  public var eventsInPerSecond: Double?
  public var bytesInPerSecond: Double?
  public var bytesOutPerSecond: Double?
  /// The produce time in the broker, from request to response.
  public var producePercentile99: Double?
  /// The median time of the syncs that acknowledgements have waited for in the last minute. 0 if there were none.
  public var syncMilliseconds: Double?
  public var requestErrorsPerSecond: Double?
  public var residentBytes: Int64?
  public var cpuCores: Double?
  public var openFiles: Int64?
  /// The total size of its logs, from the broker itself or from its metrics page.
  public var diskUsedBytes: Int64?
  /// The free space of the fullest file system.
  public var diskFreeBytes: Int64?
  /// The number of log directories that it can no longer use.
  public var lostLogDirectories: Int?
  /// The time of its last answer to the monitor.
  public var lastSeen: Int64?
  public var processID: Int32?
  public var metricsURL: String?

  public struct Transition: Codable, Sendable, Equatable {
    public var state: State
    public var at: Int64
    public var reason: String
  }

  /// `host:port`, safe to show. Nil if unknown.
  var shownAddress: String? {
    guard let host, let port else { return nil }
    return Phrase.clean("\(ServerAddress(host: host, port: UInt16(clamping: port)))")
  }

  /// Its part in the quorum and its standing, for tables. Empty for most brokers of a large cluster.
  var role: String {
    let vote = isController ? "controller" : isVoter == true ? "voter" : isStandby == true ? "standby" : nil
    return [vote, standing].compactMap { $0 }.joined(separator: ", ")
  }

  /// Whether clients get its address and get answers from it.
  public var serves: Bool {
    switch state {
    case .running, .recovering, .leaderElection: isMember != false
    case .starting, .shutdown, .failed, .unknown: false
    }
  }
}

/// The active controller and its quorum (DescribeQuorum).
public struct ControllerView: Codable, Sendable, Equatable {
  /// Absent if there is none, or if it is unknown (see the verdict).
  public var id: Int32?
  public var leaderEpoch: Int32?
  public var since: Int64?
  public var highWatermark: Int64?
  public var voters: [Member] = []
  public var observers: [Member] = []

  public struct Member: Codable, Sendable, Equatable {
    public var id: Int32
    public var logEndOffset: Int64?
    /// Records behind the leader.
    public var lag: Int64?
    public var lastFetchAt: Int64?
    public var lastCaughtUpAt: Int64?
  }
}
