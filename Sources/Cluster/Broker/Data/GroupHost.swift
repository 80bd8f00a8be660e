import BrokerCore
import CommitLog
import Groups
import Machine
import Primitives
import Records
import Wire

/// The group coordinators of this broker: a shard for each partition of `__consumer_offsets` that it leads.
///
/// A shard's records are appended to its partition with acks=all. Its responses wait until the records are replicated.
final class GroupHost {
  private let plane: DataPlane
  private let configuration: GroupConfiguration
  private var budget = GroupBudget()
  private var random: RandomSource
  private var shards: [PartitionID: GroupShard] = [:]
  private var replies: [RequestToken: (GroupResponse) -> Void] = [:]
  /// Appends that are not replicated yet, by their produce token.
  private var appends: [UInt64: (partition: TopicIDPartition, append: AppendToken)] = [:]
  private var effects: [GroupEffect] = []
  /// Shards that are reading their partition, or have read it and wait until all of it is committed.
  private var loading: [PartitionID: Loading] = [:]
  /// An estimate of the memory that all shards use.
  private(set) var heldBytes = 0
  /// When `timer` must be called next. It may be too early, but never too late. It is stored, because each turn of the
  /// loop reads it, and computing it needs all shards.
  @exclusivity(unchecked) private(set) var nextDeadline = Instant.distantFuture
  /// The shard whose timer was handled last.
  private var lastServed: PartitionID?
  /// A broker may take over many large partitions at once.
  private let loads: PacedWork
  /// Thousands of members may wait for the same event.
  private let answers: PacedWork
  /// How long one turn of the loop works on each of these, and on deadlines.
  private static let longest = TimeSpan.milliseconds(5)

  private struct Loading {
    var partition: HostedPartition
    var epoch: LeaderEpoch
    var reader: GroupRecordsReader
    /// Where the partition ended when all of it had been read. Nil until then.
    var end: Offset?
    /// Whether all of it is committed. Then the shard restores its groups.
    var isCommitted = false
  }

  init(_ plane: DataPlane, random: RandomSource) {
    self.plane = plane
    self.random = random
    loads = PacedWork(plane.loop, "groups that are loading", longest: Self.longest)
    answers = PacedWork(plane.loop, "answers to members of groups", longest: Self.longest)
    let settings = plane.configuration
    var configuration = GroupConfiguration()
    configuration.groupMinSessionTimeoutMs = Int32(clamping: settings.integer(.groupMinSessionTimeoutMs))
    configuration.groupMaxSessionTimeoutMs = Int32(clamping: settings.integer(.groupMaxSessionTimeoutMs))
    configuration.groupInitialRebalanceDelayMs = Int32(clamping: settings.integer(.groupInitialRebalanceDelayMs))
    configuration.groupMaxSize = Int32(clamping: settings.integer(.groupMaxSize))
    configuration.offsetMetadataMaxBytes = Int32(clamping: settings.integer(.offsetMetadataMaxBytes))
    configuration.offsetsRetentionMinutes = Int32(clamping: settings.integer(.offsetsRetentionMinutes))
    configuration.offsetsRetentionCheckIntervalMs = Int64(settings.integer(.offsetsRetentionCheckIntervalMs))
    self.configuration = configuration
    budget.total = settings.integer(.streamsocialGroupsMaxBytes)
  }

  var counts: GroupCounts { shards.values.reduce(GroupCounts()) { $0 + $1.counts } }

  // MARK: Start and end of shards

  /// A partition of `__consumer_offsets` changed. Its leader coordinates its groups.
  func partitionChanged(_ partition: HostedPartition) {
    guard partition.name.topic == InternalTopics.offsets else { return }
    let id = partition.id.partition
    guard partition.isLeader else {
      loading[id] = nil
      if shards[id] != nil { unload(id) }
      return
    }
    guard shards[id]?.servingEpoch != partition.leaderEpoch, loading[id]?.epoch != partition.leaderEpoch else { return }
    if shards[id] == nil { shards[id] = GroupShard(configuration: configuration, random: random.stream("shard-\(id)")) }
    random = RandomSource(seed: random.next())
    discardState(of: id, .load(epoch: partition.leaderEpoch))
    if flaw("groups are served before they are loaded") { return step(id, .loaded(epoch: partition.leaderEpoch)) }
    load(id, partition)
  }

