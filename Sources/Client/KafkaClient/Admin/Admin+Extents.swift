import Primitives
import Wire

/// The offsets and size of a partition, from its leader. Nil values are unknown.
public struct PartitionExtent: Sendable, Equatable {
  /// The first offset in the log.
  public var start: Int64?
  /// The offset of the next record.
  public var end: Int64?
  /// The size of its log on the leader's disk.
  public var bytes: Int64?
}

extension Admin {
  /// Offsets and sizes of all partitions of `topics`. Asks all brokers at the same time. If a broker does not answer,
  /// only the values of its partitions are missing.
  public func extents(of topics: [TopicDescription], timeout: Duration = .seconds(30)) async throws(BrokerError)
    -> [TopicPartition: PartitionExtent]
  {
    let places = topics.flatMap { topic in
      topic.partitions.map { TopicPartition(topic.name, PartitionID($0.id)) }
    }
    async let starts = offsets(of: places, at: .earliest, timeout: timeout)
    async let ends = offsets(of: places, at: .latest, timeout: timeout)
    async let sizes = sizes(of: topics, timeout: timeout)
    let found: (starts: [TopicPartition: Int64], ends: [TopicPartition: Int64], sizes: [TopicPartition: Int64])
    do { found = try await (starts, ends, sizes) } catch let error as BrokerError { throw error } catch {
      throw .timedOut(address: broker.address.description)
    }
    var result: [TopicPartition: PartitionExtent] = [:]
    for place in places {
      result[place] = PartitionExtent(start: found.starts[place], end: found.ends[place], bytes: found.sizes[place])
    }
    return result
  }

  private func sizes(of topics: [TopicDescription], timeout: Duration) async throws(BrokerError)
    -> [TopicPartition: Int64]
  {
    let sizes = try await replicaSizes(of: topics, timeout: timeout)
    var result: [TopicPartition: Int64] = [:]
    for topic in topics {
      for partition in topic.partitions {
        let place = TopicPartition(topic.name, PartitionID(partition.id))
        result[place] = sizes[place]?[partition.leader]
      }
    }
    return result
  }

  /// The bytes of each partition on each broker that answers.
  package func replicaSizes(of topics: [TopicDescription], timeout: Duration) async throws(BrokerError)
    -> [TopicPartition: [Int32: Int64]]
  {
    var request = DescribeLogDirsRequest()
    request.topics = topics.map { topic in
      var entry = DescribeLogDirsRequest.DescribableLogDirTopic()
      entry.topic = topic.name
      entry.partitions = topic.partitions.map(\.id)
      return entry
    }
    let members = try await broker.clusterState(ofTopics: [], timeout: timeout).brokers
    var result: [TopicPartition: [Int32: Int64]] = [:]
    for (member, answer) in await broker.ask(members, request, timeout: timeout) {
      guard let response = try? answer.get() else { continue }
      for topic in response.results.flatMap(\.topics) {
        for partition in topic.partitions where !partition.isFutureKey {
          let place = TopicPartition(topic.name, PartitionID(partition.partitionIndex))
          result[place, default: [:]][member.id] = partition.partitionSize
        }
      }
    }
    return result
  }
}
