import BrokerLogs
import KafkaClient
import Sinks

/// Reads partitions from their first to their last offset with a new client.
enum LogRead {
  /// The read fails if no record arrives for this long.
  private static let patienceNanoseconds: Int64 = 30_000_000_000
  /// Each answer lists all partitions. Frequent questions would pile up at a busy broker, in front of the fetches.
  private static let settings = [ClientSetting("topic.metadata.refresh.interval.ms", "3000")]

  /// Calls `body` with each record until it returns false. Blocks the thread. Throws if the log cannot be read to its
  /// end.
  static func each(
    _ partitions: [PartitionName], bootstrapServers: String, _ body: (ConsumedRecord) -> Bool
  ) throws(ClientError) {
    try each(named: partitions.map { ($0.topic.nameInCluster, $0.partition) }, bootstrapServers: bootstrapServers, body)
  }

  /// The same for any topics.
  static func each(
    named partitions: [(topic: String, partition: Int32)], bootstrapServers: String, _ body: (ConsumedRecord) -> Bool
  ) throws(ClientError) {
    let places = partitions.map { TopicPartition($0.topic, PartitionID($0.partition)) }
    // The consumer finds those that are missing here, when they have a leader again.
    let starts = try? WorkerThread.wait {
      try await Admin.connect(to: bootstrapServers).offsets(of: places, at: .earliest)
    }
    let consumer = try Consumer(
      bootstrapServers: bootstrapServers, partitions: partitions, starts: starts ?? [:], settings: settings)
    defer { consumer.close() }
    // A partition that grows reaches its end many times.
    var open = Set(places)
    var lastNews = MonotonicClock.nanoseconds
    var lastError: ClientError?
    while !open.isEmpty {
      var isNews = true
      switch try consumer.next(timeoutMilliseconds: 100) {
      case .record(let record): if !body(record) { return }
      case .end(let topic, let partition): open.remove(TopicPartition(topic, PartitionID(partition)))
      case .trouble(let error):
        lastError = error
        isNews = false
      case nil: isNews = false
      }
      let now = MonotonicClock.nanoseconds
      if isNews { lastNews = now }
      if now - lastNews > patienceNanoseconds {
        throw lastError ?? ClientError(code: -185, "\(open.count) partitions could not be read to their end")
      }
    }
  }
}
