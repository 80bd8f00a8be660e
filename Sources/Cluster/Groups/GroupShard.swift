import Primitives
import Wire

/// The group coordinator for one partition of `__consumer_offsets`: all groups stored there, and their offsets.
///
/// A pure core, owned by one event loop. It implements the classic group protocol of Apache Kafka 4.3 (KIP-62, 345,
/// 394, 559, 800, 814), without the consumer protocol of KIP-848.
///
/// A change becomes visible, and its request is answered, only when its records are replicated. So the state in memory
/// always equals a replay of the replicated log, and the next coordinator knows everything that clients were told.
public struct GroupShard: Sendable {
  public let configuration: GroupConfiguration
  var phase = Phase.loading
  var groups: [String: Group] = [:]
  var appends: [AppendToken: PendingAppend] = [:]
  /// Each group's appends without a final result, oldest first.
  var openAppends: [String: [AppendToken]] = [:]
  /// The last append that the partition has reported as written, but with too few replicas.
  var lastReportedAppend: AppendToken = 0
  /// The partitions for which each open transaction has written offsets, by group.
  var transactions: [ProducerID: [String: Set<TopicPartition>]] = [:]
  /// Appends that are in the log but may not be replicated yet, oldest first.
  var appendsInDoubt: ArraySlice<AppendToken> = []
  var nextAppendToken: AppendToken = 1
  var appendTimeouts = AppendTimeouts()
  var deadlines = Heap<GroupDeadline>()
  var nextRetentionCheck: Instant?
  var random: RandomSource
  /// Groups whose volatile state is still to be restored, in alphabetical order.
  var restorationQueue = Heap<String>()
  /// Whether another `loaded` event must follow, because there are too many groups for one turn.
  public internal(set) var isRestoring = false
  /// Groups that the current search for expired offsets still has to check, in alphabetical order.
  var retentionQueue = Heap<String>()
  /// Deleted topics whose offsets are still to be removed, by group. This is done before the group's next request is
  /// handled.
  var deletedTopics: [String: Set<String>] = [:]
  /// The groups in `deletedTopics`, in alphabetical order.
  var deletionQueue = Heap<String>()
  /// Groups that are being deleted and still have offsets, each with the DeleteGroups request that waits for its end.
  var unfinishedDeletions: [(group: String, request: RequestToken?)] = []
  /// Topics that were deleted while the shard was loading.
  var deletedDuringLoad: Set<String> = []
  /// The memory limits. The shell updates them.
  public var budget = GroupBudget()
  /// Estimated memory for this shard. Bytes.
  public internal(set) var heldBytes = 0
  /// The part of it for appends that are not finished.
  var appendBytes = 0

  enum Phase: Sendable {
    case loading
    case serving(LeaderEpoch)
    case unloaded
  }

  /// - Parameter random: for member ids. In production, its seed must not be guessable.
  public init(configuration: GroupConfiguration, random: RandomSource) {
    self.configuration = configuration
    self.random = random
  }

  /// The leader epoch in which the shard serves requests, and to which its appends belong. Nil if it is loading or
  /// unloaded.
  public var servingEpoch: LeaderEpoch? {
    if case .serving(let epoch) = phase { epoch } else { nil }
  }

  /// When the shard next needs a `timer` event. Nil if never. May be too early, but never too late.
  public var nextDeadline: Instant? {
    guard servingEpoch != nil else { return nil }
    if !retentionQueue.isEmpty || !deletionQueue.isEmpty || !unfinishedDeletions.isEmpty { return .zero }
    var earliest = nextRetentionCheck ?? .distantFuture
    if let first = deadlines.first { earliest = min(earliest, first.moment) }
    if let first = appendTimeouts.first { earliest = min(earliest, first.deadline) }
    return earliest
  }

  /// Handles one event.
  ///
  /// - Parameters:
  ///   - now: monotonic time, for timeouts.
  ///   - wallClockMs: milliseconds since 1970, for stored records.
  ///   - retentionClockMs: the same for retention. Nil if the wall clock is reliable.
  ///   - effects: new effects are appended, in order.
  /// - Returns: by how many bytes the shard's estimated memory grew.
  @discardableResult
  public mutating func handle(
    _ event: GroupEvent, at now: Instant, wallClockMs: Int64, retentionClockMs: Int64? = nil,
    into effects: inout [GroupEffect]
  ) -> Int {
    let before = heldBytes
    let time = Moment(now: now, wallClockMs: wallClockMs, retentionClockMs: retentionClockMs ?? wallClockMs)
    switch event {
    case .load:
      unload(into: &effects)
      phase = .loading
    case .replay(let key, let value, _, let producer):
      replay(key: key, value: value, by: producer, into: &effects)
    case .transactionEnded(let producer, let isCommit):
      endTransaction(of: producer, isCommit: isCommit, at: time, into: &effects)
    case .loaded(let epoch):
      finishLoading(epoch: epoch, at: time, into: &effects)
    case .unload:
      unload(into: &effects)
    case .request(let token, let request, let context):
      receive(token, request, context, at: time, into: &effects)
    case .appendResult(let token, let code):
      appendEnded(token, code, at: time, into: &effects)
    case .topicsDeleted(let topics):
      removeOffsets(ofTopics: topics, at: time, into: &effects)
    case .timer:
      expire(at: time, into: &effects)
    }
    return heldBytes - before
  }

