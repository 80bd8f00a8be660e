import CommitLog
import Machine
import Partitions
import Primitives
import Wire

/// One Fetch request. It is evaluated when it arrives, when one of its partitions changes, and when its time is up.
///
/// Only partitions that may have something new are checked. A partition that the client has read to the end costs
/// nothing until it changes.
final class FetchOperation {
  enum Kind {
    /// Names all partitions and gets a row for each, without a session.
    case sessionless
    /// The same, but a session begins with it if there is room.
    case full
    /// Names only changed partitions, and gets only those with something new.
    case incremental
    /// Like `sessionless`, with the partitions of the connection's last request. Only those with changes are checked.
    case repeated
  }

  /// The response for one partition. It becomes a row only if it is sent, because a row is large and slow to copy.
  private struct Answer {
    var slice: LogSlice?
    var errorCode: Int16 = 0
    var highWatermark: Int64 = -1
    var lastStableOffset: Int64 = -1
    var logStartOffset: Int64 = -1
    var divergingEpoch = LeaderEpoch.none
    var divergingEndOffset = Offset.none
    var leader = BrokerID.none
    var leaderEpoch = LeaderEpoch.none
    var preferredReplica = BrokerID.none
    /// There are more records, or an error that will still be there next time.
    var isUnfinished = false
    /// The client must get this at once.
    var isUrgent = false
    var isThrottled = false
  }

  private let context: RequestContext
  private let partitions: HostedPartitions
  private let data: DataLoop
  private let sessions: FetchSessions
  private let kind: Kind
  private let session: FetchSession
  private let minBytes: Int
  private let maxBytes: Int
  let maxWait: TimeSpan
  private let replica: BrokerID
  private let replicaEpoch: BrokerEpoch
  private let isReadCommitted: Bool
  private let rack: String
  /// How many bytes are available while the request waits for more.
  private var gathered = 0
  @exclusivity(unchecked) private(set) var isDone = false
  /// Whether it is counted in `waitingFetches`.
  private var isParked = false
  /// Its time is up, and it waits only for the disk.
  private var isDue = false
  /// Loads from the disk that it waits for, and how often it has waited for some.
  private var (loads, waitsForDisk) = (0, 0)
  private var isWaitingForThrottle = false
  /// It is not looked at yet; see `LastFetch.restsUntil`.
  private var isResting = false
  private var hasDownloads = false
  /// Whether the last look has found records that are still being downloaded, and when it stops waiting for them.
  private var missesDownloads = false
  private var downloadsEnd: Instant?
  /// When its time is up.
  @exclusivity(unchecked) private(set) var deadline = Instant.distantFuture

  init(
    _ context: RequestContext, _ request: FetchRequest, kind: Kind, session: FetchSession, replica: BrokerID,
    _ partitions: HostedPartitions, _ sessions: FetchSessions
  ) {
    self.context = context
    self.partitions = partitions
    self.sessions = sessions
    data = partitions.data
    self.kind = kind
    self.session = session
    self.replica = replica
    minBytes = Int(max(0, request.minBytes))
    maxBytes = min(Int(max(0, request.maxBytes)), sessions.maxBytes)
    maxWait = .milliseconds(Int64(max(0, request.maxWaitMs)))
    replicaEpoch = BrokerEpoch(context.version >= 15 ? request.replicaState.replicaEpoch : -1)
    isReadCommitted = request.isolationLevel == 1
    rack = request.rackId
  }

  private var continuesSession: Bool { kind == .incremental || kind == .repeated }

  // MARK: waiting

  /// From time to time, checks partitions without a known change, too.
  func refresh(at now: Instant) {
    guard continuesSession, session.isRefreshDue(at: now, lagMax: partitions.replicaLagTimeMax) else { return }
    let news = session.partitions.values.filter { !$0.isPending && probe($0).isNews }
    for part in news.sorted(by: { $0.key < $1.key }) { session.markPending(part) }
  }

  /// Answers at once, or starts a long poll. That ends when there is enough data, or when the time is up.
  func begin(at now: Instant) {
    isDue = maxWait == .zero
    if kind == .repeated, let end = context.session.lastFetch?.restsUntil, now < end, end < now + maxWait {
      isResting = true
      data.deadlines.add(end) {
        self.isResting = false
        _ = self.tryToComplete(isLast: false)
      }
    }
    guard !tryToComplete(isLast: false) else { return }
    session.operation = self
    context.session.waitingFetch = self
    isParked = true
    deadline = isDue ? .distantFuture : now + maxWait
    data.metrics.counts.waitingFetches += 1
    for part in session.pending { part.watch(in: partitions) }
    session.armDeadline(on: data)
  }

