import Sinks
import Social

/// Remembers when records were read from each partition, to compute how old an answer is. A gateway that does not read
/// the log asks for the partitions' ends, and takes each record to be as old as it can be.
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
    /// When the brokers were last asked for the end. Nil if the log is read.
    var askedAt: Int64?
    /// When the gateway last stored a record here.
    var storedAt = Int64.min
    /// Offsets without records, before which results stand still.
    var blanks: [Range<Int64>] = []
    /// The gateway's own acknowledged records that its reader has not reached. They reveal that the reader lags.
    var unread: (oldest: Mark, newest: Mark)?

    /// The offset of the first record that results lack, or the end.
    func firstMissing(_ next: Int64) -> Int64 { blanks.last { $0.contains(next) }?.upperBound ?? next }

    /// When that record arrived at the earliest. Nil if it was there before the gateway.
    func arrival(of offset: Int64) -> Int64? { marks.last { $0.offset <= offset }?.time }

    /// The records up to this end have arrived since the last question.
    mutating func grow(to newEnd: Int64) {
      guard newEnd > end, let askedAt else { return }
      saw(end, at: askedAt)
      end = newEnd
    }

    mutating func stored(_ mark: Mark) {
      grow(to: mark.offset + 1)
      storedAt = mark.time
      unread = mark.offset < end ? nil : (unread?.oldest ?? mark, mark)
    }

    mutating func advance(past offset: Int64) {
      end = offset + 1
      guard let (oldest, newest) = unread, min(oldest.offset, newest.offset) < end else { return }
      unread = newest.offset < end ? nil : (newest, newest)
    }

    mutating func saw(_ offset: Int64, at time: Int64) {
      advance(past: offset)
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
  /// An end that was not confirmed for so many milliseconds is unknown.
  private static let longestSilence: Int64 = 2000

  mutating func began(_ partition: PartitionName, at offset: Int64) {
    logs[partition, default: Log(end: offset)].end = offset
    logs[partition]?.unread = nil
  }

  /// A record that was in the log before the gateway began to read. Nobody knows when it arrived.
  mutating func found(_ partition: PartitionName, _ offset: Int64) { logs[partition]?.advance(past: offset) }

  mutating func saw(_ partition: PartitionName, _ offset: Int64, at time: Int64) {
    logs[partition]?.saw(offset, at: time)
  }

  /// The brokers' answer to a question for a partition's end. Returns whether the log has lost records.
  mutating func learn(end: Int64, of partition: PartitionName, askedAt: Int64) -> Bool {
    var log = logs.removeValue(forKey: partition) ?? Log(end: end)
    let isTruncated = end < log.end && askedAt > log.storedAt
    if isTruncated { (log.end, log.marks, log.blanks) = (end, log.marks.filter { $0.offset < end }, []) }
    log.grow(to: end)
    log.askedAt = askedAt
    logs[partition] = log
    return isTruncated
  }

  /// A record that the gateway has written, before its reader or the next question reports it.
  mutating func stored(_ partition: PartitionName, _ offset: Int64, at time: Int64) {
    logs[partition]?.stored(Mark(offset: offset, time: time))
  }

  /// How long the reader has lacked one of the gateway's own records in `user-actions`, in milliseconds.
  func readerLag(now: Int64) -> Int64 {
    let times: [Int64] = logs.compactMap { $0.key.topic == .userActions ? $0.value.unread?.oldest.time : nil }
    return now - (times.min() ?? now)
  }

  mutating func learn(blank: Range<Int64>, of partition: PartitionName) {
    guard let blanks = logs[partition]?.blanks else { return }
    logs[partition]?.blanks = blanks.suffix(Sink.allCases.count) + [blank]
  }

  /// Whether results that have reached `next` have all records that a partition had at this time.
  func isComplete(_ partition: PartitionName, next: Int64, at time: Int64) -> Bool {
    guard let log = logs[partition], log.askedAt ?? .max > time else { return false }
    let missing = log.firstMissing(next)
    return missing >= log.end || log.arrival(of: missing) ?? .min > time
  }

  /// The offset after the last record of each partition.
  var ends: [PartitionName: Int64] {
    logs.mapValues { log in log.blanks.last { $0.upperBound == log.end }?.lowerBound ?? log.end }
  }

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
  /// this is unknown, because the log cannot be read or there are no results.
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
        guard let log = logs[partition], now - (log.askedAt ?? now) < Self.longestSilence else { return nil }
        guard let results = progress[partition] else {
          if log.end > 0 || log.unread != nil { return nil }
          continue
        }
        // A consumer can be ahead of the gateway only for a moment. Otherwise the log may have lost these records.
        if topic == .userActions, results.next > log.end, results.time > 0, wall - results.time > Self.longestSilence {
          return nil
        }
        let missing = log.firstMissing(results.next)
        // 0 promises that nothing is missing, so an event of this millisecond counts as 1.
        if missing < log.end {
          let arrival: Int64? = log.arrival(of: missing)
          // Results without a record have no timestamp.
          if arrival == nil, results.time == 0 { return nil }
          let age: Int64 = arrival.map { now - $0 } ?? wall - results.time
          oldest = max(oldest, age, 1)
        } else if let unread = log.unread {
          let age: Int64 = now - unread.oldest.time
          guard age < Self.longestSilence else { return nil }
          if missing <= unread.newest.offset { oldest = max(oldest, age, 1) }
        }
      }
    }
    return oldest
  }
}
