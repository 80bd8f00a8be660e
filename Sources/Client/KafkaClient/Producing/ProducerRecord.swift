import CRDKafka
import Synchronization

/// A record to write.
public struct ProducerRecord: Sendable, Equatable {
  public var topic: String
  /// If nil, the key decides, as in Kafka's own clients. Without a key, it can be any partition.
  public var partition: Int32?
  public var key: [UInt8]?
  /// Nil for a tombstone, which deletes the key in a compacted topic.
  public var value: [UInt8]?
  public var headers: [ConsumedRecord.Header]
  /// Milliseconds since 1970. Nil or 0 for now.
  public var timestamp: Int64?

  public init(
    topic: String, partition: Int32? = nil, key: [UInt8]? = nil, value: [UInt8]?,
    headers: [ConsumedRecord.Header] = [], timestamp: Int64? = nil
  ) {
    self.topic = topic
    self.partition = partition
    self.key = key
    self.value = value
    self.headers = headers
    self.timestamp = timestamp
  }

  public init(topic: String, key: String? = nil, value: String) {
    self.init(topic: topic, key: key.map { Array($0.utf8) }, value: Array(value.utf8))
  }
}

extension Producer {
  /// A topic's handle in librdkafka. It is valid as long as the client.
  struct Topic: @unchecked Sendable { let handle: OpaquePointer }

  /// Sends a record. When all in-sync replicas have it, returns its partition and offset. Waits while the producer's
  /// queue is full. If the task is cancelled, throws at once, and the record may be written nevertheless.
  @discardableResult
  public func send(_ record: ProducerRecord) async throws(ClientError) -> (partition: Int32, offset: Int64) {
    let delivery = try await delivered(record)
    guard delivery.error == 0 else { throw ClientError(rd_kafka_resp_err_t(delivery.error), doing: "produce") }
    return (delivery.partition, delivery.offset)
  }

  private func delivered(_ record: ProducerRecord) async throws(ClientError) -> Delivery {
    // A loop that retries in a cancelled task must not write the record each time.
    if Task.isCancelled { throw .cancelled }
    let (deliveries, tell) = AsyncStream.makeStream(of: Delivery.self)
    while true {
      let isQueued = try send(record) { delivery in _ = tell.yield(delivery) }
      if isQueued { break }
      do { try await Task.sleep(for: .milliseconds(5)) } catch { throw .cancelled }
    }
    var delivery = deliveries.makeAsyncIterator()
    guard let first = await delivery.next() else { throw .cancelled }
    return first
  }

  /// Queues a record. False if the queue is full. `delivered` is called once with the result, on any thread. It must
  /// return quickly, and not close the producer.
  public func send(
    _ record: ProducerRecord, delivered: @escaping @Sendable (Delivery) -> Void
  ) throws(ClientError) -> Bool {
    guard enter() else { throw .hasEnded }
    defer { leave() }
    let topic = try topic(named: record.topic)
    let headers = rd_kafka_headers_new(record.headers.count)
    for header in record.headers {
      Self.withBytes(header.value) { value, size in
        _ = rd_kafka_header_add(headers, header.name, -1, value, size)
      }
    }
    let tag = DeliveryTag.receiver(DeliveryReceiver(delivered))
    let error = Self.withBytes(record.key) { key, keySize in
      Self.withBytes(record.value) { value, valueSize in
        streamsocial_produce(
          handles.client, topic.handle, record.partition ?? RD_KAFKA_PARTITION_UA, key, keySize, value, valueSize,
          headers,
          record.timestamp ?? 0, tag)
      }
    }
    if error == RD_KAFKA_RESP_ERR_NO_ERROR { return true }
    _ = DeliveryTag.receiver(in: tag)
    rd_kafka_headers_destroy(headers)
    if error == RD_KAFKA_RESP_ERR__QUEUE_FULL { return false }
    throw ClientError(error, doing: "produce")
  }

  /// Waits until every record has its report, at most for `limit`, and closes the client. False if records were
  /// dropped, or if the producer was already closed.
  @discardableResult
  public func finish(within limit: Duration = .seconds(30)) async -> Bool {
    await WorkerThread.run { [self] in
      let isDone = flush(timeoutMilliseconds: limit.wholeMilliseconds)
      close()
      return isDone
    }
  }

  private func topic(named name: String) throws(ClientError) -> Topic {
    let topic: Topic? = furtherTopics.withLock { topics in
      if let known = topics[name] { return known }
      guard let handle = rd_kafka_topic_new(handles.client, name, nil) else { return nil }
      watch.use(name)
      topics[name] = Topic(handle: handle)
      return topics[name]
    }
    guard let topic else { throw ClientError(rd_kafka_last_error(), doing: "topic \(name)") }
    return topic
  }

  /// Also passes an address for empty bytes, because librdkafka takes a null pointer for a null value.
  private static func withBytes<Result>(
    _ bytes: [UInt8]?, _ body: (UnsafeRawPointer?, Int) -> Result
  ) -> Result {
    guard let bytes else { return body(nil, 0) }
    if bytes.isEmpty { return withUnsafeBytes(of: UInt8(0)) { body($0.baseAddress, 0) } }
    return bytes.withUnsafeBytes { body($0.baseAddress, $0.count) }
  }
}
