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

  /// Makes a row for each item's partition. Neighbours of the same topic get one row for their topic.
  fileprivate static func rows<Row, Topic>(
    _ items: [StateRequest], _ row: (_ place: Int, _ partition: Int32) -> Row, in topic: (TopicID, [Row]) -> Topic
  ) -> [Topic] {
    var topics: [Topic] = []
    var rows: [Row] = []
    for (place, item) in items.enumerated() {
      let id = item.key.partition
      rows.append(row(place, id.partition.rawValue))
      guard place + 1 == items.count || items[place + 1].key.partition.topic != id.topic else { continue }
      topics.append(topic(id.topic, rows))
      rows = []
    }
    return topics
  }
}

extension StateRequest {
  fileprivate init(_ group: String, _ topic: TopicID, _ partition: Int32, _ action: Action) {
    self.init(ShareKey(group: group, TopicIDPartition(topic, PartitionID(partition))), action)
  }
}

extension StateAnswer {
  fileprivate init(code: Int16) { self.init(ErrorCode(rawValue: code) ?? .unknownServerError) }
}

extension WriteShareGroupStateResponse.PartitionResult {
  fileprivate init(_ partition: Int32, _ answer: StateAnswer) {
    self.init()
    self.partition = partition
    errorCode = answer.error.rawValue
  }
}

extension InitializeShareGroupStateRequest: StateMessage {
  init(_ items: [StateRequest]) {
    self.init()
    groupId = items[0].key.group
    topics = Self.rows(items) { place, partition in
      var row = PartitionData()
      row.partition = partition
      guard case .initialize(let stateEpoch, let start, let epochs) = items[place].action else { return row }
      epochs.write(into: &row.unknownTags)
      row.stateEpoch = stateEpoch
      row.startOffset = start.rawValue
      return row
    } in: { id, rows in
      var topic = InitializeStateData()
      topic.topicId = id
      topic.partitions = rows
      return topic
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
    response.results = Self.rows(items) {
      Response.PartitionResult($1, answers[$0])
    } in: { id, rows in
      var topic = Response.InitializeStateResult()
      topic.topicId = id
      topic.partitions = rows
      return topic
    }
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
    topics = Self.rows(items) { place, partition in
      var row = PartitionData()
      row.partition = partition
      guard case .read(let leaderEpoch, let log, let epochs) = items[place].action else { return row }
      row.leaderEpoch = leaderEpoch.rawValue
      if let log { row.unknownTags[LogComparison.tag] = [log] }
      epochs.write(into: &row.unknownTags)
      return row
    } in: { id, rows in
      var topic = ReadStateData()
      topic.topicId = id
      topic.partitions = rows
      return topic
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
    response.results = Self.rows(items) { place, partition in
      var row = Response.PartitionResult()
      row.partition = partition
      row.errorCode = answers[place].error.rawValue
      row.stateEpoch = answers[place].stateEpoch
      row.startOffset = answers[place].start.rawValue
      row.stateBatches = answers[place].ranges.map(\.batch)
      return row
    } in: { id, rows in
      var topic = Response.ReadStateResult()
      topic.topicId = id
      topic.partitions = rows
      return topic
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
    topics = Self.rows(items) { place, partition in
      var row = PartitionData()
      row.partition = partition
      guard case .write(let stateEpoch, let leaderEpoch, let start, let ranges) = items[place].action else {
        return row
      }
      row.stateEpoch = stateEpoch
      row.leaderEpoch = leaderEpoch.rawValue
      row.startOffset = start.rawValue
      row.stateBatches = ranges.map(\.batch)
      return row
    } in: { id, rows in
      var topic = WriteStateData()
      topic.topicId = id
      topic.partitions = rows
      return topic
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
    response.results = Self.rows(items) {
      Response.PartitionResult($1, answers[$0])
    } in: { id, rows in
      var topic = Response.WriteStateResult()
      topic.topicId = id
      topic.partitions = rows
      return topic
    }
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
    topics = Self.rows(items) { _, partition in
      var row = PartitionData()
      row.partition = partition
      return row
    } in: { id, rows in
      var topic = DeleteStateData()
      topic.topicId = id
      topic.partitions = rows
      return topic
    }
  }

  var items: [StateRequest] {
    topics.flatMap { topic in topic.partitions.map { StateRequest(groupId, topic.topicId, $0.partition, .delete) } }
  }

  func response(with answers: [StateAnswer]) -> Response {
    var response = Response()
    response.results = Self.rows(items) {
      Response.PartitionResult($1, answers[$0])
    } in: { id, rows in
      var topic = Response.DeleteStateResult()
      topic.topicId = id
      topic.partitions = rows
      return topic
    }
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
    topics = Self.rows(items) { _, partition in
      var row = PartitionData()
      row.partition = partition
      return row
    } in: { id, rows in
      var topic = ReadStateSummaryData()
      topic.topicId = id
      topic.partitions = rows
      return topic
    }
  }

  var items: [StateRequest] {
    topics.flatMap { topic in topic.partitions.map { StateRequest(groupId, topic.topicId, $0.partition, .summarize) } }
  }

  func response(with answers: [StateAnswer]) -> Response {
    var response = Response()
    response.results = Self.rows(items) { place, partition in
      var row = Response.PartitionResult()
      row.partition = partition
      row.errorCode = answers[place].error.rawValue
      row.stateEpoch = answers[place].stateEpoch
      row.leaderEpoch = answers[place].leaderEpoch.rawValue
      row.startOffset = answers[place].start.rawValue
      row.deliveryCompleteCount = answers[place].finishedCount
      answers[place].epochs.write(into: &row.unknownTags)
      return row
    } in: { id, rows in
      var topic = Response.ReadStateSummaryResult()
      topic.topicId = id
      topic.partitions = rows
      return topic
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
