import Feeds
import KafkaClient
import Sinks
import Social

/// Reads the platform's topics without a group, each partition from its own offset on. Only one thread at a time may
/// use it.
final class LogReader {
  /// Where reading a partition begins.
  struct Start {
    /// The partition's number.
    var partition: Int
    var offset: Int64
    /// From this offset on, records count as new.
    var end: Int64
    /// Stands for the records that are skipped, or were deleted before they were read. Nil if there are none.
    var gap: StreamEntry?
  }

  private var client: GroupMember
  private let makeClient: () throws(ClientError) -> GroupMember
  let partitions: PartitionNumbers
  private var positions: [GroupMember.Partition: Int64] = [:]
  /// Partitions that have no position, or whose position may not be in the log. They are not read.
  private var waiting: [GroupMember.Partition]
  private var nextTry: Int64 = 0
  private let isTail: Bool
  /// The timestamp of the record before each position, if it was read.
  private var lastTimestamps: [GroupMember.Partition: Int64] = [:]
  /// Partitions whose last record is fetched again, to see whether the log still has it.
  private var comparing: Set<GroupMember.Partition> = []
  private var polledAt: Int64 = MonotonicClock.nanoseconds

  private static let pause: Int64 = 500_000_000
  private static let stall: Int64 = 1_000_000_000

  private static func fewRequests(_ counts: PartitionCounts) -> [ClientSetting] {
    let refresh = ClientSetting("topic.metadata.refresh.interval.ms", "\(counts.metadataRefreshMilliseconds)")
    guard counts.makeFetchesCostly else { return [refresh] }
    return [
      refresh, ClientSetting("fetch.min.bytes", "262144"),
      ClientSetting("fetch.wait.max.ms", counts.areMany ? "200" : "50"),
    ]
  }

  /// - Parameter position: the next offsets. If nil, `begin` asks for them.
  init(
    bootstrapServers: String, _ partitions: PartitionNumbers, from position: StreamPosition? = nil,
    settings: [ClientSetting]
  ) throws(ClientError) {
    let isTail: Bool = position == nil
    makeClient = { () throws(ClientError) in
      // A replay is short, and statistics would pile up while it waits for its stream.
      let client = try GroupMember(
        bootstrapServers: bootstrapServers, readingAlone: SocialTopic.allCases.map(\.nameInCluster), onlyValues: true,
        settings: settings + Self.fewRequests(partitions.counts) + (isTail ? [.detectsMisrouting] : []))
      if isTail { try client.detectTruncations() }
      return client
    }
    client = try makeClient()
    self.isTail = isTail
    self.partitions = partitions
    waiting = partitions.names.map { .init(topic: $0.topic.rawValue, partition: $0.partition) }
    for (place, offset) in zip(waiting, position?.next ?? []) { positions[place] = offset }
  }

  /// Begins to read the waiting partitions, at the next existing record or, after a truncation, at the end of the log.
  /// Partitions whose leader does not answer get another try later. Blocks.
  ///
  /// - Parameter first: the first offset to read from a partition without a position. It gets the range of the log.
  func begin(_ first: (PartitionName, Range<Int64>) -> Int64 = { _, log in log.upperBound }) -> [Start] {
    guard !waiting.isEmpty, MonotonicClock.nanoseconds >= nextTry else { return [] }
    var starts: [Start] = []
    let all = try? client.ranges(of: waiting, timeoutMilliseconds: 1500)
    let deadline = MonotonicClock.nanoseconds + Self.pause
    for place in waiting {
      guard all != nil || MonotonicClock.nanoseconds < deadline,
        let log = all?[place] ?? (try? client.range(of: place, timeoutMilliseconds: 500))
      else { break }
      let (name, number) = find(place)
      lastTimestamps[place] = nil
      comparing.remove(place)
      if let old = positions[place] {
        // A tail waits only after a failed fetch or comparison. If the log has that offset, it was truncated and has grown.
        let isTruncated: Bool = isTail && old > log.lowerBound
        let offset = isTruncated ? log.upperBound : min(max(old, log.lowerBound), log.upperBound)
        let gap = old < offset ? StreamEntry(gap: old..<offset, name, number) : nil
        starts.append(Start(partition: number, offset: offset, end: offset, gap: gap))
        positions[place] = offset
      } else {
        let offset = first(name, log)
        starts.append(Start(partition: number, offset: offset, end: log.upperBound))
        positions[place] = offset
      }
    }
    waiting.removeFirst(starts.count)
    if !waiting.isEmpty { nextTry = MonotonicClock.nanoseconds + Self.pause }
    if !starts.isEmpty { assign() }
    // The client has kept fetching meanwhile.
    polledAt = MonotonicClock.nanoseconds
    return starts
  }

  private func assign() {
    var offsets = positions.filter { !waiting.contains($0.key) }
    for place in comparing { offsets[place]? -= 1 }
    try? client.start(at: offsets)
  }

  /// If that fails, the old client repeats its error with its next statistics.
  private func replaceClient() {
    guard let new = try? makeClient() else { return }
    client.close()
    client = new
    comparing = Set(lastTimestamps.keys)
    assign()
  }

  /// During a stall, a rejoin may have replaced the end of the log without a new leader or a lost connection.
  private func next(timeoutMilliseconds: Int32) -> GroupMember.Event? {
    let event = client.next(timeoutMilliseconds: timeoutMilliseconds)
    let hasStalled: Bool = MonotonicClock.nanoseconds - polledAt > Self.stall
    defer { polledAt = MonotonicClock.nanoseconds }
    guard isTail, hasStalled, !lastTimestamps.isEmpty else { return event }
    comparing = Set(lastTimestamps.keys)
    assign()
    // The assignment fetches a record again, but does not repeat a failure.
    if case .failed = event { return event }
    return nil
  }

  /// Calls `take` with the next records and their partitions, until it returns false or no record arrives for a moment.
  /// Blocks.
  func read(_ take: (LogRecord, PartitionName, Int) -> Bool) {
    var patience: Int32 = 100
    while let event = next(timeoutMilliseconds: patience) {
      patience = 0
      switch event {
      case .record(let place, let record):
        if !waiting.isEmpty, waiting.contains(place) { break }
        if !comparing.isEmpty, comparing.remove(place) != nil {
          let isSame: Bool = positions[place] == record.offset + 1 && lastTimestamps[place] == record.timestamp
          if !isSame { waiting.append(place) }
          break
        }
        positions[place] = record.offset + 1
        lastTimestamps[place] = record.timestamp
        let (name, number) = find(place)
        if !take(LogRecord(offset: record.offset, timestamp: record.timestamp, value: record.value ?? []), name, number) { return }
      case .failed(let failure) where failure.error.isMisrouting: replaceClient()
      case .failed(let failure):
        guard failure.kind == .offsetOutOfRange, let place = failure.place, !waiting.contains(place) else { break }
        waiting.append(place)
      case .assigned, .revoked: break
      }
    }
  }

  /// Closes the client. Blocks.
  func close() { client.close() }

  private func find(_ place: GroupMember.Partition) -> (PartitionName, Int) {
    let name = PartitionName(SocialTopic(rawValue: place.topic) ?? .userActions, place.partition)
    return (name, partitions.number(of: name))
  }
}
