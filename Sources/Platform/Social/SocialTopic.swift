/// The topics of the platform, in a fixed order.
public enum SocialTopic: Int, CaseIterable, Sendable {
  case userActions, contentInteractions, systemEvents

  public var name: String {
    switch self {
    case .userActions: "user-actions"
    case .contentInteractions: "content-interactions"
    case .systemEvents: "system-events"
    }
  }

  /// The `ce_type` of its events.
  public var eventType: String {
    switch self {
    case .userActions: "user_action"
    case .contentInteractions: "content_interaction"
    case .systemEvents: "system_event"
    }
  }

  /// The default number of partitions for a new topic.
  public var partitionCount: Int32 { self == .systemEvents ? 1 : 3 }

  /// The `retention.ms` of a new topic. Results can be rebuilt only from the log, so user actions are kept forever.
  public var retentionMilliseconds: Int64 { self == .userActions ? -1 : 7 * 86_400_000 }

  public init?(name: some StringProtocol) {
    guard let topic = Self.allCases.first(where: { $0.name == name }) else { return nil }
    self = topic
  }
}
