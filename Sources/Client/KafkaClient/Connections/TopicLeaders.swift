import Primitives

/// The partitions of one topic, with connections to their leaders. Finds the new leader if one has changed.
package struct TopicLeaders {
  /// Timeouts.
  package struct Patience: Sendable {
    /// How long to wait for a broker that accepts connections but does not answer.
    package var silence: Duration
    /// How long to retry after temporary errors, perhaps with another leader. Zero for no retries.
    package var recovery: Duration

    package init(silence: Duration = .seconds(2), recovery: Duration = .seconds(30)) {
      self.silence = silence
      self.recovery = recovery
    }
  }

  package private(set) var topic: TopicDescription
  package let patience: Patience
  private let clientID: String
  /// The addresses for metadata requests: the given ones, and all known brokers.
  private var servers: String
  private var addresses: [Int32: ServerAddress] = [:]
  private var connections: [Int32: BrokerConnection] = [:]
  /// The connection to the broker that returned the latest metadata.
  private var teller: BrokerConnection?

  /// The pause between two tries.
  private static let pause = Duration.milliseconds(50)
  /// How long to wait for a topic that was just created and that the broker may not know yet.
  private static let newTopicDelay = Duration.milliseconds(300)
  /// The timeouts of the first and the last tries of an append. The first is just longer than a cluster needs to replace
  /// a silent leader, and grows with the request, because a broker may fsync each partition.
  private static let firstAppend = Duration.milliseconds(1500)
  private static let appendPerPartition = Duration.milliseconds(10)
  private static let longestAppend = Duration.seconds(10)

  /// Finds the topic. Throws UNKNOWN_TOPIC_OR_PARTITION if it does not exist.
  init(_ name: String, servers: String, clientID: String, patience: Patience) async throws(BrokerError) {
    self.servers = servers
    self.clientID = clientID
    self.patience = patience
    topic = TopicDescription(name: name)
    let limit = patience.recovery > .zero ? min(patience.recovery, .seconds(5)) : patience.silence
    let deadline = ContinuousClock.now + Self.newTopicDelay
    while true {
      do throws(BrokerError) {
        try await refresh(within: limit)
        return
      } catch {
        guard case .refused(code: .unknownTopicOrPartition, _) = error, ContinuousClock.now < deadline else {
          throw error
        }
        try? await Task.sleep(for: .milliseconds(20))
      }
    }
  }

  /// Requests new metadata. Returns a connection to the broker that answered.
  @discardableResult
  private mutating func refresh(within limit: Duration) async throws(BrokerError) -> BrokerConnection {
    let connection = try await BrokerConnection.connect(toAnyOf: servers, clientID: clientID, timeout: limit)
    let state = try await connection.clusterState(ofTopics: [topic.name], timeout: limit)
    guard let found = state.topics.first, found.error != .unknownTopicOrPartition else {
      throw .refused(code: .unknownTopicOrPartition, message: topic.name)
    }
    // If some leaders are missing, a topic has an error but still lists its other partitions.
    if let error = found.error, found.partitions.isEmpty { throw .refused(code: error, message: topic.name) }
    topic = found
    teller = connection
    connections = [:]
    addresses = Dictionary(state.brokers.map { ($0.id, $0.address) }, uniquingKeysWith: { first, _ in first })
    let known = servers.split(separator: ",").map(String.init)
    servers = (known + state.brokers.map(\.address.description).filter { !known.contains($0) }).joined(separator: ",")
    return connection
  }

  /// Call this after a temporary error. Waits a moment, then requests the new leaders.
  mutating func recover(within limit: Duration) async {
    try? await Task.sleep(for: Self.pause)
    do throws(BrokerError) { try await refresh(within: min(limit, patience.silence)) } catch { connections = [:] }
  }

  /// Updates `topic` if it was recreated or has more partitions. Neither makes a request by topic name fail.
  mutating func checkTopic() async {
    let found = try? await teller?.clusterState(ofTopics: [topic.name], timeout: patience.silence).topics.first
    if found?.id != topic.id || found?.partitions.count != topic.partitions.count {
      await recover(within: patience.silence)
    }
  }

  /// The remaining time for the next try of an operation that began at `start`. Without retries, the time for one try.
  private func left(since start: ContinuousClock.Instant) -> Duration {
    guard patience.recovery > .zero else { return patience.silence }
    return max(.zero, ContinuousClock.now.duration(to: start + patience.recovery))
  }

  /// Calls `work` with the leader of a partition and the remaining time. If this leader is gone or no longer leads,
  /// calls it again with the next one.
  mutating func withLeader<Value>(
    of partition: Int32, _ work: (BrokerConnection, Duration) async throws(BrokerError) -> Value
  ) async throws(BrokerError) -> Value {
    let start = ContinuousClock.now
    var earlier: BrokerError?
    while true {
      do throws(BrokerError) {
        let leader = try await connection(toLeaderOf: partition, within: left(since: start))
        return try await work(leader, left(since: start))
      } catch {
        guard error.maySoonPass, patience.recovery > .zero else { throw error }
        // The last try fails because its time is cut short. The one before it has the reason.
        guard left(since: start) > Self.pause else { throw earlier ?? error }
        earlier = error
        await recover(within: left(since: start))
      }
    }
  }

  /// Appends a batch to each of these partitions, with one request for each leader. After a temporary error, it sends
  /// the unconfirmed batches again, so they must be idempotent. Every partition gets a result.
  mutating func append(_ batches: [Int32: [UInt8]]) async throws -> [Int32: Result<StoredBatch, BrokerError>] {
    let start = ContinuousClock.now
    let name = topic.name
    var results: [Int32: Result<StoredBatch, BrokerError>] = [:]
    var earlier: BrokerError?
    var longest = Self.firstAppend + Self.appendPerPartition * batches.count
    while true {
      let timeout = min(left(since: start), longest)
      var failure: BrokerError?
      try await withLeaders(of: batches.keys.filter { results[$0] == nil }, within: timeout) {
        connection, led async throws(BrokerError) in
        let own = Dictionary(uniqueKeysWithValues: led.map { ($0, batches[$0] ?? []) })
        return try await connection.append(own, to: name, timeout: timeout)
      } each: { (outcome: Result<[Int32: Result<StoredBatch, BrokerError>], BrokerError>) in
        switch outcome {
        case .failure(let error):
          guard error.maySoonPass else { throw error }
          failure = error
        case .success(let answers):
          for (partition, answer) in answers where batches[partition] != nil {
            if case .failure(let error) = answer, error.maySoonPass { failure = error } else { results[partition] = answer }
          }
        }
      }
      if results.count == batches.count { return results }
      guard let failure else { throw BrokerError.malformed(address: servers, reason: "the answer lacks a partition") }
      guard patience.recovery > .zero else { throw failure }
      guard left(since: start) > Self.pause else { throw earlier ?? failure }
      earlier = failure
      longest = max(longest, min(longest * 2, Self.longestAppend))
      await recover(within: left(since: start))
    }
  }

  /// Calls `work` with any broker and the remaining time.
  mutating func withAnyBroker<Value>(
    _ work: (BrokerConnection, Duration) async throws(BrokerError) -> Value
  ) async throws(BrokerError) -> Value {
    let start = ContinuousClock.now
    var earlier: BrokerError?
    while true {
      do throws(BrokerError) {
        let broker: BrokerConnection
        if let teller {
          broker = teller
        } else {
          broker = try await refresh(within: min(left(since: start), patience.silence))
        }
        return try await work(broker, left(since: start))
      } catch {
        teller = nil
        guard error.maySoonPass, patience.recovery > .zero else { throw error }
        guard left(since: start) > Self.pause else { throw earlier ?? error }
        earlier = error
        try? await Task.sleep(for: Self.pause)
      }
    }
  }

  /// Calls `work` once with each leader of `partitions`, all at the same time. `each` gets every result when it
  /// arrives. Partitions without a leader fail.
  mutating func withLeaders<Value: Sendable>(
    of partitions: [Int32], within limit: Duration,
    _ work: @escaping @Sendable (BrokerConnection, [Int32]) async throws(BrokerError) -> Value,
    each: (Result<Value, BrokerError>) throws -> Void
  ) async throws {
    var led: [Int32: [Int32]] = [:]
    for partition in partitions {
      do throws(BrokerError) { led[try leader(of: partition).id, default: []].append(partition) } catch {
        try each(.failure(error))
      }
    }
    typealias Outcome = (leader: Int32, connection: BrokerConnection?, result: Result<Value, BrokerError>)
    try await withThrowingTaskGroup(of: Outcome.self) { group in
      for (leader, partitions) in led {
        guard let address = addresses[leader] else { continue }
        let (known, clientID, limit) = (connections[leader], clientID, min(limit, patience.silence))
        group.addTask {
          do throws(BrokerError) {
            let connection =
              if let known { known } else {
                try await BrokerConnection.connect(to: address, clientID: clientID, timeout: limit)
              }
            do throws(BrokerError) { return (leader, connection, .success(try await work(connection, partitions))) } catch {
              return (leader, connection, .failure(error))
            }
          } catch {
            return (leader, nil, .failure(Self.unreachable(leader, at: address, partitions[0], error)))
          }
        }
      }
      for try await outcome in group {
        connections[outcome.leader] = outcome.connection
        try each(outcome.result)
      }
    }
  }

  /// The partition's leader with a connection, which is kept open.
  private mutating func connection(
    toLeaderOf partition: Int32, within limit: Duration
  ) async throws(BrokerError) -> BrokerConnection {
    let leader = try leader(of: partition)
    if let connection = connections[leader.id] { return connection }
    do throws(BrokerError) {
      let limit = min(limit, patience.silence)
      let connection = try await BrokerConnection.connect(to: leader.address, clientID: clientID, timeout: limit)
      connections[leader.id] = connection
      return connection
    } catch {
      throw Self.unreachable(leader.id, at: leader.address, partition, error)
    }
  }

  private func leader(of partition: Int32) throws(BrokerError) -> (id: Int32, address: ServerAddress) {
    let all = topic.partitions
    let isInPlace = all.indices.contains(Int(partition)) && all[Int(partition)].id == partition
    guard let found = isInPlace ? all[Int(partition)] : all.first(where: { $0.id == partition }) else {
      throw .refused(code: .unknownTopicOrPartition, message: "\(topic.name) has no partition \(partition)")
    }
    guard found.leader >= 0, let address = addresses[found.leader] else {
      throw .refused(code: .leaderNotAvailable, message: "\(topic.name)-\(partition) has no leader")
    }
    return (found.leader, address)
  }

  private static func unreachable(
    _ leader: Int32, at address: ServerAddress, _ partition: Int32, _ error: BrokerError
  ) -> BrokerError {
    switch error {
    case .cancelled, .unreachable(_, BrokerError.slowLogin): return error
    case .refused(let code, let message):
      return .refused(code: code, message: "broker \(leader) at \(address), which leads partition \(partition): \(message)")
    default: break
    }
    return .unreachable(
      address: "broker \(leader), which leads partition \(partition), \(BrokerError.advertised) \(address)",
      reason: error.brief)
  }
}
