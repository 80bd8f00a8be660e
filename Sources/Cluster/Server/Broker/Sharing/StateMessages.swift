import Primitives
import Security
import Sharing
import Wire

/// One of the five requests to a share coordinator (83–87). Each is a list of `StateRequest`s about one group.
protocol StateMessage: BundledRequest, AuthorizedRequest where Item == StateRequest, Outcome == StateAnswer {
  var items: [StateRequest] { get }
  /// One answer for each of `items`.
  func response(with answers: [StateAnswer]) -> Response
}

extension StateMessage {
  static func size(of item: StateRequest) -> Int {
    switch item.action {
    case .write(_, _, _, let ranges): 50 + 20 * ranges.count
    case .read(_, _, let epochs), .initialize(_, _, let epochs): 50 + epochs.bytes
    default: 50
    }
  }

  static func canBundle(_ a: StateRequest, _ b: StateRequest) -> Bool { a.key.group == b.key.group }

  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    guard !access.allowsOnCluster(.clusterAction) else { return .granted }
    return .refused(response(with: items.map { _ in StateAnswer(.clusterAuthorizationFailed) }))
  }

  /// Makes a row for each item's partition, which `fill` completes. Adjacent rows of one topic are grouped.
  fileprivate static func rows<Topic: StateTopic>(
    _ items: [StateRequest], _ fill: (_ index: Int, inout Topic.Row) -> Void
  ) -> [Topic] {
    var topics: [Topic] = []
    for (index, item) in items.enumerated() {
      let id = item.key.partition
      var row = Topic.Row()
      row.partition = id.partition.rawValue
      fill(index, &row)
      if topics.last?.topicId != id.topic {
        var topic = Topic()
        topic.topicId = id.topic
        topics.append(topic)
      }
      topics[topics.count - 1].partitions.append(row)
    }
    return topics
  }
}

/// The five messages and their responses all list partitions by topic.
private protocol StateTopic: WireStruct {
  associatedtype Row: StateRow
  var topicId: TopicID { get set }
  var partitions: [Row] { get set }
}

private protocol StateRow: WireStruct {
  var partition: Int32 { get set }
}

extension InitializeShareGroupStateRequest.InitializeStateData: StateTopic {}
extension InitializeShareGroupStateResponse.InitializeStateResult: StateTopic {}
extension ReadShareGroupStateRequest.ReadStateData: StateTopic {}
extension ReadShareGroupStateResponse.ReadStateResult: StateTopic {}
extension WriteShareGroupStateRequest.WriteStateData: StateTopic {}
extension WriteShareGroupStateResponse.WriteStateResult: StateTopic {}
extension DeleteShareGroupStateRequest.DeleteStateData: StateTopic {}
extension DeleteShareGroupStateResponse.DeleteStateResult: StateTopic {}
extension ReadShareGroupStateSummaryRequest.ReadStateSummaryData: StateTopic {}
extension ReadShareGroupStateSummaryResponse.ReadStateSummaryResult: StateTopic {}

extension InitializeShareGroupStateRequest.PartitionData: StateRow {}
extension ReadShareGroupStateRequest.PartitionData: StateRow {}
extension WriteShareGroupStateRequest.PartitionData: StateRow {}
extension DeleteShareGroupStateRequest.PartitionData: StateRow {}
extension ReadShareGroupStateResponse.PartitionResult: StateRow {}
extension WriteShareGroupStateResponse.PartitionResult: StateRow {}
extension ReadShareGroupStateSummaryResponse.PartitionResult: StateRow {}

extension StateRequest {
  fileprivate init(_ group: String, _ topic: TopicID, _ partition: Int32, _ action: Action) {
    self.init(ShareKey(group: group, TopicIDPartition(topic, PartitionID(partition))), action)
  }
}

extension StateAnswer {
  fileprivate init(code: Int16) { self.init(ErrorCode(rawValue: code) ?? .unknownServerError) }
}

extension InitializeShareGroupStateRequest: StateMessage {
  init(_ items: [StateRequest]) {
    self.init()
    groupId = items[0].key.group
    topics = Self.rows(items) { index, row in
      guard case .initialize(let stateEpoch, let start, let epochs) = items[index].action else { return }
      epochs.write(into: &row.unknownTags)
      row.stateEpoch = stateEpoch
      row.startOffset = start.rawValue
    }
  }

  var items: [StateRequest] {
    topics.flatMap { topic in
      topic.partitions.map {
        let action = StateRequest.Action.initialize(
          stateEpoch: $0.stateEpoch, start: Offset($0.startOffset), epochs: KnownEpochs(in: $0.unknownTags))
        return StateRequest(groupId, topic.topicId, $0.partition, action)
      }
    }
  }

  func response(with answers: [StateAnswer]) -> Response {
    var response = Response()
    response.results = Self.rows(items) { index, row in row.errorCode = answers[index].error.rawValue }
    return response
  }

  static func outcomes(in response: Response) -> [StateAnswer] {
    response.results.flatMap(\.partitions).map { StateAnswer(code: $0.errorCode) }
  }
}

