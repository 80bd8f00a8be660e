/// The brokers that have the same `broker.rack`.
public struct RackView: Codable, Sendable, Equatable {
  /// Absent for the brokers without a rack.
  public var name: String?
  public var brokers: [Int32]
  /// How many of them serve clients.
  public var serving: Int
  public var leaders: Int
  public var replicas: Int
  public var inSyncReplicas: Int
  /// Absent unless it is known for every broker that serves.
  public var eventsInPerSecond: Double?

  /// By name, and the brokers without a rack last.
  static func all(of brokers: [BrokerView]) -> [RackView] {
    Dictionary(grouping: brokers, by: \.rack).map { name, brokers in
      let rates = brokers.filter(\.serves).map(\.eventsInPerSecond)
      return RackView(
        name: name, brokers: brokers.map(\.id), serving: rates.count, leaders: brokers.reduce(0) { $0 + $1.leaders },
        replicas: brokers.reduce(0) { $0 + $1.replicas }, inSyncReplicas: brokers.reduce(0) { $0 + $1.inSyncReplicas },
        eventsInPerSecond: rates.isEmpty || rates.contains(nil) ? nil : rates.reduce(0) { $0 + ($1 ?? 0) })
    }.sorted { ($0.name == nil ? 1 : 0, $0.name ?? "") < ($1.name == nil ? 1 : 0, $1.name ?? "") }
  }
}

/// A node that is a controller and no broker.
public struct ControllerNodeView: Codable, Sendable, Equatable {
  public var id: Int32
  public var host: String?
  public var isActive: Bool
  /// False for a standby controller.
  public var isVoter: Bool
  /// Whether it follows the quorum. Absent while the quorum does not answer.
  public var isLive: Bool?

  var role: String { isActive ? "controller" : isVoter ? "voter" : "standby" }
  var state: String { isLive.map { $0 ? "running" : "down" } ?? "unknown" }
}

/// Replicas on their way to other brokers, whether the balancer or an operator has sent them.
public struct MovesView: Codable, Sendable, Equatable {
  /// The limit for `partitions`.
  public static let partitionsMax = 20

  /// Whether partitions move, or a broker that joins or leaves waits for that.
  public var isUnderWay: Bool
  /// For example: "64 of 212 moves done, 2.1 GiB to go at 50 MiB/s, 43 s left."
  public var sentence: String
  /// Moves that are under way or planned.
  public var left: Int
  /// Apache Kafka reports neither the finished moves, nor sizes and times.
  public var done: Int?
  public var bytesLeft: Int64?
  public var timeLeft: Int64?
  /// The first of the moves under way.
  public var partitions: [Move]

  public struct Move: Codable, Sendable, Equatable {
    public var topic: String
    public var partition: Int32
    /// The brokers that lose a replica, and those that get one.
    public var from: [Int32]
    public var to: [Int32]
    public var bytes: Int64?
    public var bytesCopied: Int64?
  }
}

/// Partitions that are offline, because the broker of their only replica has started with another disk.
public struct LostReplicas: Codable, Sendable, Equatable {
  public var broker: Int32
  public var topic: String
  public var partitions: [Int32]
}

extension ClusterModel {
  /// With more brokers than this, they are shown by rack and asked in turns.
  static let fewBrokersMax = 12

  var hasManyBrokers: Bool { brokers.count > Self.fewBrokersMax }

  /// The brokers that get a line of their own. Of many, only those that differ from the rest, the worst first.
  var listedBrokers: [BrokerView] {
    guard hasManyBrokers else { return brokers }
    let failing = Set(canary.brokers.filter { $0.ok == false }.map(\.id))
    func rank(_ broker: BrokerView) -> Int {
      if broker.state != .running { return broker.serves ? 1 : 0 }
      return failing.contains(broker.id) ? 1 : broker.standing != nil ? 2 : broker.isVoter == true ? 3 : 4
    }
    return brokers.filter { rank($0) < 4 }.sorted { (rank($0), $0.id) < (rank($1), $1.id) }
  }
}
