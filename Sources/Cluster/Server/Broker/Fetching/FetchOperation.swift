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

  let context: RequestContext
  let partitions: HostedPartitions
  let data: DataLoop
  let sessions: FetchSessions
  let kind: Kind
  let session: FetchSession
  private let minBytes: Int
  private let maxBytes: Int
  let maxWait: TimeSpan
  let replica: BrokerID
  let replicaEpoch: BrokerEpoch
  let replicaTruncations: Int64
  let isReadCommitted: Bool
  let rack: String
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
  var missesDownloads = false
  private(set) var downloadsEnd: Instant?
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
    replicaTruncations = request.mirrorTruncations
    isReadCommitted = request.isolationLevel == 1
    rack = request.rackId
  }

  private var continuesSession: Bool { kind == .incremental || kind == .repeated }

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

  func loaded() {
    loads -= 1
    if loads == 0 { _ = tryToComplete(isLast: false) }
  }

  /// Many downloads may end in one turn. Unlike the disk, the bucket never holds up other partitions' records.
  func downloaded() {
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
