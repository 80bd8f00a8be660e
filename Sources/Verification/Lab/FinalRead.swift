import Checker
import KafkaClient
import Sinks
import Social

/// Reads everything that a run has written, and compares each record with the expected event.
enum FinalRead {
  /// Adds all records to the history, or fewer if the limit passes. Blocks the thread. Throws if the log cannot be read to
  /// its end.
  static func read(
    _ partitions: PartitionNumbers, bootstrapServers: String, traffic: Traffic, until limit: RunLimit,
    into history: inout History
  ) throws(ClientError) {
    try LogRead.each(partitions.names, bootstrapServers: bootstrapServers) { record in
      guard let topic = SocialTopic(name: record.topic) else { return true }
      let number = Int32(clamping: partitions.number(of: PartitionName(topic, record.partition)))
      history.read(found(record, number, traffic, capacity: history.capacity))
      return !limit.hasPassed
    }
  }

  private static func found(
    _ record: ConsumedRecord, _ partition: Int32, _ traffic: Traffic, capacity: Int
  ) -> History.Found {
    guard let body = record.value, let identity = EventIdentity(body: body), identity.run == traffic.run,
      identity.sequence < capacity
    else { return History.Found(partition: partition, offset: record.offset, event: nil) }
    let event = traffic.event(identity.sequence)
    let isIntact =
      event.body == body && event.key == record.key ?? [] && event.headers.count == record.headers.count
      && zip(event.headers, record.headers).allSatisfy { $0.name == $1.name && $0.value == $1.value }
    return History.Found(
      partition: partition, offset: record.offset, event: identity.sequence, isIntact: isIntact)
  }
}
