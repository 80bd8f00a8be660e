import KafkaClient
import KafkaTestCluster
import Testing

@Suite(.serialized, .timeLimit(.minutes(5))) struct ShareConsumers {
  /// No lock ends during a test, so a record that comes again was released.
  private func start(brokers: Int, partitions: Int32) async throws -> KafkaTestCluster {
    let cluster = try await KafkaTestCluster.start(
      brokers: brokers,
      settings: ["group.share.record.lock.duration.ms": "600000", "group.share.max.record.lock.duration.ms": "600000"])
    let admin = try await Admin.connect(to: cluster.bootstrapServers)
    try await admin.alterGroup("workers", settings: [("streamsocial.retry.backoff.ms", "0")], timeout: .seconds(60))
    try await admin.createTopic("jobs", partitions: partitions, replicationFactor: Int16(brokers))
    return cluster
  }

  private func join(_ cluster: KafkaTestCluster) async throws -> ShareConsumer {
    try await ShareConsumer.join(
      "workers", topics: ["jobs"], bootstrapServers: cluster.bootstrapServers, timeout: .seconds(120))
  }

  private func attempts(_ records: [LockedRecord]) -> [String] {
    records.map { "\($0.record.text)\($0.deliveryCount)" }
  }

  private func take(_ count: Int, by worker: ShareConsumer) async throws -> [LockedRecord] {
    var records: [LockedRecord] = []
    while records.count < count {
      try Task.checkCancellation()
      records += try await worker.take(atMost: count - records.count)
    }
    return records
  }

  @Test func workersHoldExactlyTheRecordsThatTheyTake() async throws {
    let cluster = try await start(brokers: 1, partitions: 1)
    // The markers after the transactions are gaps.
    let producer = try await TransactionalProducer(bootstrapServers: cluster.bootstrapServers, id: "writer")
    for texts in [["a", "b", "c"], ["d", "e"]] {
      try await producer.transaction { transaction in
        for text in texts { try await transaction.send(ProducerRecord(topic: "jobs", value: text)) }
      }
    }
    await producer.finish()
    let first = try await join(cluster)
    let second = try await join(cluster)
    let ab = try await take(2, by: first)
    let cd = try await take(2, by: second)
    #expect(attempts(ab + cd) == ["a1", "b1", "c1", "d1"])

    try await first.acknowledge([ab[0]], as: .release)
    let again = try await take(1, by: second)
    #expect(attempts(again) == ["a2"])
    let refusal = await #expect(throws: AcknowledgementError.self) { try await first.acknowledge([ab[0]], as: .accept) }
    #expect(refusal?.cause == .refused(code: .invalidRecordState, message: ""))

    try await first.acknowledge([ab[1]], as: .reject)
    try await second.acknowledge(cd, as: .renew)
    try await second.acknowledge(again + [cd[1]], as: .accept)
    await second.finish()
    #expect(try await second.next() == nil)
    #expect(attempts(try await take(2, by: first)).sorted() == ["c2", "e1"])
    await first.finish()
    await cluster.stop()
  }

  @Test func aWorkerOutlivesItsCoordinatorAndALeader() async throws {
    let cluster = try await start(brokers: 3, partitions: 3)
    let producer = try Producer(bootstrapServers: cluster.bootstrapServers)
    for partition in Int32(0)..<3 {
      for _ in 0..<2 { try await producer.send(ProducerRecord(topic: "jobs", partition: partition, value: [])) }
    }
    await producer.finish()
    let worker = try await join(cluster)
    let all = try await take(6, by: worker)
    let unfinished = all.filter { $0.record.offset == 1 }
    try await worker.acknowledge(all.filter { $0.record.offset == 0 }, as: .accept)

    let admin = try await Admin.connect(to: cluster.bootstrapServers)
    let victim = try await admin.coordinator(of: "workers").id
    let led = try await admin.topics(named: ["jobs"])[0].partitions.filter { $0.leader == victim }.map(\.id)
    try await cluster.kill(Int(victim))
    var lost: [LockedRecord] = []
    do { try await worker.acknowledge(unfinished.filter { led.contains($0.record.partition) }, as: .accept) } catch {
      lost = error.records
    }
    #expect(lost.map(\.record.partition).sorted() == led)
    let again = try await take(led.count, by: worker)
    #expect(again.map(\.record.partition).sorted() == led)
    #expect(again.allSatisfy { $0.record.offset == 1 })

    // Only the new coordinator can assign a new partition.
    let survivor = try await Admin.connect(to: cluster.address(of: Int(victim) % 3 + 1))
    try await survivor.growTopic("jobs", to: 4, assignments: [[1, 2, 3]])
    let late = try Producer(bootstrapServers: cluster.bootstrapServers)
    try await late.send(ProducerRecord(topic: "jobs", partition: 3, value: []))
    await late.finish()
    #expect(try await worker.next()?.record.partition == 3)
    await worker.finish()
    await cluster.stop()
  }
}
