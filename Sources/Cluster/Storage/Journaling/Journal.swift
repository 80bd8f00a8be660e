import CommitLog
import Machine
import Primitives

/// A write-ahead log shared by a broker's partitions. Group commit makes their appends durable with one fsync.
///
/// Logs with `flush.messages=1` write their segments as usual, and also add each append to a ``JournalRound``. Another
/// thread commits one round at a time. When the active file is large or old, the journal rotates to a new one, and a
/// ``JournalCheckpoint`` deletes the old one, so there are at most two. Only ``JournalReplay`` reads them, after a crash.
///
/// An append that the journal declines waits for an fsync of its own log. The journal belongs to the data loop.
package final class Journal: LogJournal {
  /// The bounds of a journal's disk space and memory, and so of the time of a replay.
  package struct Limits {
    /// A file takes no appends beyond this size. Its checkpoint begins at three quarters of it.
    var fileBytes: Int
    /// A checkpoint begins when a file's first entry is this old.
    var age: TimeSpan
    /// The same if a checkpoint was requested.
    var ageOnRequest: TimeSpan { min(age, .seconds(2)) }
    /// A round takes no appends beyond this size. There are two.
    var roundBytes = 4 << 20
    /// A larger append is not worth writing twice.
    var appendBytes = 256 << 10

    package init(segmentBytes: Int, age: TimeSpan) {
      fileBytes = min(segmentBytes, 64 << 20)
      self.age = age
    }
  }

  /// The file that rounds are appended to.
  private struct ActiveFile {
    let file: JournalFile
    var bytes = 0
    var rounds = 0
    /// The logs with entries in it.
    var logs: [PartitionLog] = []
    /// When it got its first entry.
    var usedSince: Instant?
  }

  private enum Lifecycle {
    /// The first round creates the folder.
    case new
    case open
    case closed
    case failed
  }

  /// Two rounds alternate: one is filled while the other is written.
  private enum Writer {
    case idle(spare: JournalRound)
    /// A commit is attempted at the end of this turn.
    case scheduled(spare: JournalRound)
    case writing(file: Int64)
  }

  private enum Rotation {
    case none
    /// Another thread creates the next file.
    case preparing
    /// The next file waits until a round is empty.
    case prepared(JournalFile)
    case checkpoint(JournalCheckpoint)
  }

  /// Called when a round is durable, with the time at which its write began.
  package var roundEnded: ((Instant) -> Void)?
  /// Called when the logs' recovery points have passed the entries of a file.
  package var checkpointEnded: (() -> Void)?
  /// Called after a failed write or fsync. The node must stop: a second fsync could succeed although bytes were lost.
  package var failed: ((LogError) -> Void)?

  private let folder: JournalFolder
  private let limits: Limits
  private let loop: any Loop
  private let atEndOfTurn: (@escaping () -> Void) -> Void
  private var random: RandomSource
  // Each append uses the properties that are marked `@exclusivity(unchecked)`. A change of them runs no other code.
  @exclusivity(unchecked) private var current: ActiveFile
  @exclusivity(unchecked) private var filling = JournalRound()
  @exclusivity(unchecked) private var writer = Writer.idle(spare: JournalRound())
  @exclusivity(unchecked) private var lifecycle = Lifecycle.new
  private var rotation = Rotation.none
  private var sequence: UInt64 = 0
  /// Whether the round that is being filled must be committed without lingering.
  @exclusivity(unchecked) private var isDue = false
  /// Until then, another follower append is likely to arrive soon.
  @exclusivity(unchecked) private var busyUntil = Instant.zero
  private var timer: (any Timer)?
  private var timedWork: (() -> Void)?
  private var isCheckpointRequested = false
  /// The file whose checkpoint `close` has cancelled.
  private var abandonedFile: JournalFile?
  private var whenIdle: (() -> Void)?

  /// How long a leader's appends may wait to share a round with a follower's. The loop's timer rounds it up.
  private static let linger = TimeSpan.milliseconds(1)
  /// The node is busy if its followers' appends are less than this apart.
  private static let busyGap = TimeSpan.milliseconds(3)

  private var hasEnded: Bool { lifecycle == .closed || lifecycle == .failed }
  private var fileBeingWritten: Int64? { if case .writing(let number) = writer { number } else { nil } }

  package init(
    _ directory: LogDirectory, _ files: any FileSystem, _ limits: Limits, loop: any Loop, random: RandomSource,
    atEndOfTurn: @escaping (@escaping () -> Void) -> Void
  ) {
    folder = JournalFolder(directory: directory, files: files)
    self.limits = limits
    self.loop = loop
    self.random = random
    self.atEndOfTurn = atEndOfTurn
    current = ActiveFile(file: JournalFile(number: 1, salt: self.random.next()))
  }

  // MARK: Entries

  package func append(_ batches: UnsafeRawBufferPointer, of log: PartitionLog, endingAt end: Offset) -> Bool {
    let size = filling.size + batches.count
    guard batches.count <= limits.appendBytes, size <= limits.roundBytes, current.bytes + size <= limits.fileBytes,
      let owner = log.owner, !hasEnded
    else { return false }
    if log.cover.label.isEmpty { log.cover.label = JournalFormat.label(owner.topic, owner.name) }
    var place = JournalEntry.Place(offset: log.logEndOffset)
    if log.logStartOffset < place.offset { place.epoch = log.epochs.epoch(at: place.offset - 1) ?? .none }
    if log.cover.newestFile?.number != current.file.number { pin(log, from: place.offset) }
    filling.add(batches, endingAt: end, of: log, place)
    scheduleCommit()
    return true
  }

  /// A truncation is accepted even if the file is full. There cannot be more truncations than appends.
  package func recordTruncation(of log: PartitionLog, to offset: Offset) {
    pin(log, from: offset)
    filling.add(UnsafeRawBufferPointer(start: nil, count: 0), endingAt: nil, of: log, .init(offset: offset))
    // No retention will ask for the records of a log that is gone.
    if offset == .zero { requestCheckpoint() }
    scheduleCommit()
  }

  package func requestCheckpoint() { isCheckpointRequested = true }

  /// Notes that the current file has entries of a log from `offset` on.
  private func pin(_ log: PartitionLog, from offset: Offset) {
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

  /// Call it after a follower's append, because the leader waits for its fsync.
  ///
  /// A leader's own fsync is needed only when its followers have answered. A round of its own would cost CPU time,
  /// and make this node's followers wait. So under load, it goes with their next round.
  package func followerWaits() {
    busyUntil = loop.wokenAt + Self.busyGap
    stopLingering()
  }

  /// Commits the next round as soon as the writer is free.
  package func stopLingering() {
    isDue = true
    scheduleCommit()
  }

  /// At the end of the turn, so that all of its appends share a round.
  private func scheduleCommit() {
    guard case .idle(let spare) = writer else { return }
    writer = .scheduled(spare: spare)
    atEndOfTurn { self.commitIfDue() }
  }

  private func commitIfDue() {
    guard case .scheduled(let spare) = writer else { preconditionFailure("only one journal write may be in flight") }
    writer = .idle(spare: spare)
    guard !hasEnded, !filling.isEmpty else { return }
    guard isDue || loop.wokenAt >= busyUntil else { return lingerForFollower() }
    isDue = false
    if timedWork.take() != nil { timer?.stop() }
    let round = filling
    invariant(spare.isEmpty, "a round is reused before it was acknowledged")
    filling = spare
    sequence += 1
    current.bytes += JournalFormat.aligned(round.size)
    current.rounds += 1
    write(round, to: current.file, since: loop.now)
    rotateIfPrepared()
  }

  private func lingerForFollower() {
    guard timedWork == nil else { return }
    after(Self.linger) { self.stopLingering() }
  }

  private func after(_ span: TimeSpan, _ work: @escaping () -> Void) {
    if timer == nil { timer = loop.timer { self.timedWork.take()?() } }
    timedWork = work
    timer?.start(after: span)
  }

  private func write(_ round: JournalRound, to file: JournalFile, since began: Instant) {
    writer = .writing(file: file.number)
    loop.offloadAlone { [folder, sequence] in
      round.write(to: file, in: folder, sequence: sequence)
    } then: { failure in
      if failure?.isShortOfFiles == true, !self.hasEnded {
        return self.after(.milliseconds(50)) { self.write(round, to: file, since: began) }
      }
      self.writer = .idle(spare: round)
      if let failure { self.fail(failure) }
      guard !self.hasEnded else { return self.endIfIdle() }
      self.lifecycle = .open
      round.finish()
      if !self.filling.isEmpty { self.scheduleCommit() }
      self.roundEnded?(began)
      self.tick(at: self.loop.wokenAt)
    }
  }

  // MARK: Checkpoints

  /// Must be called regularly.
  package func tick(at now: Instant) {
    guard let since = current.usedSince, lifecycle == .open else { return }
    switch rotation {
    case .none:
      let isOld = now - since >= (isCheckpointRequested ? limits.ageOnRequest : limits.age)
      if isOld || current.bytes >= limits.fileBytes / 4 * 3 { prepareNextFile() }
    case .checkpoint(let checkpoint):
      if isCheckpointRequested || current.bytes >= limits.fileBytes / 4 { checkpoint.isUrgent = true }
    case .preparing, .prepared: break
    }
  }

  /// The next file gets as many zeros as the current one has needed, unless its rounds are large or the disk is short.
  private func prepareNextFile() {
    rotation = .preparing
    let next = JournalFile(number: current.file.number + 1, salt: random.next())
    let wanted = current.bytes < current.rounds * JournalFile.largeRoundBytes ? current.bytes : 0
    loop.offload { [folder] in
      let hasRoom = folder.files.space(at: folder.path).map { $0.freeBytes > 1 << 30 } ?? true
      return Result { () throws(FileError) in try next.create(in: folder, zeros: hasRoom ? wanted : 0) }
    } then: { result in
      self.rotation = .none
      if case .failure(let error) = result, error.kind != .tooManyOpenFiles { self.fail(.file(error)) }
      if case .success = result { self.rotation = .prepared(next) }
      guard !self.hasEnded else { return self.endIfIdle() }
      self.rotateIfPrepared()
    }
  }

  /// Switches to the prepared file, and starts the checkpoint of the previous one.
  private func rotateIfPrepared() {
    guard case .prepared(let next) = rotation, filling.isEmpty else { return }
    let old = current
    current = ActiveFile(file: next)
    let checkpoint = JournalCheckpoint(of: old.file, logs: old.logs, in: folder, on: loop)
    checkpoint.isUrgent = isCheckpointRequested
    isCheckpointRequested = false
    rotation = .checkpoint(checkpoint)
    checkpoint.run {
      self.fileBeingWritten == old.file.number
    } done: { failure in
      if self.hasEnded { self.abandonedFile = old.file }
      self.rotation = .none
      if let failure { self.fail(failure) }
      guard !self.hasEnded else { return self.endIfIdle() }
      self.checkpointEnded?()
    }
  }

  // MARK: Shutdown

  private func fail(_ error: LogError) {
    let wasRunning = !hasEnded
    lifecycle = .failed
    if wasRunning { failed?(error) }
  }

  /// Takes no more entries, and calls `done` when no other thread works for it any more.
  package func close(then done: @escaping () -> Void) {
    if lifecycle != .failed { lifecycle = .closed }
    whenIdle = done
    if case .checkpoint(let checkpoint) = rotation { checkpoint.cancel() }
    endIfIdle()
  }

  private func endIfIdle() {
    switch rotation {
    case .preparing, .checkpoint: return
    case .none, .prepared: break
    }
    guard fileBeingWritten == nil, let done = whenIdle else { return }
    whenIdle = nil
    timer.take()?.close()
    done()
  }

  /// Removes the journal from the disk. Call it after `close`, once every log is durable.
  package func remove() throws(LogError) {
    if lifecycle == .failed { throw .failed }
    invariant(lifecycle == .closed && fileBeingWritten == nil, "the journal is removed while it is in use")
    for log in current.logs where log.owner != nil {
      invariant(log.recoveryPoint >= log.cover.end, "the journal is removed before \(log.directory) is durable")
    }
    current.file.close()
    abandonedFile?.close()
    if case .prepared(let next) = rotation { next.close() }
    try folder.remove()
  }

  /// Breaks the reference cycles. Nothing may run on the loop any more.
  package func release() {
    timer.take()?.close()
    timedWork = nil
    if case .checkpoint(let checkpoint) = rotation { checkpoint.release() }
    rotation = .none
    current.logs = []
    filling = JournalRound()
    roundEnded = nil
    checkpointEnded = nil
    failed = nil
    whenIdle = nil
  }
}
