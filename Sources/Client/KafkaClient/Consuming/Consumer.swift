import CRDKafka
import Primitives
import Synchronization

/// A record that was read.
public struct ConsumedRecord: Sendable, Equatable {
  /// A name and a value that travel with a record. Names can repeat.
  public struct Header: Sendable, Equatable {
    public var name: String
    public var value: [UInt8]?

    public init(_ name: String, _ value: [UInt8]?) {
      self.name = name
      self.value = value
    }
  }

  public var topic: String
  public var partition: Int32
  public var offset: Int64
  /// Milliseconds since 1970, or −1 if the record has no timestamp.
  public var timestamp: Int64
  public var key: [UInt8]?
  public var value: [UInt8]?
  public var headers: [Header]

  public init(
    topic: String, partition: Int32, offset: Int64, timestamp: Int64 = -1, key: [UInt8]? = nil, value: [UInt8]?,
    headers: [Header] = []
  ) {
    self.topic = topic
    self.partition = partition
    self.offset = offset
    self.timestamp = timestamp
    self.key = key
    self.value = value
    self.headers = headers
  }

  /// The partition that it is in.
  public var topicPartition: TopicPartition { TopicPartition(topic, PartitionID(partition)) }
  /// The value as text. Bytes that are not UTF-8 are replaced.
  public var text: String { String(decoding: value ?? [], as: UTF8.self) }
}

/// Reads topics with librdkafka, as a member of a consumer group, or fixed partitions without a group.
///
///     let consumer = try Consumer(bootstrapServers: "127.0.0.1:9092", topics: ["posts"], group: "readers")
///     for try await record in consumer.records { print(record.text) }
///
/// A record counts as processed when you ask for the next one. If a member dies, another one continues after the last
/// processed record. So a record that was being processed is read again.
public final class Consumer: Sendable {
  /// Where to begin in partitions that the group has never read.
  public enum Start: String, Sendable {
    case earliest
    /// With new records.
    case latest
  }

  package enum Event: Sendable {
    case record(ConsumedRecord)
    /// The present end of this partition.
    case end(topic: String, partition: Int32)
    /// An error after which librdkafka continues by itself.
    case trouble(ClientError)
  }

  private let queue: ConsumerQueue
  private let ends: PartitionEnds
  private let onTrouble: (@Sendable (ClientError) -> Void)?

  /// Joins the group, which assigns the topics' partitions to its members.
  ///
  /// - Parameters:
  ///   - settings: more settings of librdkafka. They replace ours.
  ///   - onTrouble: receives errors after which `records` continues by itself, for example if no broker answers or the
  ///     password is wrong. Called while a task waits for the next record.
  public init(
    bootstrapServers: String, topics: [String], group: String, from start: Start = .earliest,
    settings: [ClientSetting] = [], security: ClientSecurity = .ofThisProcess,
    onTrouble: (@Sendable (ClientError) -> Void)? = nil
  ) throws(ClientError) {
    self.onTrouble = onTrouble
    ends = PartitionEnds(bootstrapServers: bootstrapServers, security: security)
    queue = try ConsumerQueue(
      bootstrapServers: bootstrapServers, topics: topics, answersRebalances: false,
      settings: [
        ClientSetting("client.id", "streamsocial-consumer"), ClientSetting("group.id", group),
        ClientSetting("enable.auto.commit", "true"), ClientSetting("auto.commit.interval.ms", "500"),
        ClientSetting("enable.auto.offset.store", "false"), ClientSetting("auto.offset.reset", start.rawValue),
        ClientSetting("enable.partition.eof", "true"), ClientSetting("session.timeout.ms", "10000"),
        ClientSetting("heartbeat.interval.ms", "1000"), .boundsJoinDelay,
      ] + settings, security)
    try queue.subscribe(as: group)
  }

  /// Reads these partitions from their first offset, without a group. To start elsewhere, call `seek` before you ask
  /// for records.
  public convenience init(
    bootstrapServers: String, partitions: [(topic: String, partition: Int32)], settings: [ClientSetting] = [],
    security: ClientSecurity = .ofThisProcess, onTrouble: (@Sendable (ClientError) -> Void)? = nil
  ) throws(ClientError) {
    try self.init(
      bootstrapServers: bootstrapServers, partitions: partitions, starts: [:], settings: settings, security: security,
      onTrouble: onTrouble)
  }

