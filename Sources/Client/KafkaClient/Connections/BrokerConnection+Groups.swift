import Primitives
import Wire

/// The committed offsets of a group.
package struct GroupOffsets: Sendable {
  package var group: String
  package var error: ErrorCode?
  package var offsets: [(topic: String, partition: Int32, offset: Int64)]
}

extension BrokerConnection {
  /// The committed offsets of groups that this broker coordinates. Before Kafka 3.0, a broker returns only the first
  /// group.
  package func committedOffsets(
    of groups: [String], timeout: Duration = .seconds(30)
  ) async throws(BrokerError) -> [GroupOffsets] {
    let request = OffsetFetchRequest(allOffsetsOf: groups)
    // Version 8 can ask for many groups at once (KIP-709). Version 10 has topic ids instead of names.
    let response = try await send(request, upTo: 9, timeout: timeout)
    var found: [GroupOffsets] = response.groups.map { group in
      GroupOffsets(
        group: group.groupId, error: ErrorCode(failure: group.errorCode),
        offsets: group.topics.flatMap { topic in
          topic.partitions.map { (topic: topic.name, partition: $0.partitionIndex, offset: $0.committedOffset) }
        })
    }
    if found.isEmpty, let first = groups.first {
      found = [GroupOffsets(group: first, error: ErrorCode(failure: response.errorCode), offsets: [])]
      found[0].offsets = response.topics.flatMap { topic in
        topic.partitions.map { (topic: topic.name, partition: $0.partitionIndex, offset: $0.committedOffset) }
      }
    }
    // −1 means that there is none.
    for index in found.indices { found[index].offsets.removeAll { $0.offset < 0 } }
    return found
  }
}
