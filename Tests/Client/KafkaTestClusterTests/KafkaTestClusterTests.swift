import Foundation
import KafkaClient
import KafkaTestCluster
import ProjectFiles
import Testing

@Suite struct KafkaTestClusters {
  /// Asks the broker until `isFine` is true of the topic's partitions.
  private func wait(
    _ cluster: KafkaTestCluster, at broker: Int, until isFine: ([TopicDescription.Partition]) -> Bool
  ) async throws {
    let admin = try await Admin.connect(to: cluster.address(of: broker))
    let end = ContinuousClock.now + .seconds(60)
    while true {
      // This broker may not know the topic yet, and then asking by name would throw.
      let partitions = try await admin.topics().first { $0.name == "letters" }?.partitions ?? []
      if isFine(partitions) { return }
      try #require(ContinuousClock.now < end, "after 60 s the partitions are still \(partitions)")
      try await Task.sleep(for: .milliseconds(20))
    }
  }

  private func makeLetters(_ cluster: KafkaTestCluster) async throws {
    let admin = try await Admin.connect(to: cluster.bootstrapServers)
    try await admin.createTopic("letters", partitions: 3, replicationFactor: 3)
  }

  private func write(_ text: String, to servers: String) async throws {
    let producer = try Producer(bootstrapServers: servers)
    try await producer.send(ProducerRecord(topic: "letters", value: text))
    await producer.finish()
  }

  private func read(_ count: Int, from servers: String) async throws -> Set<String> {
    let consumer = try Consumer(bootstrapServers: servers, topics: ["letters"], group: "readers")
    var texts: Set<String> = []
    for try await letter in consumer.records {
      texts.insert(letter.text)
      if texts.count == count { break }
    }
    await consumer.finish()
    return texts
  }

  /// The others replace a broker that is cut off, which does not notice it. Afterwards it follows the new leaders.
  @Test func aBrokerThatIsCutOffIsReplacedAndComesBack() async throws {
    let cluster = try await KafkaTestCluster.start()
    try await makeLetters(cluster)
    try await cluster.cutOff(1)
    try await wait(cluster, at: 2) { $0.count == 3 && $0.allSatisfy { $0.leader > 1 && !$0.inSync.contains(1) } }
    let others = try "\(cluster.address(of: 2)),\(cluster.address(of: 3))"
    try await write("while one was away", to: others)
    try await cluster.rejoin(1)
    try await wait(cluster, at: 1) { $0.count == 3 && $0.allSatisfy { $0.inSync.count == 3 } }
    #expect(try await read(1, from: cluster.bootstrapServers) == ["while one was away"])
    await cluster.stop()
  }

  /// After a kill or a shutdown, brokers start again at the same addresses with their old data.
  @Test func brokersKeepTheirData() async throws {
    let cluster = try await KafkaTestCluster.start()
    try await makeLetters(cluster)
    try await write("before", to: cluster.bootstrapServers)
    try await cluster.stop(3)
    for broker in [1, 2] { try await cluster.kill(broker) }
    await #expect(throws: BrokerError.self) { try await Admin.connect(to: cluster.bootstrapServers) }
    try await withThrowingTaskGroup { group in
      for broker in cluster.brokers { group.addTask { try await cluster.start(broker) } }
      try await group.waitForAll()
    }
    try await write("after", to: cluster.bootstrapServers)
    #expect(try await read(2, from: cluster.bootstrapServers) == ["before", "after"])
    await cluster.stop()
  }

  @Test func oneBrokerIsAClusterToo() async throws {
    let cluster = try await KafkaTestCluster.start(brokers: 1, settings: ["num.partitions": "5"])
    let admin = try await Admin.connect(to: cluster.bootstrapServers)
    try await admin.createTopic("letters", partitions: -1, replicationFactor: -1)
    #expect(try await admin.topics(named: ["letters"]).first?.partitions.count == 5)
    try await write("alone", to: cluster.bootstrapServers)
    #expect(try await read(1, from: cluster.bootstrapServers) == ["alone"])
    await cluster.stop()
  }

  /// A partition that has its preferred leader is not an error, but a missing one is.
  @Test func noMissingPartitionGetsALeader() async throws {
    let cluster = try await KafkaTestCluster.start(brokers: 1)
    let admin = try await Admin.connect(to: cluster.bootstrapServers)
    try await admin.createTopic("letters", partitions: 1, replicationFactor: 1)
    try await admin.electPreferredLeaders(of: "letters", [0])
    await #expect(throws: BrokerError.refused(code: .unknownTopicOrPartition, message: "letters-7")) {
      try await admin.electPreferredLeaders(of: "letters", [0, 7])
    }
    await cluster.stop()
  }

  @Test func mistakesAreExplained() async throws {
    await #expect(throws: TestClusterError.self) { try await KafkaTestCluster.start(brokers: 0) }
    await #expect(throws: (any Error).self) {
      try await KafkaTestCluster.start(settings: ["log.segment.bytes": "many"])
    }
    let cluster = try await KafkaTestCluster.start(brokers: 1)
    let admin = try await Admin.connect(to: cluster.bootstrapServers)
    // To calculate the key would take ten minutes.
    await #expect(throws: BrokerError.self) { try await admin.setPassword("secret", of: "ada", iterations: .max) }
    await #expect(throws: TestClusterError.self) { try await cluster.kill(2) }
    await cluster.stop()
    await #expect(throws: TestClusterError.self) { try await cluster.cutOff(1) }
  }

  /// The test in docs/guides/test-cluster.md is the one that runs here.
  @Test func theDocumentedTestIsThisOne() throws {
    let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    let test = try String(contentsOf: folder.appendingPathComponent("LettersTests.swift"), encoding: .utf8)
    let page = projectFile("docs/guides/test-cluster.md")
    #expect(try String(contentsOf: page, encoding: .utf8).contains(test))
  }
}
