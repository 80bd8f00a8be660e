import ClusterConnection
import Erasure
import KafkaClient
import Primitives
import Records
import Sinks

/// Reads the platform's partitions from their leaders. Calls block, so use it on a thread of its own.
package final class BrokerLogs: Logs, @unchecked Sendable {
  private let servers: String
  private let clientID: String
  private let timeouts: TopicLeaders.Patience
  let nodes: NodeAdmin
  private let prefix: String
  private var readers: [String: TopicReader] = [:]

  /// `prefix` is that of the platform's topics.
  package init(
    servers: String, clientID: String = "streamsocial-history", timeouts: TopicLeaders.Patience = .init(),
    prefix: String = TopicPrefix.ofThisProcess
  ) {
    self.prefix = prefix
    self.servers = servers
    self.clientID = clientID
    self.timeouts = timeouts
    nodes = NodeAdmin(servers: servers, timeout: max(timeouts.silence, timeouts.recovery))
  }

  package func offset(of log: LogName, at edge: LogEdge) throws -> Int64 {
    guard try readers[log.topic] != nil || exists(topic(of: log)) else { return 0 }
    return try withReader(of: log) { reader in
      let isolation: IsolationLevel = edge == .stable ? .readCommitted : .readUncommitted
      guard reader.topic.partitions.contains(where: { $0.id == log.partition }) else { return 0 }
      return try await reader.offset(of: log.partition, at: edge == .start ? .earliest : .latest, isolation: isolation)
        ?? 0
    }
  }

  package func read(_ log: LogName, from offset: Int64, upTo end: Int64) throws -> LogPiece {
    let fetched = try fetch(log, from: offset, maxBytes: end - offset < 100 ? 16 << 10 : 256 << 10)
    var piece = LogPiece(next: offset)
    var records: [StoredRecord] = []
    piece.next = try min(
      end,
      fetched.records(at: offset..<end) { record, _ in
        records.append(StoredRecord(record))
        return true
      })
    piece.records = records
    (piece.bytes, piece.hasHoles) = try fetched.extent(of: offset..<end)
    return piece
  }

  private func fetch(_ log: LogName, from offset: Int64, maxBytes: Int) throws -> FetchedPartition {
    do {
      return try withReader(of: log) { try await $0.read(log.partition, from: offset, maxBytes: maxBytes) }
    } catch BrokerError.refused(code: .offsetOutOfRange, _) { throw ErasureError.outOfRange(log) }
  }

  /// Call it for a topic that certainly exists, so that a broker that does not know it yet cannot call it empty.
  package func require(_ log: LogName) throws { try withReader(of: log) { _ in } }

  private func topic(of log: LogName) -> String { prefix + log.topic.dropFirst(TopicPrefix.ofThisProcess.count) }

  private func exists(_ topic: String) throws -> Bool {
    try WorkerThread.wait { [self] in
      let found = try await nodes.call { broker throws(BrokerError) in try await broker.clusterState(ofTopics: [topic])
      }
      return found.topics.first?.error != .unknownTopicOrPartition
    }
  }

  private func withReader<Value: Sendable>(
    of log: LogName, _ work: @escaping @Sendable (inout TopicReader) async throws -> Value
  ) throws -> Value {
    try WorkerThread.wait { [self] in
      var reader =
        if let known = readers[log.topic] { known } else {
          try await TopicReader(topic(of: log), servers: servers, clientID: clientID, patience: timeouts)
        }
      defer { readers[log.topic] = reader }
      return try await work(&reader)
    }
  }
}

extension FetchedPartition {
  /// The size of the batches with these offsets, and whether compaction has removed some of their records.
  package func extent(of offsets: Range<Int64>) throws -> (bytes: Int64, hasHoles: Bool) {
    try batches.withUnsafeBytes { bytes in
      var batches = RecordBatchSequence(bytes)
      var (expected, size, hasHoles): (Int64, Int64, Bool) = (offsets.lowerBound, 0, false)
      while let (header, batch) = try batches.next(), header.baseOffset.rawValue < offsets.upperBound {
        // Markers and aborted records are batches, too. So only compaction leaves an offset without a record.
        if header.baseOffset.rawValue > expected || header.recordCount <= header.lastOffsetDelta { hasHoles = true }
        expected = header.nextOffset.rawValue
        size += Int64(batch.count)
      }
      return (size, hasHoles)
    }
  }
}

extension StoredRecord {
  package init(_ record: Record) {
    let headers = (try? record.headers()) ?? []
    self.init(
      offset: record.offset.rawValue, timestamp: record.timestamp, key: record.key.map { Array($0) },
      value: record.value.map { Array($0) },
      headers: headers.map { (String(decoding: $0.key, as: UTF8.self), $0.value.map { Array($0) }) })
  }
}
