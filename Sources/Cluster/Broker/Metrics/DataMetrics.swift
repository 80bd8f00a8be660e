import BrokerMetrics
import Primitives
import Records

/// Kafka's BrokerTopicMetrics, for one topic or for all.
struct TopicCounters: Sendable {
  var messagesIn = 0
  var bytesIn = 0
  /// Bytes to consumers. Those to followers are counted separately.
  var bytesOut = 0
  /// Bytes of batches that were larger than the topic allows.
  var bytesRejected = 0
  /// These four count partitions in requests, not requests, as in Kafka.
  var produceRequests = 0
  var failedProduceRequests = 0
  var fetchRequests = 0
  var failedFetchRequests = 0
}

/// One topic's counters, shared by its partitions on this broker. They are removed together with the last partition.
final class TopicMetrics {
  let name: String
  // Each change is only a calculation, so accesses never overlap.
  @exclusivity(unchecked) var counters = TopicCounters()
  var partitions = 0

  init(_ name: String) { self.name = name }
}

/// Counters of the data loop.
struct DataCounters: Sendable {
  /// All topics together, including those that are no longer on this broker.
  var all = TopicCounters()
  var replicationBytesIn = 0
  var replicationBytesOut = 0
  var invalidMagicRecords = 0
  var invalidChecksumRecords = 0
  var invalidOffsetOrSequenceRecords = 0
  /// Records without a key that compacted topics refused.
  var recordsWithoutKey = 0
  /// Partitions in Produce requests that timed out before enough replicas had the records.
  var expiredProduces = 0
  /// Long polls that ended because their time was up.
  var expiredConsumerFetches = 0
  var expiredFollowerFetches = 0
  /// Long polls that are waiting now.
  var waitingFetches = 0
  var isrShrinks = 0
  var isrExpands = 0
  var failedISRUpdates = 0
  /// Syncs of partitions' logs, including the wait for a thread. Microseconds.
  var syncs = WindowedHistogram()
}

/// The metrics of the data loop. They belong to that loop, and are copied on request.
final class DataMetrics {
  // Each change is only a calculation, so accesses never overlap.
  @exclusivity(unchecked) var counts = DataCounters()
  private(set) var topics: [TopicID: TopicMetrics] = [:]

  /// Counts an invalid batch. Usually its records cannot be counted, so the batch counts as one, as in Kafka.
  func count(_ error: RecordError, requiresKeys: Bool) {
    switch error {
    // This code means that keys are missing, because invalid timestamps have another code.
    case .rejectedRecords(.invalidRecord, let rejections) where requiresKeys:
      counts.recordsWithoutKey += rejections.count
    case .unsupportedMagic: counts.invalidMagicRecords += 1
    case .crcMismatch: counts.invalidChecksumRecords += 1
    default: break
    }
  }

  /// A partition's log was synced.
  func synced(since begun: Instant, at now: Instant) {
    counts.syncs.record(UInt64(max(0, (now - begun).nanoseconds)) / 1000, at: now)
  }

  /// The counters of a topic, for another one of its partitions on this broker.
  func topic(_ id: TopicID, name: String) -> TopicMetrics {
    let topic = topics[id] ?? TopicMetrics(name)
    topics[id] = topic
    topic.partitions += 1
    return topic
  }

  /// This broker no longer has one of the topic's partitions.
  func leave(_ id: TopicID) {
    guard let topic = topics[id] else { return }
    topic.partitions -= 1
    if topic.partitions == 0 { topics[id] = nil }
  }
}