  // MARK: requests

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
    if let group = request.changedGroup {
      if !isStorable(group) || (group.isEmpty && !request.allowsEmptyGroupID) {
        effects.append(.reply(token, request.refusal(.invalidGroupId, version: context.version)))
        return
      }
      if request.canReviveGroup, groups[group]?.deletion != nil {
        groups[group]?.deferred.append(.init(token: token, request: request, context: context))
        return
      }
    }
    switch request {
    case .joinGroup(let join): joinGroup(token, join, context, at: time, into: &effects)
    case .syncGroup(let sync): syncGroup(token, sync, at: time, into: &effects)
    case .heartbeat(let heartbeat): self.heartbeat(token, heartbeat, at: time, into: &effects)
    case .leaveGroup(let leave): leaveGroup(token, leave, context, at: time, into: &effects)
    case .offsetCommit(let commit, let producer): offsetCommit(token, commit, by: producer, at: time, into: &effects)
    case .offsetFetch(let fetch): effects.append(.reply(token, .offsetFetch(offsets(fetch, version: context.version))))
    case .describeGroup(let id): effects.append(.reply(token, .describeGroup(describe(id, version: context.version))))
    case .deleteGroup(let id): deleteGroup(token, id, at: time, into: &effects)
    case .offsetDelete(let delete): offsetDelete(token, delete, at: time, into: &effects)
    case .listGroups(let list, let ids): effects.append(.reply(token, .listGroups(self.list(list, among: ids))))
    }
  }

  /// Not sorted.
  public var groupIDs: [String] { Array(groups.keys) }

  /// The ids of the groups that fit. Not sorted. `fits` gets a group's place in `groups`, and should not copy the
  /// group, because there may be very many.
  func ids(at fits: (Dictionary<String, Group>.Index) -> Bool) -> [String] {
    groups.indices.filter(fits).map { groups.keys[$0] }
  }

  // MARK: changing groups

  /// Removes a group in order to change it without a copy. Put it back with `keep`.
  mutating func take(_ id: String) -> Group? {
    guard let group = groups.removeValue(forKey: id) else { return nil }
    heldBytes -= group.heldBytes
    return group
  }

  mutating func keep(_ group: consuming Group) {
    guard group.isKnown || openAppends[group.id] != nil || group.deletion != nil || !group.deferred.isEmpty else {
      return
    }
    heldBytes += group.heldBytes
    if group.earliestDeadline < group.scheduled {
      group.scheduled = group.earliestDeadline
      deadlines.insert(GroupDeadline(moment: group.scheduled, group: group.id))
    }
    groups[group.id] = group
  }
}

/// Whether a string fits into a stored record, where lengths have 16 bits.
func isStorable(_ text: String) -> Bool { text.utf8.count <= Int(Int16.max) }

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
    case .deleteGroup(let id): id
    case .offsetFetch, .describeGroup, .listGroups: nil
    }
  }

  /// The groups whose offsets it reads or changes.
  var groupsWithOffsets: [String] {
    if case .offsetFetch(let request) = self { return [request.groupId] + request.groups.map(\.groupId) }
    return changedGroup.map { [$0] } ?? []
  }

  /// Whether the request must wait until a deletion of its group has succeeded or failed. Requests of members need not
  /// wait: a group that is being deleted has no members, so they fail in any case.
  var canReviveGroup: Bool {
    switch self {
    case .joinGroup, .offsetCommit, .offsetDelete, .deleteGroup: true
    case .syncGroup, .heartbeat, .leaveGroup, .offsetFetch, .describeGroup, .listGroups: false
    }
  }

  /// Early versions of Kafka allowed commits for the group with the empty id. Such offsets can still be committed, read
  /// and deleted.
  var allowsEmptyGroupID: Bool {
    switch self {
    case .offsetCommit, .offsetFetch, .offsetDelete, .deleteGroup, .describeGroup, .listGroups: true
    case .joinGroup, .syncGroup, .heartbeat, .leaveGroup: false
    }
  }
}
