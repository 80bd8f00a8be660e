import ClusterHost
import Sinks
import Social

/// The broker that a demo kills.
public enum KillTarget: Sendable, Equatable {
  /// The leader of `user-actions` 0.
  case leader
  /// The active controller of the quorum.
  case controller
  /// The coordinator of the group `analytics`.
  case coordinator
  /// A follower of `user-actions` 0 that is not the active controller.
  case follower
  case broker(Int32)
  case none

  public static let words = ["leader", "controller", "coordinator", "follower", "ID", "none"]

  /// Nil if it is neither a role nor a number.
  public init?(_ text: String) {
    switch text {
    case "leader": self = .leader
    case "controller": self = .controller
    case "coordinator": self = .coordinator
    case "follower": self = .follower
    case "none": self = .none
    default:
      guard let id = Int32(text), id > 0 else { return nil }
      self = .broker(id)
    }
  }

  public var text: String {
    switch self {
    case .leader: "leader"
    case .controller: "controller"
    case .coordinator: "coordinator"
    case .follower: "follower"
    case .broker(let id): "\(id)"
    case .none: "none"
    }
  }
}

/// What happens to the broker.
public enum DemoFault: String, Sendable, CaseIterable {
  /// Its process dies, so its connections break.
  case kill
  /// It freezes and says nothing, like a machine without power or network.
  case pause

  /// Words for what was done to the broker, and for the end of that.
  public var began: String { self == .kill ? "killed" : "paused" }
  public var ended: String { self == .kill ? "restarted" : "resumed" }
}

/// The options of a demo.
public struct DemoOptions: Sendable, Equatable {
  public var cluster = ClusterOptions()
  /// Events per second.
  public var rate = 10_000
  public var durationSeconds = 60
  public var seed: UInt64 = 1
  package var userIDs = SimulatedUsers.reserved
  /// Whether it also runs on a platform with real users.
  package var isForced = false
  public var kill = KillTarget.leader
  public var fault = DemoFault.kill
  /// The preferred leader of `content-interactions`. 0 for none.
  public var hotBroker: Int32 = 1
  /// The number of partitions of `user-actions`.
  public var userPartitions = SocialTopic.userActions.partitionCount
  /// The consumers to run. None on external brokers, because a platform there would lose its partitions to them.
  public var sinks = Sink.allCases

  /// Whether three more brokers join, and leave again.
  public var grows = false

  public init() {}

  public var eventCount: Int { rate * durationSeconds }
}