  /// Ends the long poll, because its time is over.
  func expire() {
    guard !isDone else { return }
    if session.isFollower {
      data.metrics.counts.expiredFollowerFetches += 1
    } else {
      data.metrics.counts.expiredConsumerFetches += 1
    }
    (isDue, deadline) = (true, .distantFuture)
    _ = tryToComplete(isLast: false)
  }

  private func loaded() {
    loads -= 1
    if loads == 0 { _ = tryToComplete(isLast: false) }
  }

  /// Many downloads may end in one turn. Unlike the disk, the bucket never holds up other partitions' records.
  private func downloaded() {
    guard !isDone, !hasDownloads else { return }
    hasDownloads = true
    data.atEndOfTurn {
      self.hasDownloads = false
      _ = self.tryToComplete(isLast: false)
    }
  }

  /// An empty response would look like the log's end. So it waits for the bucket, and after ten seconds has an error.
  private func waitsForDownloads(with bytes: Int) -> Bool {
    guard missesDownloads, bytes == 0 else { return false }
    guard downloadsEnd == nil else { return true }
    let end = data.now + .seconds(10)
    downloadsEnd = end
    data.deadlines.add(end) { [weak self] in self?.downloaded() }
    return true
  }

  /// Whether the response must wait for the disk. A client expects the records that exist, however short its timeout.
  /// A follower gets its other records at once, because writers wait for them.
  private func waits(for budget: ReadBudget, with bytes: Int) -> Bool {
    loads += budget.loads
    if let later = budget.retryAt, !isWaitingForThrottle {
      isWaitingForThrottle = true
      data.deadlines.add(later) { [weak self] in
        self?.isWaitingForThrottle = false
        _ = self?.tryToComplete(isLast: false)
      }
    }
    guard budget.loads > 0 else { return false }
    // Index and records are loaded one after the other.
    waitsForDisk += 1
    return bytes == 0 || (!session.isFollower && waitsForDisk <= 2)
  }

  /// One of the partitions has changed.
  func partitionChanged(_ part: FetchedPartition) {
    guard !isDone, !isResting else { return }
    if case .something(let decision) = probe(part), isEnough(with: part),
      tryToComplete(isLast: false, after: decision, about: part)
    {
      return
    }
    part.watch(in: partitions)
  }

  /// Whether there may be enough data to answer. Only then are all partitions checked: there may be thousands, and a
  /// request for many bytes would check them at each change.
  private func isEnough(with part: FetchedPartition) -> Bool {
    guard minBytes > 1 else { return true }
    let others = gathered - part.gathered
    var slow = ReadBudget(passedOver: context.session.passedOver)
    let answer = answer(part, budget: limit - others, &slow, isFirst: others == 0, at: data.turnBegan)
    loads += slow.loads
    part.gathered = answer.slice?.length ?? 0
    gathered = others + part.gathered
    return answer.isUrgent || slow.isSpent || gathered >= min(minBytes, limit)
  }

  /// The largest size of an answer. It is known before any file is read. There is always room for one batch, so that
  /// every client makes progress.
  private var limit: Int { min(maxBytes, context.session.connections.roomForAnswer(isFollower: session.isFollower)) }

