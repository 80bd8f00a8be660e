import KafkaClient
import Social

extension SimulatedUsers {
  /// Throws unless the log shows that only simulated users have written to the cluster's platform.
  package static func requireNoRealUsers(on servers: String) async throws {
    let obstacle: String?
    do { obstacle = try await realUsers(on: servers) } catch {
      obstacle = "the log at \(servers) cannot be read (\(error)), so the platform may have real users"
    }
    if let obstacle { throw refusal(because: obstacle) }
  }

  package static func refusal(because obstacle: String) -> LabError {
    LabError(
      "\(obstacle). They would see the simulated posts, which cannot be taken back. Use another --data-dir, or add "
        + "--force if that does no harm")
  }

  /// Whether this event shows that `traffic` or `demo` has run.
  package static func isSimulated(_ id: EventID, by user: UserID) -> Bool {
    isReserved(user) || startsLowRun(id, by: user)
  }

  /// Whether this is one of the first 10,000 events of a run with low ids. Their ids have the run's start and their
  /// number in the random bits, which a random id matches less than once in 10^11.
  private static func startsLowRun(_ id: EventID, by user: UserID) -> Bool {
    let identity = EventIdentity(id)
    guard user.isNumber, user.number <= Traffic.userCount, identity.run > 0, identity.sequence < 10_000 else {
      return false
    }
    return (0...Int64(identity.sequence) * 1000).contains(id.milliseconds - Int64(identity.run))
  }

  /// The evidence for real users, as a sentence. Nil if there is none.
  private static func realUsers(on servers: String) async throws -> String? {
    let admin = try await Admin.connect(to: servers, end: .now + .seconds(15))
    // The platform may use a topic prefix.
    let topics = try await admin.broker.clusterState().topics.filter { $0.name.hasSuffix(SocialTopic.userActions.name) }
    let partitions = topics.flatMap { topic in
      topic.partitions.indices.map { (topic: topic.name, partition: Int32($0)) }
    }
    let places = partitions.map { TopicPartition($0.topic, PartitionID($0.partition)) }
    let starts = try await admin.offsets(of: places, at: .earliest)
    let ends = try await admin.offsets(of: places, at: .latest)
    guard !places.isEmpty, places.allSatisfy({ starts[$0] == 0 }) else {
      return "the first events of the platform cannot be read from its log, so it may have real users"
    }
    let filled = zip(partitions, places).filter { ends[$1] != 0 }.map(\.0)
    guard !filled.isEmpty else { return nil }
    return try await WorkerThread.run { () throws(ClientError) -> String? in
      var evidence: String?
      try LogRead.each(named: filled, bootstrapServers: servers) { record in
        guard let user = (try? Event(json: record.value ?? []))?.user, user != .nobody, !isReserved(user) else {
          return true
        }
        evidence = "this platform has real users, such as user \(user)"
        return false
      }
      return evidence
    }
  }
}
