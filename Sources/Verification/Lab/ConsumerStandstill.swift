import KafkaClient
import Results
import Sinks

/// Measures how long the consumers' results stand still, by looking at their offsets ten times a second.
struct ConsumerStandstill: Sendable {
  /// The directory with the sinks' folders.
  var directory: String
  var sinks: [Sink]

  /// The longest time in which a partition of a sink did not advance, from now until `end`.
  func longestMilliseconds(until end: Moment) async -> Double {
    await WorkerThread.run {
      let reader = SocialReader(directory: directory)
      var seen: [Sink: [PartitionName: (next: Int64, since: Moment)]] = [:]
      var longest = 0.0
      while case let now = MonotonicClock.nanoseconds, now < end {
        for sink in sinks {
          // Files that cannot be read are reported by the check at the end.
          for (partition, progress) in (try? reader.progress(of: sink)) ?? [:] {
            let last = seen[sink]?[partition]
            longest = max(longest, now.milliseconds(since: last?.since ?? now))
            if last?.next != progress.next { seen[sink, default: [:]][partition] = (progress.next, now) }
          }
        }
        MonotonicClock.sleep(until: now + 100_000_000)
      }
      return longest
    }
  }
}
