import Coordination
import Groups
import Metadata
import Partitions
import Primitives
import Wire

/// The group coordinator of this broker: a `GroupShard` for each partition of `__consumer_offsets` that it leads.
final class GroupHost {
  private let partitions: HostedPartitions
  private let data: DataLoop
  let coordinator: Coordinator<GroupShard>

  init(_ partitions: HostedPartitions, random: RandomSource) {
    self.partitions = partitions
    data = partitions.data
    let settings = data.cluster.file
    let facts = ViewedFacts(cluster: data.cluster)
    var random = random
    coordinator = Coordinator(data, of: "group") { id in
      random = RandomSource(seed: random.next())
      var shard = GroupShard(configuration: GroupConfiguration(settings), random: random.stream("shard-\(id)"))
      shard.budget.total = settings.integer(.streamsocialGroupsMaxBytes)
      shard.facts = facts
      return shard
    }
    partitions.observe(InternalTopics.offsets, with: coordinator)
  }

  var counts: GroupCounts {
    coordinator.partitions.compactMap { coordinator.read($0, \.counts) }.reduce(GroupCounts(), +)
  }

  /// The partition that stores the group, if this broker has it.
  func partition(of group: String) -> HostedPartition? {
    data.cluster.offsetsPartition(of: group).flatMap { partitions.current($0) }
  }

  /// The member's regular expression, if the group needs its topics for this version of topics and rights.
  func outdatedExpression(of request: ConsumerGroupHeartbeatRequest, version: Int) -> String? {
    guard let id = data.cluster.offsetsPartition(of: request.groupId) else { return nil }
    return coordinator.read(id.partition) { $0.outdatedExpression(of: request, version: version) } ?? nil
  }

  func release() { coordinator.release() }

  /// Passes a request to the shard of `group`. If this broker does not coordinate the group, the response is
  /// NOT_COORDINATOR, in the form that the request's version has for it.
  func request(
    _ request: GroupRequest, group: String, _ context: RequestContext, _ reply: @escaping (GroupResponse) -> Void
  ) {
    func refuse() { reply(request.refusal(.notCoordinator, version: context.version)) }
    // An outdated offset, or none, would make a consumer repeat or skip records.
    if case .offsetFetch = request, data.unsureUntil > data.now {
      return data.deadlines.add(data.unsureUntil) { [weak self] in
        guard let self else { return refuse() }
        self.request(request, group: group, context, reply)
      }
    }
    guard let id = data.cluster.offsetsPartition(of: group) else { return refuse() }
    if ask(id.partition, request, context, reply) { return }
    guard partitions.isOpeningAsLeader(id) else { return refuse() }
    // The group's partition is being created. Its first members wait for that, so they need not look for a coordinator
    // again.
    partitions.whenOpen(id) { [weak self] in
      if self?.ask(id.partition, request, context, reply) != true { refuse() }
    }
  }

  /// Passes a request of this broker itself to a share group's shard.
  func ask(_ request: ShareRequest, _ reply: @escaping (ShareResponse) -> Void) {
    let sender = GroupRequestContext(version: 0, clientID: "", clientHost: "")
    let isTaken = data.cluster.offsetsPartition(of: request.group).map { id in
      coordinator.ask(id.partition, (.share(request), sender)) { if case .share(let response) = $0 { reply(response) } }
    }
    if isTaken != true { reply(request.refusal(.notCoordinator)) }
  }

  /// Collects every shard's response to a ListGroups request, some groups in each turn of the loop. Leaves out groups
  /// that the client may not see.
  func list(_ request: ListGroupsRequest, _ context: RequestContext, _ done: @escaping ([GroupResponse]) -> Void) {
    var waiting = Array(coordinator.partitions.reversed())
    var groups: ArraySlice<String> = []
    var answers: [GroupResponse] = []
    if isOpeningAShard {
      var incomplete = ListGroupsResponse()
      incomplete.errorCode = ErrorCode.coordinatorLoadInProgress.rawValue
      answers.append(.listGroups(incomplete))
    }
    let access = context.access
    let seesAll = access?.allowsOnCluster(.describe, quietly: true) ?? true
    data.loop.inTurns("groups of a ListGroups") { [weak self] in
      guard let self, let shard = waiting.last, !context.session.isEnded else { return false }
      if groups.isEmpty { groups = (self.coordinator.read(shard, \.groupIDs) ?? [])[...] }
      let some = groups.prefix(Self.listedAtOnce)
      groups = groups.dropFirst(some.count)
      let visible = some.filter { seesAll || access?.allows(.describe, group: $0, quietly: true) == true }
      _ = self.ask(shard, .listGroups(request, among: visible), context) { answers.append($0) }
      if groups.isEmpty { waiting.removeLast() }
      return true
    } then: {
      done(answers)
    }
  }

