/// A problem that a person should know about, from its start to its end.
public struct Alert: Codable, Sendable, Equatable {
  public enum State: String, Codable, Sendable, CaseIterable {
    case firing
    /// The cause is gone. The alert clears if the problem does not return.
    case recovered
    case cleared
  }

  /// Stable while the alert fires, and unique for the life of a monitor and of its saved alerts.
  public var id: String
  /// The rule's name, for silences and for the documentation: `BrokerDown`, `OfflinePartitions`, `UnderMinISR`…
  public var name: String
  public var severity: Severity
  public var state: State
  /// The problem, with numbers.
  public var summary: String
  /// What to do next.
  public var action: String
  /// The affected broker or group, if it is a single one: "broker 2", "group analytics".
  public var subject: String?
  /// The start of the problem. If the problem returned, its latest start.
  public var firedAt: Int64
  /// The end of the problem.
  public var recoveredAt: Int64?
  public var clearedAt: Int64?
  public var acknowledgedAt: Int64?
  public var acknowledgedBy: String?
  /// Until this time, webhooks do not get the alert. It is still recorded.
  public var silencedUntil: Int64?
}

/// `/api/v1/alerts`.
public struct AlertList: Codable, Sendable, Equatable {
  /// Most severe first, then newest. Recovered alerts come last.
  public var firing: [Alert] = []
  /// Cleared alerts, newest first, at most 200.
  public var history: [Alert] = []
}
