import Primitives
import Wire

/// The group coordinator for one partition of `__consumer_offsets`: all groups stored there, and their offsets.
///
/// A pure core, owned by one event loop. It implements both group protocols of Apache Kafka 4.3: the classic one
/// (KIP-62, 345, 394, 559, 800, 814), and in `Consumer/` that of KIP-848. `Share/` has share groups.
///
/// A change becomes visible, and its request is answered, only when its records are replicated. So the state in memory
/// always equals a replay of the replicated log, and the next coordinator knows everything that clients were told.
public struct GroupShard: Sendable {
  public let configuration: GroupConfiguration
  /// The topics that consumer groups assign. The shell sets it.
  public var facts: any ClusterFacts = StatedFacts()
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
  /// The number of members in all consumer groups.
  var consumerMembers = 0
  /// How many epochs consumer groups have begun here.
  var rebalances = 0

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
    consumerMembers -= group.consumerMembers
    return group
  }

  mutating func keep(_ group: consuming Group) {
    guard group.isKnown || openAppends[group.id] != nil || group.isBusy || !group.deferred.isEmpty else {
      return
    }
    heldBytes += group.heldBytes
    consumerMembers += group.consumerMembers
    if group.earliestDeadline < group.scheduled {
      group.scheduled = group.earliestDeadline
      deadlines.insert(GroupDeadline(moment: group.scheduled, group: group.id))
    }
    groups[group.id] = group
  }
}

/// Whether a string fits into a stored record, where lengths have 16 bits.
func isStorable(_ text: String) -> Bool { text.utf8.count <= Int(Int16.max) }