  /// Reads the partition to its end, some pieces in each turn of the loop, so that other clients need not wait. The
  /// shard serves once the high watermark has reached the end. Before that, another failover could remove records that
  /// clients have already heard of.
  private func load(_ id: PartitionID, _ partition: HostedPartition) {
    loading[id] = Loading(partition: partition, epoch: partition.leaderEpoch, reader: GroupRecordsReader(partition.log))
    loadNextPiece(id, epoch: partition.leaderEpoch)
  }

  private func loadNextPiece(_ id: PartitionID, epoch: LeaderEpoch) {
    loads.add { [weak self] in
      if let self, self.loading[id]?.epoch == epoch { self.loadPiece(id) }
    }
  }

  private func loadPiece(_ id: PartitionID) {
    guard !plane.isClosed, var loaded = loading[id], loaded.end == nil else { return }
    var isPassedOver = false
    do throws(FileError) {
      let isMoreThere = try loaded.reader.readPiece { key, value, timestamp in
        step(id, .replay(key: key, value: value, timestamp: timestamp))
      } passedOver: { reason in
        plane.log.error("group records skipped", "partition=\(loaded.partition.name) reason=\"\(reason)\"")
        isPassedOver = true
      }
      if !isMoreThere { loaded.end = loaded.reader.position }
    } catch {
      plane.logFailures.storageFailed(loaded.partition, .file(error))
      // If only a file descriptor was missing, there may soon be one.
      return tryAgain(id, epoch: loaded.epoch)
    }
    if isPassedOver, loaded.partition.hasOthersInSync,
      plane.logFailures.confirmDamage(
        in: loaded.partition, by: .consumer, { () throws(LogError) in try loaded.reader.confirmDamage() })
    {
      // Another broker is about to coordinate these groups, and has all of their records. If that fails, this one
      // continues.
      return tryAgain(id, epoch: loaded.epoch)
    }
    loading[id] = loaded
    guard loaded.end == nil else { return highWatermarkAdvanced(loaded.partition) }
    loadNextPiece(id, epoch: loaded.epoch)
  }

  private func tryAgain(_ id: PartitionID, epoch: LeaderEpoch) {
    plane.deadlines.add(plane.now + .seconds(1)) { [weak self] in self?.loadNextPiece(id, epoch: epoch) }
  }

  func highWatermarkAdvanced(_ partition: HostedPartition) {
    guard partition.name.topic == InternalTopics.offsets else { return }
    let id = partition.id.partition
    guard let loaded = loading[id], let end = loaded.end, !loaded.isCommitted,
      partition.isLeader, partition.leaderEpoch == loaded.epoch, partition.highWatermark >= end
    else { return }
    loading[id]?.isCommitted = true
    restoreNextGroups(id, epoch: loaded.epoch, end: end)
  }

  private func restoreNextGroups(_ id: PartitionID, epoch: LeaderEpoch, end: Offset) {
    loads.add { [weak self] in self?.restoreSomeGroups(id, epoch: epoch, end: end) }
  }

  /// Continues in the next turn of the loop if there are very many groups. Then the shard serves.
  private func restoreSomeGroups(_ id: PartitionID, epoch: LeaderEpoch, end: Offset) {
    guard let loaded = loading[id], loaded.epoch == epoch, loaded.isCommitted else { return }
    step(id, .loaded(epoch: epoch))
    if shards[id]?.isRestoring == true { return restoreNextGroups(id, epoch: epoch, end: end) }
    loading[id] = nil
    plane.log.info("coordinates groups", "partition=\(loaded.partition.name) epoch=\(epoch) end=\(end)")
  }

  func partitionGone(_ partition: HostedPartition) {
    let id = partition.id.partition
    guard partition.name.topic == InternalTopics.offsets, shards[id] != nil else { return }
    loading[id] = nil
    unload(id)
  }

  private func unload(_ id: PartitionID) {
    discardState(of: id, .unload)
    shards[id] = nil
  }

  /// Sends an event that makes the shard forget its groups. If they are many, another thread frees their memory.
  private func discardState(of id: PartitionID, _ event: GroupEvent) {
    guard shards[id]?.heldBytes ?? 0 > 1 << 20, let parcel = shards[id].map({ Parcel($0) }) else {
      return step(id, event)
    }
    step(id, event)
    plane.loop.offload { _ = parcel.open() } then: {}
  }

