import Primitives
import Wire

/// A partition's error in the mirror's settings: `TOPIC-ID:PARTITION:TROUBLE:LOG-END`. A later leader may not find it
/// again, because the source is gone, or has deleted the records that differ.
package struct StoredStop: Equatable, Sendable, CustomStringConvertible {
  package let partition: TopicIDPartition
  package let problem: MirrorReport.Problem
  /// The log's end at that time. A log that ends elsewhere was fixed since.
  package let end: Offset

  /// The most stops that fit into one setting.
  private static let most = 500

  package var description: String { "\(partition.topic):\(partition.partition):\(problem.rawValue):\(end)" }

  /// The list to store next. A partition keeps its entry until its leader knows better.
  ///
  /// - Parameter topics: the ids of the mirror's topics.
  package static func list(
    after stored: [String], _ rows: [MirrorReport.Partition], topics: [String: TopicID]
  ) -> [String] {
    let living = Set(topics.values)
    var stops = all(in: stored).filter { living.contains($0.key.topic) }
    for row in rows {
      guard let topic = topics[row.topic] else { continue }
      let id = TopicIDPartition(topic, row.place.partition)
      if row.isVerified {
        stops[id] = nil
      } else if let problem = row.problem, problem != .compacted, problem != .denied || stops[id] == nil {
        stops[id] = StoredStop(partition: id, problem: problem, end: Offset(row.logEnd))
      }
    }
    return Array(stops.values.map(\.description).sorted().prefix(most))
  }

  package static func all(in stored: [String]) -> [TopicIDPartition: StoredStop] {
    var stops: [TopicIDPartition: StoredStop] = [:]
    for text in stored {
      let words = text.split(separator: ":").map(String.init)
      guard words.count == 4, let topic = TopicID(words[0]), let index = Int32(words[1]),
        let problem = MirrorReport.Problem(rawValue: words[2]), let end = Int64(words[3])
      else { continue }
      let id = TopicIDPartition(topic, PartitionID(index))
      stops[id] = StoredStop(partition: id, problem: problem, end: Offset(end))
    }
    return stops
  }
}
