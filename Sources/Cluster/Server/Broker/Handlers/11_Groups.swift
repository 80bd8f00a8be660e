import Primitives
import Wire

/// The classic group protocol: JoinGroup (11) 0–9, Heartbeat (12) 0–4, LeaveGroup (13) 0–5, SyncGroup (14) 0–5,
/// OffsetCommit (8) 2–10, OffsetFetch (9) 1–10, DescribeGroups (15) 0–6, ListGroups (16) 0–5, DeleteGroups (42) 0–2,
/// OffsetDelete (47) 0.
final class GroupsHandler {
  private let groups: GroupHost

  init(_ groups: GroupHost) { self.groups = groups }

  func joinGroup(_ context: RequestContext, _ request: JoinGroupRequest) {
    groups.request(.joinGroup(request), group: request.groupId, context) {
      guard case .joinGroup(let response) = $0 else { return }
      // The leader gets the data of all members, which may be many megabytes.
      context.reply(response, rows: response.members.reduce(0) { $0 + 1 + $1.metadata.count / 1000 })
    }
  }

  func syncGroup(_ context: RequestContext, _ request: SyncGroupRequest) {
    groups.request(.syncGroup(request), group: request.groupId, context) {
      if case .syncGroup(let response) = $0 { context.reply(response) }
    }
  }

  func heartbeat(_ context: RequestContext, _ request: HeartbeatRequest) {
    groups.request(.heartbeat(request), group: request.groupId, context) {
      if case .heartbeat(let response) = $0 { context.reply(response) }
    }
  }

  func leaveGroup(_ context: RequestContext, _ request: LeaveGroupRequest) {
    groups.request(.leaveGroup(request), group: request.groupId, context) {
      if case .leaveGroup(let response) = $0 { context.reply(response) }
    }
  }

  func offsetDelete(_ context: RequestContext, _ request: OffsetDeleteRequest) {
    // The connection's next request waits. Otherwise this one could delete a later commit.
    context.session.hold()
    // Decoding very many topics has taken most of this turn.
    context.session.loop.nextTurn("topics of an OffsetDelete") { [weak self] in self?.deleteOffsets(context, request) }
  }

  private func deleteOffsets(_ context: RequestContext, _ request: OffsetDeleteRequest) {
    var known = request
    known.topics = []
    var missing: [OffsetDeleteResponse.OffsetDeleteResponseTopic] = []
    var names: Set<String> = []
    context.each(request.topics) { topic in
      guard names.insert(topic.name).inserted else { return }
      var topic = topic
      topic.partitions = topic.partitions.once(by: \.partitionIndex)
      let indices = context.image.topic(named: topic.name)?.partitions.indices ?? 0..<0
      let unknown = topic.partitions.withdraw { indices.contains(Int($0.partitionIndex)) }
      if !unknown.isEmpty {
        missing.append(.init(topic.name, unknown, failed: ErrorCode.unknownTopicOrPartition.rawValue))
      }
      if !topic.partitions.isEmpty { known.topics.append(topic) }
    } then: { [unowned self] in
      self.groups.request(.offsetDelete(known), group: known.groupId, context) {
        guard case .offsetDelete(var response) = $0 else { return }
        if response.errorCode == 0 { response.topics += missing }
        context.reply(response, rows: response.topics.reduce(0) { $0 + 1 + $1.partitions.count })
      }
      context.session.release()
    }
  }

  func describeGroups(_ context: RequestContext, _ request: DescribeGroupsRequest) {
    let answers = OrderedAnswers<DescribeGroupsResponse.DescribedGroup> { rows in
      var response = DescribeGroupsResponse()
      response.groups = rows
      // A member may bring very much data.
      let members = rows.lazy.flatMap(\.members)
      let size = members.reduce(0) { $0 + 1 + ($1.memberMetadata.count + $1.memberAssignment.count) / 1000 }
      context.reply(response, rows: rows.count + size)
    }
    context.each(request.groups.once { $0 }) { [unowned self] group in
      let place = answers.expect()
      self.groups.request(.describeGroup(group), group: group, context) {
        guard case .describeGroup(var row) = $0 else { return }
        if request.includeAuthorizedOperations, row.errorCode == 0 {
          row.authorizedOperations = context.authorizedOperations(group: group)
        }
        answers.take(row, place)
      }
    } then: {
      answers.allAsked()
    }
  }

  func deleteGroups(_ context: RequestContext, _ request: DeleteGroupsRequest) {
    let answers = OrderedAnswers<DeleteGroupsResponse.DeletableGroupResult> { rows in
      var response = DeleteGroupsResponse()
      response.results = rows
      context.reply(response, rows: rows.count)
    }
    context.each(request.groupsNames.once { $0 }) { [unowned self] group in
      let place = answers.expect()
      self.groups.request(.deleteGroup(group), group: group, context) {
        if case .deleteGroup(let row) = $0 { answers.take(row, place) }
      }
    } then: {
      answers.allAsked()
    }
  }

  func listGroups(_ context: RequestContext, _ request: ListGroupsRequest) {
    groups.list(request, context) { answers in
      context.reply(of: answers) { answers in
        var response = ListGroupsResponse()
        for case .listGroups(let part) in answers {
          // While a shard is loading, the list is incomplete, and the response has the shard's error.
          if part.errorCode != 0 { response.errorCode = part.errorCode }
          response.groups += part.groups
        }
        response.groups.sort { $0.groupId < $1.groupId }
        return response
      }
    }
  }
}
