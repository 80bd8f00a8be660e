import KafkaClient

/// The gateway's producers, one for each of the `ProducerShards`. A permanent error in one replaces them all. It runs
/// on the loop's thread.
///
/// Such an error needs no fault of the brokers: before version 2.3, librdkafka can lose track of its sequence numbers
/// when the connection to a former leader breaks. See also `MisroutedPartitions`.
final class GatewayProducer {
  /// Creates producers whose reports go to the loop.
  typealias Source = @Sendable () throws(ClientError) -> [Producer]

  private var producers: [Producer]
  private let source: Source
  private var unreported = 0
  /// If these producers never stored a record, the next ones would fail in the same way.
  private var hasWorked = false
  private var finalError: ClientError?

  /// Whether records fail because of a permanent error, and can be sent again after `replace`.
  var awaitsReplacement: Bool { finalError.map { hasWorked || $0.isMisrouting } ?? false }

  init(_ producers: [Producer], source: @escaping Source) {
    self.producers = producers
    self.source = source
  }

  /// Queues a record, which then gets one report. False if the queue is full.
  func send(
    _ value: UnsafeRawBufferPointer, key: [UInt8], topic: Int, partition: Int32,
    headers: [(name: String, value: [UInt8])], timestamp: Int64, number: Int
  ) throws(ClientError) -> Bool {
    // The other producers must drain, too.
    if let finalError { throw finalError }
    let producer = producers[ProducerShards.shard(of: partition, among: producers.count)]
    do {
      let isQueued = try producer.send(
        value, key: key, topic: topic, partition: partition, headers: headers, timestamp: timestamp, number: number)
      if isQueued { unreported += 1 }
      return isQueued
    } catch {
      finalError = producer.finalError
      throw error
    }
  }

  /// Must get all reports, before the senders of their records do.
  func take(_ reports: [DeliveryReport]) {
    unreported -= reports.count
    hasWorked = hasWorked || reports.contains { $0.error == 0 }
    if reports.contains(where: { $0.error != 0 }) { finalError = producers.compactMap(\.finalError).first }
  }

  /// Replaces the producers after a permanent error, and returns that error. It waits for the last report, so that no
  /// new record overtakes an old one. Throws if the gateway can no longer write.
  func replace() throws(ClientError) -> ClientError? {
    guard let error = finalError, unreported == 0 else { return nil }
    guard awaitsReplacement else { throw error }
    producers = try source()
    finalError = nil
    hasWorked = false
    return error
  }
}
