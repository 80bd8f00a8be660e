import Primitives

extension Admin {
  /// Partitions by their topic, as requests need them.
  typealias Led = [(topic: String, partitions: [Int32])]

  /// How much of a call's timeout may be spent waiting for a new leader or coordinator.
  static func handoverTimeout(within timeout: Duration) -> Duration { min(timeout / 2, .seconds(5)) }

  /// Repeats `work` while a coordinator moves or loads its partition.
  func awaitingCoordinators<Value>(
    for timeout: Duration, _ work: () async throws(BrokerError) -> Value
  ) async throws(BrokerError) -> Value {
    let deadline = ContinuousClock.now + timeout
    while true {
      do throws(BrokerError) { return try await work() } catch {
        guard case .refused(let code, _) = error, code.isCoordinatorChange, .now < deadline, !Task.isCancelled else {
          throw error
        }
        try? await Task.sleep(for: .milliseconds(50))
      }
    }
  }

  /// Like `askLeaders`, but refreshes the metadata and repeats the request for partitions whose leader has changed.
  /// Unreachable leaders are not waited for.
  ///
  /// - Parameter status: a row's partition and error.
  func askCurrentLeaders<Row: Sendable>(
    of partitions: [TopicPartition], timeout: Duration,
    _ question: @escaping @Sendable (BrokerConnection, Led) async throws(BrokerError) -> [Row],
    status: (Row) -> (partition: TopicPartition, error: ErrorCode?)
  ) async throws(BrokerError) -> (rows: [Row], failures: [BrokerError]) {
    let deadline = ContinuousClock.now + Self.handoverTimeout(within: timeout)
    var result = try await askLeaders(of: partitions, timeout: timeout, question)
    while .now < deadline {
      let moved = Set(result.rows.map(status).filter { $0.error?.isLeaderChange == true }.map(\.partition))
      guard !moved.isEmpty, (try? await Task.sleep(for: .milliseconds(50))) != nil else { break }
      let retried = try await askLeaders(of: moved.sorted(), timeout: timeout / 2, question)
      result.rows = result.rows.filter { !moved.contains(status($0).partition) } + retried.rows
      result.failures += retried.failures
    }
    return result
  }

  /// Asks the leaders of these partitions at the same time. Returns the rows of all answers, and why some are missing.
  func askLeaders<Row: Sendable>(
    of partitions: [TopicPartition], timeout: Duration,
    _ question: @escaping @Sendable (BrokerConnection, Led) async throws(BrokerError) -> [Row]
  ) async throws(BrokerError) -> (rows: [Row], failures: [BrokerError]) {
    guard !partitions.isEmpty else { return ([], []) }
    let state = try await broker.clusterState(ofTopics: Set(partitions.map(\.topic)).sorted(), timeout: timeout)
    var leaders: [TopicPartition: ServerAddress] = [:]
    for topic in state.topics {
      for partition in topic.partitions {
        leaders[TopicPartition(topic.name, PartitionID(partition.id))] = state.address(of: partition.leader)
      }
    }
    return await withTaskGroup(of: Result<[Row], BrokerError>.self) { group in
      for (leader, places) in Dictionary(grouping: partitions, by: { leaders[$0] }) {
        group.addTask {
          guard let leader else { return .failure(.refused(code: .leaderNotAvailable, message: "\(places[0])")) }
          let led = Self.byTopic(places, { $0 }).map { ($0.name, $0.rows.map(\.partition.rawValue)) }
          do throws(BrokerError) { return .success(try await question(broker.connect(to: leader), led)) } catch {
            return .failure(error)
          }
        }
      }
      var result: (rows: [Row], failures: [BrokerError]) = ([], [])
      for await answer in group {
        switch answer {
        case .success(let rows): result.rows += rows
        case .failure(let error): result.failures.append(error)
        }
      }
      return result
    }
  }
}

extension ErrorCode {
  /// A new leader returns OFFSET_NOT_AVAILABLE until its high watermark has caught up (KIP-207).
  fileprivate var isLeaderChange: Bool {
    [.notLeaderOrFollower, .leaderNotAvailable, .offsetNotAvailable].contains(self)
  }

  var isCoordinatorChange: Bool {
    [.notCoordinator, .coordinatorNotAvailable, .coordinatorLoadInProgress].contains(self)
  }
}
