import Primitives
import Records
import Wire

/// A place in a partition's log, for ListOffsets.
public enum OffsetSpec: Sendable, Equatable {
  /// The first offset in the log.
  case earliest
  /// The offset of the next record.
  case latest
  /// The first record at or after this time, in milliseconds since 1970.
  case time(Int64)

  /// Kafka's number for it.
  var timestamp: Int64 {
    switch self {
    case .earliest: -2
    case .latest: -1
    case .time(let time): max(0, time)
    }
  }
}

/// Which records a reader sees.
package enum IsolationLevel: Int8, Sendable {
  /// Up to the high watermark.
  case readUncommitted = 0
  /// Up to the start of the oldest open transaction.
  case readCommitted = 1
}

/// A broker's answer for one partition and an `OffsetSpec`.
package struct ListedOffset: Sendable, Equatable {
  package var topic: String
  package var partition: Int32
  package var error: ErrorCode?
  /// Nil if all records are older.
  package var offset: Int64?
}

/// The position for a Fetch request.
package struct FetchPosition: Sendable, Equatable {
  package var partition: Int32
  package var offset: Int64
  /// −1 for any epoch. Otherwise a leader with another epoch rejects the request.
  package var leaderEpoch: Int32
  package var maxBytes: Int

  package init(partition: Int32, offset: Int64, leaderEpoch: Int32 = -1, maxBytes: Int = 1 << 20) {
    self.partition = partition
    self.offset = offset
    self.leaderEpoch = leaderEpoch
    self.maxBytes = maxBytes
  }
}

/// The id and epoch of an idempotent producer (KIP-98).
package struct ProducerIdentity: Sendable, Equatable {
  package var id: ProducerID
  package var epoch: Int16
}

/// Where a broker has appended a batch.
struct StoredBatch: Sendable {
  var baseOffset: Int64
  /// With `LogAppendTime`, the timestamp that the broker gave the records.
  var timestamp: Int64?
}

/// Requests that only the partitions' leader accepts: reading and writing.
extension BrokerConnection {
  /// From version 13 on, Fetch and Produce have topic ids instead of names.
  private static var newestWithNames: Int16 { 12 }

  package func offsets(
    of topics: [(topic: String, partitions: [Int32])], at spec: OffsetSpec,
    isolation: IsolationLevel = .readUncommitted, timeout: Duration = .seconds(30)
  ) async throws(BrokerError) -> [ListedOffset] {
    let asked = topics.map { name, partitions -> AskedTopic in
      (name, partitions.map { (TopicPartition(name, PartitionID($0)), -1) })
    }
    var request = ListOffsetsRequest(asked, at: spec.timestamp)
    request.isolationLevel = isolation.rawValue
    return try await send(request, timeout: timeout).topics.flatMap { topic in
      topic.partitions.map {
        ListedOffset(
          topic: topic.name, partition: $0.partitionIndex, error: ErrorCode(failure: $0.errorCode),
          offset: $0.offset >= 0 ? $0.offset : nil)
      }
    }
  }

  /// Fetches records of one topic. The broker answers when it has `minBytes`, or after `wait`.
  package func fetch(
    _ topic: String, _ positions: [FetchPosition], minBytes: Int32 = 1, maxBytes: Int = 16 << 20,
    wait: Duration = .milliseconds(100), isolation: IsolationLevel = .readCommitted, timeout: Duration = .seconds(30)
  ) async throws(BrokerError) -> [FetchedPartition] {
    var entry = FetchRequest.FetchTopic()
    entry.topic = topic
    entry.partitions = positions.map { position in
      var partition = FetchRequest.FetchPartition()
      partition.partition = position.partition
      partition.currentLeaderEpoch = position.leaderEpoch
      partition.fetchOffset = position.offset
      partition.partitionMaxBytes = Int32(clamping: position.maxBytes)
      return partition
    }
    var request = FetchRequest()
    request.maxWaitMs = wait.wholeMilliseconds
    request.minBytes = minBytes
    request.maxBytes = Int32(clamping: maxBytes)
    request.isolationLevel = isolation.rawValue
    request.topics = [entry]
    let response = try await send(request, upTo: Self.newestWithNames, timeout: timeout)
    try BrokerError.check(response.errorCode, nil)
    return response.responses.flatMap(\.partitions).map(FetchedPartition.init)
  }

  /// Appends a batch with acks=all, and returns the offset of its first record. The broker's timeout is nine tenths of
  /// ours, so that its answer still arrives in time.
  package func produce(
    _ batch: [UInt8], to topic: String, _ partition: Int32, timeout: Duration = .seconds(10)
  ) async throws(BrokerError) -> Int64 {
    guard let result = try await append([partition: batch], to: topic, timeout: timeout)[partition] else {
      throw .malformed(address: address.description, reason: "the answer lacks partition \(partition)")
    }
    return try result.get().baseOffset
  }

  /// Like `produce`, with a batch for each of several partitions in one request.
  func append(
    _ batches: [Int32: [UInt8]], to topic: String, timeout: Duration
  ) async throws(BrokerError) -> [Int32: Result<StoredBatch, BrokerError>] {
    var entry = ProduceRequest.TopicProduceData()
    entry.name = topic
    entry.partitionData = batches.sorted { $0.key < $1.key }.map { partition, batch in
      var data = ProduceRequest.PartitionProduceData()
      data.index = partition
      data.records = .owned(batch)
      return data
    }
    var request = ProduceRequest()
    request.acks = -1
    request.timeoutMs = (timeout * 0.9).wholeMilliseconds
    request.topicData = [entry]
    let response = try await send(request, upTo: Self.newestWithNames, timeout: timeout)
    var results: [Int32: Result<StoredBatch, BrokerError>] = [:]
    for answer in response.responses.flatMap(\.partitionResponses) {
      if let code = ErrorCode(failure: answer.errorCode) {
        results[answer.index] = .failure(.refused(code: code, message: answer.errorMessage ?? "\(topic)-\(answer.index)"))
      } else {
        let timestamp = answer.logAppendTimeMs > 0 ? answer.logAppendTimeMs : nil
        results[answer.index] = .success(StoredBatch(baseOffset: answer.baseOffset, timestamp: timestamp))
      }
    }
    return results
  }

  /// Gets a new producer id. Any broker can return one.
  package func producerIdentity(timeout: Duration = .seconds(30)) async throws(BrokerError) -> ProducerIdentity {
    var request = InitProducerIdRequest()
    request.transactionalId = nil
    request.transactionTimeoutMs = 60_000
    let response = try await send(request, timeout: timeout)
    try BrokerError.check(response.errorCode, "no producer id")
    return ProducerIdentity(id: ProducerID(rawValue: response.producerId), epoch: response.producerEpoch)
  }
}

extension Duration {
  /// Whole milliseconds for Kafka's fields, limited to their range.
  package var wholeMilliseconds: Int32 {
    let (seconds, attoseconds) = components
    let milliseconds = attoseconds / 1_000_000_000_000_000
    return Int32(clamping: seconds.multiplied(clamping: 1000).adding(clamping: milliseconds))
  }
}
