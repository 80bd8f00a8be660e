import Primitives

/// The share coordinator for one partition of `__share_group_state`. A pure core.
///
/// Its states change only when a record is replicated. Each key has one record under way at a time, and other requests
/// about it must be repeated meanwhile. The log is never compacted, because updates are differences. Instead, the shard
/// rewrites all states as snapshots from time to time, and then the records before them can be deleted.
package struct StateShard: Sendable {
  package enum Request: Sendable {
    case state(StateRequest)
    /// Writes a snapshot of each state, or a tombstone if its topic is gone. It is answered when all are replicated.
    case rewrite
  }

  package enum Effect {
    case append(token: UInt64, [StateRecord])
    case reply(token: UInt64, StateAnswer)
    /// The log has many outdated records, or states of deleted topics. The shell should ask for a `rewrite`.
    case wantsRewrite
  }

  private struct Append {
    var changes: [(key: ShareKey, state: ShareState?)]
    var request: UInt64?
    /// The rewrite during which it was made, if its records need no earlier ones.
    var rewrite: UInt64?
  }

  package private(set) var states = ShareStates()
  /// The leader epoch in which it serves requests. Nil while it is loading or unloaded.
  package private(set) var servingEpoch: LeaderEpoch?
  /// Whether the cluster has a partition. It is only called on the shard's loop.
  private let exists: @Sendable (TopicIDPartition) -> Bool
  /// Looks a partition up in the metadata, also only on that loop.
  private let facts: @Sendable (TopicIDPartition) -> PartitionFacts
  private let pruneInterval: TimeSpan
  private var isUnloaded = false
  private var appends: [UInt64: Append] = [:]
  private var lastAppend: UInt64 = 0
  private var busy: Set<ShareKey> = []
  /// The records since the last rewrite began.
  private var loggedRecords = 0
  private var nextCheck = Instant.distantFuture
  private var hasAskedForRewrite = false
  /// The request of the rewrite under way, and the keys that it still waits for.
  private var rewrite: (request: UInt64, owed: Set<ShareKey>)?

  /// A new coordinator replays this many records in some hundredths of a second.
  private static let manyRecords = 10_000
  /// A rewrite adds no more records to a batch of this size. Bytes.
  private static let batchBytes = 32 << 10

  package init(
    pruneInterval: TimeSpan, facts: (@Sendable (TopicIDPartition) -> PartitionFacts)? = nil,
    exists: @escaping @Sendable (TopicIDPartition) -> Bool
  ) {
    self.pruneInterval = pruneInterval
    self.facts = facts ?? { _ in PartitionFacts() }
    self.exists = exists
  }

  /// When it next needs ``check(at:into:)``.
  package var nextDeadline: Instant? { servingEpoch == nil ? nil : nextCheck }
  /// Whether all its appends have their results.
  package var isSettled: Bool { appends.isEmpty }

  // MARK: start and end

  /// Discards all state, and answers the requests that wait. With `isLoading`, a replay follows.
  package mutating func unload(isLoading: Bool, into effects: inout [Effect]) {
    let waiting = appends.values.compactMap(\.request) + [rewrite?.request].compactMap(\.self)
    effects += waiting.sorted().map { .reply(token: $0, StateAnswer(.notCoordinator)) }
    let last = lastAppend
    self = StateShard(pruneInterval: pruneInterval, facts: facts, exists: exists)
    lastAppend = last
    isUnloaded = !isLoading
  }

  package mutating func replay(_ record: StateRecord) throws {
    loggedRecords += 1
    try states.replay(record)
  }

  package mutating func loaded(in epoch: LeaderEpoch, at now: Instant, into effects: inout [Effect]) {
    servingEpoch = epoch
    nextCheck = now + pruneInterval
    topicsDeleted(into: &effects)
  }

  // MARK: requests

  package mutating func receive(_ token: UInt64, _ request: Request, wallClockMs: Int64, into effects: inout [Effect]) {
    guard servingEpoch != nil else {
      return effects.append(
        .reply(token: token, StateAnswer(isUnloaded ? .notCoordinator : .coordinatorLoadInProgress)))
    }
    switch request {
    case .state(let request): serve(token, request, wallClockMs: wallClockMs, into: &effects)
    case .rewrite: beginRewrite(token, wallClockMs: wallClockMs, into: &effects)
    }
  }

  private mutating func serve(
    _ token: UInt64, _ request: StateRequest, wallClockMs: Int64, into effects: inout [Effect]
  ) {
    let key = request.key
    switch (request.action, busy.contains(key)) {
    case (.summarize, _): break
    case (_, true): return effects.append(.reply(token: token, StateAnswer(.coordinatorLoadInProgress)))
    case (.initialize, _) where !exists(key.partition):
      return effects.append(.reply(token: token, StateAnswer(.unknownTopicOrPartition)))
    default: break
    }
    switch request.decide(states[key], in: facts(key.partition)) {
    case .answer(let answer): effects.append(.reply(token: token, answer))
    case .update(let state, let changed) where rewrite?.owed.contains(key) != true:
      append([state.update(of: key, changed: changed)], Append(changes: [(key, state)], request: token), into: &effects)
    case .update(let state, _): replace([(key, state)], for: token, wallClockMs: wallClockMs, into: &effects)
    case .replace(let state): replace([(key, state)], for: token, wallClockMs: wallClockMs, into: &effects)
    }
    if loggedRecords > Self.manyRecords + 10 * states.all.count { askForRewrite(into: &effects) }
  }

  // MARK: appends

  /// Appends snapshots and tombstones.
  private mutating func replace(
    _ changes: [(key: ShareKey, state: ShareState?)], for request: UInt64?, wallClockMs: Int64,
    into effects: inout [Effect]
  ) {
    var changes = changes
    for index in changes.indices { changes[index].state?.countSnapshot() }
    let records = changes.map { $1?.snapshot(of: $0, wallClockMs: wallClockMs) ?? ShareState.tombstone(of: $0) }
    append(records, Append(changes: changes, request: request, rewrite: rewrite?.request), into: &effects)
  }

  private mutating func append(_ records: [StateRecord], _ append: Append, into effects: inout [Effect]) {
    lastAppend += 1
    appends[lastAppend] = append
    for change in append.changes { busy.insert(change.key) }
    loggedRecords += records.count
    effects.append(.append(token: lastAppend, records))
  }

  package mutating func appendEnded(
    _ token: UInt64, _ code: ErrorCode, wallClockMs: Int64, into effects: inout [Effect]
  ) {
    guard appends[token] != nil else { return }
    if code == .notLeaderOrFollower || code == .kafkaStorageError { return unload(isLoading: false, into: &effects) }
    guard let append = appends.removeValue(forKey: token) else { return }
    // With the second code, the record is committed, and too few replicas are in sync only now.
    let isStored = code == .none || code == .notEnoughReplicasAfterAppend
    for (key, state) in append.changes {
      busy.remove(key)
      guard isStored else { continue }
      states[key] = state
      if append.rewrite == rewrite?.request { rewrite?.owed.remove(key) }
    }
    if let request = append.request {
      let stored = append.changes[0].state.map(StateAnswer.init) ?? StateAnswer()
      effects.append(.reply(token: request, isStored ? stored : StateAnswer(.coordinatorNotAvailable)))
    }
    guard rewrite != nil else { return }
    guard isStored else { return endRewrite(.coordinatorNotAvailable, into: &effects) }
    continueRewrite(wallClockMs: wallClockMs, into: &effects)
  }

  // MARK: rewrites

  package mutating func check(at now: Instant, into effects: inout [Effect]) {
    guard servingEpoch != nil, nextCheck <= now else { return }
    nextCheck = now + pruneInterval
    if loggedRecords > 2 * states.all.count { askForRewrite(into: &effects) }
    topicsDeleted(into: &effects)
  }

  package mutating func topicsDeleted(into effects: inout [Effect]) {
    guard servingEpoch != nil, states.all.keys.contains(where: { !exists($0.partition) }) else { return }
    askForRewrite(into: &effects)
  }

  private mutating func askForRewrite(into effects: inout [Effect]) {
    guard !hasAskedForRewrite, rewrite == nil else { return }
    hasAskedForRewrite = true
    effects.append(.wantsRewrite)
  }

  private mutating func beginRewrite(_ token: UInt64, wallClockMs: Int64, into effects: inout [Effect]) {
    hasAskedForRewrite = false
    guard rewrite == nil else { return effects.append(.reply(token: token, StateAnswer(.coordinatorLoadInProgress))) }
    // A state that is being created has its only snapshot before the rewrite.
    rewrite = (token, busy.union(states.all.keys))
    loggedRecords = 0
    continueRewrite(wallClockMs: wallClockMs, into: &effects)
  }

  /// Appends the next batch, unless one is under way.
  private mutating func continueRewrite(wallClockMs: Int64, into effects: inout [Effect]) {
    guard let owed = rewrite?.owed else { return }
    if flaw("a rewrite ends before its snapshots") { return endRewrite(.none, into: &effects) }
    guard !owed.isEmpty else { return endRewrite(.none, into: &effects) }
    guard !appends.values.contains(where: { $0.request == nil }) else { return }
    var keys = Heap(owed.lazy.filter { [busy] in !busy.contains($0) })
    var changes: [(key: ShareKey, state: ShareState?)] = []
    var bytes = 0
    while let key = keys.popFirst() {
      let state = exists(key.partition) ? states[key] : nil
      bytes += 100 + key.group.utf8.count + (state.map { 20 * $0.ranges.count + $0.epochs.bytes } ?? 0)
      if bytes > Self.batchBytes, !changes.isEmpty { break }
      changes.append((key, state))
    }
    if !changes.isEmpty { replace(changes, for: nil, wallClockMs: wallClockMs, into: &effects) }
  }

  private mutating func endRewrite(_ code: ErrorCode, into effects: inout [Effect]) {
    guard let request = rewrite?.request else { return }
    rewrite = nil
    effects.append(.reply(token: request, StateAnswer(code)))
    if code == .none { topicsDeleted(into: &effects) }
  }
}
