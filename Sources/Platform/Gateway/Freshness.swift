import Sinks
import Social

/// Remembers when records were read from each partition, to compute how old an answer is.
struct Freshness {
  private struct Mark {
    var offset: Int64
    /// When the record arrived, in milliseconds of a monotonic clock.
    var time: Int64
  }

  private struct Log {
    /// The offset after the last record.
    var end: Int64
    /// Some records with their arrival times, with at most 20 ms between two of them, unless there were no records.
    var marks: [Mark] = []

    mutating func saw(_ offset: Int64, at time: Int64) {
      end = offset + 1
      guard time - (marks.last?.time ?? -interval) >= interval else { return }
      if marks.count == maximumMarks { marks.removeFirst(maximumMarks / 2) }
      marks.append(Mark(offset: offset, time: time))
    }
  }

  private var logs: [PartitionName: Log] = [:] { didSet { version &+= 1 } }
  /// Increases with every change of `logs`.
  private var version = 0
  private var answers: [Sink: (progress: [PartitionName: SocialReader.Progress], version: Int, at: Int64, behind: Int64)] = [:]
  private static let interval: Int64 = 20
  private static let maximumMarks = 1024

  mutating func began(_ partition: PartitionName, at offset: Int64) {
    logs[partition, default: Log(end: offset)].end = offset
  }

  /// A record that was in the log before the gateway began to read. Nobody knows when it arrived.
  mutating func found(_ partition: PartitionName, _ offset: Int64) { logs[partition]?.end = offset + 1 }

  mutating func saw(_ partition: PartitionName, _ offset: Int64, at time: Int64) {
    logs[partition]?.saw(offset, at: time)
  }

  /// The offset after the last record of each partition.
  var ends: [PartitionName: Int64] { logs.mapValues(\.end) }

  /// Whether this event has been read from the log.
  func hasSeen(_ place: LogPlace) -> Bool { logs[place.partition].map { place.offset < $0.end } ?? false }

  /// Like `behind`, which visits every partition. While the results stay the same, so does their oldest missing event.
  mutating func recentBehind(
    _ sink: Sink, _ counts: PartitionCounts, _ progress: [PartitionName: SocialReader.Progress], now: Int64, wall: Int64
  ) -> Int64? {
    if let last = answers[sink], now - last.at < 1000, last.behind > 0 || last.version == version, last.progress == progress {
      return last.behind == 0 ? 0 : last.behind + now - last.at
    }
    let behind = behind(sink, counts, progress, now: now, wall: wall)
    answers[sink] = behind.map { (progress, version, now, $0) }
    return behind
  }

  /// How long ago the oldest event that is missing in a sink's results reached the log. 0 if none is missing. Nil if
  /// this is unknown, because the log was not read yet or there are no results.
  ///
  /// - Parameters:
  ///   - now: the time by the clock of `saw`.
  ///   - wall: Unix milliseconds.
  func behind(
    _ sink: Sink, _ counts: PartitionCounts, _ progress: [PartitionName: SocialReader.Progress], now: Int64,
    wall: Int64
  ) -> Int64? {
    var oldest: Int64 = 0
    for topic in sink.topics {
      for number in 0..<counts[topic] {
        let partition = PartitionName(topic, number)
        guard let log = logs[partition] else { return nil }
        guard let results = progress[partition] else {
          if log.end > 0 { return nil }
          continue
        }
        guard results.next < log.end else { continue }
        // The first missing event arrived at or after this mark.
        if let mark = log.marks.last(where: { $0.offset <= results.next }) {
          oldest = max(oldest, now - mark.time)
        } else {
          oldest = max(oldest, wall - results.time)
        }
      }
    }
    return oldest
  }
}
