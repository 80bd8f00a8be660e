import KafkaClient
import KafkaTestCluster
import Testing

extension KafkaTestClusters {
  /// librdkafka alone would wait a minute for the silent broker, so the records would expire.
  @Test func recordsThatWaitForASilentBrokerGoToTheNewLeaders() async throws {
    let cluster = try await KafkaTestCluster.start()
    let admin = try await Admin.connect(to: cluster.bootstrapServers)
    try await admin.createTopic("letters", partitions: 3, replicationFactor: 3)
    let producer = try Producer(
      bootstrapServers: cluster.bootstrapServers, settings: [ClientSetting("message.timeout.ms", "20000")])
    func writeEverywhere() async throws -> [Int64] {
      try await withThrowingTaskGroup { group in
        for partition in 0..<Int32(3) {
          group.addTask {
            try await producer.send(ProducerRecord(topic: "letters", partition: partition, value: [97])).offset
          }
        }
        return try await group.reduce(into: []) { $0.append($1) }
      }
    }
    #expect(try await writeEverywhere() == [0, 0, 0])
    try await cluster.cutOff(1)
    #expect(try await writeEverywhere() == [1, 1, 1])
    await producer.finish()
    await cluster.stop()
  }
}
