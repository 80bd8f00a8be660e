import KafkaClient
import KafkaTestCluster
import Testing

@Suite(.timeLimit(.minutes(2))) struct TransactionTests {
  private struct ChangeOfMind: Error {}

  private let cluster: KafkaTestCluster
  private let admin: Admin
  private let letters = TopicPartition("letters", PartitionID(0))

  init() async throws {
    cluster = try await KafkaTestCluster.start()
    admin = try await Admin.connect(to: cluster.bootstrapServers)
    for name in ["letters", "copies"] { try await admin.createTopic(name, partitions: 1, replicationFactor: 3) }
  }

  private func producer(_ id: String = "writer", timeout: Duration = .seconds(60)) async throws -> TransactionalProducer
  {
    try await TransactionalProducer(bootstrapServers: cluster.bootstrapServers, id: id, timeout: timeout)
  }

  private func letter(_ text: String) -> ProducerRecord { ProducerRecord(topic: "letters", value: text) }

  /// The records before one with the text "end".
  private func read(_ topic: String = "letters") async throws -> [String] {
    let consumer = try Consumer(bootstrapServers: cluster.bootstrapServers, partitions: [(topic, 0)])
    var texts: [String] = []
    for try await record in consumer.records {
      if record.text == "end" { break }
      texts.append(record.text)
    }
    await consumer.finish()
    return texts
  }

  private func kind(_ work: () async throws -> Void) async -> TransactionError.Kind? {
    do { try await work() } catch { return (error as? TransactionError)?.kind }
    return nil
  }

  @Test func readersSeeOnlyTransactionsWhoseBodyReturned() async throws {
    let producer = try await producer()
    await #expect(throws: ChangeOfMind.self) {
      try await producer.transaction {
        try await $0.send(letter("aborted"))
        await $0.flush()
        throw ChangeOfMind()
      }
    }
    let cancelled = Task {
      try await producer.transaction {
        try await $0.send(letter("cancelled"))
        withUnsafeCurrentTask { $0?.cancel() }
      }
    }
    #expect(await kind { try await cancelled.value } == .aborted)
    try await producer.transaction { _ in }
    try await producer.transaction { for text in ["one", "two", "end"] { try await $0.send(letter(text)) } }
    #expect(try await read() == ["one", "two"])
  }

  @Test func misuseIsRejectedAndWritesNothing() async throws {
    let producer = try await producer()
    let escaped = try await producer.transaction { transaction in
      #expect(await kind { try await producer.transaction { try await $0.send(letter("nested")) } } == .rejected)
      return transaction
    }
    #expect(await kind { try await producer.finishCommit() } == .rejected)
    let swallowed = await kind {
      try await producer.transaction { transaction in
        try await transaction.send(letter("half"))
        try? await transaction.send(ProducerRecord(topic: "letters", value: Array(repeating: 0, count: 2 << 20)))
      }
    }
    #expect(swallowed == .rejected)
    try await producer.transaction { transaction in
      #expect(await kind { try await escaped.send(letter("late")) } == .rejected)
      try await transaction.send(letter("end"))
    }
    #expect(try await read() == [])
  }

  @Test func aRecordThatTheBrokersRefuseRejectsTheTransaction() async throws {
    try await admin.createTopic("small", partitions: 1, replicationFactor: 3, settings: [("max.message.bytes", "100")])
    let producer = try await producer()
    let error = await #expect(throws: TransactionError.self) {
      try await producer.transaction {
        try await $0.send(letter("half"))
        try await $0.send(ProducerRecord(topic: "small", value: Array(repeating: 0, count: 200)))
      }
    }
    #expect(error?.kind == .rejected && error?.error.cause == .refused(.messageTooLarge))
    try await producer.transaction { try await $0.send(letter("end")) }
    #expect(try await read() == [])
  }

  @Test(arguments: [true, false]) func aSuccessorOrAnOperatorFencesTheProducer(byOperator: Bool) async throws {
    let old = try await producer()
    let failure = await kind {
      try await old.transaction {
        try await $0.send(letter("fenced"))
        await $0.flush()
        let open = try await admin.openTransactions(in: [letters])
        let known = try await admin.transaction("writer")
        #expect(open.map(\.owner) == [.coordinator(known)] && known.isOngoing && known.partitions == [letters])
        await #expect(throws: BrokerError.self) { try await admin.abortHangingTransaction(open[0]) }
        if byOperator { #expect(try await admin.abortTransaction("writer")) } else { _ = try await producer() }
      }
    }
    #expect(failure == .fenced)
    #expect(await kind { try await old.transaction { _ in } } == .fenced)
    #expect(try await admin.abortTransaction("writer") == false)
    try await producer("other").transaction { try await $0.send(letter("end")) }
    #expect(try await read() == [])
    #expect(try await admin.transactions().map(\.id) == ["other", "writer"])
  }

  @Test func anUndecidedCommitCanBeFinished() async throws {
    // The short timeout also limits the producer's start, so the coordinators' topic is created before.
    _ = try await admin.coordinator(ofTransactionalID: "writer")
    let producer = try await TransactionalProducer(
      bootstrapServers: cluster.bootstrapServers, id: "writer", timeout: .seconds(3),
      settings: [ClientSetting("transaction.timeout.ms", "60000"), ClientSetting("message.timeout.ms", "60000")])
    let failure = await kind {
      try await producer.transaction {
        for text in ["one", "end"] { try await $0.send(letter(text)) }
        await $0.flush()
        for broker in cluster.brokers { try await cluster.kill(broker) }
      }
    }
    #expect(failure == .undecided)
    #expect(await kind { try await producer.transaction { _ in } } == .rejected)
    try await withThrowingTaskGroup { [cluster] group in
      for broker in cluster.brokers { group.addTask { try await cluster.start(broker) } }
      try await group.waitForAll()
    }
    var result: TransactionError.Kind? = .undecided
    while result == .undecided { result = await kind { try await producer.finishCommit() } }
    try #require(result == nil)
    #expect(try await read() == ["one"])
  }

  /// The worker aborts once, loses its coordinator, and is replaced inside a transaction.
  @Test func eachRecordIsCopiedOnce() async throws {
    let texts = (1...12).map { "letter \($0)" }
    try await producer().transaction { for text in texts + ["end"] { try await $0.send(letter(text)) } }
    var failures = ["letter 3", "letter 6", "letter 9"]
    for last in ["letter 9", "end"] {
      let producer = try await producer("copier")
      let member = try GroupMember(
        bootstrapServers: cluster.bootstrapServers, group: "copiers", instanceID: "copier", topics: ["letters"])
      reading: for await event in member.events {
        switch event {
        case .assigned: try await member.startAtCommittedOffsets()
        case .revoked: try member.stop()
        case .failed(let failure): if failure.kind != .passing { throw failure.error }
        case .record(let partition, let record):
          do {
            try await producer.transaction { transaction in
              try await transaction.send(ProducerRecord(topic: "copies", value: record.text))
              try await transaction.add(offsets: [partition: record.offset + 1], of: member)
              guard record.text == failures.first else { return }
              await transaction.flush()
              switch failures.removeFirst() {
              case "letter 3": throw ChangeOfMind()
              case "letter 6":
                let coordinator = Int(try await admin.coordinator(ofTransactionalID: "copier").id)
                try await cluster.kill(coordinator)
                try await cluster.start(coordinator)
              default: await producer.finish()
              }
            }
          } catch {
            if record.text == last { break reading }
            try await member.startAtCommittedOffsets()
          }
          if record.text == "end" { break reading }
        }
      }
      await member.finish()
    }
    #expect(try await read("copies") == texts && failures.isEmpty)
    // The group gets a marker of its own, maybe later, and leaders move back to the restarted broker.
    let end = ContinuousClock.now + .seconds(60)
    while true {
      let positions = try? await Admin.connect(to: cluster.bootstrapServers).group("copiers").positions
      // Only a marker follows the last letter.
      if let positions, positions.map(\.end) == [14], positions.map(\.lag) == [0] { break }
      try #require(ContinuousClock.now < end, "after 60 s the group is still at \(positions ?? [])")
      try await Task.sleep(for: .milliseconds(20))
    }
  }

  @Test func offsetsOfPartitionsThatTheMemberDoesNotHaveAbortTheTransaction() async throws {
    let member = try GroupMember(
      bootstrapServers: cluster.bootstrapServers, group: "copiers", instanceID: "copier", topics: ["letters"])
    let failure = await kind {
      try await producer().transaction { try await $0.add(offsets: [.init(topic: 0, partition: 0): 1], of: member) }
    }
    #expect(failure == .aborted)
    await member.finish()
  }
}

