import BrokerLogs
import Erasure
import KafkaClient
import Primitives
import Records
import Sinks
import Social

/// Why a partition's log cannot give the results again. They may then be the only copy of old events.
package enum LogLoss: Error, Sendable, Equatable, CustomStringConvertible {
  case cut(PartitionName)
  case compacted(PartitionName)
  /// Records were already missing when erasure archived the partition.
  case archivedGap(PartitionName)
  /// The archive has events that the log does not lead to, as after the topic was created again.
  case orphanedArchive(PartitionName)
  case hiddenArchive(PartitionName)
  /// Nothing is missing yet, but the brokers may remove records at any moment.
  case compacting(SocialTopic)

  package var topic: SocialTopic {
    switch self {
    case .cut(let partition), .compacted(let partition), .archivedGap(let partition), .orphanedArchive(let partition),
      .hiddenArchive(let partition):
      partition.topic
    case .compacting(let topic): topic
    }
  }

  package var description: String {
    switch self {
    case .cut(let partition): "\(TopicPrefix.ofThisProcess)\(partition) no longer has its first records"
    case .compacted(let partition):
      "corruption or compaction has removed records from \(TopicPrefix.ofThisProcess)\(partition)"
    case .archivedGap(let partition): "the archive of \(TopicPrefix.ofThisProcess)\(partition) has a gap"
    case .orphanedArchive(let partition): "\(TopicPrefix.ofThisProcess)\(partition) does not match its archive"
    case .hiddenArchive(let partition):
      "the ACLs deny Read on the archive \(LogName.history(partition)), which may have events that the log lacks"
    case .compacting(let topic): "\(topic.nameInCluster) has cleanup.policy=compact, which removes events"
    }
  }

  /// Reads the topics to their ends, because a topic that was once compacted may have another policy now.
  package static func all(
    in topics: [SocialTopic], on servers: String, reading report: (PartitionName) -> Void = { _ in }
  ) async throws -> [LogLoss] {
    var losses: [LogLoss] = []
    let histories = Histories(servers: servers)
    for topic in topics {
      var reader = try await TopicReader(topic.nameInCluster, servers: servers)
      for number in reader.topic.partitions.map(\.id).sorted() {
        let partition = PartitionName(topic, number)
        report(partition)
        if let loss = try await loss(in: partition, &reader, histories) { losses.append(loss) }
      }
      if await isCompacting(topic, on: servers) { losses.append(.compacting(topic)) }
    }
    return losses
  }

  /// False also if the brokers do not tell.
  package static func isCompacting(_ topic: SocialTopic, on servers: String) async -> Bool {
    let settings = try? await Admin.connect(to: servers).settings(ofTopic: topic.nameInCluster, timeout: .seconds(5))
    return settings?.contains { compacts(name: $0.name, value: $0.value) } ?? false
  }

  /// Whether a topic's setting turns compaction on.
  package static func compacts(name: String, value: String) -> Bool {
    name == "cleanup.policy" && value.lowercased().contains("compact")
  }

  private static func loss(in partition: PartitionName, _ reader: inout TopicReader, _ histories: Histories)
    async throws -> LogLoss?
  {
    let start = try await reader.offset(of: partition.partition, at: .earliest) ?? 0
    let end = try await reader.offset(of: partition.partition, at: .latest) ?? 0
    // The results of the other topics expire, so their older records are not needed.
    let oldestNeeded = WallClock.milliseconds - partition.topic.retentionMilliseconds
    let beginning: Histories.Beginning = try await histories.beginning(of: partition)
    if beginning.awaitsHistory { return .cut(partition) }
    let since: Int64? = start > 0 ? beginning.edition?.completeSince : 0
    if let since, since > (partition.topic == .userActions ? 0 : oldestNeeded) { return .archivedGap(partition) }
    if since == nil, partition.topic == .userActions || start >= end { return .cut(partition) }
    if partition.topic == .userActions, start == 0 {
      let archive: ArchiveState = try await histories.archiveState(of: partition)
      if archive == .orphaned { return .orphanedArchive(partition) }
      if case .hidden(let hasErased) = archive, hasErased != false { return .hiddenArchive(partition) }
    }
    guard start < end else { return nil }
    if since == nil, let first = try await headers(from: start, in: partition.partition, &reader).first,
      first.baseTimestamp > oldestNeeded
    {
      return .cut(partition)
    }
    return try await hasHoles(start..<end, in: partition.partition, &reader) ? .compacted(partition) : nil
  }

  /// Transactions' markers and aborted records are batches, too. So only compaction leaves an offset without a record.
  package static func hasHoles(_ offsets: Range<Int64>, in partition: Int32, _ reader: inout TopicReader) async throws
    -> Bool
  {
    var next: Int64 = offsets.lowerBound
    while next < offsets.upperBound {
      let headers: [RecordBatchHeader] = try await headers(from: next, in: partition, &reader)
      if headers.isEmpty { return true }
      for header in headers {
        let hasNext = header.baseOffset.rawValue <= next && next < header.nextOffset.rawValue
        guard hasNext, header.recordCount > header.lastOffsetDelta else { return true }
        next = header.nextOffset.rawValue
      }
    }
    return false
  }

  private static func headers(from offset: Int64, in partition: Int32, _ reader: inout TopicReader) async throws
    -> [RecordBatchHeader]
  {
    try await reader.read(partition, from: offset, maxBytes: 4 << 20).batches.withUnsafeBytes { bytes in
      var batches = RecordBatchSequence(bytes)
      var headers: [RecordBatchHeader] = []
      while let (header, _) = try batches.next() { headers.append(header) }
      return headers
    }
  }
}