  /// Answers if there is enough data, or if the request must not wait any longer (`isLast`). Returns whether it has
  /// ended. `decision` was just made about `changed`, and need not be made again.
  func tryToComplete(
    isLast: Bool, after decision: FetchDecision? = nil, about changed: FetchedPartition? = nil
  ) -> Bool {
    if isDone { return true }
    if context.session.isEnded {
      end()
      return true
    }
    if !isLast, isResting || (loads > 0 && !session.isFollower) { return false }
    let now = data.turnBegan
    var slow = ReadBudget(passedOver: context.session.passedOver)
    let parts = continuesSession ? session.takePending() : session.takeNamed()
    var answers: [Answer] = []
    answers.reserveCapacity(parts.count)
    var bytes = 0
    var isUrgent = session.partitions.isEmpty
    let maxBytes = limit
    missesDownloads = false
    for part in parts {
      let known = part === changed ? decision : nil
      let answer = answer(part, known, budget: maxBytes - bytes, &slow, isFirst: bytes == 0, at: now)
      bytes += answer.slice?.length ?? 0
      if answer.isUrgent { isUrgent = true }
      answers.append(answer)
    }
    let isEnough = isDue || bytes >= min(minBytes, maxBytes)
    let isReady = isUrgent || slow.isSpent || (isEnough && !waitsForDownloads(with: bytes))
    guard !waits(for: slow, with: bytes) && isReady || isLast else {
      settle(parts, answers, areTold: false)
      gathered = bytes
      return false
    }
    if slow.hasOldRecords { context.session.passedOver = nil }
    if slow.isResting, context.session.passedOver == nil { context.session.passedOver = now }
    if parts.count > FetchHandler.manyPartitions, bytes == 0 {
      // Encoding so many rows takes a turn of its own. The client's next request must get what changes until then.
      isDone = true
      if kind != .sessionless { for part in parts { part.watch(in: partitions) } }
      data.loop.nextTurn("answer of a Fetch") { [answers] in self.finish(parts, answers) }
    } else {
      let began = slow.hasOldRecords ? data.now : nil
      finish(parts, answers)
      if let began { data.sentOldRecords(bytes, since: began) }
    }
    return true
  }

  private func finish(_ parts: [FetchedPartition], _ answers: [Answer]) {
    reply(parts, answers, unchanged: kind == .repeated ? session.others(than: parts) : [])
    if kind == .repeated { context.session.lastFetch?.answered(bytes: bytes(of: answers), at: data.turnBegan) }
    let isKept = session.id != 0 || context.session.lastFetch?.session === session
    if isKept { settle(parts, answers, areTold: true) }
    end(keepsSession: isKept)
  }

  private func bytes(of answers: [Answer]) -> Int { answers.reduce(0) { $0 + ($1.slice?.length ?? 0) } }

  private func end(keepsSession: Bool = false) {
    isDone = true
    if isParked { data.metrics.counts.waitingFetches -= 1 }
    isParked = false
    if session.operation === self { session.operation = nil }
    if context.session.waitingFetch === self { context.session.waitingFetch = nil }
    if session.id == 0, !keepsSession { session.close() }
  }

  /// Partitions that may have something new become pending, and the others watch for changes. Partitions whose records
  /// were sent come last.
  private func settle(_ parts: [FetchedPartition], _ answers: [Answer], areTold: Bool) {
    for (index, part) in parts.enumerated() {
      let length = answers[index].slice?.length
      part.gathered = areTold ? 0 : length ?? 0
      if areTold, length != nil { continue }
      if answers[index].isUnfinished || (!areTold && isNews(answers[index], to: part)) || length != nil {
        session.markPending(part)
      } else {
        part.watch(in: partitions)
      }
    }
    guard areTold else { return }
    for (index, part) in parts.enumerated() where answers[index].slice != nil { session.markPending(part) }
  }

  // MARK: one partition

  private enum Finding {
    case nothing
    /// The high watermark or the log start has changed. The next response will say so, but no response is sent only for
    /// that.
    case news
    /// There are records, or something that the client must react to. Nil if the client may not read the partition, or
    /// if it is not here.
    case something(FetchDecision?)

    var isNews: Bool { if case .nothing = self { false } else { true } }
  }

  private func decide(_ part: FetchedPartition, _ partition: HostedPartition, at now: Instant) -> FetchDecision {
    session.isFollower
      ? partition.followerFetch(part.wanted, from: replica, brokerEpoch: replicaEpoch, at: now)
      : partition.consumerFetch(part.wanted, rack: rack, isReadCommitted: isReadCommitted)
  }

  /// Whether the client may read the partition. Followers may read all partitions, consumers those that they have
  /// rights for.
  private func isAllowed(_ part: FetchedPartition) -> Bool {
    guard let access = context.access else { return true }
    if session.isFollower { return access.allowsOnCluster(.clusterAction) }
    // An unknown id reveals nothing.
    let name = session.usesTopicIDs ? data.cluster.topic(part.key.topicID)?.name : part.key.topic
    return name.map { access.allows(.read, topic: $0) } ?? true
  }

