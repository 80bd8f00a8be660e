import Metadata
import Partitions
import Primitives
import Sharing
import Wire

/// Finds a share group's starts and lags. The share coordinators know the former, and the partitions' leaders the ends.
final class SharePositions {
  typealias GroupRow = DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseGroup
  typealias Found = ([TopicIDPartition: Offset]) -> Void
  private typealias TopicRow = DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseTopic
  private typealias Row = DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponsePartition

  let channels: BrokerChannels
  private let data: DataLoop
  private let calls: StateCalls
  /// How long it waits for a coordinator that is loading.
  private static let timeout = TimeSpan.seconds(3)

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
      withoutLostRecords(states, of: group.groupId) { [self] states in
        offsets(of: states.filter { $0.value.start >= .zero }.keys.sorted(), at: -1) { ends in
          for place in group.topics.indices { Self.fill(&group.topics[place], states, ends) }
          done(group)
        }
      }
    }
  }

  /// After an unclean election, new records have offsets that a state calls finished. Its `StateLoader` corrects that only
  /// when a worker comes. Until then the lag, a mirror and the eraser must not pass over those records.
  private func withoutLostRecords(
    _ states: [TopicIDPartition: StateAnswer], of group: String,
    _ done: @escaping ([TopicIDPartition: StateAnswer]) -> Void
  ) {
    let cluster = data.cluster
    let outdated = states.filter { id, state in
      state.knownEpoch >= .zero && state.knownEpoch < cluster.partition(id)?.leaderEpoch ?? .none
    }
    endsOfRecords(knownTo: outdated, askingFor: outdated.mapValues(\.knownEpoch)) { [self] ends in
      // A summary does not say which records beyond the start are finished.
      let gapped = outdated.filter { $1.finishedCount > 0 && ends[$0] != nil }
      ask(.read(.none), Set(gapped.keys), of: group) { wholes in
        var states = states
        for (id, end) in ends { states[id]?.cut(at: end, wholes?[id]?.ranges ?? []) }
        done(states)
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
    ask(.summarize, partitions, of: group, done)
  }

  private func ask(
    _ action: StateRequest.Action, _ partitions: Set<TopicIDPartition>, of group: String,
    _ done: @escaping ([TopicIDPartition: StateAnswer]?) -> Void
  ) {
    let sorted = partitions.sorted()
    let answers = OrderedAnswers<StateAnswer> { rows in
      done(rows.allSatisfy { $0.error == .none } ? Dictionary(uniqueKeysWithValues: zip(sorted, rows)) : nil)
    }
    let deadline = data.now + Self.timeout
    let isWanted = { [data] in data.now < deadline }
    for id in sorted {
      let place = answers.expect()
      calls.call(StateRequest(ShareKey(group: group, id), action), while: isWanted) {
        answers.take($0, place)
      }
    }
    answers.allAsked()
  }

  /// Asks the leaders as ListOffsets does. Partitions whose leader does not answer are missing. The offset is none if
  /// all records are older than `time`.
  func offsets(of wanted: [TopicIDPartition], at time: Int64, _ done: @escaping Found) {
    askLeaders(of: wanted, done) { asked in
      ListOffsetsRequest(asked, at: time)
    } read: { response in
      response.topics.flatMap { topic in
        topic.partitions.filter { $0.errorCode == 0 }.map { (topic.name, $0.partitionIndex, Offset($0.offset)) }
      }
    }
  }

  /// Finds where the leaders' logs begin to differ from those that the states know. Each round asks for lower epochs.
  private func endsOfRecords(
    knownTo states: [TopicIDPartition: StateAnswer], askingFor epochs: [TopicIDPartition: LeaderEpoch],
    _ done: @escaping Found
  ) {
    guard !epochs.isEmpty else { return done([:]) }
    ends(ofEpochs: epochs) { [self] found in
      var ends: [TopicIDPartition: Offset] = [:]
      var next: [TopicIDPartition: LeaderEpoch] = [:]
      for (id, (epoch, end)) in found {
        guard let state = states[id], let asked = epochs[id] else { continue }
        let step = state.epochs.compare(with: min(epoch, asked), endingAt: end)
        ends[id] = step.end
        next[id] = step.next
      }
      endsOfRecords(knownTo: states, askingFor: next) { done(ends.merging($0, uniquingKeysWith: min)) }
    }
  }

  /// Asks the leaders for their highest epochs that are not above these, and where those end.
  private func ends(
    ofEpochs epochs: [TopicIDPartition: LeaderEpoch],
    _ done: @escaping ([TopicIDPartition: (LeaderEpoch, Offset)]) -> Void
  ) {
    askLeaders(of: epochs.keys.sorted(), done) { [cluster = data.cluster] asked in
      OffsetForLeaderEpochRequest(asked) { place in
        let id = TopicIDPartition(cluster.topic(named: place.topic)?.id ?? .zero, place.partition)
        return (epochs[id] ?? .none).rawValue
      }
    } read: { response in
      response.topics.flatMap { topic in
        topic.partitions.filter { $0.errorCode == 0 && $0.endOffset >= 0 }
          .map { (topic.topic, $0.partition, (LeaderEpoch($0.leaderEpoch), Offset($0.endOffset))) }
      }
    }
  }

  /// Asks the leaders for the epochs of their logs, until all have responded. Mirror topics are missing.
  /// `done` is not called once the result is no longer wanted.
  func epochs(
    of partitions: [TopicIDPartition], while isWanted: @escaping () -> Bool, failures: Int = 0,
    _ done: @escaping ([TopicIDPartition: KnownEpochs]) -> Void
  ) {
    let cluster = data.cluster
    let wanted = partitions.filter { !cluster.isMirror($0.topic) && cluster.partition($0) != nil }
    guard !wanted.isEmpty else { return done([:]) }
    let current = Dictionary(uniqueKeysWithValues: wanted.map { ($0, cluster.partition($0)?.leaderEpoch ?? .zero) })
    func finish(_ found: [TopicIDPartition: KnownEpochs]) {
      guard isWanted() else { return }
      guard wanted.allSatisfy({ found[$0] != nil }) else {
        return data.retry(after: failures + 1) {
          self.epochs(of: wanted, while: isWanted, failures: failures + 1, done)
        }
      }
      done(found.filter { id, epochs in (epochs.latest ?? LeaderEpoch.none) >= current[id, default: .zero] })
    }
    askLeaders(of: wanted, in: current, finish) { asked -> OffsetForLeaderEpochRequest in
      var request = OffsetForLeaderEpochRequest(asked) { _ in 0 }
      ShareExtension.includeEpochs.set(in: &request.unknownTags)
      return request
    } read: { response in
      response.topics.flatMap { topic in
        topic.partitions.filter { $0.errorCode == 0 }
          .map { (topic.topic, $0.partition, KnownEpochs(in: $0.unknownTags)) }
      }
    }
  }

  /// A leader refuses a partition that has another epoch in `leaderEpochs` than its own.
  private func askLeaders<Request: RequestMessage, Answer>(
    of wanted: [TopicIDPartition], in leaderEpochs: [TopicIDPartition: LeaderEpoch] = [:],
    _ done: @escaping ([TopicIDPartition: Answer]) -> Void, request: ([AskedTopic]) -> Request,
    read: @escaping (Request.Response) -> [(topic: String, partition: Int32, answer: Answer)]
  ) {
    let cluster = data.cluster
    var found: [TopicIDPartition: Answer] = [:]
    let answers = OrderedAnswers<Void> { _ in done(found) }
    let byLeader = Dictionary(grouping: wanted) { cluster.partition($0).flatMap(cluster.liveLeader) ?? .none }
    for (leader, led) in byLeader.sorted(by: { $0.key < $1.key }) {
      var ids: [String: TopicID] = [:]
      let topics = Dictionary(grouping: led, by: \.topic).sorted { $0.key < $1.key }.map {
        id, partitions -> AskedTopic in
        let name = cluster.topic(id)?.name ?? ""
        ids[name] = id
        return (name, partitions.map { (TopicPartition(name, $0.partition), leaderEpochs[$0]?.rawValue ?? -1) })
      }
      let place = answers.expect()
      channels.send(request(topics), to: leader) { response in
        for row in response.map(read) ?? [] {
          found[TopicIDPartition(ids[row.topic] ?? .zero, PartitionID(row.partition))] = row.answer
        }
        answers.take((), place)
      }
    }
    answers.allAsked()
  }
}

extension StateAnswer {
  /// Makes a summary call nothing finished from `end` on.
  fileprivate mutating func cut(at end: Offset, _ ranges: [StoredRange]) {
    guard start >= .zero else { return }
    var state = ShareState(stateEpoch: stateEpoch, start: start)
    state.merge(start: start, ranges)
    state.cut(at: end)
    start = state.start
    finishedCount = state.finishedCount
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
