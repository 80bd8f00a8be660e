import KafkaClient
import Records
import Sinks
import Social

/// Tells a gateway where a topic's partitions end.
struct LogEnds: Sendable {
  enum Event: Sendable {
    /// The ends were at least these at the time of the question, in milliseconds of the monotonic clock.
    case ends([PartitionName: Int64], askedAt: Int64)
    /// No consumer gets a record at these offsets.
    case blank(PartitionName, Range<Int64>)
  }

  var topic: SocialTopic
  var counts: PartitionCounts
  var bootstrapServers: String
  var results: SocialReader
  var deliver: @Sendable (Event) -> Void

  /// Runs until its task is cancelled.
  func askForEnds() async {
    await repeating(every: .milliseconds(counts.areMany ? 250 : 100)) { log in await deliverEnds(of: &log) }
  }

  /// Asks once for each request. Runs until its task is cancelled.
  func askForEnds(on requests: AsyncStream<Void>) async {
    var requests = requests.makeAsyncIterator()
    await repeating(every: .milliseconds(1)) { log in
      if await requests.next() != nil { await deliverEnds(of: &log) }
    }
  }

  private func deliverEnds(of log: inout TopicReader) async {
    let askedAt = MonotonicClock.nanoseconds / 1_000_000
    let ends = await log.ends().map { (PartitionName(topic, $0.key), $0.value) }
    deliver(.ends(Dictionary(uniqueKeysWithValues: ends), askedAt: askedAt))
  }

  /// Transaction markers and aborted records have offsets that no results reach. So where results have stood before a
  /// partition's end for a second, this looks once at what is there. Runs until its task is cancelled.
  func findBlanks() async {
    var before = Set<LogPlace>()
    var judged = [LogPlace: Int64]()
    await repeating(every: .seconds(1)) { log in
      let ends = await log.ends()
      let behind = await WorkerThread.run { places(before: ends) }
      judged = judged.filter { behind.contains($0.key) }
      for place in behind.intersection(before) {
        let from = judged[place] ?? place.offset
        let end = ends[place.partition.partition] ?? 0
        guard from < end, let blank = try? await Self.blank(from..<end, of: place.partition.partition, &log) else {
          continue
        }
        judged[place] = blank.endsAtRecord ? .max : blank.end
        if blank.end > from { deliver(.blank(place.partition, place.offset..<blank.end)) }
      }
      before = behind
    }
  }

  /// The next records of all results that have not reached the end. Blocks.
  private func places(before ends: [Int32: Int64]) -> Set<LogPlace> {
    var places: Set<LogPlace> = []
    for sink in Sink.allCases where sink.topics.contains(topic) {
      for (name, progress) in (try? results.progress(of: sink)) ?? [:] {
        if name.topic == topic, progress.next < ends[name.partition] ?? 0 {
          places.insert(LogPlace(name, offset: progress.next))
        }
      }
    }
    return places
  }

  private static func blank(_ offsets: Range<Int64>, of partition: Int32, _ log: inout TopicReader) async throws
    -> (end: Int64, endsAtRecord: Bool)
  {
    var next = offsets.lowerBound
    var hasRecord = false
    while next < offsets.upperBound, !hasRecord {
      // A broker always sends one whole batch.
      let end = try await log.read(partition, from: next, maxBytes: 1).records(at: next..<offsets.upperBound) { _, _ in
        hasRecord = true
        return false
      }
      if end == next { break }
      next = end
    }
    return (next, hasRecord)
  }

  private func repeating(every interval: Duration, _ work: (inout TopicReader) async -> Void) async {
    var log: TopicReader?
    while !Task.isCancelled {
      if var open = log {
        await work(&open)
        log = open
      } else {
        log = try? await TopicReader(
          topic.nameInCluster, servers: bootstrapServers, clientID: "streamsocial-gateway",
          patience: .init(silence: .seconds(1), recovery: .zero))
      }
      try? await Task.sleep(for: log == nil ? max(interval, .milliseconds(100)) : interval)
    }
  }
}
