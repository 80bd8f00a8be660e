import Feeds
import KafkaClient
import Sinks
import Social
import Synchronization

/// Reads new records of the platform's topics on its own thread.
final class LogTail: Sendable {
  enum Event: Sendable {
    /// Reading a partition starts at this offset. Reported again if the log was truncated, or records were skipped.
    /// From `unread` on, older records are reported as `found`.
    case began(partition: Int, offset: Int64, unread: Int64)
    /// A record that was in the log before reading started. Streams do not get it.
    case found(partition: Int, offset: Int64)
    /// Follows `began` after a gap. A lock or a block may be in it, so only results that have reached `end` are complete.
    case skipped(partition: Int, end: Int64)
    case read(StreamEntry, IDUse? = nil)
  }

  private let isStopping = Atomic<Bool>(false)

  /// The largest number of events to deliver at once.
  private static let batch = 1000
  /// The largest number of offsets before the end to search for records that the results lack.
  private static let search: Int64 = 1000

  /// `deliver` gets all events in order, on this thread.
  init(
    bootstrapServers: String, _ results: SocialReader, _ partitions: PartitionNumbers,
    deliver: @escaping @Sendable ([Event]) -> Void
  ) throws(ClientError) {
    let source = Source(
      try LogReader(
        bootstrapServers: bootstrapServers, partitions,
        settings: [ClientSetting("fetch.wait.max.ms", "500"), ClientSetting("queued.max.messages.kbytes", "4096")]),
      results)
    WorkerThread.start { [self] in
      while !isStopping.load(ordering: .acquiring) {
        let events = source.next()
        if !events.isEmpty { deliver(events) }
      }
      source.log.close()
    }
  }

  func stop() { isStopping.store(true, ordering: .releasing) }

  /// Data that only the thread uses.
  private final class Source: @unchecked Sendable {
    let log: LogReader
    private let results: SocialReader
    /// The ends of partitions when reading started, by the partitions' numbers.
    private var ends: [Int: Int64] = [:]

    init(_ log: LogReader, _ results: SocialReader) {
      self.log = log
      self.results = results
    }

    /// Records that were deleted before they were read are reported as lost.
    func next() -> [Event] {
      var events: [Event] = []
      var progress: [[PartitionName: SocialReader.Progress]?] = []
      let starts = log.begin { name, range in
        if progress.isEmpty { progress = Sink.allCases.map { try? results.progress(of: $0) } }
        return LogTail.unread(range, progress.compactMap { $0?[name]?.next })
      }
      for start in starts {
        ends[start.partition] = start.end
        if let gap = start.gap { events.append(.read(gap)) }
        events.append(.began(partition: start.partition, offset: start.end, unread: start.offset))
        if start.gap != nil { events.append(.skipped(partition: start.partition, end: start.end)) }
      }
      log.read { record, name, number in
        if record.offset < ends[number] ?? 0 {
          events.append(.found(partition: number, offset: record.offset))
        } else {
          let entry = StreamEntry(record, name, number, of: log.partitions.counts[.userActions])
          events.append(.read(entry, use(by: record, in: name)))
        }
        return events.count < LogTail.batch
      }
      return events
    }

    private func use(by record: LogRecord, in name: PartitionName) -> IDUse? {
      guard name.topic == .userActions,
        case .event(let event) = RecordCheck.content(of: record, in: name, log.partitions.counts)
      else { return nil }
      return IDUse(event, partition: name.partition)
    }
  }

  /// The offset from which on results may lack records. The end of the log does not show this, because transaction
  /// markers have offsets, too. `next` has the offsets that the results have reached.
  static func unread(_ log: Range<Int64>, _ next: [Int64]) -> Int64 {
    let first = max(log.lowerBound, log.upperBound - search)
    return next.filter { (first..<log.upperBound).contains($0) }.min() ?? log.upperBound
  }
}
