/// The social platform as its users find it. `ClusterModel.consumers` has its consumers.
public struct PlatformView: Codable, Sendable, Equatable {
  public var gateways: [Gateway]
  /// Absent unless consumers have set records aside in the last minutes.
  public var setAside: SetAside?

  /// Absent if the results are in SQLite files.
  public var database: Database?
  /// Absent until a gateway has found it out.
  public var erasure: Erasure?
  /// That of the gateway which is furthest behind. Absent if none sends notifications.
  public var webhook: Webhook?

  /// How far the webhook for notifications is.
  public struct Webhook: Codable, Sendable, Equatable {
    /// starting, sending or standby.
    public var state: String
    public var behindMilliseconds: Int
    /// The last reason why notifications had to wait.
    public var trouble: String?

    /// The line for `status`.
    public var text: String {
      if state == "standby" { return "Notifications: this region stands by, and sends none." }
      var progress = "is \(Phrase.time(Double(behindMilliseconds))) behind"
      if behindMilliseconds == 0 { progress = "has them all" }
      if state == "starting" { progress = "is starting" }
      return "Notifications: the webhook \(progress)." + (trouble.map { " Last error: \($0)." } ?? "")
    }
  }

  public struct Erasure: Codable, Sendable, Equatable {
    /// The time of the oldest deletion or edit that is not erased, in Unix milliseconds. Absent if there is none.
    public var oldestDeletion: Int64?
    /// Whether an erasure was ever begun.
    public var isInUse: Bool
    /// Why the archive cannot be read. `oldestDeletion` is then only the earliest possible time.
    public var trouble: String?
    /// True if events are quarantined in the wrong partitions, where erasure does not see deletions.
    public var hasMisplacedEvents: Bool?
    /// The names of the copies that keep erased deletions pending. Absent if there are none.
    public var copies: [String]?

    /// For `status`. Nil if there is nothing to say.
    public func text(at now: Int64, isStandby: Bool, command: String) -> String? {
      if let trouble { return "Erasure and exports fail: \(trouble). See docs/guides/refusals.md#the-platform" }
      guard let oldestDeletion else {
        if hasMisplacedEvents == true {
          return "Erasure does not see deletions among the events that are quarantined in the wrong partitions. "
            + "`streamsocial repartition` moves them."
        }
        return isInUse
          ? "Erasure: every deletion in the log is erased from this platform's topics and current views." : nil
      }
      let age =
        "Erasure: the oldest deletion that is not erased is \(Phrase.time(Double(max(0, now - oldestDeletion)))) old."
      if let copies {
        return "\(age) Copies may still have deleted data (\(copies.joined(separator: ", "))). For details: \(command)"
      }
      if isStandby { return "\(age) This region stands by. Erase at its source, and then here: \(command)" }
      return isInUse ? age : "\(age) To erase it: \(command)"
    }
  }

  /// PostgreSQL and the processes that use it, as one gateway sees them.
  public struct Database: Codable, Sendable, Equatable {
    public var servers: [Server]
    /// Empty while there is no primary.
    public var members: [Member]
    /// What keeps the primary from removing old row versions, such as the replication slot of a stopped standby.
    public var vacuumBlockedBy: String?

    public struct Server: Codable, Sendable, Equatable {
      public var address: String
      /// primary, standby or away.
      public var role: String
    }

    public struct Member: Codable, Sendable, Equatable {
      /// `gateway`, or a consumer's name.
      public var part: String
      /// Begins with its machine.
      public var name: String
      /// It has not reported for some seconds.
      public var isSilent: Bool
      public var errors: Int
    }
  }

  public struct Gateway: Codable, Sendable, Equatable {
    public enum State: String, Codable, Sendable, CaseIterable {
      /// It answers, and its probes are stored.
      case ready
      case starting
      /// It answers, but writes fail.
      case failing
      /// It does not answer, so users can neither write nor read.
      case down
    }

    /// Absent if the platform's supervisor has died.
    public var url: String?
    public var state: State
    /// Why it is not ready.
    public var trouble: String?
    /// The state of its process: running, starting, paused, stopped. Absent if it runs on another machine.
    public var process: String?
    /// True while writes are refused because the topics are a mirror's copies. Otherwise absent.
    public var isStandby: Bool?

    /// Whether users can read through it.
    public var answers: Bool { state == .ready || state == .failing }
  }

  /// Records that were quarantined recently, with the place and the reason of the newest.
  public struct SetAside: Codable, Sendable, Equatable {
    public var count: Int
    public var topic: String
    public var partition: Int
    public var offset: Int
    public var reason: String
  }
}
