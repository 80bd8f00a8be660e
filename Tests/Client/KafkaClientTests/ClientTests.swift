import KafkaClient
import Testing

/// Producer, consumer and group member, used from tasks.
@Suite(.timeLimit(.minutes(1))) struct ClientTests {
  private static let topic = "letters"

  /// Null differs from empty, also in headers.
  @Test func recordsComeBackAsTheyWereSent() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 1)
    let sent = [
      ProducerRecord(topic: Self.topic, key: "ada", value: "hello"),
      ProducerRecord(topic: Self.topic, key: Array("gone".utf8), value: nil),
      ProducerRecord(
        topic: Self.topic, partition: 0, key: [], value: [], headers: [.init("a", [1, 0, 255]), .init("b", [])],
        timestamp: 1_700_000_000_123),
    ]
    let producer = try Producer(bootstrapServers: brokers.bootstrapServers)
    for (offset, record) in sent.enumerated() {
      let place = try await producer.send(record)
      #expect(place.partition == 0 && place.offset == Int64(offset))
    }
    #expect(await producer.finish())
    await #expect(throws: ClientError.self) { try await producer.send(sent[0]) }

    let consumer = try Consumer(bootstrapServers: brokers.bootstrapServers, topics: [Self.topic], group: "readers")
    var read: [ConsumedRecord] = []
    for try await record in consumer.records {
      read.append(record)
      if read.count == sent.count { break }
    }
    await consumer.finish()
    #expect(read.map(\.key) == sent.map(\.key))
    #expect(read.map(\.value) == sent.map(\.value))
    #expect(read.map(\.headers) == sent.map(\.headers))
    #expect(read.map(\.offset) == [0, 1, 2])
    #expect(read.last?.timestamp == 1_700_000_000_123)
  }

  /// The client is not freed during a call, and later calls fail.
  @Test func aProducerCanBeClosedWhileOthersSend() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 1)
    let producer = try Producer(bootstrapServers: brokers.bootstrapServers)
    try await producer.send(ProducerRecord(topic: Self.topic, value: "first"))
    await withTaskGroup(of: Void.self) { group in
      for number in 0..<4 {
        group.addTask {
          do { while true { try await producer.send(ProducerRecord(topic: Self.topic, value: "\(number)")) } } catch {}
        }
      }
      await producer.finish(within: .milliseconds(50))
    }
    #expect(producer.pendingCount == 0)
    #expect(producer.finalError == nil)
    #expect(await !producer.finish())
  }

  @Test func aMemberReadsAlthoughItsCoordinatorMovedBeforeItKnewItsOffsets() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 2)
    let producer = try Producer(bootstrapServers: brokers.bootstrapServers)
    try await producer.send(ProducerRecord(topic: Self.topic, value: "hello"))
    await producer.finish()
    brokers.refuseNextOffsetFetch()
    let consumer = try Consumer(
      bootstrapServers: brokers.bootstrapServers, topics: [Self.topic], group: "readers",
      settings: [ClientSetting("session.timeout.ms", "3000")])
    #expect(try await consumer.records.first { _ in true }?.text == "hello")
    await consumer.finish()
  }

  /// A record counts as processed when the next one is requested. So the last delivered record is read again.
  @Test func aGroupContinuesAfterTheLastProcessedRecord() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 1)
    let producer = try Producer(bootstrapServers: brokers.bootstrapServers)
    for number in 0..<5 { try await producer.send(ProducerRecord(topic: Self.topic, value: "\(number)")) }
    await producer.finish()
    func read(_ count: Int) async throws -> [String] {
      let consumer = try Consumer(bootstrapServers: brokers.bootstrapServers, topics: [Self.topic], group: "readers")
      var texts: [String] = []
      for try await record in consumer.records {
        texts.append(record.text)
        if texts.count == count { break }
      }
      await consumer.finish()
      return texts
    }
    #expect(try await read(3) == ["0", "1", "2"])
    #expect(try await read(3) == ["2", "3", "4"])
  }

  /// Records that were fetched in advance do not arrive any more.
  @Test func aConsumerContinuesAtAnyOffset() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 1)
    let producer = try Producer(bootstrapServers: brokers.bootstrapServers)
    for number in 0..<10 { try await producer.send(ProducerRecord(topic: Self.topic, value: "\(number)")) }
    await producer.finish()
    let partition = TopicPartition(Self.topic, PartitionID(0))
    let consumer = try Consumer(
      bootstrapServers: brokers.bootstrapServers, partitions: [(topic: Self.topic, partition: 0)])
    // No broker has answered yet.
    try consumer.seek(partition, to: 6)
    var offsets: [Int64] = []
    for try await record in consumer.records {
      offsets.append(record.offset)
      if offsets.count == 2 { try consumer.seek(partition, to: 2) }
      if offsets.count == 4 { try consumer.seek(partition, to: 9) }
      if offsets.count == 5 { break }
    }
    #expect(offsets == [6, 7, 2, 3, 9])
    #expect(throws: ClientError.self) { try consumer.seek(partition, to: -1) }
    #expect(throws: ClientError.self) { try consumer.seek(TopicPartition(Self.topic, PartitionID(1)), to: 0) }
    #expect(throws: ClientError.self) { try consumer.pause([TopicPartition("parcels", PartitionID(0))]) }
    await consumer.finish()
    #expect(throws: ClientError.self) { try consumer.seek(partition, to: 0) }
  }

  /// Its records are neither lost nor read twice, although some were fetched in advance.
  @Test func aPausedPartitionWaits() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 2)
    let producer = try Producer(bootstrapServers: brokers.bootstrapServers)
    func write(_ partition: Int32) async throws {
      try await producer.send(ProducerRecord(topic: Self.topic, partition: partition, value: []))
    }
    for _ in 0..<3 { try await write(0) }
    let consumer = try Consumer(
      bootstrapServers: brokers.bootstrapServers,
      partitions: [(topic: Self.topic, partition: 0), (topic: Self.topic, partition: 1)])
    var read: [String] = []
    for try await record in consumer.records {
      read.append("\(record.partition)@\(record.offset)")
      switch read.count {
      case 1:
        try consumer.pause([record.topicPartition])
        try await write(1)
      case 2, 3: try await write(1)
      // The second partition is not paused, so nothing changes for it.
      case 4: try consumer.resume(([0, 1] as [Int32]).map { TopicPartition(Self.topic, PartitionID($0)) })
      default: break
      }
      if read.count == 6 { break }
    }
    await consumer.finish()
    await producer.finish()
    #expect(read == ["0@0", "1@0", "1@1", "1@2", "0@1", "0@2"])
  }

  /// If a record could not be processed and its reader goes back to it, the group must not forget it.
  @Test func aRecordToReadAgainDoesNotCountAsProcessed() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 1)
    let producer = try Producer(bootstrapServers: brokers.bootstrapServers)
    for number in 0..<3 { try await producer.send(ProducerRecord(topic: Self.topic, value: "\(number)")) }
    await producer.finish()
    func read(_ count: Int) async throws -> [String] {
      let consumer = try Consumer(bootstrapServers: brokers.bootstrapServers, topics: [Self.topic], group: "readers")
      var texts: [String] = []
      for try await record in consumer.records {
        texts.append(record.text)
        if texts.count == count { break }
        if texts.count == 2 { try consumer.seek(record.topicPartition, to: record.offset) }
      }
      await consumer.finish()
      return texts
    }
    #expect(try await read(3) == ["0", "1", "1"])
    #expect(try await read(1) == ["1"])
  }

  /// Closing ends every thread and task that waits for records.
  @Test func closingWakesWaitingTasks() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 1)
    let consumer = try Consumer(
      bootstrapServers: brokers.bootstrapServers, partitions: [(topic: Self.topic, partition: 0)])
    let cancelled = Task { for try await _ in consumer.records {} }
    let closed = Task { for try await _ in consumer.records {} }
    cancelled.cancel()
    try await cancelled.value
    await consumer.finish()
    try await closed.value
  }

  /// No broker answers, so nobody knows what becomes of the record. Calls after the cancellation do nothing.
  @Test func waitingCallsEndWithTheirTask() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 1)
    let admin = try await Admin.connect(to: brokers.bootstrapServers)
    for broker in [1, 2, 3] as [Int32] { brokers.delay(broker, milliseconds: 60_000) }
    let producer = try Producer(bootstrapServers: brokers.bootstrapServers)
    let sending = Task { try await producer.send(ProducerRecord(topic: Self.topic, value: "late")) }
    let asking = Task { try await admin.topics() }
    while producer.pendingCount == 0 { try await Task.sleep(for: .milliseconds(1)) }
    sending.cancel()
    asking.cancel()
    await #expect(throws: ClientError.self) { try await sending.value }
    await #expect(throws: BrokerError.cancelled) { try await asking.value }
    let again = Task {
      while !Task.isCancelled { await Task.yield() }
      try await producer.send(ProducerRecord(topic: Self.topic, value: "never"))
    }
    again.cancel()
    await #expect(throws: ClientError.self) { try await again.value }
    #expect(producer.pendingCount == 1)
    await producer.finish(within: .zero)
  }

  /// A request can use up its time while it waits for others. Then it is not sent, and the connection still works.
  @Test func aRequestWithoutTimeIsNotSent() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 1)
    let admin = try await Admin.connect(to: brokers.bootstrapServers)
    await #expect(throws: BrokerError.self) { try await admin.topics(timeout: .zero) }
    #expect(try await admin.topics(named: [Self.topic]).count == 1)
  }

  /// It has neither `close` nor `finish`, but what it was given is written, and nothing of it stays.
  @Test func aForgottenProducerClosesItself() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 1)
    let (deliveries, tell) = AsyncStream.makeStream(of: Delivery.self)
    weak var forgotten: Producer?
    do {
      let producer = try Producer(bootstrapServers: brokers.bootstrapServers)
      forgotten = producer
      let isQueued = try producer.send(ProducerRecord(topic: Self.topic, value: "last")) { tell.yield($0) }
      #expect(isQueued)
    }
    var results = deliveries.makeAsyncIterator()
    let delivery = await results.next()
    #expect(delivery?.error == 0)
    while forgotten != nil { try await Task.sleep(for: .milliseconds(10)) }
  }

  /// Without a broker, clients retry forever, but their owner learns the reason.
  @Test func clientsReportWhyTheyRetry() async throws {
    let nobody = "127.0.0.1:1"
    let (ofProducer, tellProducer) = AsyncStream.makeStream(of: ClientError.self)
    let producer = try Producer(bootstrapServers: nobody, onTrouble: { tellProducer.yield($0) })
    let (ofConsumer, tellConsumer) = AsyncStream.makeStream(of: ClientError.self)
    let consumer = try Consumer(
      bootstrapServers: nobody, partitions: [(topic: Self.topic, partition: 0)], onTrouble: { tellConsumer.yield($0) })
    let reading = Task { for try await _ in consumer.records {} }
    for troubles in [ofProducer, ofConsumer] {
      var first = troubles.makeAsyncIterator()
      let error = await first.next()
      #expect(error.map { ClientError.name(of: $0.code) } == "_ALL_BROKERS_DOWN")
    }
    reading.cancel()
    try await reading.value
    await consumer.finish()
    await producer.finish()
  }

  /// Programs can switch over causes, whether a broker or librdkafka found the error.
  @Test func errorsHaveACause() {
    let causes: [Int32: ClientError.Cause] = [
      10: .refused(.messageTooLarge), 3: .refused(.unknownTopicOrPartition), -188: .refused(.unknownTopicOrPartition),
      7: .timedOut, -192: .timedOut, -169: .authenticationFailed, -186: .invalidArgument, -163: .cancelled,
      -197: .closed, -152: .closed, -187: .other,
    ]
    for (code, cause) in causes { #expect(ClientError(code: code, "").cause == cause, "\(ClientError.name(of: code))") }
  }

  /// librdkafka would subscribe to every topic that matches.
  @Test func patternsOfTopicsAreRejected() {
    #expect(throws: ClientError.self) {
      try Consumer(bootstrapServers: "127.0.0.1:1", topics: ["^let.*"], group: "readers")
    }
  }

  @Test func aMemberHasOnlyItsOwnTopicsAndTheirPartitions() throws {
    let brokers = try TestBrokers(Self.topic, partitions: 1)
    let member = try GroupMember(bootstrapServers: brokers.bootstrapServers, readingAlone: [Self.topic])
    defer { member.close() }
    #expect(throws: ClientError.self) { try member.start(at: [.init(topic: 1, partition: 0): 0]) }
    #expect(throws: ClientError.self) { try member.start(at: [.init(topic: 0, partition: -1): 0]) }
  }

  @Test func aMemberCanLeaveOutKeysAndHeaders() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 1)
    let producer = try Producer(bootstrapServers: brokers.bootstrapServers)
    try await producer.send(
      ProducerRecord(topic: Self.topic, partition: 0, key: [1], value: [2], headers: [.init("number", [3])]))
    await producer.finish()
    let member = try GroupMember(
      bootstrapServers: brokers.bootstrapServers, readingAlone: [Self.topic], onlyValues: true)
    try member.start(at: [.init(topic: 0, partition: 0): 0])
    for await event in member.events {
      guard case .record(_, let record) = event else { continue }
      #expect(record.value == [2] && record.key == nil && record.headers.isEmpty)
      break
    }
    await member.finish()
  }

  @Test func aMemberIsGivenPartitionsAndReadsFromItsOwnOffsets() async throws {
    let brokers = try TestBrokers(Self.topic, partitions: 2)
    let producer = try Producer(bootstrapServers: brokers.bootstrapServers)
    for number in 0..<6 {
      let key = Array("\(number)".utf8)
      // The last record is a tombstone.
      try await producer.send(
        ProducerRecord(
          topic: Self.topic, partition: Int32(number % 2), key: key, value: number == 5 ? nil : key,
          headers: [.init("number", key)]))
    }
    await producer.finish()
    let member = try GroupMember(
      bootstrapServers: brokers.bootstrapServers, group: "totals", instanceID: "totals-1", topics: [Self.topic])
    var texts: Set<String> = []
    for await event in member.events {
      switch event {
      case .assigned(let partitions):
        #expect(partitions.count == 2)
        try member.start(at: Dictionary(uniqueKeysWithValues: partitions.map { ($0, 1) }))
      case .record(let partition, let record):
        let text = String(decoding: record.key ?? [], as: UTF8.self)
        let value = text == "5" ? nil : record.key
        let headers = [ConsumedRecord.Header("number", record.key)]
        #expect(record.value == value && record.headers == headers)
        #expect(record.topic == Self.topic && record.partition == partition.partition)
        texts.insert(text)
      case .revoked: try member.stop()
      case .failed(let failure): Issue.record("\(failure.error)")
      }
      if texts.count == 4 { break }
    }
    await member.finish()
    #expect(texts == ["2", "3", "4", "5"])
  }
}