  func topicsDeleted(_ names: [String]) {
    guard !names.isEmpty else { return }
    // One set for all shards, because there may be thousands of names.
    let gone = Set(names)
    for id in shards.keys.sorted() { step(id, .topicsDeleted(gone)) }
  }

  func timer(at now: Instant) {
    guard now >= nextDeadline else { return }
    var due = shards.filter { ($0.value.nextDeadline ?? .distantFuture) <= now }.keys.sorted()
    // If there is too much for one turn, the next one goes on with the other shards.
    if let last = lastServed, let next = due.firstIndex(where: { $0 > last }) {
      due = Array(due[next...] + due[..<next])
    }
    let enough = plane.now + Self.longest
    for id in due {
      step(id, .timer)
      lastServed = id
      if plane.now > enough { break }
    }
    nextDeadline = shards.values.compactMap(\.nextDeadline).min() ?? .distantFuture
  }

  // MARK: events and effects

  private func step(_ id: PartitionID, _ event: GroupEvent) {
    let before = effects
    effects = []
    let retention = plane.storage.retentionClock.now
    heldBytes +=
      shards[id]?.handle(
        event, at: plane.now, wallClockMs: plane.wallClock, retentionClockMs: retention, into: &effects) ?? 0
    if let next = shards[id]?.nextDeadline { nextDeadline = min(nextDeadline, next) }
    let batch = effects
    effects = before
    if batch.count > Self.manyEffects { return performInTurns(batch, id) }
    for effect in batch { perform(effect, id) }
  }

  private static let manyEffects = 500

  /// Answers thousands of members in several turns of the loop. Everything else is done at once.
  private func performInTurns(_ effects: [GroupEffect], _ id: PartitionID) {
    for effect in effects {
      if case .reply = effect { continue }
      perform(effect, id)
    }
    for start in stride(from: 0, to: effects.count, by: 100) {
      let some = effects[start..<min(start + 100, effects.count)]
      answers.add { [weak self] in
        for case .reply(let token, let response) in some { self?.replies.removeValue(forKey: token)?(response) }
      }
    }
  }

  private func perform(_ effect: GroupEffect, _ id: PartitionID) {
    switch effect {
    case .reply(let token, let response): replies.removeValue(forKey: token)?(response)
    case .unreadableRecord(let reason): plane.log.warn("group record skipped", "shard=\(id) reason=\"\(reason)\"")
    case .append(let append, let records): write(records, append, id)
    }
  }

  private func write(_ records: [GroupRecord], _ append: AppendToken, _ id: PartitionID) {
    guard let topic = plane.cluster.image.topicID(InternalTopics.offsets),
      let partition = plane.partitions[TopicIDPartition(topic, id)]
    else { return step(id, .appendResult(append, .notLeaderOrFollower)) }
    if let code = partition.checkProduce(acks: -1) { return step(id, .appendResult(append, code)) }
    // A larger batch than the topic allows could keep followers, or the next coordinator, from reading the partition.
    let size = records.reduce(0) { $0 + $1.key.count + ($1.value?.count ?? 0) }
    let limit = Self.batchBytes(partition)
    guard size <= limit else { return step(id, .appendResult(append, .messageTooLarge)) }
    var builder = RecordBatchBuilder()
    for record in records { builder.append(key: record.key, value: record.value, timestamp: plane.wallClock) }
    guard var bytes = try? builder.build(), bytes.count <= limit else {
      return step(id, .appendResult(append, .messageTooLarge))
    }
    let count = records.count
    if flaw("offset commits are answered before replication") {
      _ = bytes.withUnsafeMutableBytes {
        partition.append($0, records: count, at: plane.now, wallClock: plane.wallClock)
      }
      plane.settle(partition)
      return step(id, .appendResult(append, .none))
    }
    let outcome = bytes.withUnsafeMutableBytes {
      partition.append($0, records: count, at: plane.now, wallClock: plane.wallClock)
    }
    switch outcome {
    case .failed(let code, _, _):
      // If only a file descriptor was missing, nothing was written, and this broker still coordinates the groups.
      step(id, .appendResult(append, partition.log.hasFailed ? code : .coordinatorNotAvailable))
    case .appended(_, let end, _):
      let token = plane.nextToken()
      appends[token] = (partition.id, append)
      // There is no deadline, because the shard itself answers clients that wait too long. But it must learn the
      // result. Otherwise a deletion whose result is unknown would block its group for ever.
      partition.awaitReplication(token, upTo: end, deadline: .distantFuture)
      plane.settle(partition)
    }
  }

