import KafkaClient
import Wire

extension BrokerProbe {
  /// What the monitor asks one broker in a round.
  struct Question: Sendable {
    /// Partitions that it leads. The monitor asks for their end offsets, and sometimes for their start offsets.
    var led: [(topic: String, partitions: [Int32])] = []
    var wantsStarts = false
    var wantsStableOffsets = false
    var wantsGroups = false
    /// Whether to ask for the quorum. A few brokers get this question and forward it to the controller.
    var wantsQuorum = false
    /// Whether to ask for fenced brokers, because a broker is missing.
    var wantsFenced = false
    var wantsReplicationFactors = false
    var logDirectories = LogDirectories.none

    enum LogDirectories: Sendable { case none, state, stateAndSizes }
  }

  struct Reply: Sendable {
    var answer: ClusterObservation.Answer
    var extents: [ClusterObservation.Extent]?
    var groups: [ClusterObservation.Group]?
    var logDirectories: ClusterObservation.LogDirectories?
    /// The broker did not answer the question about its log directories.
    var keepsLogDirectories = false
    var quorum: ControllerView?
    var quorumIsUnsupported = false
    var quorumIsDenied = false
    /// Why this broker did not return the state of the quorum.
    var quorumFailure: String?
    var fenced: [ClusterState.Broker]?
    var replicationFactors: [String: Int]?
    var failures: [String] = []

    static func silent(_ broker: Int32) -> Reply {
      Reply(answer: .init(broker: broker, answered: false, reason: "no answer in time"))
    }

    /// The broker answered only some questions in time.
    static func unfinished(_ broker: Int32) -> Reply {
      var reply = Reply(answer: .init(broker: broker, answered: true))
      reply.failures = ["broker \(broker) did not answer all questions in time"]
      return reply
    }
  }

  /// Asks for everything that only this broker knows. The first request shows whether it answers at all. If a later one
  /// fails, only its information is missing.
  func ask(_ question: Question, by deadline: ContinuousClock.Instant) async -> Reply {
    let began = ContinuousClock.now
    var reply = Reply(answer: .init(broker: id, answered: false))
    do throws(BrokerError) {
      reply.extents = try await extents(question, by: deadline)
      let took = ContinuousClock.now - began
      reply.answer = .init(broker: id, answered: true, milliseconds: took / .milliseconds(1))
    } catch {
      reply.answer = .init(
        broker: id, answered: false, reason: error.brief, wasRefused: error.meansNobodyThere)
    }
    reply.answer.wasCutOff = tellCutOff()
    guard reply.answer.answered else { return reply }
    reply.answer.certificateExpiresAt = await certificateExpiry(by: deadline)
    if question.wantsGroups {
      do throws(BrokerError) {
        reply.groups = try await groups(by: deadline)
      } catch {
        reply.failures.append("groups of broker \(id): \(error.brief)")
      }
    }
    if question.logDirectories != .none { await askLogDirectories(question, &reply, by: deadline) }
    if question.wantsFenced { reply.fenced = try? await fenced(by: deadline) }
    if question.wantsReplicationFactors { reply.replicationFactors = try? await replicationFactors(by: deadline) }
    // Last, because without a controller the broker delays its answer.
    if question.wantsQuorum { await askQuorum(&reply, by: deadline) }
    return reply
  }

  /// The end offsets of partitions that it leads. A broker that leads none gets an ApiVersions request, to see whether
  /// it answers.
  private func extents(
    _ question: Question, by deadline: ContinuousClock.Instant
  ) async throws(BrokerError) -> [ClusterObservation.Extent] {
    guard !question.led.isEmpty else {
      _ = try await send(ApiVersionsRequest(), upTo: 0, timeout: Self.left(until: deadline))
      return []
    }
    let ends = try await offsets(question.led, at: .latest, by: deadline)
    let starts = question.wantsStarts ? try await offsets(question.led, at: .earliest, by: deadline) : [:]
    let stable = question.wantsStableOffsets ? try await offsets(question.led, at: .latest, .readCommitted, by: deadline) : [:]
    return ends.sorted { ($0.key.topic, $0.key.partition) < ($1.key.topic, $1.key.partition) }.map {
      .init(topic: $0.key.topic, partition: $0.key.partition, start: starts[$0.key], end: $0.value, stable: stable[$0.key])
    }
  }

