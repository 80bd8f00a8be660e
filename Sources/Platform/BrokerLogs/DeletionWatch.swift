import Database
import Erasure
import JSON
import KafkaClient
import Libc
import Primitives
import Records
import Sinks
import Social
import Synchronization

/// Finds the oldest deletion or edit that is not erased. A final takedown counts as one, and so do a changed profile
/// and a record that brings erased words back.
///
/// It reads each partition of `user-actions` from where erasure has come to, both in the log and in the results, up to its
/// first deletion. Once it knows one and has seen every partition, it reads no more until the next erasure. After a
/// restart it continues at a `DeletionCheckpoint`.
package final class DeletionWatch: Sendable {
  package struct Finding: Sendable, Equatable {
    /// Unix milliseconds. Nil if everything is erased.
    package var oldest: Int64?
    /// Whether an erasure was ever begun on this platform.
    package var isInUse: Bool
    /// Why the search cannot go on. `oldest` is then only the earliest possible time.
    package var trouble: String?
    /// Whether events are quarantined in the wrong partitions. The search does not see deletions among them.
    package var hasMisplacedEvents: Bool = false
    /// The names of the copies that keep erased deletions pending.
    package var copies: [String] = []

    package var json: JSON {
      var members: [(String, JSON)] = [("oldest_deletion", oldest.json), ("in_use", isInUse.json)]
      if let trouble { members.append(("trouble", trouble.json)) }
      if hasMisplacedEvents { members.append(("has_misplaced_events", true)) }
      if !copies.isEmpty { members.append(("copies", .array(copies.map(JSON.string)))) }
      return .object(members)
    }
  }

  private let latest = Mutex<Finding?>(nil)
  private let horizons = Mutex<[PartitionName: Int64]>([:])

  /// Nil while it is unknown.
  package var finding: Finding? { latest.withLock { $0 } }
  /// For each partition, the offset up to which erasure has come.
  package var erasedBelow: [PartitionName: Int64] { horizons.withLock { $0 } }

  package init() {}

  /// Runs until the task is cancelled.
  package func run(servers: String, counts: PartitionCounts, results: SocialReader, notes: any ErasureNotes) async {
    var search = Search(servers: servers, counts: counts, results: results, notes: notes)
    while !Task.isCancelled {
      do {
        defer { horizons.withLock { $0 = search.journal.erasedBelow } }
        let began = ContinuousClock.now
        guard let found = try await search.step() else {
          // A long log without deletions, such as an import, must not take a core from the requests.
          try? await Task.sleep(for: min(began.duration(to: .now) * 4, .seconds(1)))
          continue
        }
        latest.withLock { $0 = found }
      } catch {
        if error is DatabaseError || error is SocialReader.TimelineBehind { latest.withLock { $0 = nil } }
        if case BrokerError.refused(code: .topicAuthorizationFailed, _) = error { latest.withLock { $0 = nil } }
        if case ErasureError.historyMissing = error, let last = search.journal.erasedUntil {
          // The archive may have had a deletion from right after the last erasure.
          latest.withLock { $0 = Finding(oldest: last, isInUse: true, trouble: "\(error)") }
        }
        search.reader = nil
        try? await Task.sleep(for: .seconds(2))
      }
      try? await Task.sleep(for: .seconds(1))
    }
  }
}

private struct Search {
  private let servers: String
  private let counts: PartitionCounts
  private let results: SocialReader
  private let notes: any ErasureNotes
  private let journals: BrokerLogs
  private let histories: Histories
  var reader: TopicReader?
  private(set) var journal = Journal()
  /// How far erasure has come in the results. An erasure at the source does not reach those of a standby.
  private var cleaning = CleaningNote()
  private var cleanedBelow: [PartitionName: Int64] { cleaning.completed.erasedBelow }
  /// Results may be restored while the gateway runs.
  private var cleaningIsDue: ContinuousClock.Instant = .now
  private var journalIsDue = ContinuousClock.now
  /// The next offset of each partition that may have an older deletion than the known ones.
  private var open: [Int32: Int64] = [:]
  private var oldest: Int64?
  private var hasBegun = false
  /// The partition with that deletion.
  private var place: Int32?
  /// That deletion, if the log still has it although the journal calls it erased.
  private var leftover: (partition: Int32, offset: Int64)?
  private var checkpoint = DeletionCheckpoint()
  private var savedCheckpoint = DeletionCheckpoint()
  private var checkpointIsDue = ContinuousClock.now
  private var hasCaughtUp = false
  private var misplaced: (exist: Bool, checkedUntil: ContinuousClock.Instant) = (false, .now)
  private var archive: (missing: PartitionName?, checkedUntil: ContinuousClock.Instant) = (nil, .now)

