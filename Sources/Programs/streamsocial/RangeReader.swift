import CommandLineTool
import KafkaClient
import Primitives
import Records

/// Reads partitions of a topic between two places, also when leaders die.
struct RangeReader {
  private struct Position {
    var partition: Int32
    var next: Int64
    /// Reading stops before this offset. Nil: it never stops.
    var end: Int64?
    var isDone: Bool { end.map { next >= $0 } ?? false }
  }

  private var reader: TopicReader
  private var positions: [Position] = []
  /// How long to retry without any success.
  private let patience: Duration

  init(_ arguments: Arguments) async throws {
    patience = SharedOptions.patience(arguments)
    reader = try await SharedOptions.reader(arguments)
    let stopsAtEnd = arguments[Consume.exitAtEnd]
    let range = try Consume.range(arguments) ?? OffsetRange(from: stopsAtEnd ? .start : .end)
    let chosen = try Consume.chosen(arguments)
    if let unknown = chosen?.first(where: { id in !reader.topic.partitions.contains { $0.id == id } }) {
      throw BrokerError.refused(
        code: .unknownTopicOrPartition,
        message: "\(reader.topic.name) has no partition \(unknown), only \(reader.topic.partitions.count) partitions, numbered from 0")
    }
    for partition in reader.topic.partitions.map(\.id) where chosen?.contains(partition) ?? true {
      var position = Position(partition: partition, next: try await place(range.from, partition))
      if let to = range.to { position.end = try await place(to, partition) }
      if stopsAtEnd {
        let last = try await offset(of: partition, at: .latest)
        position.end = min(position.end ?? last, last)
      }
      positions.append(position)
    }
  }

  private mutating func place(_ place: OffsetRange.Place, _ partition: Int32) async throws -> Int64 {
    switch place {
    case .start: return try await offset(of: partition, at: .earliest)
    case .end: return try await offset(of: partition, at: .latest)
    case .offset(let offset): return offset
    case .afterStart(let count): return max(0, try await offset(of: partition, at: .earliest).adding(clamping: count))
    case .beforeEnd(let count):
      let first = try await offset(of: partition, at: .earliest)
      return max(first, try await offset(of: partition, at: .latest).subtracting(clamping: count))
    case .time(let time): return try await offset(of: partition, at: .time(time))
    }
  }

  /// An offset by position or time. If all records are older than the time, the end.
  private mutating func offset(of partition: Int32, at spec: OffsetSpec) async throws -> Int64 {
    if let offset = try await reader.offset(of: partition, at: spec) { return offset }
    return try await reader.offset(of: partition, at: .latest) ?? 0
  }

  /// Passes records to `each` until all ends are reached or `each` throws `Enough`.
  mutating func run(_ each: ([RecordFields]) throws -> Void) async throws {
    var silentSince = ContinuousClock.now
    func left() -> Duration { max(.zero, ContinuousClock.now.duration(to: silentSince + patience)) }
    do {
      while positions.contains(where: { !$0.isDone }) {
        let wanted = positions.filter { !$0.isDone }.map { FetchPosition(partition: $0.partition, offset: $0.next) }
        var trouble: BrokerError?
        var positions = positions
        let name = reader.topic.name
        do {
          try await reader.read(wanted, wait: .milliseconds(100), within: left()) { answers in
            for answer in answers {
              guard let index = positions.firstIndex(where: { $0.partition == answer.partition }) else { continue }
              if let error = answer.error {
                trouble = try Self.handle(error, answer, name, &positions[index])
              } else {
                try Self.take(answer, name, &positions[index], each)
              }
            }
          }
        } catch let error as BrokerError {
          trouble = error
        }
        self.positions = positions
        guard let trouble else {
          silentSince = .now
          continue
        }
        guard trouble.maySoonPass, left() > .zero else { throw trouble }
        await reader.recover(within: left())
      }
    } catch is Consume.Enough {}
  }

  /// Returns an error that may pass soon, and throws any other.
  private static func handle(
    _ error: ErrorCode, _ answer: FetchedPartition, _ topic: String, _ position: inout Position
  ) throws -> BrokerError? {
    let place = "\(topic)-\(position.partition)"
    guard error == .offsetOutOfRange else { return .refused(code: error, message: place) }
    // Retention deleted these offsets.
    if answer.logStartOffset > position.next {
      Terminal.printError(
        "\(place): offsets \(position.next) to \(answer.logStartOffset - 1) were deleted; continuing at \(answer.logStartOffset)"
      )
      position.next = answer.logStartOffset
      return nil
    }
    throw BrokerError.refused(code: error, message: "\(place) has no offset \(position.next) yet")
  }

  private static func take(
    _ answer: FetchedPartition, _ topic: String, _ position: inout Position, _ each: ([RecordFields]) throws -> Void
  ) throws {
    var found: [RecordFields] = []
    let end = position.end ?? .max
    position.next = try answer.records(at: position.next..<max(position.next, end)) { record, header in
      found.append(fields(record, header, answer, topic))
      return true
    }
    if !found.isEmpty { try each(found) }
  }

  private static func fields(
    _ record: Record, _ header: RecordBatchHeader, _ answer: FetchedPartition, _ topic: String
  ) -> RecordFields {
    var fields = RecordFields()
    fields.topic = topic
    fields.partition = answer.partition
    fields.offset = record.offset.rawValue
    fields.leaderEpoch = header.leaderEpoch.rawValue
    fields.timestamp = record.timestamp
    fields.key = record.key.map { Array($0) }
    fields.value = record.value.map { Array($0) }
    fields.headers = ((try? record.headers()) ?? []).map { (Array($0.key), $0.value.map { Array($0) }) }
    fields.producerID = header.producerID.rawValue
    fields.producerEpoch = header.producerEpoch
    fields.logStartOffset = answer.logStartOffset
    fields.lastStableOffset = answer.lastStableOffset
    fields.highWatermark = answer.highWatermark
    return fields
  }
}
