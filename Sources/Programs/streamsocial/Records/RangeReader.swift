import ClusterHost
import CommandLineTool
import KafkaClient
import Primitives
import RecordInspection
import Records

/// Reads partitions of a topic between two places, also when leaders die.
struct RangeReader {
  private struct Position {
    var partition: Int32
    var next: Int64
    /// Reading stops before this offset. Nil: it never stops.
    var end: Int64?
    /// Where reading should stop, if an open transaction holds back the records from `end` on.
    var heldEnd: Int64?
    var isDone: Bool { end.map { next >= $0 } ?? false }
  }

  private var reader: TopicReader
  private var positions: [Position] = []
  /// How long to retry without any success.
  private let patience: Duration
  private let cluster: ClusterPlace
  /// Whether to go on when records are deleted before they were read.
  private var skipsDeleted = true
  /// Transactional records outside it are left out.
  private var cut: TransactionCut?
  private let topicID: TopicID
  /// Whether it also reads partitions that are added while it runs.
  private let readsNewPartitions: Bool

  var topic: TopicDescription { reader.topic }

  /// The number of offsets that it has yet to read. Nil if it never stops.
  var remaining: Int64? {
    var sum: Int64 = 0
    for position in positions {
      guard let end = position.end else { return nil }
      sum = sum.adding(clamping: max(0, end.subtracting(clamping: position.next)))
    }
    return sum
  }

  /// Reads what the options of `consume` ask for.
  init(_ arguments: Arguments) async throws {
    let stopsAtEnd = arguments[Consume.exitAtEnd]
    let range = try Consume.range(arguments) ?? OffsetRange(from: stopsAtEnd ? .start : .end)
    try await self.init(arguments, range, of: try Consume.chosen(arguments), stopsAtEnd: stopsAtEnd)
  }

  /// Reads all records that exist now, or fails.
  init(whole arguments: Arguments) async throws {
    try await self.init(arguments, OffsetRange(from: .start), of: nil, stopsAtEnd: true)
    skipsDeleted = false
  }

  private init(_ arguments: Arguments, _ range: OffsetRange, of chosen: [Int32]?, stopsAtEnd: Bool) async throws {
    patience = SharedOptions.patience(arguments)
    cluster = SharedOptions.place(arguments)
    reader = try await SharedOptions.reader(arguments)
    topicID = reader.topic.id
    readsNewPartitions = chosen == nil && range.to == nil && !stopsAtEnd
    if let unknown = chosen?.first(where: { id in !reader.topic.partitions.contains { $0.id == id } }) {
      throw BrokerError.refused(
        code: .unknownTopicOrPartition,
        message: "\(reader.topic.name) has no partition \(unknown), only \(reader.topic.partitions.count) partitions, numbered from 0")
    }
    for partition in reader.topic.partitions.map(\.id) where chosen?.contains(partition) ?? true {
      var position = Position(partition: partition, next: try await place(range.from, partition))
      if let to = range.to, to != .end { position.end = try await place(to, partition) }
      if stopsAtEnd || range.to == .end {
        let acknowledged = try await reader.offset(of: partition, at: .latest, isolation: .readUncommitted) ?? 0
        let wanted = min(position.end ?? .max, acknowledged)
        let stable = try await offset(of: partition, at: .latest)
        position.end = min(wanted, stable)
        if max(stable, position.next) < wanted { position.heldEnd = wanted }
      }
      positions.append(position)
    }
  }

  /// Waits until no open transaction holds back wanted records, so that `run` reads them, too.
  mutating func waitForTransactions(_ limit: Duration) async throws {
    let deadline = ContinuousClock.now + limit
    var progress = ProgressLine()
    defer { progress.clear() }
    for (index, position) in positions.enumerated() {
      guard let wanted = position.heldEnd else { continue }
      while case let stable = try await offset(of: position.partition, at: .latest), stable < wanted {
        let reason = "an open transaction holds back offsets \(stable) to \(wanted - 1) of \(topic.name)-\(position.partition)"
        guard .now < deadline else {
          throw ClusterError(
            .timeout,
            "\(reason). Try again when it has ended. To find it: \(cluster.command("transactions list --open"))")
        }
        progress.show("waiting: \(reason)")
        try await Task.sleep(for: .milliseconds(50))
      }
      positions[index].end = wanted
    }
  }

