import KafkaClient
import KafkaTestCluster
import Testing

@Test func noLetterIsLostWithABroker() async throws {
  let cluster = try await KafkaTestCluster.start()
  let admin = try await Admin.connect(to: cluster.bootstrapServers)
  try await admin.createTopic("letters", partitions: 3, replicationFactor: 3)

  let producer = try Producer(bootstrapServers: cluster.bootstrapServers)
  for number in 1...60 {
    if number == 30 { try await cluster.kill(1) }
    try await producer.send(ProducerRecord(topic: "letters", key: "ada", value: "letter \(number)"))
  }
  await producer.finish()

  let consumer = try Consumer(bootstrapServers: cluster.bootstrapServers, topics: ["letters"], group: "readers")
  var received: [String] = []
  for try await letter in consumer.records {
    received.append(letter.text)
    if received.count == 60 { break }
  }
  await consumer.finish()
  #expect(received == (1...60).map { "letter \($0)" })
  await cluster.stop()
}