  /// Whether there is something new, without locating the records. For a follower, this counts as a fetch.
  private func probe(_ part: FetchedPartition) -> Finding {
    guard isAllowed(part), let partition = part.partition(in: partitions) else { return .something(nil) }
    let decision = decide(part, partition, at: data.turnBegan)
    guard case .read(let from, let upTo) = decision, from >= upTo else { return .something(decision) }
    let isKnown =
      partition.highWatermark.rawValue == part.toldHighWatermark
      && partition.logStartOffset.rawValue == part.toldLogStart
    return isKnown ? .nothing : .news
  }

  private func isNews(_ answer: Answer, to part: FetchedPartition) -> Bool {
    answer.errorCode != 0 || answer.divergingEpoch >= .zero || answer.preferredReplica.rawValue >= 0
      || answer.highWatermark != part.toldHighWatermark || answer.logStartOffset != part.toldLogStart
  }

  private func answer(
    _ part: FetchedPartition, _ known: FetchDecision? = nil, budget: Int, _ slow: inout ReadBudget, isFirst: Bool,
    at now: Instant
  ) -> Answer {
    var answer = Answer()
    guard isAllowed(part) else {
      fail(&answer, .topicAuthorizationFailed)
      return answer
    }
    guard let partition = part.partition(in: partitions) else {
      fail(&answer, missing(part.key))
      return answer
    }
    switch known ?? decide(part, partition, at: now) {
    case .error(let code):
      fail(&answer, code)
      // Tells a follower where to continue.
      if code == .offsetMovedToTieredStorage { answer.logStartOffset = partition.log.localStartOffset.rawValue }
      if let leader = partition.leaderHint(with: code, for: context.listener.name) {
        answer.leader = leader.id
        answer.leaderEpoch = leader.epoch
      }
      return answer
    case .diverging(let epoch, let offset):
      answer.divergingEpoch = epoch
      answer.divergingEndOffset = offset
      fill(&answer, from: partition)
      answer.isUrgent = true
      answer.isUnfinished = true
    case .preferred(let other):
      answer.preferredReplica = other
      fill(&answer, from: partition)
      answer.isUrgent = true
      answer.isUnfinished = true
    case .read(var from, let upTo):
      fill(&answer, from: partition)
      var limit = min(Int(max(0, part.wanted.partitionMaxBytes)), max(0, budget))
      answer.isUnfinished = from < upTo
      if from < upTo, from < partition.log.localStartOffset {
        switch partition.locateInBucket(
          from: from, maxBytes: limit, upTo: upTo, minOneBatch: isFirst, wake: { [weak self] in self?.downloaded() })
        {
        case .local(let start): from = start
        case .error(let code):
          fail(&answer, code)
          return answer
        case .slice(nil) where data.now >= downloadsEnd ?? .distantFuture:
          fail(&answer, .kafkaStorageError)
          return answer
        case .slice(let slice):
          if slice == nil { missesDownloads = true }
          answer.slice = slice
          return answer
        }
      }
      let forConsumer = !session.isFollower
      let needsBudget =
        from < upTo && from >= partition.logStartOffset && partition.needsBudget(from: from, forConsumer: forConsumer)
      if needsBudget {
        guard limit > 0 || isFirst,
          let allowed = slow.allowance(
            limit, of: partition, from: from, follower: session.isFollower ? replica : nil,
            loaded: { [weak self] in self?.loaded() })
        else { break }
        (limit, answer.isThrottled) = allowed
      }
      do throws(LogError) {
        answer.slice = try partition.log.locate(from: from, maxBytes: limit, upTo: upTo, minOneBatch: isFirst)
        // Without a slice, the rest of the budget is too small for a batch.
        if needsBudget {
          slow.spend(
            answer.slice?.length ?? limit, of: partition, from: from, forConsumer: forConsumer,
            isThrottled: answer.isThrottled)
        }
      } catch .offsetOutOfRange {
        fail(&answer, .offsetOutOfRange)
      } catch .damaged(let segment, let position, let reason) {
        partition.storageFailed(.damaged(segment: segment, position: position, reason: reason))
        fail(&answer, partition.hasOtherReplicas ? .kafkaStorageError : .corruptMessage)
      } catch {
        partition.storageFailed(error)
        fail(&answer, .kafkaStorageError)
      }
    }
    return answer
  }