  /// - Parameter starts: where to begin. librdkafka asks for the first offset of each other partition in a request of
  ///   its own, and a busy broker takes many seconds for hundreds of them.
  package init(
    bootstrapServers: String, partitions: [(topic: String, partition: Int32)], starts: [TopicPartition: Int64],
    settings: [ClientSetting], security: ClientSecurity = .ofThisProcess,
    onTrouble: (@Sendable (ClientError) -> Void)? = nil
  ) throws(ClientError) {
    self.onTrouble = onTrouble
    ends = PartitionEnds(bootstrapServers: bootstrapServers, security: security)
    var topics: [String] = []
    for (topic, _) in partitions where !topics.contains(topic) { topics.append(topic) }
    queue = try ConsumerQueue(
      bootstrapServers: bootstrapServers, topics: topics, answersRebalances: false,
      settings: [
        ClientSetting("client.id", "streamsocial-consumer"), ClientSetting("group.id", "streamsocial-reader"),
        ClientSetting("enable.auto.commit", "false"), ClientSetting("enable.partition.eof", "true"),
        ClientSetting("auto.offset.reset", "error"),
      ] + settings, security)
    var offsets: [ConsumerQueue.Place: Int64] = [:]
    for (topic, partition) in partitions {
      guard let index = topics.firstIndex(of: topic) else { continue }
      let start = starts[TopicPartition(topic, PartitionID(partition))]
      offsets[.init(topic: index, partition: partition)] = start ?? Int64(RD_KAFKA_OFFSET_BEGINNING)
    }
    try queue.assign(offsets, doing: "read partitions")
  }

  /// All records as they arrive, until the consumer is closed or the task is cancelled. Throws permanent errors, for
  /// example if a topic does not exist or was deleted, or at a damaged batch.
  public var records: Records { Records(consumer: self) }

  /// The records that a consumer reads.
  public struct Records: AsyncSequence, Sendable {
    fileprivate let consumer: Consumer

    public struct AsyncIterator: AsyncIteratorProtocol {
      fileprivate let consumer: Consumer
      fileprivate var last: ConsumedRecord?

