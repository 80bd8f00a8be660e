import KafkaClient
import KafkaTestCluster
import Testing

@testable import Lab

/// A partition that grows reaches its end again and again, while a long one still needs many fetches.
@Test(.timeLimit(.minutes(10))) func aLongPartitionIsReadToItsEndWhileAnotherGrows() async throws {
  let cluster = try await KafkaTestCluster.start(brokers: 1)
  let servers = cluster.bootstrapServers
  try await Admin.connect(to: servers).createTopic("letters", partitions: 2, replicationFactor: 1)
  let producer = try Producer(bootstrapServers: servers)
  let (growing, long, count): (Int32, Int32, Int) = (0, 1, 100)
  let fillsOneFetch = [UInt8](repeating: 0, count: 600_000)
  for _ in 0..<count {
    try await producer.send(ProducerRecord(topic: "letters", partition: long, value: fillsOneFetch))
  }
  let writer = Task {
    while !Task.isCancelled { try await producer.send(ProducerRecord(topic: "letters", partition: growing, value: [])) }
  }
  let read = try await WorkerThread.run { () throws(ClientError) in
    var read = 0
    try LogRead.each(named: [("letters", growing), ("letters", long)], bootstrapServers: servers) { record in
      if record.partition == long { read += 1 }
      return read < count
    }
    return read
  }
  writer.cancel()
  _ = await writer.result
  await producer.finish()
  await cluster.stop()
  #expect(read == count)
}