  init(servers: String, counts: PartitionCounts, results: SocialReader, notes: any ErasureNotes) {
    self.servers = servers
    self.counts = counts
    self.results = results
    self.notes = notes
    histories = Histories(servers: servers)
    journals = BrokerLogs(servers: servers, clientID: "streamsocial-deletions")
  }

  /// Nil if there is more to read.
  mutating func step() async throws -> DeletionWatch.Finding? {
    var topic =
      if let reader { reader } else {
        try await TopicReader(
          SocialTopic.userActions.nameInCluster, servers: servers, clientID: "streamsocial-deletions")
      }
    defer { reader = topic }
    var isCut = false
    if journal == Journal(), let place { isCut = try await topic.offset(of: place, at: .earliest) ?? 0 > 0 }
    if isCut || journal != Journal() || .now >= journalIsDue { try await readJournal(mayExist: isCut) }
    let noted: [PartitionName: Int64] = cleaning.journal.erasedBelow
    if noted != journal.erasedBelow || !noted.isEmpty && .now >= cleaningIsDue {
      let present = try await WorkerThread.run { [notes] in CleaningNote(try notes.lastCleaning()) }
      if present.completed.erasedBelow != cleanedBelow { hasBegun = false }
      cleaning = present
      cleaningIsDue = .now + .seconds(present.copies.isEmpty ? 30 : 5)
    }
    if journal.erasedUntil != nil { try await requireArchive() }
    if let leftover, try await topic.offset(of: leftover.partition, at: .earliest) ?? 0 > leftover.offset {
      hasBegun = false
    }
    if !hasBegun {
      try await restoreCheckpoint(from: &topic)
      for number in 0..<counts[.userActions] {
        var first = erasedBelow(in: PartitionName(.userActions, number))
        // Erasure leaves no deletion in the log itself. But the journal of a promoted standby may be ahead of its log.
        if first > 0, let start = try await topic.offset(of: number, at: .earliest) { first = min(first, start) }
        open[number] = max(first, checkpoint.marks[number]?.offset ?? 0)
      }
      oldest = nil
      leftover = nil
      hasBegun = true
    }
    var answers = [FetchedPartition]()
    var hasMore = false
    let positions = open.map { FetchPosition(partition: $0.key, offset: $0.value, maxBytes: 256 << 10) }
    try await topic.read(positions, wait: .zero, within: .seconds(10)) { answers += $0 }
    for answer in answers {
      guard let next = open[answer.partition] else { continue }
      if answer.error == .offsetOutOfRange {
        checkpoint.marks[answer.partition] = nil
        let start = try await topic.offset(of: answer.partition, at: .earliest) ?? 0
        var piece = LogPiece(next: start)
        if next < start { piece = try await histories.read(PartitionName(.userActions, answer.partition), from: next) }
        try await look(at: piece.records.map(\.forSinks), in: answer.partition, next: piece.next)
        hasMore = true
      } else if let error = answer.error {
        throw BrokerError.refused(code: error, message: "")
      } else {
        try await take(answer, from: next)
        hasMore = hasMore || open[answer.partition] ?? .max < answer.lastStableOffset
      }
    }
    await saveCheckpointIfDue(isAtEnd: !hasMore)
    if hasMore { return nil }
    if oldest != nil { open = [:] }
    let since = min(journal.erasedUntil ?? 0, cleaning.completed.erasedUntil ?? 0)
    let replacement = try await WorkerThread.run { [results] in try results.firstReplacement(since: since) }
    return .init(
      oldest: [oldest, replacement, cleaning.copiesSince].compactMap(\.self).min(), isInUse: journal != Journal(),
      hasMisplacedEvents: try await hasMisplacedEvents(), copies: cleaning.copies)
  }

  /// The search seldom reads the archive, so it would not notice its loss.
  private mutating func requireArchive() async throws {
    if archive.missing != nil || .now >= archive.checkedUntil {
      archive.checkedUntil = .now + .seconds(30)
      let names: [PartitionName] = (0..<counts[.userActions]).map { PartitionName(.userActions, $0) }
      let missing: [PartitionName]? = try? await WorkerThread.run { [journals] in
        try names.filter { try EventLog($0, in: journals).awaitsHistory }
      }
      // A failed check keeps the last result.
      if let missing { archive.missing = missing.first }
    }
    if let name = archive.missing { throw ErasureError.historyMissing(name) }
  }

  private mutating func hasMisplacedEvents() async throws -> Bool {
    guard .now >= misplaced.checkedUntil else { return misplaced.exist }
    let partitions: [PartitionName] = try await WorkerThread.run { [results, counts] in
      try results.partitionsWithMisplacedEvents(among: counts[.userActions])
    }
    misplaced = (!partitions.isEmpty, .now + .seconds(30))
    return misplaced.exist
  }

