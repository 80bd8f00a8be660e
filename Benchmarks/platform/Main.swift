import Feeds
import Foundation
import Results
import SQLiteResults
import Sinks
import Social

/// Measures the processor time of the platform's consumers with the usual mix of events.
///
///     platform-benchmark [EVENTS]                  for `scripts/benchmark sinks`
///     platform-benchmark --posts FILE              for `scripts/benchmark posts`
///     platform-benchmark --recommendations FILE    for `scripts/benchmark recommendations`
///     platform-benchmark --follows FILE            for the same with `--edges`
///
/// Exit codes: 0, or 12 if all sinks together need more than 35 µs for each event, at 10,000 events per second.
@main
struct PlatformBenchmark {
  static let rate = 10_000
  static let allowedMicroseconds = 35.0
  static let start: Int64 = 1_750_000_000_000

  static func main() throws {
    let words = CommandLine.arguments.dropFirst()
    if words.first == "--recommendations", let path = words.last {
      exit(try RecommendationQuality(path: path).measure() ? 0 : 12)
    }
    if words.first == "--posts", let path = words.last {
      var quality = try PostQuality(path: path)
      return try quality.measure()
    }
    if words.first == "--follows", let path = words.last { exit(try FollowQuality(path: path).measure() ? 0 : 12) }
    let count = max(1, words.first.flatMap { Int($0) } ?? 300_000)
    let log = makeLog(count)
    print("\(count) events, \(log.values.reduce(0) { $0 + $1.reduce(0) { $0 + $1.value.count } } / count) bytes each")
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("sinks-\(UUID().uuidString)").path
    defer { try? FileManager.default.removeItem(atPath: folder) }

    // At this rate, a consumer that writes every 20 ms gets few records of each partition at once. A consumer that
    // catches up gets 1,000.
    let steady = try measure(log, count, in: folder + "/steady", milliseconds: 20)
    let catchingUp = try measure(log, count, in: folder + "/behind", milliseconds: nil)
    print("µs of CPU time per event          every 20 ms   1,000 at once")
    for (index, sink) in Sink.allCases.enumerated() {
      print(
        sink.rawValue.padding(toLength: 34, withPad: " ", startingAt: 0), text(steady[index]), text(catchingUp[index]))
    }
    let sum = steady.reduce(0, +)
    print("all".padding(toLength: 34, withPad: " ", startingAt: 0), text(sum), text(catchingUp.reduce(0, +)))
    try measureReading(folder + "/steady", now: start + Int64(count / rate) * 1000)
    try FileManager.default.removeItem(atPath: folder)
    exit(sum <= allowedMicroseconds ? 0 : 12)
  }

  private static func text(_ value: Double) -> String { String(format: "%11.2f", value) }

  private static func makeLog(_ count: Int) -> [PartitionName: [LogRecord]] {
    let traffic = Traffic(seed: 1, run: 1, startMilliseconds: start, rate: rate)
    var log: [PartitionName: [LogRecord]] = [:]
    for number in 0..<count {
      let event = traffic.event(number)
      let name = PartitionName(event.topic, event.partition)
      let offset = Int64(log[name]?.count ?? 0)
      log[name, default: []].append(
        LogRecord(offset: offset, timestamp: event.event.id.milliseconds, value: event.body))
    }
    return log
  }

  /// Microseconds for each event of all topics, by sink. `milliseconds` is the time span of the records that are
  /// written at once. Nil means 1,000 records.
  private static func measure(
    _ log: [PartitionName: [LogRecord]], _ count: Int, in folder: String, milliseconds: Int64?
  ) throws -> [Double] {
    try Sink.allCases.map { sink in
      let begin = processorSeconds()
      for (partition, records) in log where sink.topics.contains(partition.topic) {
        let file = try PartitionFile.claim(
          sink, of: partition, counts: .standard, log: 0..<Int64(records.count), in: folder)
        var next = 0
        while next < records.count {
          var end = min(next + 1000, records.count)
          if let milliseconds {
            let last = records[next].timestamp + milliseconds
            end = records[next..<end].firstIndex { $0.timestamp >= last } ?? end
          }
          guard try file.apply(Array(records[next..<end])) == .applied else { throw CocoaError(.fileWriteUnknown) }
          next = end
        }
      }
      return (processorSeconds() - begin) * 1e6 / Double(count)
    }
  }

  private static func processorSeconds() -> Double {
    var time = timespec()
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
    return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
  }

  private static func measureReading(_ folder: String, now: Int64) throws {
    let reader = SocialReader(directory: folder)
    let begin = processorSeconds()
    try reader.buildModel()
    print("recommendation model: \(text(processorSeconds() - begin)) s")
    let texts = ["rain", "the coff", "#music", "from:1", "散歩", ""]
    try measure("search") { _ = try reader.feeds.search(texts[$0 % texts.count], limit: 50) }
    try measure("timeline") { _ = try reader.feeds.timeline(of: UserID(number: Int64($0 + 1)), limit: 50) }
    try measure("notifications") { _ = try reader.feeds.notifications(of: UserID(number: Int64($0 + 1)), limit: 50) }
    try measure("recommendations") { _ = try reader.feeds.recommendations(for: UserID(number: Int64($0 + 1))) }
    try measure("trends", times: 10) { _ = try reader.trends(minutes: $0 % 2 == 0 ? 5 : 60, now: now) }
  }

  private static func measure(_ name: String, times: Int = 500, _ work: (Int) throws -> Void) throws {
    var milliseconds: [Double] = []
    for number in 0..<times {
      let begin = ContinuousClock.now
      try work(number)
      milliseconds.append((ContinuousClock.now - begin) / .milliseconds(1))
    }
    milliseconds.sort()
    print(
      name.padding(toLength: 20, withPad: " ", startingAt: 0), "ms, p50", text(milliseconds[times / 2]), "p99",
      text(milliseconds[times * 99 / 100]))
  }
}