  private static let listedAtOnce = 500

  /// Whether this broker leads a shard whose log is not open yet, so that it cannot know its groups. A new one has none.
  private var isOpeningAShard: Bool {
    guard let topic = data.cluster.topic(named: InternalTopics.offsets) else { return false }
    return topic.partitions.indices.contains {
      topic.partitions[$0].leaderEpoch > .zero
        && partitions.isOpeningAsLeader(TopicIDPartition(topic.id, PartitionID(Int32(clamping: $0))))
    }
  }

  private func ask(
    _ shard: PartitionID, _ request: GroupRequest, _ context: RequestContext, _ reply: @escaping (GroupResponse) -> Void
  ) -> Bool {
    let sender = GroupRequestContext(
      version: context.version, clientID: context.clientId ?? "", clientHost: context.clientHost)
    return coordinator.ask(shard, (request, sender), reply)
  }
}

extension ClusterView {
  /// The partition of `__consumer_offsets` whose leader coordinates the group. Nil while this topic does not exist.
  func offsetsPartition(of group: String) -> TopicIDPartition? {
    coordinatorsPartition(of: group, in: InternalTopics.offsets)
  }

  /// The partition of a coordinator's topic that stores `key`. Nil while the topic does not exist.
  func coordinatorsPartition(of key: String, in name: String) -> TopicIDPartition? {
    guard let topic = topic(named: name), !topic.partitions.isEmpty else { return nil }
    return TopicIDPartition(topic.id, coordinatorPartition(for: key, count: Int32(topic.partitions.count)))
  }
}

/// Shards read the broker's metadata in place, because each change of it would copy an image that they kept. Unchecked:
/// they do so only on the data loop.
private struct ViewedFacts: ClusterFacts, @unchecked Sendable {
  let cluster: ClusterView

  var version: Int64 { cluster.offset.rawValue }
  func name(of topic: TopicID) -> String? { cluster.topic(topic)?.name }
  func settings(ofGroup id: String) -> [String: String] { cluster.settings(ofGroup: id) }
  func topic(named name: String) -> TopicFacts? {
    cluster.topic(named: name).map { TopicFacts(id: $0.id, partitionCount: $0.partitions.count) }
  }
}

/// Cores import nothing of their shells, so the shard has its own events and effects.
extension GroupShard: Shard {
  package mutating func handle(
    _ event: ShardEvent<(GroupRequest, GroupRequestContext)>, at time: ShardTime
  ) -> [ShardEffect<GroupResponse>] {
    if case .request(_, _, let room) = event {
      (budget.room, budget.batchBytes) = (budget.total - room.heldBytes, room.batchBytes)
    }
    let own: GroupEvent =
      switch event {
      case .load(let epoch): .load(epoch: epoch)
      case .replay(let key, let value, let timestamp, let producer):
        .replay(key: key, value: value, timestamp: timestamp, producer: producer)
      case .transactionEnded(let producer, let isCommit): .transactionEnded(producer, isCommit: isCommit)
      case .loaded(let epoch): .loaded(epoch: epoch)
      case .unload: .unload
      case .request(let token, let (request, context), _): .request(token: token, request, context)
      case .appendResult(let token, let code): .appendResult(token, code)
      case .topicsDeleted(let names): .topicsDeleted(names)
      case .timer: .timer
      }
    var effects: [GroupEffect] = []
    handle(own, at: time.now, wallClockMs: time.wallClockMs, retentionClockMs: time.retentionClockMs, into: &effects)
    return effects.map { effect in
      switch effect {
      case .append(let token, let records, let producer):
        .append(token: token, records.map { ($0.key, $0.value) }, producer: producer)
      case .reply(let token, let response): .reply(token: token, response)
      case .errand(let errand): .announce(.share(.errand(errand)))
      case .unreadableRecord(let reason): .skippedRecord(reason: reason)
      }
    }
  }
}