  private func offsets(
    _ led: [(topic: String, partitions: [Int32])], at spec: OffsetSpec, _ isolation: IsolationLevel = .readUncommitted,
    by deadline: ContinuousClock.Instant
  ) async throws(BrokerError) -> [ClusterHealth.TopicPartition: Int64] {
    let rows = try await ask(within: Self.left(until: deadline)) { connection, left async throws(BrokerError) in
      try await connection.offsets(of: led, at: spec, isolation: isolation, timeout: left)
    }
    var found: [ClusterHealth.TopicPartition: Int64] = [:]
    for row in rows where row.error == nil { found[.init(topic: row.topic, partition: row.partition)] = row.offset }
    return found
  }

  /// Fenced brokers (KIP-1073, version 2). Nil from earlier versions, which do not return them.
  private func fenced(by deadline: ContinuousClock.Instant) async throws(BrokerError) -> [ClusterState.Broker]? {
    var request = DescribeClusterRequest()
    request.includeFencedBrokers = true
    let answer = try await ask(within: Self.left(until: deadline)) { connection, left async throws(BrokerError) in
      guard connection.version(for: DescribeClusterRequest.self) ?? 0 >= 2 else { return DescribeClusterResponse?.none }
      return try await connection.send(request, timeout: left)
    }
    guard let response = answer, response.errorCode == 0 else { return nil }
    return response.brokers.filter(\.isFenced).compactMap { broker in
      UInt16(exactly: broker.port).map {
        .init(id: broker.brokerId, address: ServerAddress(host: broker.host, port: $0), rack: broker.rack)
      }
    }
  }

  /// The settings for the replicas of topics that the broker creates by itself, by name.
  private func replicationFactors(by deadline: ContinuousClock.Instant) async throws(BrokerError) -> [String: Int] {
    let keys = [
      "default.replication.factor", "offsets.topic.replication.factor", "auto.create.topics.enable",
      "transaction.state.log.replication.factor", "share.coordinator.state.topic.replication.factor",
    ]
    let request = DescribeConfigsRequest(broker: id, keys: keys)
    let settings = try await send(request, timeout: Self.left(until: deadline)).results.flatMap(\.configs)
    var factors: [String: Int] = [:]
    for setting in settings { factors[setting.name] = setting.value.flatMap { Int($0) } }
    if settings.contains(where: { $0.name == "auto.create.topics.enable" && $0.value == "false" }) {
      factors["default.replication.factor"] = nil
    }
    return factors
  }

  private func askQuorum(_ reply: inout Reply, by deadline: ContinuousClock.Instant) async {
    do throws(BrokerError) {
      let quorum = try await ask(within: Self.left(until: deadline)) { connection, left async throws(BrokerError) in
        try await connection.quorum(timeout: left)
      }
      var view = ControllerView()
      view.id = quorum.leader
      view.leaderEpoch = quorum.leaderEpoch
      view.highWatermark = quorum.highWatermark
      let end = quorum.voters.first { $0.id == quorum.leader }?.logEndOffset
      view.voters = quorum.voters.map { Self.member($0, leaderEnd: end) }
      view.observers = quorum.observers.map { Self.member($0, leaderEnd: end) }
      reply.quorum = view
    } catch {
      if case .unsupported = error {
        reply.quorumIsUnsupported = true
      } else {
        if case .refused(.clusterAuthorizationFailed, _) = error { reply.quorumIsDenied = true }
        reply.quorumFailure = "the quorum did not answer (\(error.brief))"
      }
    }
  }

  private static func member(_ state: QuorumState.Member, leaderEnd: Int64?) -> ControllerView.Member {
    var member = ControllerView.Member(id: state.id)
    if state.logEndOffset >= 0 {
      member.logEndOffset = state.logEndOffset
      member.lag = leaderEnd.map { max(0, $0 - state.logEndOffset) }
    }
    member.lastFetchAt = state.lastFetch > 0 ? state.lastFetch : nil
    member.lastCaughtUpAt = state.lastCaughtUp > 0 ? state.lastCaughtUp : nil
    return member
  }
}
