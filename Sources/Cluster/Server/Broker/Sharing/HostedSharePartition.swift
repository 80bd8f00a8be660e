import Partitions
import Primitives
import Sharing

/// Runs the `SharePartition` of one share group and one partition, for one leader epoch of this broker.
///
/// It loads the stored state, and then has one write of changes under way at a time. It ends when another broker leads,
/// or when no session needs it and all is written. Its work waits for the end of the loop's turn, so the
/// acknowledgements of many requests go into one write.
final class HostedSharePartition {
  /// Acknowledgements that are applied, and whose sender waits until they are stored.
  private struct Waiter {
    /// Its rejected records. They are stored only after their dead letters.
    let rejected: Range<Offset>?
    let done: (ErrorCode) -> Void
  }

  let key: ShareKey
  let partition: HostedPartition
  let group: HostedShareGroup
  /// Nil while it is loading.
  var core: SharePartition?
  /// Why it cannot load. Nil if nothing is known against it.
  private(set) var loadError: ErrorCode?
  private(set) var isEnded = false
  /// The sessions that fetch from it or hold its records. The first one is served next.
  private var sessions: [ShareSession] = []
  private(set) var isWatching = false

  private let epoch: LeaderEpoch
  /// Where that epoch began in the log when the state last heard of it.
  private var epochStart: Offset
  private let parts: SharingParts
  private var data: DataLoop { parts.data }
  private var stateEpoch: Int32 = 0
  private var rulesVersion = Offset.none
  /// How often it has had to load its state again.
  private var loads = 0
  private var shard: TopicIDPartition?
  private var waiters: [Waiter] = []
  /// The waiters of the write under way. Nil if there is none.
  private var writing: [Waiter]?
  private var begunWrites = 0
  private var finishedWrites = 0
  private var isWriteWanted = false
  private var isScheduled = false
  private var armedFor = Instant.distantFuture
  /// Nil unless dead letters are being written.
  private(set) var letters: DeadLetters?

  /// How long it waits before it looks again for a state that it could not load.
  private static let pause = TimeSpan.milliseconds(200)

  init(_ partition: HostedPartition, of group: HostedShareGroup, _ parts: SharingParts) {
    key = ShareKey(group: group.id, partition.id)
    self.partition = partition
    self.group = group
    self.parts = parts
    epoch = partition.leaderEpoch
    epochStart = partition.log.epochs.entries.last?.startOffset ?? .zero
    schedule()
    load()
  }

  var isCurrent: Bool { !isEnded && partition.isHosted && partition.isLeader && partition.leaderEpoch == epoch }

  /// The session that holds the first unfinished record.
  var sessionAtStart: ShareSession? { sessions.first { $0.holder == core?.holderOfStart } }

  // MARK: sessions

  func attach(_ session: ShareSession) { sessions.append(session) }

  /// Returns the number of the write that must succeed before a session begins to get records. The group may have been
  /// reset since the state was loaded, and only a write shows that.
  func requestWrite() -> Int {
    isWriteWanted = true
    schedule()
    return begunWrites + 1
  }

  func hasFinished(write: Int) -> Bool { finishedWrites >= write }

  /// Frees what the session holds.
  func detach(_ session: ShareSession) {
    sessions.removeAll { $0 === session }
    core?.release(session.holder, at: data.turnBegan)
    schedule()
  }

  /// `done` is called once, when the acknowledgements are stored or will not be.
  func acknowledge(_ all: [Acknowledgement], by holder: Holder, _ done: @escaping (ErrorCode) -> Void) {
    prepare()
    let code = core?.acknowledge(all, by: holder, at: data.turnBegan) ?? .invalidRecordState
    guard code == .none else { return done(code) }
    schedule()
    if flaw("acknowledgements are answered before they are stored") { return done(.none) }
    guard all.contains(where: { $0.verdict != .renew }) else { return done(.none) }
    let first = all.first { $0.verdict == .reject }?.offsets
    let last = all.last { $0.verdict == .reject }?.offsets
    waiters.append(
      Waiter(rejected: first.flatMap { first in last.map { first.lowerBound..<$0.upperBound } }, done: done))
  }

  /// Brings the share-partition up to date with the group's settings and the log's start.
  func prepare() {
    if let rules = group.rules(since: &rulesVersion) { core?.rules = rules }
    if flaw("a window ignores the log's start") { return }
    core?.follow(logStart: partition.logStartOffset)
  }

  /// The offsets to read for so many records, and the end of those that the group may get. Call `prepare` first.
  func wanted(_ count: Int64, excluding excluded: Range<Offset>? = nil) -> (offsets: Range<Offset>, end: Offset)? {
    guard let isReadCommitted = core?.rules.isReadCommitted,
      let offsets = core?.wanted(count, below: partition.highWatermark, excluding: excluded)
    else { return nil }
    let end = partition.readableEnd(from: offsets.lowerBound, isReadCommitted: isReadCommitted)
    return offsets.lowerBound < end ? (offsets.clamped(to: offsets.lowerBound..<end), end) : nil
  }

  // MARK: loading