      public mutating func next() async throws -> ConsumedRecord? {
        if let last { consumer.passed(last) }
        last = nil
        let queue = consumer.queue
        while let event = try await queue.next({ Consumer.event($0, queue) })?.get() {
          switch event {
          case .record(let record):
            last = record
            return record
          case .trouble(let error): consumer.onTrouble?(error)
          case .end: continue
          }
        }
        return nil
      }
    }

    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(consumer: consumer) }
  }

  /// Blocks this thread until the next event. Nil after the timeout. Throws permanent errors.
  ///
  /// - Parameter confirmsEnds: reports a partition's end only if no older acknowledged record follows it.
  package func next(timeoutMilliseconds: Int32, confirmsEnds: Bool = true) throws(ClientError) -> Event? {
    let confirmed = ends.poll { assignment.map { TopicPartition($0.topic, PartitionID($0.partition)) } }
    if let confirmed { return confirmed }
    return try queue.next(timeoutMilliseconds: timeoutMilliseconds) { event -> Result<Event, ClientError>? in
      guard confirmsEnds, case .end(let place, let offset) = event else { return Self.event(event, queue) }
      ends.add(TopicPartition(queue.topics[place.topic], PartitionID(place.partition)), fetchedEnd: offset)
      return nil
    }?.get()
  }

  /// Marks a record as processed. The next commit includes it. A loop over `records` needs this only before it ends,
  /// because it asks for no next record then.
  public func done(_ record: ConsumedRecord) {
    guard let place = try? queue.place(of: record.topicPartition) else { return }
    try? queue.withControl { $0.store(place, next: record.offset + 1) }
  }

  /// Continues a partition at this offset, for example to read records again. `Admin` finds the offsets of a
  /// partition's start and end, and of a time.
  ///
  /// If you go back to the last record that you got, or further, it does not count as processed. If this process then
  /// dies before it has caught up, another member continues where this one had been before.
  ///
  /// If the log does not have the offset, a member of a group continues where `from` says. Without a group, `records`
  /// throws, and the partition waits for another `seek`.
  ///
  /// Throws if the partition is not assigned to this consumer. The group may have given it to another member.
  public func seek(_ partition: TopicPartition, to offset: Int64) throws(ClientError) {
    let place = try queue.place(of: partition)
    guard offset >= 0 else {
      throw ClientError(
        code: RD_KAFKA_RESP_ERR__INVALID_ARG.rawValue, "\(partition) cannot continue at \(offset); offsets begin at 0")
    }
    try queue.withControl { control throws(ClientError) in
      guard control.isAssigned(place) else {
        throw ClientError(
          code: RD_KAFKA_RESP_ERR__STATE.rawValue,
          "\(partition) is not assigned to this consumer; seek when you get a record from it")
      }
      try control.seek(place, to: offset)
    }
  }

  /// Delivers no more records of these partitions until you call `resume`. The consumer keeps the partitions, so other
  /// members of its group do not get the records either. If a rebalance takes a partition away and gives it back, it is
  /// still paused.
  ///
  /// Meanwhile, a task must wait for records, even if all partitions are paused. Otherwise the group gives them to
  /// others after five minutes (`max.poll.interval.ms`).
  public func pause(_ partitions: [TopicPartition]) throws(ClientError) {
    let places = try partitions.map { partition throws(ClientError) in try queue.place(of: partition) }
    try queue.withControl { control in places.forEach(control.pause) }
  }

  /// Continues paused partitions where they were. Others are not affected.
  public func resume(_ partitions: [TopicPartition]) throws(ClientError) {
    let places = try partitions.map { partition throws(ClientError) in try queue.place(of: partition) }
    try queue.withControl { control in places.forEach(control.resume) }
  }

  /// The reader asks for the next record. So this one is processed, unless `seek` went back to it or further.
  private func passed(_ record: ConsumedRecord) {
    guard let place = try? queue.place(of: record.topicPartition) else { return }
    try? queue.withControl { control in
      control.store(place, next: control.hasReturned(place, to: record.offset) ? record.offset : record.offset + 1)
    }
  }

  /// The partitions that are assigned to this consumer now.
  package var assignment: [(topic: String, partition: Int32)] {
    let found = try? queue.withClient { client throws(ClientError) -> [ConsumerQueue.Place] in
      var list: UnsafeMutablePointer<rd_kafka_topic_partition_list_t>?
      guard rd_kafka_assignment(client, &list) == RD_KAFKA_RESP_ERR_NO_ERROR, let list else { return [] }
      defer { rd_kafka_topic_partition_list_destroy(list) }
      return queue.places(list)
    }
    return (found ?? []).map { (queue.topics[$0.topic], $0.partition) }
  }

  /// Commits processed records, leaves the group and closes the client. Blocks.
  public func close() { queue.close() }

  /// The same for tasks.
  public func finish() async { await WorkerThread.run { [queue] in queue.close() } }

  private static func event(_ event: ConsumerQueue.Event, _ queue: ConsumerQueue) -> Result<Event, ClientError>? {
    switch event {
    case .record(_, let record): return .success(.record(record))
    case .end(let place, _): return .success(.end(topic: queue.topics[place.topic], partition: place.partition))
    case .assigned, .revoked: return nil
    case .failed(let failure):
      switch rd_kafka_resp_err_t(failure.error.code) {
      // librdkafka gives up a deleted partition for good, even if its topic is created again.
      case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART, RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION: return .failure(failure.error)
      // librdkafka continues after a damaged batch, so its records would be lost without a word.
      case RD_KAFKA_RESP_ERR__BAD_MSG, RD_KAFKA_RESP_ERR__BAD_COMPRESSION:
        guard let place = failure.place else { return .success(.trouble(failure.error)) }
        let text = "\(queue.topics[place.topic])-\(place.partition) has a damaged batch: \(failure.error)"
        return .failure(ClientError(code: failure.error.code, text))
      default: return failure.kind == .passing ? .success(.trouble(failure.error)) : .failure(failure.error)
      }
    }
  }

  static func record(
    _ message: UnsafePointer<rd_kafka_message_t>, _ topic: String, onlyValue: Bool
  ) -> ConsumedRecord {
    ConsumedRecord(
      topic: topic, partition: message.pointee.partition, offset: message.pointee.offset,
      timestamp: rd_kafka_message_t.timestamp(of: message),
      key: onlyValue ? nil : bytes(message.pointee.key, message.pointee.key_len),
      value: bytes(message.pointee.payload, message.pointee.len), headers: onlyValue ? [] : headers(message))
  }

  private static func bytes(_ start: UnsafeRawPointer?, _ count: Int) -> [UInt8]? {
    start.map { Array(UnsafeRawBufferPointer(start: $0, count: count)) }
  }

  private static func headers(_ message: UnsafePointer<rd_kafka_message_t>) -> [ConsumedRecord.Header] {
    var list: OpaquePointer?
    guard rd_kafka_message_headers(message, &list) == RD_KAFKA_RESP_ERR_NO_ERROR, let list else { return [] }
    var result: [ConsumedRecord.Header] = []
    var name: UnsafePointer<CChar>?
    var value: UnsafeRawPointer?
    var size = 0
    while rd_kafka_header_get_all(list, result.count, &name, &value, &size) == RD_KAFKA_RESP_ERR_NO_ERROR,
      let found = name
    {
      result.append(ConsumedRecord.Header(String(cString: found), bytes(value, size)))
    }
    return result
  }
}
