import CommandLineTool
import KafkaClient
import Primitives

extension Admin {
  /// The offsets in each log. Partitions whose leader does not answer are missing.
  package func offsetRanges(
    of places: [TopicPartition], timeout: Duration
  ) async throws(BrokerError) -> [TopicPartition: Range<Int64>] {
    let starts = try await offsets(of: places, at: .earliest, timeout: timeout)
    let ends = try await offsets(of: places, at: .latest, timeout: timeout)
    var ranges: [TopicPartition: Range<Int64>] = [:]
    for (place, start) in starts {
      if let end = ends[place] { ranges[place] = start..<max(start, end) }
    }
    return ranges
  }

  /// What to fetch from one leader, in one topic. The offsets are by partition.
  struct Read {
    var leader: BrokerConnection
    var topic: String
    var offsets: [Int32: Int64]
  }

  /// Divides these offsets among their leaders, and connects to them.
  func reads(from offsets: [TopicPartition: Int64], timeout: Duration) async throws(BrokerError) -> [Read] {
    guard !offsets.isEmpty else { return [] }
    let state = try await broker.clusterState(ofTopics: Set(offsets.keys.map(\.topic)).sorted(), timeout: timeout)
    var connections: [Int32: BrokerConnection] = [:]
    var reads: [Read] = []
    for topic in state.topics {
      var led: [Int32: [Int32: Int64]] = [:]
      for partition in topic.partitions {
        let place = TopicPartition(topic.name, PartitionID(partition.id))
        guard let offset = offsets[place] else { continue }
        guard let address = state.address(of: partition.leader) else { throw .unknownOffsets(of: place) }
        if connections[partition.leader] == nil {
          connections[partition.leader] = try await broker.connect(to: address)
        }
        led[partition.leader, default: [:]][partition.id] = offset
      }
      reads += led.compactMap { id, offsets in
        connections[id].map { Read(leader: $0, topic: topic.name, offsets: offsets) }
      }
    }
    return reads
  }
}

extension BrokerError {
  package static func unknownOffsets(of place: TopicPartition) -> BrokerError {
    .refused(
      code: .leaderNotAvailable,
      message: "the offsets of \(place) are unknown, because its leader does not answer; nothing was changed")
  }
}

extension OffsetRange.Place {
  /// Its offset, which may be outside the log. `atTime` is the leader's answer for a time.
  package func offset(start: Int64, end: Int64, atTime: Int64?) -> Int64? {
    switch self {
    case .start: start
    case .end: end
    case .offset(let offset): offset
    case .afterStart(let count): start.adding(clamping: count)
    case .beforeEnd(let count): end.subtracting(clamping: count)
    case .time: atTime
    }
  }
}

package struct UnknownPartition: Error, CustomStringConvertible {
  package let description: String
}

extension TopicDescription {
  var places: [TopicPartition] { partitions.map { TopicPartition(name, PartitionID($0.id)) } }

  /// These of its partitions in order, or all if none are chosen.
  package func places(_ chosen: [Int32]) throws(UnknownPartition) -> [TopicPartition] {
    if let absent = Set(chosen).subtracting(partitions.map(\.id)).min() {
      throw UnknownPartition(
        description: "topic \(name) has no partition \(absent), only 0 to \(partitions.count - 1); nothing was changed")
    }
    return places.filter { chosen.isEmpty || chosen.contains($0.partition.rawValue) }
  }
}
