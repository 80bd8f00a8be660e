import Primitives
import Wire

extension Admin {
  /// Deletes all records before these offsets, on all replicas. −1 stands for the end of a partition. Returns the new
  /// first offsets.
  ///
  /// All leaders are asked at the same time. If one of them fails, this throws after all have answered. You can repeat
  /// the call, because records that are gone already are no error.
  @discardableResult
  public func deleteRecords(
    before offsets: [TopicPartition: Int64], timeout: Duration = .seconds(30)
  ) async throws(BrokerError) -> [TopicPartition: Int64] {
    guard !offsets.isEmpty else { return [:] }
    let state = try await broker.clusterState(ofTopics: Set(offsets.keys.map(\.topic)).sorted(), timeout: timeout)
    var led: [ServerAddress: [(partition: TopicPartition, offset: Int64)]] = [:]
    for (partition, offset) in offsets {
      let leader = try Self.leader(of: partition, in: state)
      led[leader, default: []].append((partition, offset))
    }
    typealias Answer = Result<[TopicPartition: Int64], BrokerError>
    let answers: [Answer] = await withTaskGroup(of: Answer.self) { group in
      for (leader, rows) in led {
        group.addTask {
          do throws(BrokerError) {
            return .success(try await deleteRecords(before: rows, at: leader, timeout: timeout))
          } catch {
            return .failure(error)
          }
        }
      }
      return await group.reduce(into: []) { $0.append($1) }
    }
    var starts: [TopicPartition: Int64] = [:]
    for answer in answers { starts.merge(try answer.get()) { _, new in new } }
    return starts
  }

  private func deleteRecords(
    before offsets: [(partition: TopicPartition, offset: Int64)], at leader: ServerAddress, timeout: Duration
  ) async throws(BrokerError) -> [TopicPartition: Int64] {
    var request = DeleteRecordsRequest()
    request.timeoutMs = timeout.wholeMilliseconds
    request.topics = Self.byTopic(offsets, { $0.partition }).map { name, rows in
      var topic = DeleteRecordsRequest.DeleteRecordsTopic()
      topic.name = name
      topic.partitions = rows.map { place, offset in
        var partition = DeleteRecordsRequest.DeleteRecordsPartition()
        partition.partitionIndex = place.partition.rawValue
        partition.offset = offset
        return partition
      }
      return topic
    }
    let connection = try await broker.connect(to: leader)
    let response = try await connection.send(request, timeout: timeout + .seconds(1))
    var starts: [TopicPartition: Int64] = [:]
    for topic in response.topics {
      for partition in topic.partitions {
        let place = TopicPartition(topic.name, PartitionID(partition.partitionIndex))
        try BrokerError.check(partition.errorCode, "\(place)\(Self.advice(partition.errorCode))")
        starts[place] = partition.lowWatermark
      }
    }
    return starts
  }

  private static func leader(of place: TopicPartition, in state: ClusterState) throws(BrokerError) -> ServerAddress {
    let topic = state.topics.first { $0.name == place.topic }
    guard let partition = topic?.partitions.first(where: { $0.id == place.partition.rawValue }) else {
      throw .refused(code: topic?.error ?? .unknownTopicOrPartition, message: "\(place)")
    }
    guard let address = state.address(of: partition.leader) else {
      throw .refused(code: .leaderNotAvailable, message: "\(place) has no leader; try again when its brokers run")
    }
    return address
  }

  /// What an error of DeleteRecords means, because brokers only send the code.
  private static func advice(_ code: Int16) -> String {
    switch ErrorCode(rawValue: code) {
    case .offsetOutOfRange?: " does not have this offset; -1 deletes all its records"
    case .policyViolation?: " is only compacted; to delete records, add delete to the topic's cleanup.policy"
    case .requestTimedOut?: " still has the records on some replicas; try again"
    case .notLeaderOrFollower?: " has a new leader; try again"
    default: ""
    }
  }
}
