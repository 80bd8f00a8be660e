import CommandLineTool
import Importer
import JSON
import KafkaClient
import Primitives
import Sinks
import Social

/// Writes the events of an import to the log, and reports on it.
struct ImportRun {
  private static let batchCount = 10_000
  /// The JSON output has only the first rejections. Standard error has all.
  private static let listedCount = 1000
  /// The most events that the import is ahead of the search index, because users' own events wait behind them.
  private static let longestLead: Int64 = 100_000
  /// Consumers that do not move for this long are not running.
  private static let patience = Duration.seconds(20)

  private var writer: TopicWriter
  private let counts: PartitionCounts
  private var reader: SocialReader?
  private var records: [TopicWriter.Record] = []
  /// The offset after the last event of each partition.
  private var ends: [PartitionName: Int64] = [:]
  private var types: [EventType: Int] = [:]
  private var stored = 0
  /// Nil if it is unknown.
  private var timelinesLack: Int?
  private(set) var rejected = 0
  private var listed: [HistoryImport.Rejection] = []
  private var line = ProgressLine()
  private var printedAt = ContinuousClock.now

  /// `reader` has the results to wait for.
  init(writer: TopicWriter, counts: PartitionCounts, reader: SocialReader?) {
    self.reader = reader
    self.writer = writer
    self.counts = counts
  }

  mutating func take(_ output: HistoryImport.Output) async throws {
    for rejection in output.rejections { say("\(rejection.file): line \(rejection.line): \(rejection.reason)") }
    for note in output.notes { say(note) }
    rejected += output.rejections.count
    listed += output.rejections.prefix(Self.listedCount - listed.count)
    for (event, value) in output.events {
      let route = event.route(counts)
      records.append(TopicWriter.Record(partition: route.partition, key: route.key, value: value))
      types[event.type, default: 0] += 1
    }
    guard records.count >= Self.batchCount else { return }
    try await flush()
    try await waitForSearch(lacking: Self.longestLead)
  }

  mutating func flush() async throws {
    var lasts = [Int64](repeating: -1, count: Int(counts[.userActions]))
    for place in try await writer.write(records) { lasts[Int(place.partition)] = place.offset }
    for (number, last) in lasts.enumerated() where last >= 0 {
      ends[PartitionName(.userActions, Int32(number))] = last + 1
    }
    stored += records.count
    records.removeAll(keepingCapacity: true)
    show("\(Text.grouped(stored)) events stored, \(Text.grouped(rejected)) lines rejected")
  }

  /// Returns true when the search index lacks at most so many of the events. False if no consumer runs on these results;
  /// then it never waits again.
  @discardableResult
  mutating func waitForSearch(lacking allowed: Int64 = 0) async throws -> Bool {
    var last = (missing: Int64.max, at: ContinuousClock.now)
    while let reader, ContinuousClock.now - last.at < Self.patience {
      // The database may be away for a moment.
      let progress = try? reader.progress(of: .searchIndex)
      let missing = missing(from: progress ?? [:])
      if missing <= allowed { return true }
      // A platform that has just started needs a moment for its first files.
      if progress?.isEmpty == true, ContinuousClock.now - last.at > .seconds(5) { break }
      if missing != last.missing { last = (missing, .now) }
      if allowed == 0 {
        show("\(Text.grouped(stored)) events stored, \(Text.grouped(Int(missing))) not searchable yet")
      }
      try await Task.sleep(for: .milliseconds(100))
    }
    reader = nil
    return false
  }

  /// Timelines and counts take more work. After a large import, they go on without this command.
  mutating func waitForTimelines() async throws {
    let end = ContinuousClock.now + Self.patience
    while let reader {
      let missing = Int(missing(from: (try? reader.progress(of: .timeline)) ?? [:]))
      timelinesLack = missing
      if missing == 0 || ContinuousClock.now >= end { return }
      show("\(Text.grouped(stored)) events searchable, \(Text.grouped(missing)) not in timelines yet")
      try await Task.sleep(for: .milliseconds(100))
    }
  }

  private func missing(from progress: [PartitionName: SocialReader.Progress]) -> Int64 {
    ends.reduce(0) { $0 + max(0, $1.value - (progress[$1.key]?.next ?? 0)) }
  }

  // MARK: - Messages

  /// Outside a terminal, progress is a line every few seconds.
  private mutating func show(_ text: String) {
    line.show(text)
    guard !Terminal.errorIsTerminal, ContinuousClock.now - printedAt >= .seconds(2) else { return }
    printedAt = .now
    Terminal.printError(text)
  }

  private mutating func say(_ text: String) {
    line.clear()
    Terminal.printError(ControlCharacters.escaped(text, keepsLayout: false))
  }

  mutating func clearProgress() { line.clear() }

  private var countsByType: [(String, Int)] {
    EventType.allCases.compactMap { type in types[type].map { (type.rawValue, $0) } }
  }

  func summary(_ isShown: Bool) -> String {
    let parts = countsByType.map { "\($0): \(Text.grouped($1))" }.joined(separator: ", ")
    var lines = ["Events stored: \(Text.grouped(stored))" + (parts.isEmpty ? "" : " (\(parts))")]
    if stored > 0 {
      lines.append(isShown ? "They are searchable." : "They are searchable when the platform has read them.")
    }
    if let timelinesLack, timelinesLack > 0 {
      lines.append(
        "Timelines and counts still lack \(Text.grouped(timelinesLack)). `streamsocial status` shows when they are current."
      )
    }
    if rejected > 0 {
      lines.append("Lines rejected: \(Text.grouped(rejected)). Correct them and import again; nothing counts twice.")
    }
    return lines.joined(separator: "\n")
  }

  func json(_ isShown: Bool) -> JSON {
    [
      "stored": stored.json, "types": .object(countsByType.map { ($0, $1.json) }), "searchable": isShown.json,
      "timelines_lack": timelinesLack.json, "rejected": rejected.json,
      "rejections": .array(listed.map { ["file": $0.file.json, "line": $0.line.json, "reason": $0.reason.json] }),
    ]
  }
}
