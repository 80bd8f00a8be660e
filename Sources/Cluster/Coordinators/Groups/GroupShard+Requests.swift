import Primitives
import Wire

extension GroupShard {
  mutating func receive(
    _ token: RequestToken, _ request: GroupRequest, _ context: GroupRequestContext, at time: Moment,
    into effects: inout [GroupEffect]
  ) {
    switch phase {
    case .serving: break
    case .loading:
      // Like Kafka, accept heartbeats while loading.
      if case .heartbeat = request {
        effects.append(.reply(token, .heartbeat(HeartbeatResponse())))
      } else {
        effects.append(.reply(token, request.refusal(.coordinatorLoadInProgress, version: context.version)))
      }
      return
    case .unloaded:
      effects.append(.reply(token, request.refusal(.notCoordinator, version: context.version)))
      return
    }
    if !deletedTopics.isEmpty {
      for group in request.groupsWithOffsets { removeDeletedTopics(from: group, at: time, into: &effects) }
    }
    let asked = Group.DeferredRequest(token: token, request: request, context: context)
    if let group = request.changedGroup {
      if !isStorable(group) || (group.isEmpty && !request.allowsEmptyGroupID) {
        effects.append(.reply(token, request.refusal(.invalidGroupId, version: context.version)))
        return
      }
      if groups[group]?.share != nil, let code = request.refusalByShareGroup {
        return effects.append(asked.refusal(code))
      }
      if let revision = groups[group]?.revision, request.isAboutMembers || appends[revision]?.isOfShareGroup == true {
        if appends[revision]?.isInDoubt == true, !request.isEndOfErrand {
          return effects.append(asked.refusal(.coordinatorNotAvailable))
        }
        groups[group]?.deferred.append(asked)
        return
      }
      if groups[group]?.deletion != nil, request.canReviveGroup || groups[group]?.consumer != nil {
        groups[group]?.deferred.append(asked)
        return
      }
      if request.isOfClassicMember, groups[group]?.consumer != nil {
        serveClassicMember(asked, of: group, at: time, into: &effects)
        return followTopics(of: group, at: time, into: &effects)
      }
    }
    switch request {
    case .joinGroup(let join): joinGroup(token, join, context, at: time, into: &effects)
    case .syncGroup(let sync): syncGroup(token, sync, at: time, into: &effects)
    case .heartbeat(let heartbeat): self.heartbeat(token, heartbeat, at: time, into: &effects)
    case .leaveGroup(let leave): leaveGroup(token, leave, context, at: time, into: &effects)
    case .consumerHeartbeat(let heartbeat, _):
      consumerHeartbeats([asked], of: heartbeat.groupId, at: time, into: &effects)
    case .describeConsumerGroup(let id):
      effects.append(.reply(token, .describeConsumerGroup(describeConsumerGroup(id))))
    case .share(let request): serve(request, asked, at: time, into: &effects)
    case .offsetCommit(let commit, let producer):
      offsetCommit(token, commit, context, by: producer, at: time, into: &effects)
    case .offsetFetch(let fetch): effects.append(.reply(token, .offsetFetch(offsets(fetch, version: context.version))))
    case .describeGroup(let id): effects.append(.reply(token, .describeGroup(describe(id, version: context.version))))
    case .deleteGroup(let id): deleteGroup(asked, id, at: time, into: &effects)
    case .offsetDelete(let delete): offsetDelete(token, delete, at: time, into: &effects)
    case .listGroups(let list, let ids): effects.append(.reply(token, .listGroups(self.list(list, among: ids))))
    }
  }

  /// Handles the requests that have waited for a deletion or a revision, until one of them starts the next.
  mutating func resume(_ id: String, at time: Moment, into effects: inout [GroupEffect]) {
    while groups[id]?.isBusy == false, let first = groups[id]?.deferred.first, var group = take(id) {
      let heartbeats = Array(group.deferred.prefix(Self.heartbeatsAtOnce).prefix { $0.request.isConsumerHeartbeat })
      group.deferred.removeFirst(max(1, heartbeats.count))
      keep(group)
      if heartbeats.isEmpty {
        receive(first.token, first.request, first.context, at: time, into: &effects)
      } else {
        consumerHeartbeats(heartbeats, of: id, at: time, into: &effects)
      }
    }
  }

  private static let heartbeatsAtOnce = 100
}

extension GroupRequest {
  /// The group that the request may change. Nil for requests that only read.
  var changedGroup: String? {
    switch self {
    case .joinGroup(let request): request.groupId
    case .syncGroup(let request): request.groupId
    case .heartbeat(let request): request.groupId
    case .leaveGroup(let request): request.groupId
    case .offsetCommit(let request, _): request.groupId
    case .offsetDelete(let request): request.groupId
    case .consumerHeartbeat(let request, _): request.groupId
    case .share(let request): request.onlyReads ? nil : request.group
    case .deleteGroup(let id): id
    case .offsetFetch, .describeGroup, .describeConsumerGroup, .listGroups: nil
    }
  }

  /// The groups whose offsets it reads or changes.
  var groupsWithOffsets: [String] {
    if case .offsetFetch(let request) = self { return [request.groupId] + request.groups.map(\.groupId) }
    return changedGroup.map { [$0] } ?? []
  }

  /// Whether the request must wait until a deletion of its group has succeeded or failed. Requests of a classic group's
  /// members need not wait: a group that is being deleted has no members, so they fail in any case.
  var canReviveGroup: Bool {
    switch self {
    case .joinGroup, .consumerHeartbeat, .offsetCommit, .offsetDelete, .deleteGroup, .share: true
    case .syncGroup, .heartbeat, .leaveGroup, .offsetFetch, .describeGroup, .describeConsumerGroup, .listGroups: false
    }
  }

  /// Early versions of Kafka allowed commits for the group with the empty id. Such offsets can still be committed, read
  /// and deleted with their group. ConsumerGroupHeartbeat has its own error for it.
  var allowsEmptyGroupID: Bool { !isOfClassicMember }

  var isOfClassicMember: Bool {
    switch self {
    case .joinGroup, .syncGroup, .heartbeat, .leaveGroup: true
    default: false
    }
  }

  var isConsumerHeartbeat: Bool { if case .consumerHeartbeat = self { true } else { false } }

  /// Whether the request must wait for the end of its group's revision.
  var isAboutMembers: Bool {
    switch self {
    case .deleteGroup, .share: true
    default: isOfClassicMember || isConsumerHeartbeat
    }
  }
}