  /// Lets `run` also read what was committed since the start.
  mutating func extendToPresent() async throws {
    for (index, position) in positions.enumerated() {
      let end = try await offset(of: position.partition, at: .latest)
      positions[index].end = end
    }
  }

  /// The same, but only whole transactions.
  mutating func extend(to cut: TransactionCut, waiting limit: Duration) async throws {
    self.cut = cut
    for (index, position) in positions.enumerated() { positions[index].heldEnd = cut.ends[position.partition] }
    try await waitForTransactions(limit)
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

  /// Passes records to `each` until all ends are reached.
  mutating func run(_ each: ([RecordFields]) throws -> Void) async throws {
    var silentSince = ContinuousClock.now
    var earlier: BrokerError?
    var nextCheck = ContinuousClock.now + .seconds(1)
    func left() -> Duration { max(.zero, ContinuousClock.now.duration(to: silentSince + patience)) }
    while positions.contains(where: { !$0.isDone }) {
      let wanted = positions.filter { !$0.isDone }.map { FetchPosition(partition: $0.partition, offset: $0.next) }
      var trouble: BrokerError?
      var positions = positions
      let (name, skipsDeleted, cut) = (topic.name, self.skipsDeleted, self.cut)
      do {
        try await reader.read(wanted, wait: .milliseconds(100), within: left()) { answers in
          for answer in answers {
            guard let index = positions.firstIndex(where: { $0.partition == answer.partition }) else { continue }
            if answer.error == .offsetOutOfRange, !skipsDeleted {
              throw ClusterError(
                .notPossible, "records of \(name)-\(answer.partition) were deleted before they were read. Try again")
            } else if let error = answer.error {
              trouble = try Self.handle(error, answer, name, &positions[index])
            } else {
              try Self.take(answer, name, cut, &positions[index], each)
            }
          }
        }
      } catch let error as BrokerError {
        trouble = error
      }
      self.positions = positions
      guard let trouble else {
        if .now >= nextCheck || positions.allSatisfy(\.isDone) {
          await reader.checkTopic()
          try followTopic()
          nextCheck = .now + .seconds(1)
        }
        (silentSince, earlier) = (.now, nil)
        continue
      }
      guard trouble.maySoonPass else { throw trouble }
      // The last try fails because its time is cut short. The one before it has the reason.
      guard left() > .milliseconds(50) else { throw earlier ?? trouble }
      earlier = trouble
      await reader.recover(within: left())
      try followTopic()
    }
  }

  /// Applies the topic's latest metadata.
  private mutating func followTopic() throws(ClusterError) {
    guard topic.id == topicID else {
      throw ClusterError(
        .notPossible,
        "\(topic.name) was deleted and created again while it was being read, so records may be missing. Try again")
    }
    guard readsNewPartitions else { return }
    let added = Set(topic.partitions.map(\.id)).subtracting(positions.map(\.partition))
    positions += added.sorted().map { Position(partition: $0, next: 0) }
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
    _ answer: FetchedPartition, _ topic: String, _ cut: TransactionCut?, _ position: inout Position,
    _ each: ([RecordFields]) throws -> Void
  ) throws {
    var found: [RecordFields] = []
    let end = position.end ?? .max
    do {
      position.next = try answer.records(at: position.next..<max(position.next, end)) { record, header in
        let (offset, producer) = (record.offset.rawValue, header.producerID.rawValue)
        if !header.isTransactional || cut?.contains(offset: offset, in: answer.partition, ofProducer: producer) != false {
          found.append(fields(record, header, answer, topic))
        }
        return true
      }
    } catch let error as RecordError {
      try each(found)
      throw ClusterError(.notPossible, "\(topic)-\(answer.partition) has a damaged batch: \(error)")
    }
    if !found.isEmpty { try each(found) }
  }

  private static func fields(
    _ record: Record, _ header: RecordBatchHeader, _ answer: FetchedPartition, _ topic: String
  ) -> RecordFields {
    var fields = RecordFields(record, partition: answer.partition)
    fields.topic = topic
    fields.leaderEpoch = header.leaderEpoch.rawValue
    fields.producerID = header.producerID.rawValue
    fields.producerEpoch = header.producerEpoch
    fields.logStartOffset = answer.logStartOffset
    fields.lastStableOffset = answer.lastStableOffset
    fields.highWatermark = answer.highWatermark
    return fields
  }
}
