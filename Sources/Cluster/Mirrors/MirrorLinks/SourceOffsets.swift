import Primitives
import Wire

/// What a source says about the positions of one group: committed offsets, or the starts of a share group.
struct SourceOffsets {
  struct Row {
    let place: TopicPartition
    /// Below zero if the group has none.
    let offset: Int64
    var metadata: String?
    var errorCode: Int16 = 0
  }

  let errorCode: Int16
  private(set) var rows: [Row]

  init(_ response: OffsetFetchResponse) {
    errorCode = response.errorCode
    rows = response.topics.flatMap { topic in
      topic.partitions.map { row in
        Row(
          place: TopicPartition(topic.name, PartitionID(row.partitionIndex)), offset: row.committedOffset,
          metadata: row.metadata, errorCode: row.errorCode)
      }
    }
  }

  /// - Parameter mirrored: the mirror's partitions.
  init(_ group: DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseGroup, mirrored: [TopicPartition]) {
    errorCode = group.errorCode
    rows = group.topics.flatMap { topic in
      topic.partitions.map { row in
        Row(
          place: TopicPartition(topic.topicName, PartitionID(row.partitionIndex)), offset: row.startOffset,
          errorCode: row.errorCode)
      }
    }
    // A partition that was added while the group had no members has no state yet. All its records are new to the group.
    let topics = Set(rows.map(\.place.topic))
    let known = Set(rows.map(\.place))
    rows += mirrored.filter { topics.contains($0.topic) && !known.contains($0) }.sorted().map {
      Row(place: $0, offset: 0)
    }
  }
}
