import Erasure
import KafkaClient
import Sinks
import Social

/// Gives a consumer the records that erasure has moved to the history, as if the log still had them.
package final class HistorySource<Base: RecordSource>: RecordSource {
  private let base: Base
  private let topics: [SocialTopic]
  private let logs: any Logs
  private let reportGap: (SocialTopic) -> Void
  /// The partitions whose logs do not begin at 0.
  private var histories: [GroupMember.Partition: EventLog] = [:]
  /// The next offset of those that are read from their history now.
  private var behind: [GroupMember.Partition: Int64] = [:]
  /// That of the others, while there are such.
  private var current: [GroupMember.Partition: Int64] = [:]
  private var ready: (place: GroupMember.Partition, records: ArraySlice<StoredRecord>)?
  /// Those whose last read has failed, with the time of the next try.
  private var resting: [GroupMember.Partition: ContinuousClock.Instant] = [:]

  /// `reportGap` is called before `ranges` returns one that begins at 0, but lacks later records.
  package init(_ base: Base, topics: [SocialTopic], logs: any Logs, reportGap: @escaping (SocialTopic) -> Void) {
    self.base = base
    self.topics = topics
    self.logs = logs
    self.reportGap = reportGap
  }

  package func ranges(of places: [GroupMember.Partition], timeoutMilliseconds: Int32) throws(ClientError)
    -> [GroupMember.Partition: Range<Int64>]
  {
    var ranges = try base.ranges(of: places, timeoutMilliseconds: timeoutMilliseconds)
    for (place, range) in ranges {
      guard range.lowerBound > 0 else {
        histories[place] = nil
        continue
      }
      if histories[place]?.start != range.lowerBound || histories[place]?.awaitsHistory == true {
        do { histories[place] = try EventLog(PartitionName(topics[place.topic], place.partition), in: logs) } catch {
          throw ClientError(code: -1, "\(error)")
        }
      }
      guard let log = histories[place] else { continue }
      let isWhole: Bool = log.isWhole || log.awaitsHistory
      let first: Int64 = isWhole ? 0 : log.first
      if first == 0, !isWhole { reportGap(topics[place.topic]) }
      ranges[place] = min(first, range.upperBound)..<range.upperBound
    }
    return ranges
  }

  package func start(at offsets: [GroupMember.Partition: Int64]) throws(ClientError) {
    behind = offsets.filter { $0.value < histories[$0.key]?.start ?? 0 }
    current = offsets.filter { behind[$0.key] == nil }
    ready = nil
    try base.start(at: current)
  }

  package func stop() throws(ClientError) {
    behind = [:]
    current = [:]
    ready = nil
    try base.stop()
  }

  package func next(timeoutMilliseconds: Int32) -> GroupMember.Event? {
    if behind.isEmpty { return base.next(timeoutMilliseconds: timeoutMilliseconds) }
    if let place = ready?.place, let record = ready?.records.popFirst() {
      let consumed = ConsumedRecord(
        topic: "", partition: place.partition, offset: record.offset, timestamp: record.timestamp, value: record.value)
      return .record(place, consumed)
    }
    let due = behind.filter { resting[$0.key].map { $0 <= .now } ?? true }.min { $0.value < $1.value }
    // Users wait for the new records.
    if let event = base.next(timeoutMilliseconds: due == nil ? timeoutMilliseconds : 0) {
      if case .record(let place, let record) = event { current[place] = record.offset + 1 }
      return event
    }
    guard let (place, offset) = due else { return nil }
    do {
      try readHistory(of: place, from: offset)
      return next(timeoutMilliseconds: 0)
    } catch {
      resting[place] = .now + .seconds(1)
      return .failed(GroupMember.Failure(.passing, place, ClientError(code: -1, "\(error)")))
    }
  }

  private func readHistory(of place: GroupMember.Partition, from offset: Int64) throws {
    guard offset < histories[place]?.start ?? 0, let piece = try histories[place]?.read(from: offset) else {
      try base.start(at: current.merging([place: offset]) { $1 })
      current[place] = offset
      behind[place] = nil
      return
    }
    ready = (place, piece.records[...])
    behind[place] = piece.next
  }

  package var hasLostPartitions: Bool { base.hasLostPartitions }

  package func commit(_ offsets: [GroupMember.Partition: Int64]) { base.commit(offsets) }

  package func partitionCount(ofTopic topic: Int, timeoutMilliseconds: Int32) throws(ClientError) -> Int32 {
    try base.partitionCount(ofTopic: topic, timeoutMilliseconds: timeoutMilliseconds)
  }
}