  /// Sets the fields that every response has.
  private func fill(_ answer: inout Answer, from partition: HostedPartition) {
    let highWatermark = partition.highWatermark
    answer.highWatermark = highWatermark.rawValue
    answer.lastStableOffset = partition.log.lastStableOffset(highWatermark: highWatermark).rawValue
    answer.logStartOffset = partition.logStartOffset.rawValue
  }

  private func fail(_ answer: inout Answer, _ code: ErrorCode) {
    answer.errorCode = code.rawValue
    answer.isUrgent = true
    answer.isUnfinished = true
  }

  /// The error for a partition that this broker does not have.
  private func missing(_ key: FetchedPartitionKey) -> ErrorCode {
    let topic = session.usesTopicIDs ? data.cluster.topic(key.topicID) : data.cluster.topic(named: key.topic)
    guard let topic else { return session.usesTopicIDs ? .unknownTopicId : .unknownTopicOrPartition }
    return data.cluster.absence(of: key.partition, in: topic)
  }

  // MARK: the answer

  /// The `unchanged` partitions get their last rows again.
  private func reply(_ parts: [FetchedPartition], _ answers: [Answer], unchanged: [FetchedPartition]) {
    let isLarge = parts.count + unchanged.count > FetchHandler.manyPartitions
    var rows = FetchRows(expecting: parts.count + unchanged.count)
    if kind == .full, sessions.keep(session, at: data.now) { rows.response.sessionId = session.id }
    if kind == .incremental { rows.response.sessionId = session.id }
    for (part, var answer) in zip(parts, answers) {
      let partition = part.partition(in: partitions)
      var payload: OutputBuffer?
      var aborted: [FetchResponse.AbortedTransaction]? = []
      if let slice = answer.slice, slice.length > 0,
        let (found, end) = partition?.read(
          slice, forFollower: session.isFollower, isSentAtOnce: !isLarge && context.isInTurn)
      {
        if answer.isThrottled { partition?.sentUnderThrottle(found.count) }
        if isReadCommitted { aborted = partition?.abortedTransactions(in: found, of: slice, below: end) }
        if found.count > 0, aborted != nil {
          payload = found
        } else {
          // This error makes clients look for another leader, and there will be one soon.
          answer.errorCode = ErrorCode.kafkaStorageError.rawValue
        }
      }
      if payload == nil, kind == .incremental, !isNews(answer, to: part) { continue }
      partition?.topicMetrics.counters.fetchRequests += 1
      (part.toldHighWatermark, part.toldLogStart) = (answer.highWatermark, answer.logStartOffset)
      part.toldLastStable = answer.lastStableOffset
      if answer.leader.rawValue >= 0, let leader = partition?.knownLeader(for: context.listener.name) { rows.add(leader) }
      var row = part.lastRow
      (row.errorCode, row.preferredReadReplica) = (answer.errorCode, answer.preferredReplica.rawValue)
      (row.divergingEpoch, row.divergingEndOffset) = (answer.divergingEpoch.rawValue, answer.divergingEndOffset.rawValue)
      (row.leaderId, row.leaderEpoch) = (answer.leader.rawValue, answer.leaderEpoch.rawValue)
      if let aborted, !aborted.isEmpty { row.abortedTransactions = aborted }
      rows.add(row, payload, of: part)
      // After an error, the client must get the high watermark again.
      if answer.errorCode != 0 { part.toldHighWatermark = -1 }
    }
    // There may be hundreds, and their partitions are seldom in the processor's cache. One of each topic is enough.
    var metrics: TopicMetrics?
    for part in unchanged {
      if metrics == nil || !rows.isInTopic(of: part) { metrics = part.partition(in: partitions)?.topicMetrics }
      metrics?.counters.fetchRequests += 1
      rows.add(part.lastRow, nil, of: part)
    }
    data.metrics.counts.all.fetchRequests += rows.count
    if isLarge {
      context.reply(large: rows.response, payloads: rows.payloads)
    } else {
      context.reply(rows.response, payloads: rows.payloads)
    }
  }
}

extension FetchedPartition: PartitionWatcher {
  func noteChange() {
    isWatching = false
    session?.markPending(self)
  }

  func staysForHighWatermark() -> Bool {
    guard isWatching, let session, session.isFollower else { return false }
    session.markPending(self)
    return true
  }

  func wakeFetch() { session?.operation?.partitionChanged(self) }
}
