import BrokerMetrics
import Primitives
import Records

/// Kafka's BrokerTopicMetrics, for one topic or for all.
package struct TopicCounters: Sendable {
  package var messagesIn = 0
  package var bytesIn = 0
  /// Bytes to consumers. Those to followers are counted separately.
  package var bytesOut = 0
  /// Bytes of batches that were larger than the topic allows.
  package var bytesRejected = 0
  /// These four count partitions in requests, not requests, as in Kafka.
  package var produceRequests = 0
  package var failedProduceRequests = 0
  package var fetchRequests = 0
  package var failedFetchRequests = 0
}

/// One topic's counters, shared by its partitions on this broker. They are removed together with the last partition.
package final class TopicMetrics {
  package let name: String
  // Each change is only a calculation, so accesses never overlap.
  @exclusivity(unchecked) package var counters = TopicCounters()
  var partitions = 0

  init(_ name: String) { self.name = name }
}

/// Counters of the data loop.
package struct DataCounters: Sendable {
  /// All topics together, including those that are no longer on this broker.
  package var all = TopicCounters()
  package var replicationBytesIn = 0
  package var replicationBytesOut = 0
  package var invalidMagicRecords = 0
  package var invalidChecksumRecords = 0
  package var invalidOffsetOrSequenceRecords = 0
  /// Records without a key that compacted topics refused.
  package var recordsWithoutKey = 0
  /// Partitions in Produce requests that timed out before enough replicas had the records.
  package var expiredProduces = 0
  /// Long polls that ended because their time was up.
  package var expiredConsumerFetches = 0
  package var expiredFollowerFetches = 0
  /// Long polls that are waiting now.
  package var waitingFetches = 0
  /// Batches of clients that wait for replicas.
  package var waitingProduces = 0
  package var isrShrinks = 0
  package var isrExpands = 0
  package var failedISRUpdates = 0
  /// Syncs of partitions' logs, including the wait for a thread. Microseconds.
  package var syncs = WindowedHistogram()
  /// The same for the syncs that acknowledgements wait for: the journal's rounds, and those of `flush.messages`.
  package var awaitedSyncs = WindowedHistogram()

  package init() {}
}

/// The metrics of the data loop. They belong to that loop, and are copied on request.
package final class DataMetrics {
  // Each change is only a calculation, so accesses never overlap.
  @exclusivity(unchecked) package var counts = DataCounters()
  package private(set) var topics: [TopicID: TopicMetrics] = [:]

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

  /// A partition's log, or the journal, was synced.
  func synced(since begun: Instant, at now: Instant, wasAwaited: Bool) {
    let microseconds = UInt64(max(0, (now - begun).nanoseconds)) / 1000
    counts.syncs.record(microseconds, at: now)
    if wasAwaited { counts.awaitedSyncs.record(microseconds, at: now) }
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
