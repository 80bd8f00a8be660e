import CRDKafka
import Libc
import Synchronization

/// A record to send with a number.
package struct OutgoingRecord: Sendable {
  /// Index into the producer's topics.
  package var topic: Int
  package var partition: Int32
  /// Empty for no key.
  package var key: [UInt8]
  package var value: [UInt8]
  package var headers: [(name: String, value: [UInt8])]

  package init(
    topic: Int, partition: Int32, key: [UInt8], value: [UInt8], headers: [(name: String, value: [UInt8])] = []
  ) {
    self.topic = topic
    self.partition = partition
    self.key = key
    self.value = value
    self.headers = headers
  }
}

/// An idempotent producer that waits for all in-sync replicas (librdkafka).
///
///     let producer = try Producer(bootstrapServers: "127.0.0.1:9092")
///     let place = try await producer.send(ProducerRecord(topic: "posts", key: "ada", value: "hello"))
///     await producer.finish()
///
/// If you forget to close it, it closes itself when nobody refers to it and all records have their reports.
public final class Producer: Sendable {
  /// Settings for noticing a new leader within tens of milliseconds. By default librdkafka may need seconds. The client
  /// requests metadata all the time, because librdkafka does not search for a new leader of a partition that had no
  /// records in flight.
  public static let quickRecovery: [ClientSetting] = [
    ClientSetting("reconnect.backoff.ms", "10"), ClientSetting("reconnect.backoff.max.ms", "100"),
    ClientSetting("topic.metadata.refresh.interval.ms", "100"),
    ClientSetting("topic.metadata.refresh.fast.interval.ms", "20"),
    ClientSetting("socket.connection.setup.timeout.ms", "2000"), ClientSetting("socket.nagle.disable", "true"),
    ClientSetting("log_level", "2"),
  ]

  struct Handles: @unchecked Sendable {
    let client: OpaquePointer
    let topics: [OpaquePointer]
  }

  let handles: Handles
  /// Handles of topics that were not given at the start.
  let furtherTopics = Mutex<[String: Topic]>([:])
  private let book: DeliveryBook
  let watch: BrokerWatch
  /// Twice the number of calls that use the client now. The lowest bit is set when the client closes. Both are in one
  /// value, so `close` either waits for a call, or the call fails.
  private let uses = Atomic<Int>(0)
  private let pollerHasEnded = Atomic<Bool>(false)

  /// - Parameters:
  ///   - settings: more settings of librdkafka. They replace ours.
  ///   - onTrouble: receives errors after which the producer retries by itself, for example if no broker answers or the
  ///     password is wrong. Called on any thread. It must return quickly, and not close the producer.
  public convenience init(
    bootstrapServers: String, settings: [ClientSetting] = [], security: ClientSecurity = .ofThisProcess,
    onTrouble: (@Sendable (ClientError) -> Void)? = nil
  ) throws(ClientError) {
    try self.init(
      bootstrapServers: bootstrapServers, topics: [], settings: settings, security: security, reports: nil,
      onTrouble: onTrouble)
  }

