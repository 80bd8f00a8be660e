import Primitives

/// The cluster's values in one second.
public struct TimelinePoint: Codable, Sendable, Equatable {
  /// The start of the second in milliseconds since 1970, a multiple of 1,000.
  public var at: Int64
  public var eventsInPerSecond: Double?
  public var eventsOutPerSecond: Double?
  /// The target rate of a running load test.
  public var targetPerSecond: Double?
  /// The median of the canary's acks=all writes in this second and the nine seconds before. Milliseconds.
  public var producePercentile50: Double?
  /// See ``CanaryView/producePercentile99``.
  public var producePercentile99: Double?
  /// The slowest write in this second. An unanswered write counts with its age.
  public var produceMax: Double?
  /// Failed canary rounds, and failed requests if metrics are available.
  public var errorsPerSecond: Double?
  /// The largest lag of all groups.
  public var lagMilliseconds: Double?
  public var verdict: Verdict.Word
}

/// An event, drawn as a line across the timeline.
public struct Marker: Codable, Sendable, Equatable {
  public enum Kind: String, Codable, Sendable, CaseIterable {
    /// An injected fault, by the lab or by a user of the dashboard.
    case fault
    case faultEnd
    case brokerLost
    case brokerBack
    case controllerChange
    case leaderChange
    /// All replicas in sync again.
    case isrWhole
    case alert
  }

  /// The number of the marker, unique for one monitor.
  public var number: Int
  public var at: Int64
  public var kind: Kind
  public var broker: Int32?
  public var text: String
}

/// The last five minutes, second by second. The JSON of `/api/v1/timeline`.
public struct Timeline: Codable, Sendable, Equatable {
  /// Oldest first, at most 300.
  public var points: [TimelinePoint] = []
  /// Oldest first, within the time of the points.
  public var markers: [Marker] = []
}

/// Rates of the whole cluster.
public struct TrafficView: Codable, Sendable, Equatable {
  /// The growth of the end offsets of all topics except internal ones.
  public var eventsInPerSecond: Double?
  /// The growth of the groups' committed offsets, or the metrics' value if it is larger.
  public var eventsOutPerSecond: Double?
  public var bytesInPerSecond: Double?
  public var bytesOutPerSecond: Double?
  /// The target rate of a running load test.
  public var targetPerSecond: Double?
  /// Errors by Kafka's error name (NOT_ENOUGH_REPLICAS…), from the canary and from metrics if available.
  public var errorsPerSecond: [ErrorRate] = []
  /// Errors after which clients retry or ask another broker, for example after a change of leader. Users do not notice
  /// them.
  public var retriesPerSecond: [ErrorRate] = []

  public struct ErrorRate: Codable, Sendable, Equatable {
    public var code: String
    public var perSecond: Double
  }
}

/// Results of the canary, which writes a record through every broker once a second and reads it back.
public struct CanaryView: Codable, Sendable, Equatable {
  /// The median of the last ten seconds, from sending to the acks=all acknowledgement. Milliseconds.
  public var producePercentile50: Double?
  public var produceMax: Double?
  /// The largest median of all brokers over the last ten seconds. A single slow write does not change it.
  public var slowestMedian: Double?
  /// Of the last five minutes. Absent until a hundred events were written.
  public var producePercentile99: Double?
  /// The same, from sending until the record was read back.
  public var endToEndPercentile99: Double?
  public var brokers: [Broker] = []

  public struct Broker: Codable, Sendable, Equatable {
    public var id: Int32
    /// Whether its latest round succeeded in time. Absent if not known yet.
    public var ok: Bool?
    public var produceMilliseconds: Double?
    public var endToEndMilliseconds: Double?
    /// Kafka's error name, or the client's error.
    public var error: String?
    /// Kafka's error code. Absent without one.
    public var errorCode: Int16?
    /// The end of its latest complete round.
    public var at: Int64?

    /// Whether too few replicas were in sync.
    var lacksReplicas: Bool { fails(with: [.notEnoughReplicas, .notEnoughReplicasAfterAppend]) }
    /// Whether the monitor may not write or read its test records.
    var isForbidden: Bool { fails(with: [.topicAuthorizationFailed, .clusterAuthorizationFailed]) }

    private func fails(with codes: [ErrorCode]) -> Bool { codes.contains { $0.rawValue == errorCode } }
  }
}
