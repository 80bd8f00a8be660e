import Groups
import Metadata
import Partitions
import Primitives
import Settings
import Wire

/// The group coordinator's share group APIs: ShareGroupHeartbeat (76), ShareGroupDescribe (77), and
/// DescribeShareGroupOffsets (90), AlterShareGroupOffsets (91) and DeleteShareGroupOffsets (92).
final class ShareGroupsHandler {
  private let cluster: ClusterView
  private let groups: GroupHost
  private let positions: SharePositions

  init(_ cluster: ClusterView, _ groups: GroupHost, _ positions: SharePositions) {
    self.cluster = cluster
    self.groups = groups
    self.positions = positions
  }

  private func ask(
    _ group: String, _ action: ShareRequest.Action, _ context: RequestContext,
    _ reply: @escaping (ShareResponse) -> Void
  ) {
    let request = ShareRequest(group, action)
    guard cluster.hasShareGroups else { return reply(request.refusal(.unsupportedVersion, ClusterView.withoutShares)) }
    groups.request(.share(request), group: group, context) { if case .share(let response) = $0 { reply(response) } }
  }

  func shareGroupHeartbeat(_ context: RequestContext, _ request: ShareGroupHeartbeatRequest) {
    ask(request.groupId, .heartbeat(request), context) {
      if case .heartbeat(let response) = $0 { context.reply(response) }
    }
  }

  func shareGroupDescribe(_ context: RequestContext, _ request: ShareGroupDescribeRequest) {
    let answers = OrderedAnswers<ShareGroupDescribeResponse.DescribedGroup> { rows in
      var response = ShareGroupDescribeResponse()
      response.groups = rows
      context.reply(response, rows: rows.reduce(rows.count) { $0 + $1.members.count })
    }
    let includesSettings = ShareExtension.includeSettings.isSet(in: request.unknownTags)
    context.each(request.groupIds.once { $0 }) { [unowned self] group in
      let place = answers.expect()
      let settings = includesSettings ? self.workerSettings(of: group, context.access) : []
      self.ask(group, .describe, context) {
        guard case .described(var row) = $0 else { return }
        if request.includeAuthorizedOperations, row.errorCode == 0 {
          row.authorizedOperations = context.authorizedOperations(group: group)
        }
        row = context.access?.visiblePart(of: row) ?? row
        row.unknownTags[ShareGroupSetting.tag] = settings
        answers.take(row, place)
      }
    } then: {
      answers.allAsked()
    }
  }

  /// Empty unless the client may join the group.
  private func workerSettings(of group: String, _ access: Access?) -> [ShareGroupSetting] {
    guard access?.allows(.read, group: group, quietly: true) ?? true else { return [] }
    let own = cluster.settings(ofGroup: group)
    return GroupSettings.givenByWorkers.map { setting in
      var row = ShareGroupSetting()
      (row.name, row.value) = (setting.name, own[setting.name])
      return row
    }
  }

  func describeShareGroupOffsets(_ context: RequestContext, _ request: DescribeShareGroupOffsetsRequest) {
    let answers = OrderedAnswers<SharePositions.GroupRow> { rows in
      var response = DescribeShareGroupOffsetsResponse()
      response.groups = rows
      context.reply(response, rows: rows.lazy.flatMap(\.topics).reduce(rows.count) { $0 + $1.partitions.count })
    }
    let includesOffsetReset = ShareExtension.includeOffsetReset.isSet(in: request.unknownTags)
    context.each(request.groups.once(by: \.groupId)) { [unowned self] asked in
      let place = answers.expect()
      let offsetReset = includesOffsetReset ? self.offsetReset(of: asked.groupId, context.access) : []
      self.ask(asked.groupId, .partitions, context) { [positions] response in
        guard case .partitions(let initialized, let added) = response else {
          return answers.take(SharePositions.GroupRow(asked.groupId, response.error), place)
        }
        positions.describe(asked, initialized: initialized, added: added, context.access) {
          var row = $0
          row.unknownTags[ShareOffsetReset.tag] = offsetReset
          answers.take(row, place)
        }
      }
    } then: {
      answers.allAsked()
    }
  }