  private mutating func restoreCheckpoint(from topic: inout TopicReader) async throws {
    let horizons: [Int64] = (0..<counts[.userActions]).flatMap { number -> [Int64] in
      let name = PartitionName(.userActions, number)
      return [journal.erasedBelow[name] ?? 0, cleanedBelow[name] ?? 0]
    }
    var restored = DeletionCheckpoint(basis: "\(journal.erasedUntil ?? 0) \(horizons)")
    let stored = try await WorkerThread.run { [notes] in try notes.deletionCheckpoint() }
    try await restored.restore(stored, partitions: counts[.userActions], from: &topic)
    (checkpoint, savedCheckpoint, hasCaughtUp) = (restored, restored, false)
  }

  /// When the search first reaches its end, and otherwise once a minute, if that spares the next start enough records.
  private mutating func saveCheckpointIfDue(isAtEnd: Bool) async {
    let isDue = .now >= checkpointIsDue || isAtEnd && !hasCaughtUp
    hasCaughtUp = hasCaughtUp || isAtEnd
    guard isDue, checkpoint.lead(over: savedCheckpoint) >= 10_000 else { return }
    checkpointIsDue = .now + .seconds(60)
    // A gateway may have read-only access to the results.
    let saved: Void? = try? await WorkerThread.run { [notes, value = checkpoint.value] in
      try notes.saveDeletionCheckpoint(value)
    }
    if saved != nil { savedCheckpoint = checkpoint }
  }

  private mutating func take(_ answer: FetchedPartition, from offset: Int64) async throws {
    if let mark = try DeletionCheckpoint.firstMark(in: answer, from: offset) {
      checkpoint.marks[answer.partition] = mark
    }
    var records: [LogRecord] = []
    let mayHaveReturned = journal.erasedUntil != nil
    let next = try answer.records(at: offset..<Int64.max) { record, _ in
      guard let value = record.value else { return true }
      guard mayHaveReturned || value.has("delete") || value.has("edit") || value.has("take_down") else { return true }
      records.append(LogRecord(offset: record.offset.rawValue, timestamp: record.timestamp, value: Array(value)))
      return true
    }
    try await look(at: records, in: answer.partition, next: next)
  }

  private mutating func look(at records: [LogRecord], in partition: Int32, next: Int64) async throws {
    var found = records.first { isDeletion($0, in: partition) }
    let name = PartitionName(.userActions, partition)
    let horizon = journal.erasedBelow[name] ?? 0
    let earlier = records.prefix { $0.offset != found?.offset }.filter { $0.offset >= horizon }
    // The erased deletions are no longer in this part of the log, but the results know them.
    if let until = journal.erasedUntil, !earlier.isEmpty {
      let returned = try await WorkerThread.run { [results, counts] in
        try results.firstOutdated(of: earlier, in: name, counts, erasedUntil: until, erasedBelow: horizon)
      }
      found = returned ?? found
    }
    open[partition] = found == nil ? next : nil
    guard let found, found.timestamp < oldest ?? .max else { return }
    oldest = LogClock.possible(found.timestamp)
    place = partition
    leftover = found.offset < erasedBelow(in: name) ? (partition, found.offset) : nil
  }

  private func erasedBelow(in partition: PartitionName) -> Int64 {
    min(journal.erasedBelow[partition] ?? 0, cleanedBelow[partition] ?? 0)
  }

  private func isDeletion(_ record: LogRecord, in partition: Int32) -> Bool {
    guard case .event(let event) = RecordCheck.content(of: record, in: PartitionName(.userActions, partition), counts)
    else { return false }
    return event.needsErasure
  }

  /// A topic that does not exist, or may not be read, counts as a broker's error. So that is asked seldom.
  /// After a sign of an erasure, a refusal throws, because the known deletion may be erased.
  private mutating func readJournal(mayExist: Bool) async throws {
    journalIsDue = .now + .seconds(60)
    let present: Journal
    do { present = try await WorkerThread.run { [journals] in try Journal(in: journals) } } catch BrokerError.refused(
      code: .topicAuthorizationFailed, _)
    {
      if mayExist || journal != Journal() {
        throw BrokerError.refused(code: .topicAuthorizationFailed, message: "erasures")
      }
      journalIsDue = .now + .seconds(600)
      return
    }
    if present.erasedBelow != journal.erasedBelow { hasBegun = false }
    journal = present
  }
}

extension UnsafeRawBufferPointer {
  /// Whether these bytes occur in it.
  package func has(_ word: String) -> Bool {
    var word = word
    return word.withUTF8 { word in
      guard let first = word.first, let wanted = word.baseAddress, var place = baseAddress, count >= word.count else {
        return word.isEmpty
      }
      let last = place + (count - word.count)
      while place <= last, let found = memchr(place, Int32(first), last - place + 1) {
        if memcmp(found, wanted, word.count) == 0 { return true }
        place = UnsafeRawPointer(found) + 1
      }
      return false
    }
  }
}
