import Primitives
import Records
import Wire

/// Asks the leaders of a cluster about their logs.
package struct LogQueries {
  let cluster: ClusterAccess

  private enum Edge { case start, highWatermark, logEnd }

  package func starts(of places: [TopicPartition]) throws -> [TopicPartition: Int64] {
    try offsets(of: places, at: .start)
  }

  /// The log end offsets, with the records that are not committed yet.
  package func ends(of places: [TopicPartition]) throws -> [TopicPartition: Int64] {
    try offsets(of: places, at: .logEnd)
  }

  /// The high watermarks, without the partitions for which no leader tells one.
  package func knownHighWatermarks(of places: [TopicPartition]) throws -> [TopicPartition: Int64] {
    let led = places.filter { cluster.metadata.leader(of: $0) != nil }
    var offsets: [TopicPartition: Int64] = [:]
    for case .success(let response) in try listOffsets(of: led, at: .highWatermark) {
      for topic in response.topics {
        for row in topic.partitions where row.errorCode == 0 && row.offset >= 0 {
          offsets[TopicPartition(topic.name, PartitionID(row.partitionIndex))] = row.offset
        }
      }
    }
    return offsets
  }

  private func listOffsets(
    of places: [TopicPartition], at edge: Edge
  ) throws -> [Result<ListOffsetsResponse, QueryError>] {
    let time: Int64 = edge == .start ? -2 : -1
    let replica: Int32 = edge == .logEnd ? -2 : -1
    return try cluster.sendToLeaders(of: places, versions: 1...7) { ListOffsetsRequest($0, at: time, replica: replica) }
  }

  private func offsets(of places: [TopicPartition], at edge: Edge) throws -> [TopicPartition: Int64] {
    let responses = try listOffsets(of: places, at: edge).map { try $0.get() }
    var offsets: [TopicPartition: Int64] = [:]
    for topic in responses.flatMap(\.topics) {
      for row in topic.partitions {
        let place = TopicPartition(topic.name, PartitionID(row.partitionIndex))
        try QueryError.check(row.errorCode, "the offsets of \(place) cannot be read")
        offsets[place] = row.offset
      }
    }
    guard offsets.count == places.count else { throw QueryError(.passing, "a leader has left out a partition") }
    return offsets
  }

  /// Where a leader epoch ends in each partition. A partition is missing if its log cannot tell.
  package func epochEnds(
    of places: [TopicPartition], epoch wanted: (TopicPartition) -> Int32
  ) throws -> [TopicPartition: Int64] {
    let responses = try cluster.askLeaders(of: places) { OffsetForLeaderEpochRequest($0, endOf: wanted) }
    var offsets: [TopicPartition: Int64] = [:]
    for topic in responses.flatMap(\.topics) {
      for row in topic.partitions {
        let place = TopicPartition(topic.topic, PartitionID(row.partition))
        try QueryError.check(row.errorCode, "the epochs of \(place) cannot be read")
        if row.endOffset >= 0 { offsets[place] = row.endOffset }
      }
    }
    return offsets
  }

  /// The producers that each partition remembers.
  package func producers(
    of places: [TopicPartition]
  ) throws -> [TopicPartition: [DescribeProducersResponse.ProducerState]] {
    let responses = try cluster.askLeaders(of: places) { share in
      DescribeProducersRequest(of: share.map { ($0.topic, $0.partitions.map(\.place.partition.rawValue)) })
    }
    var all: [TopicPartition: [DescribeProducersResponse.ProducerState]] = [:]
    for topic in responses.flatMap(\.topics) {
      for row in topic.partitions {
        let place = TopicPartition(topic.name, PartitionID(row.partitionIndex))
        try QueryError.check(row.errorCode, "the producers of \(place) cannot be read")
        all[place] = row.activeProducers
      }
    }
    return all
  }

  private static let mostBytes = 16 << 20

  /// Reads from these offsets, with open and aborted transactions. Only the lowest partition is sure to get a batch.
  package func fetch(_ positions: [TopicPartition: Int64]) throws -> [TopicPartition: FetchedBatches] {
    let bytes = Int32(clamping: Self.mostBytes / max(4, positions.count))
    let responses = try cluster.askLeaders(of: positions.keys.sorted(), versions: 4...12) { share in
      var request = FetchRequest()
      request.maxBytes = Int32(clamping: Self.mostBytes)
      request.topics = share.map { name, partitions in
        var topic = FetchRequest.FetchTopic()
        topic.topic = name
        topic.partitions = partitions.map { place, epoch in
          var row = FetchRequest.FetchPartition()
          row.partition = place.partition.rawValue
          row.currentLeaderEpoch = epoch
          row.fetchOffset = positions[place] ?? 0
          row.partitionMaxBytes = bytes
          return row
        }
        return topic
      }
      return request
    }
    var pieces: [TopicPartition: FetchedBatches] = [:]
    for topic in responses.flatMap(\.responses) {
      for row in topic.partitions {
        let place = TopicPartition(topic.topic, PartitionID(row.partitionIndex))
        try QueryError.check(row.errorCode, "\(place) cannot be read", harmless: [.offsetOutOfRange])
        var piece = FetchedBatches(highWatermark: row.highWatermark)
        if case .owned(let batches) = row.records { piece.bytes = batches }
        if row.errorCode != 0 { piece.start = try starts(of: [place])[place] ?? 0 }
        pieces[place] = piece
      }
    }
    return pieces
  }
}
