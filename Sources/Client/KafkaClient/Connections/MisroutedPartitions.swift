import CRDKafka
import Libc

/// Finds a partition whose requests librdkafka keeps sending to a broker that it knows not to be the leader.
///
/// This happens if stale metadata names the former leader for an instant. librdkafka begins to move the partition there,
/// and does not cancel the move. It then takes that broker for a preferred read replica, even in a producer, until the
/// leader changes again. Only its statistics show this, and only a new client ends it.
package struct MisroutedPartitions: Sendable {
  private struct Route: Hashable {
    var topic: String
    var partition: Int
    var broker: Int
    var leader: Int
  }

  private var suspects: Set<Route> = []

  package init() {}

  /// Takes a report of librdkafka's statistics. A partition counts if it was misrouted in the previous one, too, since
  /// any move looks the same while it lasts.
  package mutating func see(_ statistics: UnsafePointer<CChar>) -> ClientError? {
    let routes: [Route] = Self.wrongRoutes(in: statistics)
    defer { suspects = Set(routes) }
    guard let route = routes.first(where: suspects.contains) else { return nil }
    return ClientError(
      code: ClientError.misroutingCode,
      "librdkafka keeps using broker \(route.broker) for \(route.topic)-\(route.partition), whose leader is \(route.leader)"
    )
  }

  /// A report grows with the partitions, so this reads only the three fields that begin each partition's object.
  private static func wrongRoutes(in statistics: UnsafePointer<CChar>) -> [Route] {
    var routes: [Route] = []
    var topics: [UnsafePointer<CChar>] = []
    var rest: UnsafePointer<CChar>? = after("\"topics\":", in: statistics)
    while let name = rest.flatMap({ after("\"topic\":\"", in: $0) }) {
      topics.append(name)
      rest = name
    }
    rest = topics.first
    while let partition = rest.flatMap({ after("\"partition\":", in: $0) }),
      let broker = after("\"broker\":", in: partition), let leader = after("\"leader\":", in: broker)
    {
      rest = leader
      let (used, wanted): (Int, Int) = (strtol(broker, nil, 10), strtol(leader, nil, 10))
      guard used >= 0, wanted >= 0, used != wanted, let name = topics.last(where: { $0 < partition }) else { continue }
      let topic = String(decoding: UnsafeRawBufferPointer(start: name, count: Int(strcspn(name, "\""))), as: UTF8.self)
      routes.append(Route(topic: topic, partition: strtol(partition, nil, 10), broker: used, leader: wanted))
    }
    return routes
  }

  private static func after(_ key: String, in text: UnsafePointer<CChar>) -> UnsafePointer<CChar>? {
    strstr(text, key).map { UnsafePointer($0) + key.utf8.count }
  }
}

extension ClientError {
  /// librdkafka has no code for this, and never reports this one by itself.
  fileprivate static let misroutingCode: Int32 = RD_KAFKA_RESP_ERR__END.rawValue

  /// Whether `MisroutedPartitions` has found one. A new client will work.
  package var isMisrouting: Bool { code == Self.misroutingCode }
}

extension ClientSetting {
  /// Makes a misrouted partition a permanent error, for callers that then replace their client.
  package static let detectsMisrouting = ClientSetting("statistics.interval.ms", "5000")
}