  /// Empty unless the client may join the group.
  private func offsetReset(of group: String, _ access: Access?) -> [ShareOffsetReset] {
    guard access?.allows(.read, group: group, quietly: true) ?? true else { return [] }
    var setting = ShareOffsetReset()
    setting.value = cluster.settings(ofGroup: group)[GroupSettings.shareAutoOffsetReset.name]
    return [setting]
  }

  func alterShareGroupOffsets(_ context: RequestContext, _ request: AlterShareGroupOffsetsRequest) {
    typealias Response = AlterShareGroupOffsetsResponse
    var starts: [TopicIDPartition: Offset] = [:]
    var response = Response()
    response.responses = request.topics.map { asked in
      let topic = cluster.topic(named: asked.topicName)
      let isAllowed = context.access?.allows(.read, topic: asked.topicName) ?? true
      var answer = Response.AlterShareGroupOffsetsResponseTopic()
      answer.topicName = asked.topicName
      answer.topicId = isAllowed ? topic?.id ?? .zero : .zero
      answer.partitions = asked.partitions.map { wanted in
        let id = TopicIDPartition(answer.topicId, PartitionID(wanted.partitionIndex))
        var row = Response.AlterShareGroupOffsetsResponsePartition()
        row.partitionIndex = wanted.partitionIndex
        if cluster.partition(id) != nil {
          starts[id] = Offset(wanted.startOffset)
        } else {
          row.errorCode = (isAllowed ? ErrorCode.unknownTopicOrPartition : .topicAuthorizationFailed).rawValue
        }
        return row
      }
      return answer
    }
    let onlyMissing = ShareExtension.onlyMissingOffsets.isSet(in: request.unknownTags)
    ask(request.groupId, onlyMissing ? .initialize(starts) : .reset(starts), context) { outcome in
      guard case .changed(let failures, _) = outcome, failures.isEmpty else {
        response = Response(outcome.error.code)
        response.errorMessage = outcome.error.message
        return context.reply(response)
      }
      context.reply(response, rows: starts.count)
    }
  }

  func deleteShareGroupOffsets(_ context: RequestContext, _ request: DeleteShareGroupOffsetsRequest) {
    typealias Response = DeleteShareGroupOffsetsResponse
    var response = Response()
    response.responses = request.topics.once(by: \.topicName).map { asked in
      var row = Response.DeleteShareGroupOffsetsResponseTopic()
      row.topicName = asked.topicName
      if context.access?.allows(.read, topic: asked.topicName) == false {
        row.errorCode = ErrorCode.topicAuthorizationFailed.rawValue
      } else if let topic = cluster.topic(named: asked.topicName) {
        row.topicId = topic.id
      } else {
        row.errorCode = ErrorCode.unknownTopicOrPartition.rawValue
      }
      return row
    }
    let topics = Set(response.responses.filter { $0.errorCode == 0 }.map(\.topicId))
    ask(request.groupId, .forget(topics), context) { outcome in
      guard case .changed(let failures, let unknown) = outcome, failures.isEmpty else {
        response = Response(outcome.error.code)
        response.errorMessage = outcome.error.message
        return context.reply(response)
      }
      for place in response.responses.indices where unknown.contains(response.responses[place].topicId) {
        response.responses[place].errorCode = ErrorCode.unknownTopicOrPartition.rawValue
        response.responses[place].errorMessage = "There is no offset information to delete."
      }
      context.reply(response)
    }
  }
}

extension ShareResponse {
  /// Why a request has failed. Clients retry one whose state change was not completed.
  fileprivate var error: (code: ErrorCode, message: String?) {
    if case .refused(let code, let message) = self { return (code, message) }
    return (.coordinatorNotAvailable, "A partition of \(InternalTopics.shareStates) or of the topic is not available.")
  }
}

extension ClusterView {
  var hasShareGroups: Bool { features[Feature.shares.name, default: 0] >= 1 }
  static let withoutShares =
    "Share groups need the feature share.version=1, which begins when all brokers have been upgraded."
}