@Test(.timeLimit(.minutes(1)), arguments: [1, 2]) func fewBrokersHaveTransactions(count: Int) async throws {
  let cluster = try await KafkaTestCluster.start(brokers: count)
  let producer = try await TransactionalProducer(bootstrapServers: cluster.bootstrapServers, id: "writer")
  try await producer.transaction { try await $0.send(ProducerRecord(topic: "letters", value: "hello")) }
  let state = try await Admin.connect(to: cluster.bootstrapServers).transaction("writer").state
  #expect(state.hasSuffix("Commit"))
  await producer.finish()
  await cluster.stop()
}

/// If it were only `aborted`, programs would try again for ever.
@Test(.timeLimit(.minutes(1)), arguments: [false, true]) func aMissingRightIsNamed(sendsOn: Bool)
  async throws
{
  let cluster = try await KafkaTestCluster.start(
    brokers: 1,
    settings: [
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "allow.everyone.if.no.acl.found": "true",
    ])
  let admin = try await Admin.connect(to: cluster.bootstrapServers)
  try await admin.createTopic("letters", partitions: 1, replicationFactor: 1)
  try await admin.addAcls([
    AccessControlEntry(ResourcePattern(.topic, "letters"), principal: "User:*", operation: .read, permission: .allow)
  ])
  let producer = try await TransactionalProducer(bootstrapServers: cluster.bootstrapServers, id: "writer")
  let error = await #expect(throws: TransactionError.self) {
    try await producer.transaction { transaction in
      repeat { try await transaction.send(ProducerRecord(topic: "letters", value: "hello")) } while sendsOn
    }
  }
  #expect(error?.kind != .aborted && error?.error.cause == .refused(.topicAuthorizationFailed))
  await producer.finish()
  await cluster.stop()
}
