import KafkaClient
import Records
import Testing

/// librdkafka's test brokers store a batch without a look at its checksum.
@Test(.timeLimit(.minutes(1))) func aConsumerStopsAtADamagedBatch() async throws {
  let brokers = try TestBrokers("letters", partitions: 1)
  brokers.lead("letters", 0, by: 1)
  let servers = brokers.bootstrapServers
  let leader = try await BrokerConnection.connect(toAnyOf: String(servers.prefix { $0 != "," }))
  for text in ["before", "damaged", "after"] {
    var builder = RecordBatchBuilder()
    builder.append(key: nil, value: Array(text.utf8), timestamp: 1)
    var batch = try builder.build()
    if text == "damaged" { batch[batch.count - 2] ^= 1 }
    _ = try await leader.produce(batch, to: "letters", 0)
  }
  let consumer = try Consumer(bootstrapServers: servers, partitions: [("letters", 0)])
  var read: [String] = []
  do {
    for try await record in consumer.records {
      read.append(record.text)
      if record.text == "after" { break }
    }
  } catch {
    read.append(String("\(error)".prefix { $0 != ":" }))
  }
  await consumer.finish()
  #expect(read == ["before", "letters-0 has a damaged batch"])

  var reader = try await TopicReader("letters", servers: servers)
  let fetched = try await reader.read(0, from: 1, maxBytes: 1 << 20)
  #expect(throws: RecordError.self) { try fetched.records(at: 1..<3) { _, _ in true } }
}
