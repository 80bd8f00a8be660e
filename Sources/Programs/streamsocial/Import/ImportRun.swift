import CommandLineTool
import Importer
import KafkaClient
import Primitives
import Sinks
import Social

/// Writes the events of an import to the log, and waits until they are searchable.
struct ImportRun {
  private static let batchCount = 10_000
  /// The most events that the import is ahead of the search index, because users' own events wait behind them.
  private static let longestLead: Int64 = 100_000
  /// Consumers that do not move for this long are not running.
  private static let timeout = Duration.seconds(20)

  private var writer: TopicWriter
  let counts: PartitionCounts
  private var reader: SocialReader?
  private var records: [TopicWriter.Record] = []
  /// The offset after the last event of each partition.
  private var ends: [PartitionName: Int64] = [:]
  private var stored = 0
  private(set) var isSearchable = false
  /// Nil if it is unknown.
  private(set) var timelinesLack: Int?
  private let report: ImportReport

  /// `reader` has the results to wait for.
  init(writer: TopicWriter, counts: PartitionCounts, reader: SocialReader?, report: ImportReport) {
    self.report = report
    self.reader = reader
    self.writer = writer
    self.counts = counts
  }

  mutating func take(_ output: HistoryImport.Output) async throws {
    report.add(output)
    for item in output.events {
      let route = item.event.route(counts)
      records.append(TopicWriter.Record(partition: route.partition, key: route.key, value: item.value))
    }
    guard records.count >= Self.batchCount else { return }
    try await flush()
    try await waitForSearch(lacking: Self.longestLead)
  }

  mutating func finish(_ history: HistoryImport) async throws {
    try await flush()
    try history.noteStored()
    isSearchable = try await waitForSearch()
    try await waitForTimelines()
  }

  private mutating func flush() async throws {
    var lasts = [Int64](repeating: -1, count: Int(counts[.userActions]))
    for place in try await writer.write(records) { lasts[Int(place.partition)] = place.offset }
    for (number, last) in lasts.enumerated() where last >= 0 {
      ends[PartitionName(.userActions, Int32(number))] = last + 1
    }
    stored += records.count
    records.removeAll(keepingCapacity: true)
    report.show("\(Text.grouped(stored)) events stored, \(Text.grouped(report.rejected)) lines rejected")
  }

  /// Returns true when the search index lacks at most so many of the events. False if no consumer runs on these results;
  /// then it never waits again.
  @discardableResult
  private mutating func waitForSearch(lacking allowed: Int64 = 0) async throws -> Bool {
    var last = (missing: Int64.max, at: ContinuousClock.now)
    while let reader, ContinuousClock.now - last.at < Self.timeout {
      // The database may be away for a moment.
      let progress = try? reader.progress(of: .searchIndex)
      let missing = missing(from: progress ?? [:])
      if missing <= allowed { return true }
      // A platform that has just started needs a moment for its first files.
      if progress?.isEmpty == true, ContinuousClock.now - last.at > .seconds(5) { break }
      if missing != last.missing { last = (missing, .now) }
      if allowed == 0 {
        report.show("\(Text.grouped(stored)) events stored, \(Text.grouped(Int(missing))) not searchable yet")
      }
      try await Task.sleep(for: .milliseconds(100))
    }
    reader = nil
    return false
  }

  /// Timelines and counts take more work. After a large import, they go on without this command.
  private mutating func waitForTimelines() async throws {
    let end = ContinuousClock.now + Self.timeout
    while let reader {
      let missing = Int(missing(from: (try? reader.progress(of: .timeline)) ?? [:]))
      timelinesLack = missing
      if missing == 0 || ContinuousClock.now >= end { return }
      report.show("\(Text.grouped(stored)) events searchable, \(Text.grouped(missing)) not in timelines yet")
      try await Task.sleep(for: .milliseconds(100))
    }
  }

  private func missing(from progress: [PartitionName: SocialReader.Progress]) -> Int64 {
    ends.reduce(0) { $0 + max(0, $1.value - (progress[$1.key]?.next ?? 0)) }
  }

  var summary: [String] {
    var lines = ["Events stored: \(report.eventCounts)"]
    if stored > 0 {
      lines.append(isSearchable ? "They are searchable." : "They are searchable when the platform has read them.")
    }
    if let timelinesLack, timelinesLack > 0 {
      lines.append(
        "Timelines and counts still lack \(Text.grouped(timelinesLack)). `streamsocial status` shows when they are current."
      )
    }
    return lines + report.rejectionLines
  }
}
