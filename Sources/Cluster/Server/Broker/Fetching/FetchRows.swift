import Machine
import Partitions
import Wire

/// Collects the rows of a response to a Fetch. Topics are in the order of their first rows.
struct FetchRows {
  var response = LeanFetchResponse()
  private(set) var count = 0
  private let expected: Int
  /// The rows of a topic usually follow one another. So the places of the others are stored only when the topic changes.
  private var last: FetchedPartition?
  private var place = 0
  private var places: [FetchedPartitionKey: Int] = [:]
  private var payloadsOfTopics: [[OutputBuffer]] = []

  init(expecting count: Int) { expected = count }

  /// In the order of the rows.
  var payloads: [OutputBuffer] { payloadsOfTopics.count == 1 ? payloadsOfTopics[0] : payloadsOfTopics.flatMap { $0 } }

  @inline(__always)
  mutating func add(_ row: consuming LeanFetchResponse.Row, _ payload: OutputBuffer?, of part: FetchedPartition) {
    if !isInTopic(of: part) { continueWithTopic(of: part) }
    if let payload {
      row.records = 0..<payload.count
      payloadsOfTopics[place].append(payload)
    }
    response.topics[place].rows.append(row)
    count += 1
  }

  /// Whether the last row is of the same topic.
  @inline(__always) func isInTopic(of part: FetchedPartition) -> Bool { last?.key.hasSameTopic(as: part.key) == true }

  private mutating func continueWithTopic(of part: FetchedPartition) {
    if let last { places[last.key.topicOnly] = place }
    place = (places.isEmpty ? nil : places[part.key.topicOnly]) ?? response.topics.count
    last = part
    guard place == response.topics.count else { return }
    var topic = LeanFetchResponse.Topic()
    (topic.topic, topic.topicId) = (part.key.topic, part.key.topicID)
    if place == 0 { topic.rows.reserveCapacity(expected) }
    response.topics.append(topic)
    payloadsOfTopics.append([])
  }

  /// A row names this leader.
  mutating func add(_ leader: KnownLeader) {
    guard !response.nodeEndpoints.contains(where: { $0.nodeId == leader.id.rawValue }) else { return }
    var node = FetchResponse.NodeEndpoint()
    (node.nodeId, node.host, node.port, node.rack) = (leader.id.rawValue, leader.host, Int32(leader.port), leader.rack)
    response.nodeEndpoints.append(node)
  }
}

extension FetchedPartition {
  /// A row with the offsets that the client last received.
  var lastRow: LeanFetchResponse.Row {
    var row = LeanFetchResponse.Row()
    (row.partitionIndex, row.highWatermark) = (key.partition, toldHighWatermark)
    (row.lastStableOffset, row.logStartOffset) = (toldLastStable, toldLogStart)
    return row
  }
}