  /// For measurements: number the records from 0 to `capacity` and send them from one thread. Then `deliveries` has the
  /// result of each record, or `reports` receives it.
  ///
  /// - Parameters:
  ///   - topics: the topics of numbered records.
  ///   - capacity: the number of numbered records.
  ///   - reports: receives the results of numbered records, several at a time, on the producer's own thread. `deliveries`
  ///     then stays empty.
  package init(
    bootstrapServers: String, topics: [String], capacity: Int = 0, settings: [ClientSetting] = [],
    security: ClientSecurity = .ofThisProcess, reports: (@Sendable ([DeliveryReport]) -> Void)? = nil,
    onTrouble: (@Sendable (ClientError) -> Void)? = nil
  ) throws(ClientError) {
    let book = DeliveryBook(capacity: capacity, gathersReports: reports != nil, onTrouble: onTrouble)
    let configuration = try ClientConfiguration.make(
      [
        ClientSetting("bootstrap.servers", bootstrapServers), ClientSetting("client.id", "streamsocial-producer"),
        ClientSetting("acks", "all"), ClientSetting("enable.idempotence", "true"), ClientSetting("linger.ms", "5"),
        ClientSetting("retry.backoff.ms", "20"), ClientSetting("message.timeout.ms", "120000"),
        ClientSetting("queue.buffering.max.messages", "2000000"),
        ClientSetting("queue.buffering.max.kbytes", "1048576"), ClientSetting("partitioner", "murmur2_random"),
      ] + Self.quickRecovery + settings, security)
    let watch = BrokerWatch(configuration, book: book)
    defer { withExtendedLifetime(watch) {} }
    rd_kafka_conf_set_dr_msg_cb(configuration, noteDelivery)
    rd_kafka_conf_set_error_cb(configuration, noteTrouble)
    rd_kafka_conf_set_stats_cb(configuration) { _, statistics, _, opaque in
      if let statistics { BrokerWatch.behind(opaque)?.note(statistics: statistics) }
      return 0
    }
    let client = try ClientConfiguration.client(RD_KAFKA_PRODUCER, configuration, security, own: settings)
    var handles: [OpaquePointer] = []
    for name in topics {
      guard let topic = rd_kafka_topic_new(client, name, nil) else {
        let error = ClientError(rd_kafka_last_error(), doing: "topic \(name)")
        for topic in handles { rd_kafka_topic_destroy(topic) }
        LibraryLogins.destroy(client)
        throw error
      }
      handles.append(topic)
    }
    self.book = book
    self.watch = watch
    topics.forEach(watch.use)
    watch.start(client)
    self.handles = Handles(client: client, topics: handles)
    let reference = Unmanaged.passRetained(self)
    WorkerThread.start { Self.poll(reference, reports) }
  }

  /// Handles the reports until the producer is closed. Takes over the reference.
  private static func poll(_ reference: Unmanaged<Producer>, _ reports: (@Sendable ([DeliveryReport]) -> Void)?) {
    var producer = reference.takeRetainedValue()
    while producer.uses.load(ordering: .acquiring) & 1 == 0 {
      if rd_kafka_poll(producer.handles.client, 20) > 0, let reports {
        let fresh = producer.book.takeReports()
        if !fresh.isEmpty { reports(fresh) }
      }
      guard isKnownUniquelyReferenced(&producer), rd_kafka_outq_len(producer.handles.client) == 0 else { continue }
      // Nobody else can close it or send anything.
      producer.pollerHasEnded.store(true, ordering: .releasing)
      return producer.close()
    }
    producer.pollerHasEnded.store(true, ordering: .releasing)
  }

  /// Begins a call that uses the client. The client is not freed before `leave`. False if it was closed.
  func enter() -> Bool {
    if uses.add(2, ordering: .acquiring).oldValue & 1 == 0 { return true }
    leave()
    return false
  }

  func leave() { uses.subtract(2, ordering: .releasing) }

  /// Sends one record without a number to each given partition, and waits until all are acknowledged. So the first real
  /// records do not wait for connections, metadata or the producer id (which librdkafka requests once a second until it
  /// has one). Blocks. Throws if it takes longer than the limit.
  package func warmUp(
    _ partitions: [(topic: Int, partition: Int32)], value: [UInt8], timeoutMilliseconds: Int64 = 60_000
  ) throws(ClientError) {
    let deadline = MonotonicClock.nanoseconds + timeoutMilliseconds * 1_000_000
    for (topic, partition) in partitions {
      let record = OutgoingRecord(topic: topic, partition: partition, key: [], value: value)
      guard try send(record, number: -1) else { throw ClientError(code: -184, "the queue is full") }
    }
    while book.warmUps.load(ordering: .acquiring) < partitions.count {
      guard MonotonicClock.nanoseconds < deadline else {
        throw ClientError(code: -185, "not all partitions acknowledge")
      }
      MonotonicClock.sleep(until: MonotonicClock.nanoseconds + 2_000_000)
    }
  }

