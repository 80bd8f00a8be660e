import Metadata
import Partitions
import Primitives
import Wire

/// A partition as a Fetch request names it: with its topic's id since version 13, with its topic's name before.
struct FetchedPartitionKey: Hashable, Comparable {
  var topicID: TopicID
  /// Empty if the id names the topic.
  var topic: String
  var partition: Int32

  static func < (a: Self, b: Self) -> Bool {
    (a.topicID, a.topic, a.partition) < (b.topicID, b.topic, b.partition)
  }

  func hasSameTopic(as other: Self) -> Bool { topicID == other.topicID && topic == other.topic }

  /// The same key for all partitions of the topic.
  var topicOnly: Self { FetchedPartitionKey(topicID: topicID, topic: topic, partition: 0) }

  func hash(into hasher: inout Hasher) {
    hasher.combine(topicID)
    hasher.combine(partition)
    if !topic.isEmpty { hasher.combine(topic) }
  }
}

/// One partition of a Fetch: the requested offset, and the values that the client last received (Kafka's
/// CachedPartition).
///
/// While there may be something new, it is *pending*. Otherwise it *watches* the partition, and each change that could
/// matter makes it pending again. So an idle partition costs nothing.
final class FetchedPartition {
  // Every Fetch uses the properties that are marked `@exclusivity(unchecked)`, here and in `FetchSession`. A change of
  // one of them runs no other code, so the check at run time would only cost time.

  let key: FetchedPartitionKey
  @exclusivity(unchecked) var wanted: FetchRequest.FetchPartition
  /// Nil once the session has forgotten this partition.
  @exclusivity(unchecked) private(set) var session: FetchSession?
  /// The high watermark that the client last received. −1 if it must get the current one.
  @exclusivity(unchecked) var toldHighWatermark: Int64 = -1
  @exclusivity(unchecked) var toldLogStart: Int64 = -1
  @exclusivity(unchecked) var toldLastStable: Int64 = -1
  /// Its index in `FetchSession.named`.
  fileprivate var place = 0
  /// See `FetchSession.repeats`.
  @exclusivity(unchecked) fileprivate var isMarked = false
  /// How many bytes of this partition the waiting request could get so far.
  @exclusivity(unchecked) var gathered = 0
  @exclusivity(unchecked) fileprivate(set) var isPending = false
  @exclusivity(unchecked) private var hosted: HostedPartition?
  @exclusivity(unchecked) var isWatching = false

  fileprivate init(_ key: FetchedPartitionKey, _ wanted: FetchRequest.FetchPartition, of session: FetchSession) {
    self.key = key
    self.wanted = wanted
    self.session = session
  }

  var isForgotten: Bool { session == nil }

  fileprivate func forget() {
    unwatch()
    session = nil
    // The partition may still refer to this watcher.
    hosted = nil
  }

  /// The partition, if this broker has a replica of it.
  func partition(in partitions: HostedPartitions) -> HostedPartition? {
    if let hosted, hosted.isHosted { return hosted }
    let id = key.topic.isEmpty ? key.topicID : partitions.data.cluster.topic(named: key.topic)?.id
    hosted = id.flatMap { partitions[TopicIDPartition($0, PartitionID(key.partition))] }
    return hosted
  }

  func watch(in partitions: HostedPartitions) {
    guard !isWatching, !isForgotten, let partition = partition(in: partitions) else { return }
    isWatching = true
    partition.watch(self)
  }

  func unwatch() {
    guard isWatching else { return }
    isWatching = false
    hosted?.watcherLeft()
  }
}

/// The partitions that one client fetches over several requests (KIP-227), or those of a single request.
///
/// Requests are numbered by epochs. Each request names only what changed since the last one, and the response contains
/// only partitions with something new. It belongs to the data loop.
final class FetchSession {
  /// 0 while the broker does not keep the session.
  @exclusivity(unchecked) var id: Int32 = 0
  /// The epoch that the next request must have.
  @exclusivity(unchecked) var epoch = FetchEpoch.initial
  let isFollower: Bool
  let usesTopicIDs: Bool
  private let reading: (isolationLevel: Int8, rack: String)
  @exclusivity(unchecked) private(set) var partitions: [FetchedPartitionKey: FetchedPartition] = [:]
  /// The request that waits for something new.
  @exclusivity(unchecked) var operation: FetchOperation?
  /// When the session's deadline is due. It may have been set for an earlier request than the one that waits now.
  @exclusivity(unchecked) private var armedFor = Instant.distantFuture
  private var lastRefresh: Instant
  /// In the order in which they are answered. A partition whose records were sent moves to the end, so that none
  /// starves behind a byte limit.
  @exclusivity(unchecked) private(set) var pending: [FetchedPartition] = []
  /// What `takePending` returned last. Both arrays keep their memory.
  @exclusivity(unchecked) private var taken: [FetchedPartition] = []
  /// While a request that names all partitions is handled: these partitions, in its order.
  @exclusivity(unchecked) private var named: [FetchedPartition] = []
  /// A topic's name in the request is too long for any topic. It may use much memory, so such a session is not kept.
  @exclusivity(unchecked) private(set) var hasImpossibleName = false

