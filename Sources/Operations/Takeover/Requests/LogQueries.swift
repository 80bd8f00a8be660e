import Primitives
import Records
import Settings
import Wire

/// Asks the leaders of a cluster about their logs.
struct LogQueries {
  let cluster: ClusterAccess

  func starts(of places: [TopicPartition]) throws -> [TopicPartition: Int64] { try offsets(of: places, at: -2) }

  /// The replica id −2 also gets the records above the high watermark.
  func ends(of places: [TopicPartition]) throws -> [TopicPartition: Int64] {
    try offsets(of: places, at: -1, replica: -2)
  }

  private func offsets(of places: [TopicPartition], at time: Int64, replica: Int32 = -1) throws -> [TopicPartition:
    Int64]
  {
    let responses = try cluster.askLeaders(of: places, versions: 1...7) { share in
      var request = ListOffsetsRequest()
      request.replicaId = replica
      request.topics = share.map { name, partitions in
        var topic = ListOffsetsRequest.ListOffsetsTopic()
        topic.name = name
        topic.partitions = partitions.map { place, epoch in
          var row = ListOffsetsRequest.ListOffsetsPartition()
          (row.partitionIndex, row.currentLeaderEpoch, row.timestamp) = (place.partition.rawValue, epoch, time)
          return row
        }
        return topic
      }
      return request
    }
    var offsets: [TopicPartition: Int64] = [:]
    for topic in responses.flatMap(\.topics) {
      for row in topic.partitions {
        let place = TopicPartition(topic.name, PartitionID(row.partitionIndex))
        try TakeoverError.check(row.errorCode, "the offsets of \(place) cannot be read")
        offsets[place] = row.offset
      }
    }
    guard offsets.count == places.count else { throw TakeoverError(.passing, "a leader has left out a partition") }
    return offsets
  }

  /// Copied batches have epochs below that of their topic's mark, so the log itself says where they end.
  func copiedEnds() throws -> [TopicPartition: Int64] {
    let view = cluster.view
    let topics = view.topics { view.marks[$0].map { $0.role != .following && $0.epoch > .zero } ?? false }
    let places = view.partitions(of: topics).filter { view.leader(of: $0) != nil }
    let responses = try cluster.askLeaders(of: places) { share in
      var request = OffsetForLeaderEpochRequest()
      request.replicaId = -1
      request.topics = share.map { name, partitions in
        var topic = OffsetForLeaderEpochRequest.OffsetForLeaderTopic()
        topic.topic = name
        topic.partitions = partitions.map { place, epoch in
          var row = OffsetForLeaderEpochRequest.OffsetForLeaderPartition()
          (row.partition, row.currentLeaderEpoch) = (place.partition.rawValue, epoch)
          row.leaderEpoch = view.marks[name]?.epoch.rawValue.subtracting(clamping: 1) ?? 0
          return row
        }
        return topic
      }
      return request
    }
    var offsets: [TopicPartition: Int64] = [:]
    for topic in responses.flatMap(\.topics) {
      for row in topic.partitions {
        let place = TopicPartition(topic.topic, PartitionID(row.partition))
        try TakeoverError.check(row.errorCode, "the epochs of \(place) cannot be read")
        if row.endOffset >= 0 { offsets[place] = row.endOffset }
      }
    }
    return offsets.merging(try ends(of: places.filter { offsets[$0] == nil })) { $1 }
  }

  private func producers(of places: [TopicPartition]) throws -> [TopicPartition: [DescribeProducersResponse
    .ProducerState]]
  {
    let responses = try cluster.askLeaders(of: places) { share in
      var request = DescribeProducersRequest()
      request.topics = share.map { name, partitions in
        var topic = DescribeProducersRequest.TopicRequest()
        (topic.name, topic.partitionIndexes) = (name, partitions.map(\.place.partition.rawValue))
        return topic
      }
      return request
    }
    var all: [TopicPartition: [DescribeProducersResponse.ProducerState]] = [:]
    for topic in responses.flatMap(\.topics) {
      for row in topic.partitions {
        let place = TopicPartition(topic.name, PartitionID(row.partitionIndex))
        try TakeoverError.check(row.errorCode, "the producers of \(place) cannot be read")
        all[place] = row.activeProducers
      }
    }
    return all
  }

  func openProducers(of mirror: String) throws -> [ClusterFacts.OpenProducer] {
    let rows = cluster.view.status(of: mirror)?.partitions.filter { !$0.openTransactions.isEmpty } ?? []
    let states = try TakeoverError.ifVisible { try producers(of: rows.map(\.place)) }
    return rows.flatMap { row in
      row.openTransactions.map { id in
        let first = states?[row.place]?.first { $0.producerId == id }?.currentTxnStartOffset
        return ClusterFacts.OpenProducer(place: row.place, id: id, firstOffset: first)
      }
    }
  }

  private static let mostBytes = 16 << 20

  /// Also reads open and aborted transactions. Only the lowest partition is sure to get a batch.
  func fetch(_ positions: [TopicPartition: Int64]) throws -> [TopicPartition: LogPiece] {
    let bytes = Int32(clamping: Self.mostBytes / max(4, positions.count))
    let responses = try cluster.askLeaders(of: positions.keys.sorted(), versions: 4...12) { share in
      var request = FetchRequest()
      request.maxBytes = Int32(clamping: Self.mostBytes)
      request.topics = share.map { name, partitions in
        var topic = FetchRequest.FetchTopic()
        topic.topic = name
        topic.partitions = partitions.map { place, epoch in
          var row = FetchRequest.FetchPartition()
          (row.partition, row.currentLeaderEpoch) = (place.partition.rawValue, epoch)
          (row.fetchOffset, row.partitionMaxBytes) = (positions[place] ?? 0, bytes)
          return row
        }
        return topic
      }
      return request
    }
    var pieces: [TopicPartition: LogPiece] = [:]
    for topic in responses.flatMap(\.responses) {
      for row in topic.partitions {
        let place = TopicPartition(topic.topic, PartitionID(row.partitionIndex))
        try TakeoverError.check(row.errorCode, "\(place) cannot be read", harmless: [.offsetOutOfRange])
        var piece = LogPiece(highWatermark: row.highWatermark)
        if case .owned(let batches) = row.records { piece.bytes = batches }
        if row.errorCode != 0 { piece.start = try starts(of: [place])[place] ?? 0 }
        pieces[place] = piece
      }
    }
    return pieces
  }
}
