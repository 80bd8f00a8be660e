import KafkaClient
import Social

extension SimulatedUsers {
  /// A longer log is not read.
  private static let mostRecords: Int64 = 2_000_000

  package static let reservedNote =
    "the cluster may have real users, so simulated users have ids from 9000000000000001 and handles that end in _sim"

  /// The low ids only if the whole log shows that the cluster has no real user.
  package static func safe(on servers: String) async -> SimulatedUsers {
    (try? await mayHaveRealUsers(servers)) == false ? .low : .reserved
  }

  /// Whether this is one of the first 10,000 events of a run with low ids. Their ids have the run's start and their
  /// number in the random bits, which a random id matches less than once in 10^11.
  package static func startsLowRun(_ id: EventID, by user: UserID) -> Bool {
    let identity = EventIdentity(id)
    guard user.isNumber, user.number <= Traffic.userCount, identity.run > 0, identity.sequence < 10_000 else {
      return false
    }
    return (0...Int64(identity.sequence) * 1000).contains(id.milliseconds - Int64(identity.run))
  }

  private static func mayHaveRealUsers(_ servers: String) async throws -> Bool {
    let admin = try await Admin.connect(to: servers, end: .now + .seconds(15))
    // The platform may use a topic prefix.
    let topics = try await admin.broker.clusterState().topics.filter { $0.name.hasSuffix(SocialTopic.userActions.name) }
    let partitions = topics.flatMap { topic in
      topic.partitions.indices.map { (topic: topic.name, partition: Int32($0)) }
    }
    let places = partitions.map { TopicPartition($0.topic, PartitionID($0.partition)) }
    let starts = try await admin.offsets(of: places, at: .earliest)
    let ends = try await admin.offsets(of: places, at: .latest)
    guard !places.isEmpty, places.allSatisfy({ starts[$0] == 0 && (0...mostRecords).contains(ends[$0] ?? -1) }),
      ends.values.reduce(0, +) <= mostRecords
    else { return true }
    let filled = zip(partitions, places).filter { ends[$1] != 0 }.map(\.0)
    guard !filled.isEmpty else { return false }
    return try await WorkerThread.run { () throws(ClientError) in
      var isFound = false
      try LogRead.each(named: filled, bootstrapServers: servers) { record in
        isFound = (try? Event(json: record.value ?? []))?.isOfRealUser == true
        return !isFound
      }
      return isFound
    }
  }
}