  init(_ request: FetchRequest, version: Int16, isFollower: Bool, at now: Instant) {
    self.isFollower = isFollower
    usesTopicIDs = version >= 13
    reading = (request.isolationLevel, request.rackId)
    lastRefresh = now
    let count = request.topics.reduce(0) { $0 + $1.partitions.count }
    partitions.reserveCapacity(count)
    pending.reserveCapacity(count)
    add(request.topics)
    named = pending
    for (place, part) in named.enumerated() { part.place = place }
  }

  /// Applies the session's next request. It names new and changed partitions, and those to forget.
  func update(_ request: FetchRequest) {
    named = []
    add(request.topics)
    for topic in request.forgottenTopicsData {
      for index in topic.partitions { forget(key(topic.topic, topic.topicId, index)) }
    }
  }

  /// Applies a request without a session, if it names the same partitions as the last one. Only those that may have
  /// something new become pending. After false, the session must be closed.
  func repeats(_ request: FetchRequest, version: Int16) -> Bool {
    guard usesTopicIDs == (version >= 13), reading == (request.isolationLevel, request.rackId) else { return false }
    var (count, next) = (0, 0)
    for topic in request.topics {
      var key = key(topic.topic, topic.topicId, 0)
      for wanted in topic.partitions {
        key.partition = wanted.partition
        // librdkafka keeps the order, but begins with another partition each time. That saves nearly all look-ups.
        guard let part = next < named.count && named[next].key == key ? named[next] : partitions[key], !part.isMarked
        else { return false }
        part.isMarked = true
        (count, next) = (count + 1, part.place + 1)
        // Watchers hear of new records a little later, and this client may not wait.
        guard !part.isWatching || part.wanted != wanted || request.maxWaitMs <= 0 else { continue }
        part.wanted = wanted
        part.wanted.unknownTags = UnknownTags()
        markPending(part)
      }
    }
    return count == named.count
  }

  /// The partitions of a repeated request besides these.
  func others(than checked: [FetchedPartition]) -> [FetchedPartition] {
    for part in checked { part.isMarked = false }
    let others = named.filter(\.isMarked)
    for part in others { part.isMarked = false }
    return others
  }

  private func key(_ topic: String, _ id: TopicID, _ partition: Int32) -> FetchedPartitionKey {
    FetchedPartitionKey(topicID: usesTopicIDs ? id : .zero, topic: usesTopicIDs ? "" : topic, partition: partition)
  }

  private func add(_ topics: [FetchRequest.FetchTopic]) {
    for topic in topics {
      if topic.topic.utf8.count > TopicName.maxBytes { hasImpossibleName = true }
      for var wanted in topic.partitions {
        // Unknown fields are never read, and they may be large.
        wanted.unknownTags = UnknownTags()
        let key = key(topic.topic, topic.topicId, wanted.partition)
        if let known = partitions[key] {
          known.wanted = wanted
          // Kafka sends nothing if nothing has changed. But a follower that names a partition again may have dropped
          // the last response, because it had requested something else meanwhile. It would then wait for the next
          // change.
          if isFollower { known.toldHighWatermark = -1 }
          markPending(known)
        } else {
          let part = FetchedPartition(key, wanted, of: self)
          partitions[key] = part
          markPending(part)
        }
      }
    }
  }

  private func forget(_ key: FetchedPartitionKey) {
    partitions.removeValue(forKey: key)?.forget()
  }

  func markPending(_ part: FetchedPartition) {
    guard !part.isPending else { return }
    part.isPending = true
    pending.append(part)
  }

  /// Takes the partitions that may have something new, for a request that may be answered now. `FetchOperation.settle`
  /// puts them back.
  func takePending() -> [FetchedPartition] {
    taken.removeEach()
    swap(&taken, &pending)
    if taken.contains(where: \.isForgotten) { taken.removeAll(where: \.isForgotten) }
    for part in taken { part.isPending = false }
    return taken
  }

  /// Takes all partitions, for a request that must get a row for each.
  func takeNamed() -> [FetchedPartition] {
    for part in pending { part.isPending = false }
    pending.removeAll(keepingCapacity: true)
    return named
  }

  /// Whether it is time to check all partitions, even without a known change.
  ///
  /// A follower's Fetch also says that it is still up to date. The leader must notice that several times within
  /// `replica.lag.time.max.ms`.
  func isRefreshDue(at now: Instant, lagMax: TimeSpan) -> Bool {
    guard now - lastRefresh >= min(.seconds(2), lagMax / 4) else { return false }
    lastRefresh = now
    return true
  }

  /// Sets one deadline for all long polls of the session. Most are answered long before their deadlines, and a timer
  /// for each would wake the loop for nothing.
  func armDeadline(on data: DataLoop) {
    guard let operation, !operation.isDone, operation.deadline < armedFor else { return }
    let due = operation.deadline
    armedFor = due
    // Without weak references, which would make each use of the session slower. `close` leaves little to keep.
    let isWanted = { self.armedFor == due }
    data.deadlines.add(due, isWanted: isWanted) {
      guard self.armedFor == due else { return }
      self.armedFor = .distantFuture
      if let operation = self.operation, operation.deadline <= data.now { operation.expire() }
      self.armDeadline(on: data)
    }
  }

  /// Ends the session. A request that is still being answered must not watch the partitions again.
  func close() {
    for part in partitions.values { part.forget() }
    partitions.removeAll()
    pending.removeAll()
    taken.removeAll()
    named.removeAll()
    armedFor = .distantFuture
  }
}