extension ReadShareGroupStateRequest: StateMessage {
  init(_ items: [StateRequest]) {
    self.init()
    groupId = items[0].key.group
    topics = Self.rows(items) { index, row in
      guard case .read(let leaderEpoch, let log, let epochs) = items[index].action else { return }
      row.leaderEpoch = leaderEpoch.rawValue
      if let log { row.unknownTags[LogComparison.tag] = [log] }
      epochs.write(into: &row.unknownTags)
    }
  }

  var items: [StateRequest] {
    topics.flatMap { topic in
      topic.partitions.map { row in
        let logs: [LogComparison] = row.unknownTags[LogComparison.tag]
        let action = StateRequest.Action.read(
          LeaderEpoch(row.leaderEpoch), logs.first, KnownEpochs(in: row.unknownTags))
        return StateRequest(groupId, topic.topicId, row.partition, action)
      }
    }
  }

  func response(with answers: [StateAnswer]) -> Response {
    var response = Response()
    response.results = Self.rows(items) { index, row in
      row.errorCode = answers[index].error.rawValue
      row.stateEpoch = answers[index].stateEpoch
      row.startOffset = answers[index].start.rawValue
      row.stateBatches = answers[index].ranges.map(\.batch)
    }
    return response
  }

  static func outcomes(in response: Response) -> [StateAnswer] {
    response.results.flatMap(\.partitions).map { row in
      var answer = StateAnswer(code: row.errorCode)
      answer.stateEpoch = row.stateEpoch
      answer.start = Offset(row.startOffset)
      answer.ranges = row.stateBatches.compactMap(StoredRange.init)
      return answer
    }
  }
}

extension WriteShareGroupStateRequest: StateMessage {
  /// Our coordinators count the finished records themselves.
  init(_ items: [StateRequest]) {
    self.init()
    groupId = items[0].key.group
    topics = Self.rows(items) { index, row in
      guard case .write(let stateEpoch, let leaderEpoch, let start, let ranges) = items[index].action else { return }
      row.stateEpoch = stateEpoch
      row.leaderEpoch = leaderEpoch.rawValue
      row.startOffset = start.rawValue
      row.stateBatches = ranges.map(\.batch)
    }
  }

  var items: [StateRequest] {
    topics.flatMap { topic in
      topic.partitions.map { row in
        let action = StateRequest.Action.write(
          stateEpoch: row.stateEpoch, LeaderEpoch(row.leaderEpoch), start: Offset(row.startOffset),
          row.stateBatches.compactMap(StoredRange.init))
        return StateRequest(groupId, topic.topicId, row.partition, action)
      }
    }
  }

  func response(with answers: [StateAnswer]) -> Response {
    var response = Response()
    response.results = Self.rows(items) { index, row in row.errorCode = answers[index].error.rawValue }
    return response
  }

  static func outcomes(in response: Response) -> [StateAnswer] {
    response.results.flatMap(\.partitions).map { StateAnswer(code: $0.errorCode) }
  }
}

extension DeleteShareGroupStateRequest: StateMessage {
  init(_ items: [StateRequest]) {
    self.init()
    groupId = items[0].key.group
    topics = Self.rows(items) { _, _ in }
  }

  var items: [StateRequest] {
    topics.flatMap { topic in topic.partitions.map { StateRequest(groupId, topic.topicId, $0.partition, .delete) } }
  }

  func response(with answers: [StateAnswer]) -> Response {
    var response = Response()
    response.results = Self.rows(items) { index, row in row.errorCode = answers[index].error.rawValue }
    return response
  }

  static func outcomes(in response: Response) -> [StateAnswer] {
    response.results.flatMap(\.partitions).map { StateAnswer(code: $0.errorCode) }
  }
}

extension ReadShareGroupStateSummaryRequest: StateMessage {
  init(_ items: [StateRequest]) {
    self.init()
    groupId = items[0].key.group
    topics = Self.rows(items) { _, _ in }
  }

  var items: [StateRequest] {
    topics.flatMap { topic in topic.partitions.map { StateRequest(groupId, topic.topicId, $0.partition, .summarize) } }
  }

  func response(with answers: [StateAnswer]) -> Response {
    var response = Response()
    response.results = Self.rows(items) { index, row in
      row.errorCode = answers[index].error.rawValue
      row.stateEpoch = answers[index].stateEpoch
      row.leaderEpoch = answers[index].leaderEpoch.rawValue
      row.startOffset = answers[index].start.rawValue
      row.deliveryCompleteCount = answers[index].finishedCount
      answers[index].epochs.write(into: &row.unknownTags)
    }
    return response
  }

  static func outcomes(in response: Response) -> [StateAnswer] {
    response.results.flatMap(\.partitions).map { row in
      var answer = StateAnswer(code: row.errorCode)
      answer.stateEpoch = row.stateEpoch
      answer.leaderEpoch = LeaderEpoch(row.leaderEpoch)
      answer.start = Offset(row.startOffset)
      answer.finishedCount = row.deliveryCompleteCount
      answer.epochs = KnownEpochs(in: row.unknownTags)
      return answer
    }
  }
}