  /// `max.message.bytes` of `__consumer_offsets`, within limits that let groups work and keep the partition easy to
  /// copy.
  private static func batchBytes(_ partition: HostedPartition) -> Int {
    min(max(partition.configuration.log.maxMessageBytes, 64 << 10), RequestLimits.memberBytes)
  }

  /// A shard's batch was replicated, or will not be. Returns false if the token does not belong to a shard.
  func acknowledged(_ token: UInt64, _ code: ErrorCode) -> Bool {
    guard let (partition, append) = appends.removeValue(forKey: token) else { return false }
    // If the topic was deleted and created again, the new shard uses the same numbers for its appends.
    if plane.partitions[partition] != nil { step(partition.partition, .appendResult(append, code)) }
    return true
  }

  // MARK: requests

  /// Passes a request to the shard of `group`. If this broker does not coordinate the group, the response is
  /// NOT_COORDINATOR, in the form that the request's version has for it.
  func request(
    _ request: GroupRequest, group: String, _ context: RequestContext, _ reply: @escaping (GroupResponse) -> Void
  ) {
    func refuse() { reply(request.refusal(.notCoordinator, version: context.version)) }
    // An outdated offset, or none, would make a consumer repeat or skip records.
    if case .offsetFetch = request, plane.unsureUntil > plane.now {
      return plane.deadlines.add(plane.unsureUntil) { [weak self] in
        guard let self else { return refuse() }
        self.request(request, group: group, context, reply)
      }
    }
    guard let shard = shard(of: group) else { return refuse() }
    if shards[shard] != nil { return ask(shard, request, context, reply) }
    guard let topic = plane.cluster.image.topic(named: InternalTopics.offsets),
      plane.opener.isOpeningAsLeader(TopicIDPartition(topic.id, shard))
    else { return refuse() }
    // The group's partition is being created. Its first members wait for that, so they need not look for a coordinator
    // again.
    plane.opener.whenOpen(TopicIDPartition(topic.id, shard)) { [weak self] in
      guard let self, self.shards[shard] != nil else { return refuse() }
      self.ask(shard, request, context, reply)
    }
  }

  /// Collects every shard's response to a ListGroups request, some groups in each turn of the loop. Leaves out groups
  /// that the client may not see.
  func list(_ request: ListGroupsRequest, _ context: RequestContext, _ done: @escaping ([GroupResponse]) -> Void) {
    var waiting = Array(shards.keys.sorted().reversed())
    var groups: ArraySlice<String> = []
    var answers: [GroupResponse] = []
    let access = context.access
    let seesAll = access?.allowsOnCluster(.describe, quietly: true) ?? true
    plane.loop.inTurns("groups of a ListGroups") { [weak self] in
      guard let self, let shard = waiting.last, !context.session.isEnded else { return false }
      if groups.isEmpty { groups = (self.shards[shard]?.groupIDs ?? [])[...] }
      let some = groups.prefix(Self.listedAtOnce)
      groups = groups.dropFirst(some.count)
      let visible = some.filter { seesAll || access?.allows(.describe, group: $0, quietly: true) == true }
      if self.shards[shard] != nil {
        self.ask(shard, .listGroups(request, among: visible), context) { answers.append($0) }
      }
      if groups.isEmpty { waiting.removeLast() }
      return true
    } then: {
      done(answers)
    }
  }

  private static let listedAtOnce = 500

  private func ask(
    _ shard: PartitionID, _ request: GroupRequest, _ context: RequestContext, _ reply: @escaping (GroupResponse) -> Void
  ) {
    let token = plane.nextToken()
    replies[token] = reply
    budget.room = budget.total - heldBytes
    if let topic = plane.cluster.image.topicID(InternalTopics.offsets),
      let partition = plane.partitions[TopicIDPartition(topic, shard)]
    {
      budget.batchBytes = Self.batchBytes(partition)
    }
    shards[shard]?.budget = budget
    step(
      shard,
      .request(
        token: token, request,
        GroupRequestContext(version: context.version, clientID: context.clientId ?? "", clientHost: context.clientHost))
    )
  }

  func shard(of group: String) -> PartitionID? {
    guard let topic = plane.cluster.image.topic(named: InternalTopics.offsets), !topic.partitions.isEmpty else {
      return nil
    }
    return coordinatorPartition(for: group, count: Int32(topic.partitions.count))
  }
}
