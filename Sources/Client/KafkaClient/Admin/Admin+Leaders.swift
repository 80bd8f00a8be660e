import Primitives

extension Admin {
  /// Partitions by their topic, as requests need them.
  typealias Led = [(topic: String, partitions: [Int32])]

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
