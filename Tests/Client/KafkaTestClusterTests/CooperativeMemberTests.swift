import KafkaClient
import KafkaTestCluster
import Synchronization
import Testing

/// With `cooperative-sticky`, a rebalance names only what changes. A member must still learn all its partitions.
@Test(.timeLimit(.minutes(1))) func cooperativeMembersShareAllPartitions() async throws {
  let cluster = try await KafkaTestCluster.start(brokers: 1)
  let servers = cluster.bootstrapServers
  try await Admin.connect(to: servers).createTopic("letters", partitions: 4, replicationFactor: 1)
  let producer = try Producer(bootstrapServers: servers)
  for partition in Int32(0)..<4 {
    try await producer.send(ProducerRecord(topic: "letters", partition: partition, value: []))
  }
  await producer.finish()

  /// For each member, the partitions from which it has read since its last assignment.
  final class Reads: Sendable { let partitions = Mutex<[String: Set<Int32>]>([:]) }
  let reads = Reads()
  func join(_ name: String) throws -> (member: GroupMember, task: Task<Void, any Error>) {
    let member = try GroupMember(
      bootstrapServers: servers, group: "readers", instanceID: name, topics: ["letters"],
      settings: [
        ClientSetting("partition.assignment.strategy", "cooperative-sticky"),
        ClientSetting("heartbeat.interval.ms", "100"),
      ])
    let task = Task<Void, any Error> {
      for await event in member.events {
        switch event {
        case .assigned(let places):
          reads.partitions.withLock { $0[name] = [] }
          try member.start(at: Dictionary(uniqueKeysWithValues: places.map { ($0, Int64(0)) }))
        case .revoked: try member.stop()
        case .record(let place, _): reads.partitions.withLock { _ = $0[name]?.insert(place.partition) }
        case .failed(let failure): if failure.kind != .passing { throw failure.error }
        }
      }
    }
    return (member, task)
  }
  /// Returns the partitions that it saw, because another assignment may follow at once.
  @discardableResult
  func wait(until counts: [Int]) async throws -> [Int32] {
    while true {
      let seen = reads.partitions.withLock { Array($0.values) }
      if seen.map(\.count) == counts { return seen.flatMap { $0 }.sorted() }
      try await Task.sleep(for: .milliseconds(20))
    }
  }

  let first = try join("first")
  try await wait(until: [4])
  let second = try join("second")
  let all = try await wait(until: [2, 2])
  #expect(all == [0, 1, 2, 3])
  for (member, task) in [first, second] {
    await member.finish()
    try await task.value
  }
  await cluster.stop()
}