  private func load() {
    core = nil
    StateLoader(key, partition, group, parts, while: { self.isCurrent }).load { [self] result in
      guard isCurrent else { return schedule() }
      switch result {
      case .success(let state):
        loadError = nil
        stateEpoch = state.stateEpoch
        shard = data.cluster.statePartition(of: key)
        core = SharePartition(start: state.start, state.ranges, rules: group.rules)
      case .failure(let code):
        loadError = code == StateAnswer.missing ? .unknownTopicOrPartition : .notLeaderOrFollower
        data.deadlines.add(data.now + Self.pause) { if self.isCurrent { self.load() } }
        for session in sessions { session.operation?.proceed() }
      }
      schedule()
    }
  }

  /// A leader that takes lost records over from the bucket begins its epoch again behind them. If the state did not
  /// hear of that, the next leader would take them for other records, and deliver them again.
  private func storeMovedEpoch() {
    guard let own = partition.log.epochs.entries.last, own.epoch == epoch,
      own.startOffset > max(epochStart, partition.logStartOffset), core != nil
    else { return }
    epochStart = own.startOffset
    let request = StateRequest(key, .read(epoch, nil, KnownEpochs(of: partition)))
    let isWanted = { self.isCurrent }
    parts.calls.call(request, while: isWanted) { _ in }
  }

  // MARK: the end of a turn

  func schedule() {
    guard !isScheduled else { return }
    isScheduled = true
    data.atEndOfTurn { [self] in
      isScheduled = false
      if !isEnded, !data.isClosed { settle() }
    }
  }

  private func settle() {
    guard isCurrent else { return end() }
    if !isWatching {
      isWatching = true
      partition.watch(self)
    }
    prepare()
    storeMovedEpoch()
    core?.expire(at: data.turnBegan)
    writeLetters()
    write()
    serveSessions()
    armTimer()
    let isUnused = sessions.isEmpty && writing == nil && core?.isInUse != true && core?.hasChanges != true
    if isUnused, waiters.isEmpty { end() }
  }

  /// Each session that gets records goes to the end of the line.
  private func serveSessions() {
    var place = 0
    for _ in sessions.indices {
      guard place < sessions.count, wanted(1) != nil else { return }
      let session = sessions[place]
      if session.operation?.proceed() == true, sessions.indices.contains(place), sessions[place] === session {
        sessions.append(sessions.remove(at: place))
      } else {
        place += 1
      }
    }
  }

  private func armTimer() {
    guard let deadline = core?.nextDeadline, deadline < armedFor else { return }
    armedFor = deadline
    let isWanted = { self.armedFor == deadline && !self.isEnded }
    data.deadlines.add(deadline, isWanted: isWanted) {
      guard isWanted() else { return }
      self.armedFor = .distantFuture
      self.core?.expire(at: self.data.now)
      self.schedule()
    }
  }

  private func writeLetters() {
    guard letters == nil, let abandoned = core?.abandoned, !abandoned.isEmpty else { return }
    let loadedIn = loads
    let writer = DeadLetters(key, partition, group, parts, while: { self.isCurrent && self.loads == loadedIn })
    letters = writer
    writer.write(abandoned) { [self] finished, written in
      letters = nil
      if loads == loadedIn { core?.archive(finished, written: written) }
      schedule()
    }
  }

  // MARK: writes

  private func write() {
    guard writing == nil, core != nil else { return }
    let ready = waiters.withdraw { $0.rejected.map { core?.awaitsLetters(in: $0) == true } ?? false }
    guard isWriteWanted || !ready.isEmpty || core?.hasChanges == true, let changes = core?.takeChanges() else {
      return
    }
    isWriteWanted = false
    writing = ready
    begunWrites += 1
    let request = StateRequest(key, .write(stateEpoch: stateEpoch, epoch, start: changes.start, changes.ranges))
    let isWanted = { self.isCurrent }
    parts.calls.call(request, in: shard, while: isWanted) { [self] answer in
      guard !isEnded else { return }
      schedule()
      guard answer.error == .none else {
        failWaiters()
        loads += 1
        if isCurrent { load() }
        return
      }
      finishedWrites = begunWrites
      core?.stored(changes)
      group.count(changes, in: partition.name)
      for waiter in writing.take() ?? [] { waiter.done(.none) }
    }
  }

  /// As in Kafka, the error makes members give up these records.
  private func failWaiters() {
    let all = (writing.take() ?? []) + waiters
    waiters = []
    core = nil
    for waiter in all { waiter.done(.notLeaderOrFollower) }
  }

  private func end() {
    isEnded = true
    if isWatching {
      isWatching = false
      partition.watcherLeft()
    }
    group.remove(self)
    failWaiters()
    let left = sessions
    sessions = []
    for session in left { session.operation?.proceed() }
  }

  /// Breaks the reference cycles. Nothing may run on the loop any more.
  func release() {
    isEnded = true
    sessions = []
    waiters = []
    writing = nil
    letters = nil
  }
}

extension HostedSharePartition: PartitionWatcher {
  func staysForHighWatermark() -> Bool { false }
  func noteChange() { isWatching = false }
  func wakeFetch() { schedule() }
}
