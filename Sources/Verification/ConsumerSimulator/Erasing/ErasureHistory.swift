import Erasure
import Primitives
import Sinks
import Social

/// Erasers run, are killed and overtake each other, while users act, consumers read and rebuild, transactions stay open,
/// and a mirror falls behind and is promoted.
final class ErasureHistory {
  let logs: SimulatedLogs
  let sinks: [Sink]
  private(set) var results: HistoryResults
  var random: RandomSource
  var now: Int64 = 0
  var counters = ErasureCounters()
  private(set) var story: [String] = []

  private let world: ErasureWorld
  private var crowd: Crowd
  /// The logs in which the group and the mirror do not move.
  private var stalled: (group: Set<LogName>, mirror: Set<LogName>) = ([], [])
  private var hasFaults = true
  private var runningErasers = 0
  /// The words of valid events.
  private var planted: Set<String> = []
  /// An imported edit leaves the texts that were written on the platform.
  private var withImportedEdits: Set<PostID> = []
  private var liveWords: [PostID: Set<String>] = [:]
  private var lastPost: Event?

  init(_ world: ErasureWorld, seed: UInt64) {
    self.world = world
    (random, crowd, logs) = (RandomSource(seed: seed).stream("erasure"), Crowd(seed: seed), SimulatedLogs(seed: seed))
    sinks = world.sink == .timeline ? [.timeline] : [.timeline, world.sink]
    results = HistoryResults(sinks, logs)
  }

  func narrate(_ text: String) { story.append("[\(runningErasers)] \(text)") }

  func run() throws {
    for round in 0..<5 {
      for _ in 0..<50 { act() }
      try results.read(pieces: 1 + Int(random.next() % 4), restarts: random.chance(0.3))
      stalled = round > 0 && random.chance(0.4) ? stall() : ([], [])
      if round == 0 || random.chance(0.6) { logs.endTransactions(commits: random.chance(0.7)) }
      try erase(killedAfter: round == 1 ? world.killedAfter : random.chance(0.3) ? Int(random.next() % 60) : nil)
      _ = try everyRecord()
      if round > 0, random.chance(stalled.mirror.isEmpty ? 0.1 : 0.6) { try promote() }
    }
    try finish()
  }

  // MARK: - The world

