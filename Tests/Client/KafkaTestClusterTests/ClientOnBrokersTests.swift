import KafkaClient
import KafkaTestCluster
import Testing

/// What librdkafka's test brokers cannot show about `KafkaClient`.
@Suite(.timeLimit(.minutes(1))) struct ClientOnBrokersTests {
  /// When another member comes and goes, all partitions are revoked and assigned again.
  @Test func aPausedPartitionStaysPausedAfterARebalance() async throws {
    let cluster = try await KafkaTestCluster.start(brokers: 1)
    let servers = cluster.bootstrapServers
    let admin = try await Admin.connect(to: servers)
    try await admin.createTopic("letters", partitions: 2, replicationFactor: 1)
    let producer = try Producer(bootstrapServers: servers)
    func write(_ partition: Int32) async throws {
      try await producer.send(ProducerRecord(topic: "letters", partition: partition, value: []))
    }
    func join() throws -> Consumer {
      try Consumer(
        bootstrapServers: servers, topics: ["letters"], group: "readers",
        settings: [ClientSetting("heartbeat.interval.ms", "100")])
    }
    func wait(forMembers count: Int) async throws {
      while true {
        let group = try? await admin.group("readers")
        if group?.state == "Stable", group?.members.count == count { return }
        try await Task.sleep(for: .milliseconds(20))
      }
    }
    for _ in 0..<2 { try await write(0) }
    let consumer = try join()
    var read: [String] = []
    for try await letter in consumer.records {
      read.append("\(letter.partition)@\(letter.offset)")
      switch read.count {
      case 1:
        try consumer.pause([letter.topicPartition])
        try await write(1)
      case 2:
        consumer.done(letter)
        let other = try join()
        try await wait(forMembers: 2)
        await other.finish()
        try await wait(forMembers: 1)
        try await write(1)
      case 3: try await write(1)
      case 4: try consumer.resume([TopicPartition("letters", PartitionID(0))])
      default: break
      }
      if read.count == 5 { break }
    }
    await consumer.finish()
    await producer.finish()
    #expect(read == ["0@0", "1@0", "1@1", "1@2", "0@1"])
    await cluster.stop()
  }

  /// Each partition has another leader, and only the leader deletes.
  @Test func recordsAreDeletedBeforeAnOffset() async throws {
    let cluster = try await KafkaTestCluster.start()
    let admin = try await Admin.connect(to: cluster.bootstrapServers)
    try await admin.createTopic("letters", partitions: 3, replicationFactor: 3)
    let producer = try Producer(bootstrapServers: cluster.bootstrapServers)
    for number in 0..<12 {
      try await producer.send(ProducerRecord(topic: "letters", partition: Int32(number % 3), value: []))
    }
    await producer.finish()
    let places = ([0, 1, 2] as [Int32]).map { TopicPartition("letters", PartitionID($0)) }
    let starts = try await admin.deleteRecords(before: [places[0]: 3, places[1]: -1])
    #expect(starts == [places[0]: 3, places[1]: 4])
    let left = try await admin.offsets(of: places, at: .earliest)
    #expect(left == [places[0]: 3, places[1]: 4, places[2]: 0])
    let again = try await admin.deleteRecords(before: [places[0]: 1])
    #expect(again == [places[0]: 3])
    let advice = "letters-2 does not have this offset; -1 deletes all its records"
    await #expect(throws: BrokerError.refused(code: .offsetOutOfRange, message: advice)) {
      try await admin.deleteRecords(before: [places[2]: 5])
    }
    await #expect(throws: BrokerError.refused(code: .unknownTopicOrPartition, message: "letters-7")) {
      try await admin.deleteRecords(before: [TopicPartition("letters", PartitionID(7)): 1])
    }
    await cluster.stop()
  }

  @Test func aConsumerContinuesAfterAnOffsetThatDoesNotExist() async throws {
    let cluster = try await KafkaTestCluster.start(brokers: 1)
    let servers = cluster.bootstrapServers
    try await Admin.connect(to: servers).createTopic("letters", partitions: 1, replicationFactor: 1)
    let producer = try Producer(bootstrapServers: servers)
    for _ in 0..<5 { try await producer.send(ProducerRecord(topic: "letters", value: [])) }
    let consumer = try Consumer(bootstrapServers: servers, partitions: [(topic: "letters", partition: 0)])
    let partition = TopicPartition("letters", PartitionID(0))
    for offset: Int64 in [3, 1] {
      try consumer.seek(partition, to: 100)
      await #expect(throws: ClientError.self) { try await consumer.records.first { _ in true } }
      try consumer.seek(partition, to: offset)
      #expect(try await consumer.records.first { _ in true }?.offset == offset)
    }
    await consumer.finish()
    await producer.finish()
    await cluster.stop()
  }

  /// Without a commit, a group that begins with new records would skip them after a rebalance.
  @Test(arguments: [false, true]) func recordsThatWereHeldBackAreNotSkipped(seeks: Bool) async throws {
    let cluster = try await KafkaTestCluster.start(brokers: 1)
    let servers = cluster.bootstrapServers
    let admin = try await Admin.connect(to: servers)
    try await admin.createTopic("letters", partitions: 2, replicationFactor: 1)
    let producer = try Producer(bootstrapServers: servers)
    func write(_ partition: Int32) async throws {
      try await producer.send(ProducerRecord(topic: "letters", partition: partition, value: []))
    }
    for _ in 0..<2 { try await write(0) }
    let held = TopicPartition("letters", PartitionID(0))
    let first = try Consumer(bootstrapServers: servers, topics: ["letters"], group: "readers")
    if !seeks {
      try first.pause([held])
      try await write(1)
    }
    for try await letter in first.records {
      if letter.partition == 0 {
        try first.seek(held, to: letter.offset)
        try first.pause([held])
      }
      // The held partition may be fetched much later than the other one. Only its commit shows that it was.
      if try await admin.group("readers").positions.contains(where: { $0.partition == 0 }) { break }
      try await write(1)
    }
    await first.finish()
    let second = try Consumer(bootstrapServers: servers, topics: ["letters"], group: "readers", from: .latest)
    #expect(try await second.records.first { $0.partition == 0 }?.offset == 0)
    await second.finish()
    await producer.finish()
    await cluster.stop()
  }
}
