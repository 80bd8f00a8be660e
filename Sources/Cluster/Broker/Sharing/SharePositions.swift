import Metadata
import Partitions
import Primitives
import Sharing
import Wire
import WireQuestions

/// Finds a share group's starts and lags. The share coordinators know the former, and the partitions' leaders the ends.
final class SharePositions {
  typealias GroupRow = DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseGroup
  private typealias TopicRow = DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseTopic
  private typealias Row = DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponsePartition

  let channels: BrokerChannels
  private let data: DataLoop
  private let calls: StateCalls
  /// How long it waits for a coordinator that is loading.
  private static let patience = TimeSpan.seconds(3)

  init(_ data: DataLoop, _ network: BrokerNetwork, _ calls: StateCalls) {
    self.data = data
    self.calls = calls
    channels = BrokerChannels(data, network, purpose: "share-offsets")
  }

  /// - Parameters:
  ///   - initialized: the partitions for which the group has a state.
  ///   - added: those that it will read from 0.
  func describe(
    _ asked: DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestGroup, initialized: Set<TopicIDPartition>,
    added: Set<TopicIDPartition>, _ access: Access?, _ done: @escaping (GroupRow) -> Void
  ) {
    var group = GroupRow(asked.groupId, (.none, nil))
    let named = asked.topics?.map { ($0.topicName, $0.partitions) } ?? names(of: initialized.union(added), access)
    group.topics = named.map { blankRows(of: $0, $1, access) }
    let wanted = group.topics.flatMap { topic in
      topic.partitions.map { TopicIDPartition(topic.topicId, PartitionID($0.partitionIndex)) }
    }
    // States come first. In the other order, a lag could be below zero.
    summarize(initialized.intersection(wanted), of: group.groupId) { [self] states in
      guard var states else { return done(GroupRow(group.groupId, (.coordinatorNotAvailable, nil))) }
      var unread = StateAnswer()
      unread.start = .zero
      unread.finishedCount = 0
      for id in added.intersection(wanted) { states[id] = unread }
      offsets(of: states.filter { $0.value.start >= .zero }.keys.sorted(), at: -1) { [states] ends in
        for place in group.topics.indices { Self.fill(&group.topics[place], states, ends) }
        done(group)
      }
    }
  }

  private func names(of partitions: Set<TopicIDPartition>, _ access: Access?) -> [(String, [Int32])] {
    let named = Dictionary(grouping: partitions, by: \.topic).compactMap { id, partitions in
      data.cluster.topic(id).map { ($0.name, partitions.map(\.partition.rawValue).sorted()) }
    }
    return named.filter { access?.allows(.describe, topic: $0.0, quietly: true) ?? true }.sorted { $0.0 < $1.0 }
  }

  private func blankRows(of name: String, _ indexes: [Int32], _ access: Access?) -> TopicRow {
    let isAllowed = access?.allows(.describe, topic: name) ?? true
    var topic = TopicRow()
    topic.topicName = name
    topic.topicId = isAllowed ? data.cluster.topic(named: name)?.id ?? .zero : .zero
    topic.partitions = indexes.map { index in
      var row = Row()
      row.partitionIndex = index
      row.startOffset = Offset.none.rawValue
      row.errorCode = isAllowed ? 0 : ErrorCode.topicAuthorizationFailed.rawValue
      return row
    }
    return topic
  }

  /// Without the leader's answer, the lag stays unknown.
  private static func fill(
    _ topic: inout TopicRow, _ states: [TopicIDPartition: StateAnswer], _ ends: [TopicIDPartition: Offset]
  ) {
    for place in topic.partitions.indices {
      let id = TopicIDPartition(topic.topicId, PartitionID(topic.partitions[place].partitionIndex))
      guard let state = states[id] else { continue }
      topic.partitions[place].startOffset = state.start.rawValue
      topic.partitions[place].leaderEpoch = max(0, state.leaderEpoch.rawValue)
      guard let end = ends[id] else { continue }
      topic.partitions[place].lag = max(0, end - (state.start + Int64(state.finishedCount)))
    }
  }

  /// `done` gets nil unless all coordinators answer. A missing start would look like a group that has not begun.
  func summarize(
    _ partitions: Set<TopicIDPartition>, of group: String, _ done: @escaping ([TopicIDPartition: StateAnswer]?) -> Void
  ) {
    let sorted = partitions.sorted()
    let answers = OrderedAnswers<StateAnswer> { rows in
      done(rows.allSatisfy { $0.error == .none } ? Dictionary(uniqueKeysWithValues: zip(sorted, rows)) : nil)
    }
    let deadline = data.now + Self.patience
    let isWanted = { [data] in data.now < deadline }
    for id in sorted {
      let place = answers.expect()
      calls.call(StateRequest(ShareKey(group: group, id), .summarize), while: isWanted) {
        answers.take($0, place)
      }
    }
    answers.allAsked()
  }

  /// Asks the leaders as ListOffsets does. Partitions whose leader does not answer are missing. The offset is none if
  /// all records are older than `time`.
  func offsets(of wanted: [TopicIDPartition], at time: Int64, _ done: @escaping ([TopicIDPartition: Offset]) -> Void) {
    let cluster = data.cluster
    var found: [TopicIDPartition: Offset] = [:]
    let answers = OrderedAnswers<Void> { _ in done(found) }
    let byLeader = Dictionary(grouping: wanted) { cluster.partition($0).flatMap(cluster.liveLeader) ?? .none }
    for (leader, led) in byLeader.sorted(by: { $0.key < $1.key }) {
      var ids: [String: TopicID] = [:]
      let topics = Dictionary(grouping: led, by: \.topic).sorted { $0.key < $1.key }.map {
        id, partitions -> AskedTopic in
        let name = cluster.topic(id)?.name ?? ""
        ids[name] = id
        return (name, partitions.map { (TopicPartition(name, $0.partition), -1) })
      }
      let place = answers.expect()
      channels.send(ListOffsetsRequest(topics, at: time), to: leader) { response in
        for topic in response?.topics ?? [] {
          for row in topic.partitions where row.errorCode == 0 {
            found[TopicIDPartition(ids[topic.name] ?? .zero, PartitionID(row.partitionIndex))] = Offset(row.offset)
          }
        }
        answers.take((), place)
      }
    }
    answers.allAsked()
  }
}

extension SharePositions.GroupRow {
  init(_ group: String, _ error: (code: ErrorCode, message: String?)) {
    self.init()
    groupId = group
    errorCode = error.code.rawValue
    errorMessage = error.message
  }
}