  /// One user does something. Each text and name gets a word of its own.
  private func act() {
    var new = MemoryLog()
    crowd.act(on: &new)
    guard let (partition, record) = new.records.first.map({ ($0.key, $0.value[0]) }) else { return }
    now = max(now, record.timestamp)
    var text = String(decoding: record.value, as: UTF8.self)
    if let event = try? Event(json: record.value) {
      let word = Self.word(of: event.id)
      // Some apps send the post's row with its deletion.
      if event.removal?.post != nil, new.rubbish.isEmpty { text = text.dropLast() + #","text":"again"}"# }
      for field in ["text", "name", "bio", "statement"] {
        text = text.replacing("\"\(field)\":\"", with: "\"\(field)\":\"\(word) ")
      }
      if new.rubbish.isEmpty { planted.insert(word) }
      if event.isImported, case .edit(let post, _) = event.action { withImportedEdits.insert(post) }
      if !event.isImported, let post = event.writing?.post { liveWords[post, default: []].insert(word) }
      if new.rubbish.isEmpty, event.type == .post, !event.isImported { lastPost = event }
    }
    let stored = StoredRecord(timestamp: record.timestamp, value: Array(text.utf8))
    logs.append(stored, to: .events(partition), opensTransaction: hasFaults && random.chance(0.02))
    // The sinks ignore this deletion, because its id is used.
    if let post = lastPost, post.id.milliseconds > record.timestamp - 600_000, random.chance(0.01) {
      let deletion = Event(id: post.id, user: post.user, .delete(post.postID))
      let place = PartitionName(.userActions, deletion.partition(MemoryLog.counts))
      logs.append(StoredRecord(timestamp: record.timestamp, value: deletion.json), to: .events(place))
    }
  }

  private static func word(of id: EventID) -> String { "zq" + id.description.suffix(10) }

  /// Each reader that is behind makes the eraser refuse, and so would hide that it does not wait for another.
  private func stall() -> (group: Set<LogName>, mirror: Set<LogName>) {
    let some = Set(SimulatedLogs.names.filter { _ in random.chance(0.3) })
    return switch random.next() % 3 {
    case 0: (some, [])
    case 1: ([], some.filter { if case .history = $0 { true } else { false } })
    default: ([], some)
    }
  }

  /// Gateways write these all the time. So a segment may have begun just before an eraser's first record.
  func writeProbes() {
    let value = Array(#"{"id":"\#(EventID(milliseconds: now, using: &random))","type":"probe"}"#.utf8)
    for partition in SimulatedLogs.partitions {
      logs.append(StoredRecord(timestamp: now, value: value), to: .events(partition))
    }
  }

  func letReadersRun() throws {
    logs.letReadersRun(except: stalled)
    try results.read()
  }

  /// What may happen between two calls of an eraser.
  func goOn(chance: Double) throws {
    guard hasFaults, random.chance(chance) else { return }
    switch random.next() % 20 {
    case 0..<10: for _ in 0..<3 { act() }
    case 10..<13: logs.endTransactions(commits: random.chance(0.7))
    case 13..<15: try results.read(pieces: 1, restarts: true)
    case 15:
      narrate("the results are rebuilt")
      counters.rebuilds += 1
      try results.rebuild()
    case _ where runningErasers == 1:
      narrate("the eraser freezes, and another one starts")
      counters.overtakings += 1
      now += 60_000
      try erase(killedAfter: random.chance(0.5) ? Int(random.next() % 60) : nil)
    default: break
    }
  }

  private func promote() throws {
    narrate("the mirror is promoted")
    counters.promotions += 1
    try logs.promoteMirror()
    results = HistoryResults(sinks, logs)
    _ = try everyRecord()
  }

  /// True if everything is erased.
  @discardableResult
  private func erase(killedAfter fuse: Int?) throws -> Bool {
    runningErasers += 1
    defer { runningErasers -= 1 }
    now += 30_000
    var periods = ErasurePass.Periods(within: 23 * 60_000)
    (periods.forReaders, periods.forDisks) = (1000, 1000)
    var pass = ErasurePass(SimulatedSite(self, killedAfter: fuse), counts: MemoryLog.counts, periods: periods)
    do {
      let outcome = try pass.advance(anew: !hasFaults || fuse != nil || random.chance(0.5))
      narrate("the eraser ends: \(outcome)")
      counters.blankedRecords += pass.blanked
      return true
    } catch is SimulatedSite.Killed {
      narrate("the eraser is killed")
      counters.kills += 1
    } catch let error as ErasureError {
      narrate("the eraser stops: \(error)")
      if case .damagedEdition = error { throw error }
      if case .historyMissing = error { throw error }
      counters.refusals += 1
    }
    return false
  }

  // MARK: - Promises

  /// Throws unless history and log have every committed record once.
  private func everyRecord() throws -> [PartitionName: [LogRecord]] {
    var all: [PartitionName: [LogRecord]] = [:]
    for partition in SimulatedLogs.partitions {
      var log = try EventLog(partition, in: logs)
      let end = logs.offset(of: .events(partition), at: .stable)
      try log.each(in: 0..<end) { all[partition, default: []].append($0.forSinks) }
      let (found, written) = (all[partition] ?? [], (logs.written[partition] ?? []).filter { $0.offset < end })
      let isSame = { (a: LogRecord, b: LogRecord) in
        a.offset == b.offset && a.timestamp == b.timestamp && (a.value == b.value || Blank.isMarked(a.value))
      }
      guard found.elementsEqual(written, by: isSame) else {
        throw Broken(
          promise: "E1: history and log of \(partition) have \(found.count) records, not its \(written.count)")
      }
    }
    return all
  }

  private func finish() throws {
    narrate("all faults end")
    (hasFaults, stalled, now) = (false, ([], []), now + 3_600_000)
    if world.outlivesEvidence { now += Evidence.lifeMilliseconds }
    let began = now
    logs.endTransactions(commits: true)
    guard try erase(killedAfter: nil) else { throw Broken(promise: "E3: the erasure does not end") }
    let (erased, rebuilt) = (try everyRecord(), HistoryResults(sinks, logs))
    try results.read()
    try rebuilt.read()
    let evidence = EvidencePromise(written: logs.written, erased: erased, time: began...now)
    let original = try evidence.check(rows: results.evidenceRows())
    let difference =
      try rebuilt.difference(from: original).map { "a rebuild differs from the original log: \($0)" }
      ?? results.difference(from: erased).map { "the results differ from the erased log: \($0)" }
    if let difference { throw Broken(promise: "E2: \(difference)") }
    let living = Self.words(in: try results.timelineRows().map { Array($0.utf8) })
    let spared = withImportedEdits.flatMap { liveWords[$0] ?? [] }
    // A promotion loses some events, which nobody has deleted.
    let written = planted.subtracting(spared).intersection(
      Self.words(in: SimulatedLogs.partitions.flatMap { logs.written[$0] ?? [] }.map(\.value)))
    if let word = Self.words(in: logs.values + (try results.files())).intersection(written).subtracting(living).min() {
      let value = logs.values.map { String(decoding: $0, as: UTF8.self) }.first { $0.contains(word) }
      throw Broken(promise: "E3: \(word) was deleted or replaced, but is still in \(value ?? "a result file")")
    }
  }

  private static func words(in texts: [[UInt8]]) -> Set<String> {
    var words: Set<String> = []
    for text in texts {
      text.withUnsafeBufferPointer { bytes in
        var place = 0
        while place + 12 <= bytes.count {
          if bytes[place] == 122, bytes[place + 1] == 113 {
            words.insert(String(decoding: bytes[place..<place + 12], as: UTF8.self))
          }
          place += 1
        }
      }
    }
    return words
  }
}
