import Erasure
import KafkaClient
import Sinks
import Social

/// Stops a partition at a `LogGap` in the middle of the log or its archive. The writers find those at its start.
///
/// Transaction markers also leave offsets without a record, so it asks the log about each gap.
final class GapGuard<Base: RecordSource>: RecordSource {
  private typealias Place = GroupMember.Partition

  private struct Refusal {
    var end: Int64
    var isDue: ContinuousClock.Instant
  }

  private let base: Base
  private let topics: [SocialTopic]
  private let logs: any Logs
  private let writer: any ResultWriter
  private let accepts: LogGap.Consent
  /// The next offset of each partition of `user-actions` whose records may pass.
  private var expected: [Place: Int64] = [:]
  private var refusals: [Place: Refusal] = [:]
  private var knownIncomplete: Set<Place> = []
  /// Copies of erased logs that start at offset 0. Their ranges start at 1, so that the writers see the gap.
  private var renumbered: Set<Place> = []

  init(
    _ base: Base, topics: [SocialTopic], logs: any Logs, writer: any ResultWriter, accepts: @escaping LogGap.Consent
  ) {
    self.base = base
    self.topics = topics
    self.logs = logs
    self.writer = writer
    self.accepts = accepts
  }

  func start(at offsets: [GroupMember.Partition: Int64]) throws(ClientError) {
    (expected, refusals) = (offsets.filter { topics[$0.key.topic] == .userActions }, [:])
    try base.start(at: offsets)
  }

  func stop() throws(ClientError) {
    (expected, refusals) = ([:], [:])
    try base.stop()
  }

  func next(timeoutMilliseconds: Int32) -> GroupMember.Event? {
    if let (place, refusal) = refusals.first(where: { $0.value.isDue <= .now }) { return repeated(refusal, at: place) }
    let event: GroupMember.Event? = base.next(timeoutMilliseconds: timeoutMilliseconds)
    guard case .record(let place, let record) = event, topics[place.topic] == .userActions else { return event }
    guard let index = expected.index(forKey: place) else { return nil }
    let first: Int64 = expected.values[index]
    expected.values[index] = max(first, record.offset &+ 1)
    if EventLog.isRenumberedCut(at: record.offset, record.value), renumbered.insert(place).inserted {
      expected[place] = nil
      return readAgain(place)
    }
    guard record.offset > first, let failure = failure(at: first..<record.offset, of: place, record.timestamp) else {
      return event
    }
    expected[place] = nil
    return failure
  }

  /// Nil if the record after the gap may pass.
  private func failure(at gap: Range<Int64>, of place: Place, _ timestamp: Int64) -> GroupMember.Event? {
    let partition: PartitionName = name(of: place)
    if knownIncomplete.contains(place), accepts(partition, gap.upperBound) { return nil }
    guard let isLost = try? hasLostRecords(gap, of: partition, timestamp) else { return readAgain(place) }
    guard isLost else { return nil }
    if knownIncomplete.insert(place).inserted {
      // Otherwise the writer would take a missing record for the sign of another log, and rebuild its results.
      writer.compactedTopics.insert(.userActions)
      return readAgain(place)
    }
    // A claim begins with the last record of the results, which they do not need.
    if gap.upperBound <= writer.offsets(of: partition)?.next ?? 0 { return nil }
    return repeated(Refusal(end: gap.upperBound, isDue: .now), at: place)
  }

  /// `timestamp` is that of the record after the gap.
  private func hasLostRecords(_ gap: Range<Int64>, of partition: PartitionName, _ timestamp: Int64) throws -> Bool {
    let log = try EventLog(partition, in: logs)
    if gap.lowerBound < log.start {
      guard let edition = log.edition else { return true }
      if edition.completeFrom.map({ gap.lowerBound < $0 }) ?? (timestamp < edition.completeSince) { return true }
    }
    var next: Int64 = max(gap.lowerBound, log.start)
    while next <= gap.upperBound {
      let piece: LogPiece = try logs.read(.events(partition), from: next, upTo: gap.upperBound + 1)
      if piece.hasHoles { return true }
      guard piece.next > next else { throw ErasureError.outOfRange(.events(partition)) }
      next = piece.next
    }
    return false
  }

  /// The error is reported each second, because a write of earlier records clears it.
  private func repeated(_ refusal: Refusal, at place: Place) -> GroupMember.Event {
    refusals[place] = nil
    if accepts(name(of: place), refusal.end) { return readAgain(place) }
    refusals[place] = Refusal(end: refusal.end, isDue: .now + .seconds(1))
    return .failed(GroupMember.Failure(.passing, place, ClientError(code: -1, LogGap.refusal)))
  }

  /// Makes the consumer claim the partition again.
  private func readAgain(_ place: Place) -> GroupMember.Event {
    .failed(GroupMember.Failure(.offsetOutOfRange, place, ClientError(code: -1, "a gap must be read again")))
  }

  private func name(of place: Place) -> PartitionName { PartitionName(.userActions, place.partition) }

  var hasLostPartitions: Bool { base.hasLostPartitions }

  func commit(_ offsets: [GroupMember.Partition: Int64]) { base.commit(offsets) }

  func ranges(of places: [GroupMember.Partition], timeoutMilliseconds: Int32) throws(ClientError)
    -> [GroupMember.Partition: Range<Int64>]
  {
    var ranges = try base.ranges(of: places, timeoutMilliseconds: timeoutMilliseconds)
    // The topic may have been replaced since.
    renumbered = renumbered.filter { (try? EventLog(name(of: $0), in: logs))?.awaitsHistory ?? true }
    for place in renumbered { ranges[place] = ranges[place]?.clamped(to: 1..<Int64.max) }
    return ranges
  }

  func partitionCount(ofTopic topic: Int, timeoutMilliseconds: Int32) throws(ClientError) -> Int32 {
    try base.partitionCount(ofTopic: topic, timeoutMilliseconds: timeoutMilliseconds)
  }
}
