import Primitives

/// Reads one topic directly from its partitions' leaders, without a group, and finds new leaders. It hides records of
/// open and aborted transactions.
package struct TopicReader {
  private var leaders: TopicLeaders

  package var topic: TopicDescription { leaders.topic }

  /// Finds the topic. Throws UNKNOWN_TOPIC_OR_PARTITION if it does not exist.
  package init(
    _ topic: String, servers: String, clientID: String = "streamsocial-reader",
    patience: TopicLeaders.Patience = .init()
  ) async throws(BrokerError) {
    leaders = try await TopicLeaders(topic, servers: servers, clientID: clientID, patience: patience)
  }

  /// Nil if all records are older.
  package mutating func offset(
    of partition: Int32, at spec: OffsetSpec, isolation: IsolationLevel = .readCommitted
  ) async throws(BrokerError) -> Int64? {
    let name = topic.name
    let silence = leaders.patience.silence
    return try await leaders.withLeader(of: partition) { connection, left async throws(BrokerError) in
      let offsets = try await connection.offsets(
        of: [(name, [partition])], at: spec, isolation: isolation, timeout: min(left, silence))
      guard let found = offsets.first else {
        throw .malformed(address: "\(connection.address)", reason: "the answer lacks partition \(partition)")
      }
      if let error = found.error { throw .refused(code: error, message: "\(name)-\(partition)") }
      return found.offset
    }
  }

  /// The high watermarks. Partitions whose leader does not answer are missing, and their leaders are searched.
  package mutating func ends() async -> [Int32: Int64] {
    var ends: [Int32: Int64] = [:]
    let (name, limit) = (topic.name, leaders.patience.silence)
    try? await leaders.withLeaders(of: topic.partitions.map(\.id), within: limit) {
      connection, led async throws(BrokerError) in
      try await connection.offsets(of: [(name, led)], at: .latest, timeout: limit)
    } each: { result in
      for row in (try? result.get()) ?? [] where row.error == nil { ends[row.partition] = row.offset }
    }
    if ends.count < topic.partitions.count { await recover(within: limit) }
    return ends
  }

  /// Reads one partition from an offset on.
  package mutating func read(
    _ partition: Int32, from offset: Int64, maxBytes: Int
  ) async throws(BrokerError) -> FetchedPartition {
    let name = topic.name
    let silence = leaders.patience.silence
    return try await leaders.withLeader(of: partition) { connection, left async throws(BrokerError) in
      let position = FetchPosition(partition: partition, offset: offset, maxBytes: maxBytes)
      let answers = try await connection.fetch(name, [position], maxBytes: maxBytes, timeout: min(left, silence))
      guard let found = answers.first else {
        throw .malformed(address: "\(connection.address)", reason: "the answer lacks partition \(partition)")
      }
      if let error = found.error { throw .refused(code: error, message: "\(name)-\(partition)") }
      return found
    }
  }

  /// Asks all leaders once at the same time, and passes on each answer when it arrives. A leader without new records
  /// answers after `wait`. If a leader fails, this throws after all others have answered. Then call `recover`.
  ///
  /// - Parameter limit: the timeout for all of this.
  package mutating func read(
    _ positions: [FetchPosition], wait: Duration, within limit: Duration, _ each: ([FetchedPartition]) throws -> Void
  ) async throws {
    var trouble: BrokerError?
    let name = topic.name
    let timeout = min(limit, leaders.patience.silence + wait)
    try await leaders.withLeaders(of: positions.map(\.partition), within: limit) {
      connection, led async throws(BrokerError) in
      let positions = positions.filter { led.contains($0.partition) }
      return try await connection.fetch(name, positions, wait: wait, timeout: timeout)
    } each: { result in
      switch result {
      case .success(let answers): try each(answers)
      case .failure(let error): trouble = error
      }
    }
    if let trouble { throw trouble }
  }

  /// Connects to all leaders, and returns the errors of those that do not answer.
  package mutating func unreachableLeaders() async -> [BrokerError] {
    var errors: [BrokerError] = []
    let led = topic.partitions.filter { $0.leader >= 0 }.map(\.id)
    let limit = leaders.patience.silence
    try? await leaders.withLeaders(of: led, within: limit) { _, _ async throws(BrokerError) -> Bool in
      true
    } each: { result in
      if case .failure(let error) = result { errors.append(error) }
    }
    return errors
  }

  /// Updates `topic` if it was recreated or has more partitions.
  package mutating func checkTopic() async { await leaders.checkTopic() }

  /// Call this after a temporary error. Waits a moment, then requests the new leaders.
  package mutating func recover(within limit: Duration) async { await leaders.recover(within: limit) }
}
