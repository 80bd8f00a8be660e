import CommitLog
import Machine
import Primitives

/// A node's journal: makes the appends of all logs with `flush.messages=1` durable with one sync.
///
/// The logs write their own files as always, and nobody reads the journal while the node runs. Appends are copied into a
/// ``JournalRound``, and another thread writes and syncs one round after the other. When a file is large or old, the
/// next one takes its place, and a ``JournalCheckpoint`` frees it. So there are at most two. After a crash,
/// ``JournalReplay`` adds to the logs what they lack.
///
/// An append that the journal does not take waits for a flush of its own log. It belongs to the data loop.
package final class Journal: LogJournal {
  /// The bounds of a journal's disk space and memory, and so of the time of a replay.
  package struct Limits {
    /// A file takes no appends beyond this size. Its checkpoint begins at three quarters of it.
    var fileBytes: Int
    /// A checkpoint begins when a file's first copy is this old.
    var age: TimeSpan
    /// The same if somebody waits for the checkpoint.
    var hurriedAge: TimeSpan { min(age, .seconds(2)) }
    /// A round takes no appends beyond this size. There are two.
    var roundBytes = 4 << 20
    /// A larger append is not worth writing twice.
    var appendBytes = 256 << 10

    package init(segmentBytes: Int, age: TimeSpan) {
      fileBytes = min(segmentBytes, 64 << 20)
      self.age = age
    }
  }

  /// What the loop knows about the file that gets the rounds.
  private struct Current {
    let file: JournalFile
    var bytes = 0
    var rounds = 0
    /// The logs with copies in it.
    var logs: [PartitionLog] = []
    /// When it got its first entry.
    var usedSince: Instant?
  }

  private enum Upkeep {
    case none
    /// Another thread creates the next file.
    case preparing
    /// The next file waits until a round is empty.
    case prepared(JournalFile)
    case checkpoint(JournalCheckpoint)
  }

  /// Called when a round is durable, with the time at which its write began.
  package var roundEnded: ((Instant) -> Void)?
  /// Called when the logs' recovery points have passed the copies of a file.
  package var checkpointEnded: (() -> Void)?
  /// Called after a failed write or sync. The node must end: a second sync could succeed although bytes were lost.
  package var failed: ((LogError) -> Void)?

  private let folder: JournalFolder
  private let limits: Limits
  private let loop: any Loop
  private let atEndOfTurn: (@escaping () -> Void) -> Void
  private var random: RandomSource
  // Each append uses the properties that are marked `@exclusivity(unchecked)`. A change of them runs no other code.
  @exclusivity(unchecked) private var current: Current
  @exclusivity(unchecked) private var filling = JournalRound()
  /// The other round. Nil while it is being written.
  @exclusivity(unchecked) private var spare: JournalRound? = JournalRound()
  /// The number of the file that a round is being written to.
  private var busyFile: Int64?
  private var sequence: UInt64 = 0
  private var isScheduled = false
  /// Whether the round that is being filled must begin as soon as it can.
  @exclusivity(unchecked) private var isDue = false
  /// Until then, another follower's append is likely to come soon.
  @exclusivity(unchecked) private var isBusyUntil = Instant.zero
  private var timer: (any Timer)?
  private var timedWork: (() -> Void)?
  /// Whether the first round has made the folder.
  private var hasFolder = false
  private var upkeep = Upkeep.none
  private var isHurried = false
  /// After a failure or `close`, nothing begins any more.
  private var hasEnded = false
  private var hasFailed = false
  private var whenIdle: (() -> Void)?

  /// How long a leader's appends may wait for a follower's round. The loop's timer rounds it up.
  private static let patience = TimeSpan.milliseconds(1)
  /// The node is busy if its followers' appends are less than this apart.
  private static let busyGap = TimeSpan.milliseconds(3)

  package init(
    _ directory: LogDirectory, _ files: any FileSystem, _ limits: Limits, loop: any Loop, random: RandomSource,
    atEndOfTurn: @escaping (@escaping () -> Void) -> Void
  ) {
    folder = JournalFolder(directory: directory, files: files)
    self.limits = limits
    self.loop = loop
    self.random = random
    self.atEndOfTurn = atEndOfTurn
    current = Current(file: JournalFile(number: 1, salt: self.random.next()))
  }

  // MARK: Entries

  package func copy(_ batches: UnsafeRawBufferPointer, of log: PartitionLog, endingAt end: Offset) -> Bool {
    let size = filling.size + batches.count
    guard batches.count <= limits.appendBytes, size <= limits.roundBytes, current.bytes + size <= limits.fileBytes,
      let owner = log.owner, !hasEnded
    else { return false }
    if log.cover.label.isEmpty { log.cover.label = JournalFormat.label(owner.topic, owner.name) }
    var place = JournalEntry.Place(offset: log.logEndOffset)
    if log.logStartOffset < place.offset { place.epoch = log.epochs.epoch(at: place.offset - 1) ?? .none }
    if log.cover.newestFile?.number != current.file.number { hold(log, from: place.offset) }
    filling.add(batches, endingAt: end, of: log, place)
    beginSoon()
    return true
  }

  /// A cut is taken even if the file is full. There cannot be more cuts than copies.
  package func cut(_ log: PartitionLog, to offset: Offset) {
    hold(log, from: offset)
    filling.add(UnsafeRawBufferPointer(start: nil, count: 0), endingAt: nil, of: log, .init(offset: offset))
    // No retention will ask for the records of a log that is gone.
    if offset == .zero { hurry() }
    beginSoon()
  }

  package func hurry() { isHurried = true }

  /// Notes that the current file has entries of a log from `offset` on.
  private func hold(_ log: PartitionLog, from offset: Offset) {
    log.cover.heldFrom = min(log.cover.heldFrom ?? offset, offset)
    if let newest = log.cover.newestFile, newest.number == current.file.number {
      log.cover.newestFile?.heldFrom = min(newest.heldFrom, offset)
      return
    }
    log.cover.newestFile = (current.file.number, offset)
    current.logs.append(log)
    if current.usedSince == nil { current.usedSince = loop.now }
  }

  // MARK: Rounds

  /// Call it after a follower's append, because the leader waits for its sync.
  ///
  /// A leader's own copy is needed only when its followers have answered. A round of its own would cost processor time,
  /// and make this node's followers wait. So under load, it goes with their next round.
  package func followerWaits() {
    isDue = true
    isBusyUntil = loop.wokenAt + Self.busyGap
    beginSoon()
  }

  /// At the end of the turn, so that all of its appends share a round.
  private func beginSoon() {
    guard !isScheduled, spare != nil else { return }
    isScheduled = true
    atEndOfTurn { self.beginWhenDue() }
  }

  private func beginWhenDue() {
    isScheduled = false
    guard !hasEnded, !filling.isEmpty, let empty = spare else { return }
    guard isDue || loop.wokenAt >= isBusyUntil else { return awaitFollower() }
    isDue = false
    if timedWork.take() != nil { timer?.stop() }
    let round = filling
    filling = empty
    spare = nil
    sequence += 1
    current.bytes += JournalFormat.aligned(round.size)
    current.rounds += 1
    write(round, to: current.file, since: loop.now)
    useNextFile()
  }

  private func awaitFollower() {
    guard timedWork == nil else { return }
    after(Self.patience) {
      self.isDue = true
      self.beginSoon()
    }
  }

  private func after(_ span: TimeSpan, _ work: @escaping () -> Void) {
    if timer == nil { timer = loop.timer { self.timedWork.take()?() } }
    timedWork = work
    timer?.start(after: span)
  }

  private func write(_ round: JournalRound, to file: JournalFile, since began: Instant) {
    busyFile = file.number
    loop.offloadAlone { [folder, sequence] in
      round.write(to: file, in: folder, sequence: sequence)
    } then: { failure in
      if failure?.isShortOfFiles == true, !self.hasEnded {
        return self.after(.milliseconds(50)) { self.write(round, to: file, since: began) }
      }
      self.busyFile = nil
      if let failure { self.fail(failure) }
      guard !self.hasEnded else { return self.endIfIdle() }
      self.hasFolder = true
      round.finish()
      self.spare = round
      if !self.filling.isEmpty { self.beginSoon() }
      self.roundEnded?(began)
      self.tick(at: self.loop.wokenAt)
    }
  }

  // MARK: Checkpoints

  /// Must be called regularly.
  package func tick(at now: Instant) {
    guard let since = current.usedSince, hasFolder, !hasEnded else { return }
    switch upkeep {
    case .none:
      let isOld = now - since >= (isHurried ? limits.hurriedAge : limits.age)
      if isOld || current.bytes >= limits.fileBytes / 4 * 3 { prepareNextFile() }
    case .checkpoint(let checkpoint):
      if isHurried || current.bytes >= limits.fileBytes / 4 { checkpoint.isUrgent = true }
    case .preparing, .prepared: break
    }
  }

  /// The next file gets as many zeros as the current one has needed, unless its rounds are large or the disk is short.
  private func prepareNextFile() {
    upkeep = .preparing
    let next = JournalFile(number: current.file.number + 1, salt: random.next())
    let wanted = current.bytes < current.rounds * JournalFile.largeRoundBytes ? current.bytes : 0
    loop.offload { [folder] in
      let hasRoom = folder.files.space(at: folder.path).map { $0.freeBytes > 1 << 30 } ?? true
      return Result { () throws(FileError) in try next.create(in: folder, zeros: hasRoom ? wanted : 0) }
    } then: { result in
      self.upkeep = .none
      if case .failure(let error) = result, error.kind != .tooManyOpenFiles { self.fail(.file(error)) }
      guard !self.hasEnded else { return self.endIfIdle() }
      if case .success = result { self.upkeep = .prepared(next) }
      self.useNextFile()
    }
  }

  /// Lets a prepared file take the current one's place, and begins that one's checkpoint.
  private func useNextFile() {
    guard case .prepared(let next) = upkeep, filling.isEmpty else { return }
    let old = current
    current = Current(file: next)
    let checkpoint = JournalCheckpoint(of: old.file, logs: old.logs, in: folder, on: loop)
    checkpoint.isUrgent = isHurried
    isHurried = false
    upkeep = .checkpoint(checkpoint)
    checkpoint.run {
      self.busyFile == old.file.number
    } done: { failure in
      self.upkeep = .none
      if let failure { self.fail(failure) }
      guard !self.hasEnded else { return self.endIfIdle() }
      self.checkpointEnded?()
    }
  }

  // MARK: The end

  private func fail(_ error: LogError) {
    hasFailed = true
    guard !hasEnded else { return }
    hasEnded = true
    failed?(error)
  }

  /// Takes no more entries, and calls `done` when no other thread works for it any more.
  package func close(then done: @escaping () -> Void) {
    hasEnded = true
    whenIdle = done
    if case .checkpoint(let checkpoint) = upkeep { checkpoint.cancel() }
    endIfIdle()
  }

  private func endIfIdle() {
    switch upkeep {
    case .preparing, .checkpoint: return
    case .none, .prepared: break
    }
    guard busyFile == nil, let done = whenIdle else { return }
    whenIdle = nil
    timer.take()?.close()
    done()
  }

  /// Removes the journal from the disk. Call it after `close`, once every log is durable.
  package func remove() throws(LogError) {
    if hasFailed { throw .failed }
    try folder.remove()
  }

  /// Breaks the reference cycles. Nothing may run on the loop any more.
  package func release() {
    timer.take()?.close()
    timedWork = nil
    if case .checkpoint(let checkpoint) = upkeep { checkpoint.release() }
    upkeep = .none
    current.logs = []
    filling = JournalRound()
    roundEnded = nil
    checkpointEnded = nil
    failed = nil
    whenIdle = nil
  }
}
