import CommitLog
import Machine
import Metadata
import Primitives

/// Crash recovery from the write-ahead log: redoes the appends that the partitions' logs lack.
///
/// The steps are `init`, ``restoreFolders()``, ``restore(_:name:topic:now:)`` for each log,
/// ``quarantineUnused(beside:now:)`` and ``finish()``. Only the last one changes the journal, so an interrupted replay
/// is repeated at the next start.
package struct JournalReplay {
  /// Why entries may be missing. Nil if the journal is intact. A torn last round was never acknowledged, so it is normal.
  package private(set) var damage: String?
  /// The number of batches that logs have lacked.
  package private(set) var restoredBatches = 0
  /// Whether the last process has left a journal.
  package let isNeeded: Bool
  private let folder: JournalFolder
  private var partitions: [TopicPartition: RedoBatches] = [:]
  private var restored: [TopicPartition: PartitionLog] = [:]
  /// Entries outside of valid rounds.
  private var unverified: [JournalEntry] = []

  /// Reads the journal.
  package init(_ directory: LogDirectory, _ files: any FileSystem, wasCleanShutdown: Bool) throws(LogError) {
    folder = JournalFolder(directory: directory, files: files)
    let isGuarded = directory.hasJournalGuard
    isNeeded = isGuarded || files.exists(folder.path)
    // The logs were closed without it, so any files in its folder are outdated.
    if wasCleanShutdown, !isGuarded { return }
    do throws(FileError) {
      let numbers = try folder.numbers()
      if isGuarded, numbers.isEmpty { damage = "its files are missing" }
      var last: UInt64?
      for number in numbers { try read(folder.path(of: number), after: &last) }
    } catch { throw .file(error) }
    guard damage != nil else { return }
    for entry in unverified where TopicName.mayHaveFolder(entry.name.topic) && entry.name.partition >= PartitionID(0) {
      if let known = partitions[entry.name]?.topic, known != entry.topic { continue }
      partitions[entry.name, default: RedoBatches(topic: entry.topic)].salvage(entry)
    }
  }

  /// No valid file comes near this size.
  private static let maxFileBytes = 1 << 30

  /// - Parameter last: the sequence number of the last round that was read.
  private mutating func read(_ path: String, after last: inout UInt64?) throws(FileError) {
    let file = try folder.files.contents(of: path, upTo: Self.maxFileBytes) ?? []
    let stored = JournalFormat.salt(of: file)
    if stored == nil { damage = "\(path) does not begin like a journal" }
    guard let salt = stored ?? JournalFormat.saltOfFirstRound(in: file) else { return }
    var expected = JournalFormat.blockBytes
    var position = expected
    while position < file.count {
      guard let round = JournalFormat.round(at: position, of: file, salt: salt) else {
        if flaw("a damaged round ends the journal") { return }
        unverified += JournalFormat.salvage(at: position, of: file)
        position += JournalFormat.blockBytes
        continue
      }
      let isNext = last.map { $0 < round.sequence && $0 + 1 == round.sequence } ?? true
      if position > expected || !isNext {
        damage = "a round before byte \(position) of \(path) is damaged"
      }
      for entry in round.entries { add(entry) }
      last = round.sequence
      expected = round.end
      position = round.end
    }
    if JournalFormat.isCorruptRound(at: expected, of: file, salt: salt) {
      damage = "the last round, at byte \(expected) of \(path), is corrupt"
    }
  }

  private mutating func add(_ entry: JournalEntry) {
    guard TopicName.mayHaveFolder(entry.name.topic) else { return }
    // A later topic has the name of an earlier one.
    if partitions[entry.name]?.topic != entry.topic { partitions[entry.name] = RedoBatches(topic: entry.topic) }
    partitions[entry.name]?.add(entry)
  }

  /// Gives each log with entries a folder that names its topic. A power failure may have taken both.
  package func restoreFolders() throws(LogError) {
    let directory = folder.directory
    for (name, log) in partitions.sorted(by: { $0.key < $1.key }) where !log.isEmpty {
      let isThere = folder.files.exists(directory.folder(of: name))
      guard try isThere ? directory.owner(of: name) == nil : log.isWholeLog else { continue }
      if flaw("a replay restores no folder") { continue }
      try directory.createFolder(of: name, topicID: log.topic, durable: false)
    }
  }

  package func crc(ofBatchEndingAt end: Offset, of name: TopicPartition, topic: TopicID) -> UInt32? {
    partitions[name].flatMap { $0.topic == topic ? $0.crc(ofBatchEndingAt: end) : nil }
  }

  /// Adds the batches that a log lacks. It has just been opened.
  package mutating func restore(_ log: PartitionLog, name: TopicPartition, topic: TopicID, now: Int64) throws(LogError)
  {
    guard let found = partitions[name], found.topic == topic else { return }
    restoredBatches += try found.restore(log, now: now)
    restored[name] = log
  }

  /// Saves the batches that no log could take, for example those behind a corrupt round.
  ///
  /// - Parameter folders: the partition folders that the start has found.
  package func quarantineUnused(
    beside folders: [LogDirectory.PartitionFolder], now: Int64
  ) throws(LogError) -> [(folder: LogDirectory.PartitionFolder, offsets: Range<Offset>)] {
    var saved: [(folder: LogDirectory.PartitionFolder, offsets: Range<Offset>)] = []
    let retired = folders.filter { $0.state != .live }
    for (name, journaled) in partitions.sorted(by: { $0.key < $1.key }) {
      let log = restored[name]
      // The node removed this log on purpose, and crashed before the journal recorded that.
      if log == nil,
        retired.contains(where: { $0.topicID == journaled.topic && $0.partition.partition == name.partition })
      {
        continue
      }
      let unused = try journaled.missing(from: log)
      guard let first = unused.first, let last = unused.last else { continue }
      let stray = try folder.directory.quarantine(
        unused.map { ($0.offsets.lowerBound, $0.bytes) }, of: name, unique: journaled.topic.low, now: now)
      saved.append((stray, first.offsets.lowerBound..<last.offsets.upperBound))
    }
    return saved
  }

  /// Makes the logs durable, and removes the journal.
  package func finish() throws(LogError) {
    guard isNeeded else { return }
    var begun: [(log: PartitionLog, flush: LogFlush)] = []
    if flaw("a replay flushes no log") { return try folder.remove() }
    for (_, log) in restored.sorted(by: { $0.key < $1.key }) {
      if let flush = try log.beginFlush(.everything) { begun.append((log, flush)) }
    }
    for ((log, flush), failure) in zip(begun, LogFlush.performTogether(begun.map(\.flush))) {
      try log.finishFlush(flush, failure)
    }
    invariant(
      restored.values.allSatisfy { $0.unflushedRecords <= 0 }, "the journal is removed before its logs are durable")
    try withFiles { () throws(FileError) in try folder.files.syncDirectory(folder.directory.path) }
    try folder.remove()
  }
}
