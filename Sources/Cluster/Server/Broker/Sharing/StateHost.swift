import Coordination
import Metadata
import Partitions
import Primitives
import Sharing
import Wire

/// The share coordinator of this broker: a `StateShard` for each partition of `__share_group_state` that it leads. It
/// serves the requests 83 to 87 of other brokers.
final class StateHost {
  /// The log's records below `begin` are outdated, given those up to `end`.
  private struct Rewrite {
    let begin: Offset
    let end: Offset
    let endedAt: Instant
  }

  let coordinator: Coordinator<StateShard>
  private let partitions: HostedPartitions
  private let data: DataLoop
  /// The rewrites whose earlier records are still needed by the backup, oldest first.
  private var rewrites: [TopicIDPartition: (epoch: LeaderEpoch, waiting: [Rewrite])] = [:]
  /// How long a response waits for replicas. The responses about other groups wait behind it.
  private static let timeout = TimeSpan.seconds(2)

  init(_ partitions: HostedPartitions) {
    self.partitions = partitions
    data = partitions.data
    // Shards run only on the data loop.
    nonisolated(unsafe) let cluster = data.cluster
    let interval = cluster.file.span(.shareStateTopicPruneIntervalMs)
    let facts: @Sendable (TopicIDPartition) -> PartitionFacts = { id in
      PartitionFacts(leaderEpoch: cluster.partition(id)?.leaderEpoch ?? .none, isMirror: cluster.isMirror(id.topic))
    }
    coordinator = Coordinator(data, of: "share state") { _ in
      StateShard(pruneInterval: interval, facts: facts) { cluster.partition($0) != nil }
    }
    coordinator.announced = { [weak self] shard, _ in self?.data.atEndOfTurn { self?.rewrite(shard) } }
    partitions.observe(InternalTopics.shareStates, with: coordinator)
  }

  func release() { coordinator.release() }

  /// Passes a request to the shard that stores its key.
  func ask(_ request: StateRequest, in shard: PartitionID?, _ reply: @escaping (StateAnswer) -> Void) {
    guard let shard, coordinator.ask(shard, .state(request), reply) else { return reply(StateAnswer(.notCoordinator)) }
  }

  func serve<Request: StateMessage>(_ context: RequestContext, _ request: Request) {
    context.session.connections.belongsToBroker(context.session)
    let items = request.items
    var answers = items.map { _ in StateAnswer(.requestTimedOut) }
    var waiting = items.count + 1
    func finish(_ count: Int) {
      guard waiting > 0 else { return }
      waiting -= count
      if waiting == 0 { context.reply(request.response(with: answers), rows: answers.count) }
    }
    for (place, item) in items.enumerated() {
      ask(item, in: data.cluster.statePartition(of: item.key)?.partition) { answer in
        answers[place] = answer
        finish(1)
      }
    }
    finish(1)
    guard waiting > 0 else { return }
    data.deadlines.add(data.now + Self.timeout, isWanted: { waiting > 0 }, { finish(waiting) })
  }

  // MARK: pruning

  /// Has the shard write all its states again, and deletes the records before them.
  private func rewrite(_ shard: PartitionID) {
    guard let topic = data.cluster.topic(named: InternalTopics.shareStates),
      let partition = partitions[TopicIDPartition(topic.id, shard)]
    else { return }
    let begin = partition.log.logEndOffset
    let epoch = partition.leaderEpoch
    _ = coordinator.ask(shard, .rewrite) { [weak self] answer in
      guard let self, answer.error == .none else { return }
      if self.rewrites[partition.id]?.epoch != epoch { self.rewrites[partition.id] = (epoch, []) }
      let rewrite = Rewrite(begin: begin, end: partition.highWatermark, endedAt: self.data.now)
      self.rewrites[partition.id]?.waiting.append(rewrite)
      if self.rewrites[partition.id]?.waiting.count == 1 { self.prune(partition, in: epoch) }
    }
  }

  /// A restore needs a whole rewrite in the bucket, and returns to a moment up to one interval before its backup.
  private func prune(_ partition: HostedPartition, in epoch: LeaderEpoch) {
    guard rewrites[partition.id]?.epoch == epoch, var waiting = rewrites.removeValue(forKey: partition.id)?.waiting,
      partition.isHosted, partition.isLeader, partition.leaderEpoch == epoch
    else { return }
    var done = waiting[...]
    if let tiers = data.tiers, tiers.backsUp {
      let uploadedEnd = partition.backedUpEnd ?? .zero
      let oldEnough = data.now - tiers.interval * 2
      done = waiting.prefix { $0.end <= uploadedEnd && $0.endedAt <= oldEnough }
    }
    if let last = done.last { _ = partition.deleteRecords(before: last.begin) }
    waiting.removeFirst(done.count)
    guard !waiting.isEmpty, let interval = data.tiers?.interval else { return }
    // While the bucket is away, the newest ones stand for those in between.
    if waiting.count > 1000 { waiting.removeSubrange(500..<waiting.count - 500) }
    rewrites[partition.id] = (epoch, waiting)
    data.deadlines.add(data.now + interval / 2) { [weak self] in self?.prune(partition, in: epoch) }
  }
}

extension ClusterView {
  func isMirror(_ id: TopicID) -> Bool { topic(id).flatMap { image.mark(ofTopic: $0.name) }?.role == .following }

  /// The partition whose leader stores the key's state. Nil while `__share_group_state` does not exist.
  func statePartition(of key: ShareKey) -> TopicIDPartition? {
    coordinatorsPartition(of: key.text, in: InternalTopics.shareStates)
  }
}

/// Cores import nothing of their shells, so the shard has its own effects.
extension StateShard: Shard {
  package var isRestoring: Bool { false }
  package var heldBytes: Int { states.heldBytes }

  package mutating func handle(_ event: ShardEvent<Request>, at time: ShardTime) -> [ShardEffect<StateAnswer>] {
    var effects: [Effect] = []
    switch event {
    case .load: unload(isLoading: true, into: &effects)
    case .unload: unload(isLoading: false, into: &effects)
    case .replay(let key, let value, _, _):
      do { try replay((key, value)) } catch { return [.skippedRecord(reason: "\(error)")] }
    case .loaded(let epoch): loaded(in: epoch, at: time.now, into: &effects)
    case .request(let token, let request, _): receive(token, request, wallClockMs: time.wallClockMs, into: &effects)
    case .appendResult(let token, let code): appendEnded(token, code, wallClockMs: time.wallClockMs, into: &effects)
    case .topicsDeleted: topicsDeleted(into: &effects)
    case .timer: check(at: time.now, into: &effects)
    case .transactionEnded: break
    }
    return effects.map { effect in
      switch effect {
      case .append(let token, let records): .append(token: token, records)
      case .reply(let token, let answer): .reply(token: token, answer)
      case .wantsRewrite: .announce(StateAnswer())
      }
    }
  }
}