  /// Queues a record. False if the queue is full. With the number −1 there is no report.
  package func send(_ record: OutgoingRecord, number: Int) throws(ClientError) -> Bool {
    try record.value.withUnsafeBufferPointer { value throws(ClientError) in
      try send(
        UnsafeRawBufferPointer(value), key: record.key, topic: record.topic, partition: record.partition,
        headers: record.headers, timestamp: 0, number: number)
    }
  }

  /// The same for a value in the caller's memory, which is copied once. `timestamp`: Unix milliseconds, or 0 for now.
  package func send(
    _ value: UnsafeRawBufferPointer, key: [UInt8], topic: Int, partition: Int32,
    headers: [(name: String, value: [UInt8])], timestamp: Int64, number: Int
  ) throws(ClientError) -> Bool {
    guard enter() else { throw .hasEnded }
    defer { leave() }
    let list = rd_kafka_headers_new(headers.count)
    for header in headers {
      header.value.withUnsafeBytes { value in
        _ = rd_kafka_header_add(list, header.name, -1, value.baseAddress, value.count)
      }
    }
    let error = key.withUnsafeBytes { key in
      streamsocial_produce(
        handles.client, handles.topics[topic], partition, key.isEmpty ? nil : key.baseAddress, key.count,
        value.baseAddress, value.count, list, timestamp, DeliveryTag.number(number))
    }
    if error == RD_KAFKA_RESP_ERR_NO_ERROR { return true }
    rd_kafka_headers_destroy(list)
    if error == RD_KAFKA_RESP_ERR__QUEUE_FULL { return false }
    throw ClientError(error, doing: "produce")
  }

  /// The permanent error after which this producer cannot send, so that you need a new one. Nil while it works, and
  /// after it was closed.
  public var finalError: ClientError? {
    guard enter() else { return nil }
    defer { leave() }
    var text = [CChar](repeating: 0, count: 512)
    let code = rd_kafka_fatal_error(handles.client, &text, text.count)
    guard code != RD_KAFKA_RESP_ERR_NO_ERROR else { return watch.misrouting }
    return ClientError(code: code.rawValue, String(nullTerminated: text))
  }

  package var acknowledgedCount: Int { book.acknowledged.load(ordering: .acquiring) }
  /// Whether the record with this number was acknowledged or has failed.
  package func hasReport(_ number: Int) -> Bool { book.hasReport(number) }
  /// The number of queued and sent records without a report.
  public var pendingCount: Int {
    guard enter() else { return 0 }
    defer { leave() }
    return Int(rd_kafka_outq_len(handles.client))
  }

  /// All results by number. Complete after `flush` returned true.
  package var deliveries: [Delivery] { book.all }

  /// Blocks until every record has its report. False after the timeout, or if the producer was closed.
  public func flush(timeoutMilliseconds: Int32) -> Bool {
    guard enter() else { return false }
    defer { leave() }
    return rd_kafka_flush(handles.client, timeoutMilliseconds) == RD_KAFKA_RESP_ERR_NO_ERROR
  }

  /// Closes the client. Queued records are dropped and reported as failed. Calls from other threads end first, and later
  /// ones fail. Blocks.
  public func close() {
    guard uses.bitwiseOr(1, ordering: .acquiringAndReleasing).oldValue & 1 == 0 else { return }
    while !pollerHasEnded.load(ordering: .acquiring) || uses.load(ordering: .acquiring) != 1 {
      // `flush` returns when there are no records.
      dropRecords()
      MonotonicClock.sleep(until: MonotonicClock.nanoseconds + 2_000_000)
    }
    dropRecords()
    rd_kafka_flush(handles.client, 5_000)
    watch.stop()
    for topic in handles.topics { rd_kafka_topic_destroy(topic) }
    for topic in furtherTopics.withLock({ $0 }).values { rd_kafka_topic_destroy(topic.handle) }
    LibraryLogins.destroy(handles.client)
  }

  private func dropRecords() {
    guard rd_kafka_outq_len(handles.client) > 0 else { return }
    rd_kafka_purge(handles.client, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT)
  }
}
